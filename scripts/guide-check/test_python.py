"""Setups from docs/python.md. Add new ones; never adapt one, or its programs, to a new build."""

from comparison import taught
from deployment import Deployment, stop


def upgrade_in_stages(d, program):
    """Upgrades the node and then the package, and runs the program's client after each."""
    d.serve()
    worker = d.start_python(program, "worker")
    d.await_listed("shop.", "nodes", "workers")

    d.upgrade_node()
    d.seen["old package"] = d.python(program, "client")
    assert stop(worker) == 0

    d.upgrade_python()
    worker = d.start_python(program, "worker")
    d.seen["new package"] = d.python(program, "client")
    assert stop(worker) == 0


@taught(since="ce73d4f1")
def test_worker_and_client(d):
    upgrade_in_stages(d, "basics.py")
    d.observe("runs", "list")


@taught(since="ce73d4f1", broken_in="9bc8fd90")
def test_forked_child_enqueues(d):
    upgrade_in_stages(d, "forking.py")


@taught(since="ce73d4f1", broken_in="9bc8fd90")
def test_retry_loop_outlasts_an_outage(d):
    d.serve()
    d.start_python("basics.py", "worker")
    d.await_listed("shop.", "nodes", "workers")
    d.upgrade_node()
    d.upgrade_python()

    d.stop_node()
    client = d.start_python("outage.py", "retry")
    d.until("a failed call", lambda: d.read("unconfirmed") or client.poll() is not None)
    d.serve()
    assert client.wait(60) == 0, d.read("log")
    d.observe("runs", "wait", d.read("unconfirmed"))
    d.observe("runs", "list")


@taught(since="9bc8fd90")
def test_outage_has_a_code(d):
    d.serve()
    d.stop_node()
    d.upgrade_python()
    d.seen["code"] = d.python("outage.py", "report")
    assert d.seen["code"] == "unavailable"


@taught(since="9bc8fd90")
def test_types_schedules_and_isolation(d):
    upgrade_in_stages(d, "billing.py")
    d.observe("schedules", "list")


@taught(since="3dd86e94")
def test_typed_values(d: Deployment) -> None:
    upgrade_in_stages(d, "ledger.py")


@taught(since="3dd86e94")
def test_typed_values_between_packages(d: Deployment) -> None:
    """The old worker reads the new client's values, and the reverse."""
    d.serve()
    worker = d.start_python("ledger.py", "worker")
    d.await_listed("shop.", "nodes", "workers")
    old_package = d.env["PYTHONPATH"]

    d.upgrade_node()
    d.upgrade_python()
    d.seen["old worker"] = d.python("ledger.py", "client")
    assert stop(worker) == 0

    d.start_python("ledger.py", "worker")
    d.env["PYTHONPATH"] = old_package
    d.seen["old client"] = d.python("ledger.py", "client")


@taught(since="73b42ea4")
def test_queues_debouncing_and_literal_unions(d: Deployment) -> None:
    upgrade_in_stages(d, "newsletter.py")
    d.observe("queues", "show", "mail")
    d.observe("schedules", "list")
