"""Setups from docs/service.md. Add new ones; never adapt one, or its program, to a new build."""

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
