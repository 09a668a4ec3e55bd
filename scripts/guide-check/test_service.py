"""Setups from docs/service.md. Add new ones; never adapt one, or its program, to a new build."""

import json
import urllib.request

from comparison import taught
from deployment import TIMEOUT, Deployment, free_address, stop


def request(method: str, url: str) -> str:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(urllib.request.Request(url, method=method), timeout=TIMEOUT) as response:
        body: bytes = response.read()
    return body.decode().strip()


@taught(since="3dd86e94")
def test_routes_flags_and_declarations(d: Deployment) -> None:
    url = d.env["ESCAPEMENT_URL"]
    d.server = ["billing"]
    d.env["COMMANDS"] = "meant for the application"
    d.serve("--kind", "taxes")
    d.query("runs", "wait", request("POST", f"{url}/reports"))
    d.query("queues", "pause", "default")
    pending = request("POST", f"{url}/reports")

    d.upgrade_node()
    d.query("queues", "resume", "default")
    d.observe("runs", "wait", pending)
    d.await_listed("reported taxes", "runs", "logs", pending)
    d.observe("runs", "wait", request("POST", f"{url}/reports"))
    d.observe("schedules", "list")
    d.observe("health", "--strict")
    d.seen["probes"] = [request("GET", f"{url}/{probe}") for probe in ("readyz", "livez")]
    assert "escapement_node_ready" in request("GET", f"{url}/metrics")

    d.stop_node()
    malformed = d.start_server("--http-addr", free_address(), "--drain-timeout", "soon")
    assert malformed.wait(TIMEOUT) == 2


@taught(since="3dd86e94")
def test_same_program_as_a_worker(d: Deployment) -> None:
    d.server = ["billing"]
    d.serve("--concurrency", "0")
    address = free_address()
    flags = ("--mode", "worker", "--nodes", d.env["SCHEDULER"], "--http-addr", address)

    def report_on_worker() -> None:
        d.observe("runs", "wait", d.query("runs", "enqueue", "report", '"sales"')["id"])
        d.observe("runs", "wait", request("POST", f"http://{address}/reports"))

    worker = d.start_server(*flags)
    report_on_worker()
    d.upgrade_node()
    report_on_worker()
    assert stop(worker) == 0

    worker = d.start_server(*flags)
    report_on_worker()
    assert stop(worker) == 0


@taught(since="73b42ea4")
def test_resources_front_page_and_customers(d: Deployment) -> None:
    url = d.env["ESCAPEMENT_URL"]
    d.server = ["invoices"]
    d.env["ESCAPEMENT_URL"] = d.env["CONSOLE_URL"] = f"{url}/console"

    def sign_up(customer: str, zone: str) -> object:
        return json.loads(request("PUT", f"{url}/customers/{customer}?zone={zone}"))

    d.serve("--ledger", "ledger")
    assert sign_up("c1", "Europe/Berlin") == sign_up("c2", "Europe/Berlin") == []

    d.upgrade_node()
    assert request("GET", url) == "invoices"
    assert sign_up("c2", "Asia/Tokyo") == sign_up("c3", "Asia/Tokyo") == []
    assert sign_up("c1", "Mars/Base") == ["zone"]
    for customer in ("c1", "c2", "c3"):
        d.observe("runs", "wait", d.query("schedules", "run", f"settle-{customer}")["id"])
    request("DELETE", f"{url}/customers/c2")
    d.observe("schedules", "list")

    d.stop_node()
    settled = ["settled c1", "settled c2", "settled c3"]
    assert d.read("ledger").splitlines() == ["closed", *settled, "closed"]
