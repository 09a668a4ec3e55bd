"""Setups from docs/customers.md. Add new ones; never adapt one, or its program, to a new build."""

from typing import Any

from comparison import taught
from deployment import Deployment


def digests(d: Deployment, *args: str) -> Any:
    """Calls the application, and records its result for the comparison."""
    result = d.seen[f"{len(d.seen)} {args[0]}"] = d.python("digests.py", *args)
    return result


def start(d: Deployment) -> None:
    d.serve("--grpc-allow-schedules", "--console-allow-delete", "--tasks", "digest")
    d.start_python("digests.py", "worker")
    d.await_listed("timeout", "tasks")
    assert digests(d, "sync", "c1", "c2") == ["created", "created"]


@taught(since="73b42ea4")
def test_sign_up_change_and_pause(d: Deployment) -> None:
    start(d)
    digests(d, "pause", "c2")

    def manage(newcomer: str) -> None:
        assert digests(d, "save", newcomer) == digests(d, "save", "c2", "Asia/Tokyo") == []
        assert digests(d, "save", "c1", "Mars/Base") == ["zone"]
        digests(d, "show")
        for customer in ("c1", newcomer):
            d.observe("runs", "wait", d.query("schedules", "run", f"digest-{customer}")["id"])

    d.upgrade_node()
    manage("c3")
    d.upgrade_python()
    manage("c4")


@taught(since="73b42ea4")
def test_nightly_sync_leaves_unchanged_schedules(d: Deployment) -> None:
    start(d)

    d.upgrade_node()
    digests(d, "sync", "c1", "c3")
    d.upgrade_python()
    digests(d, "sync", "c1", "c2", "c3")
    digests(d, "show")


@taught(since="73b42ea4")
def test_customer_leaves(d: Deployment) -> None:
    start(d)
    finished = d.query("schedules", "run", "digest-c1")["id"]
    d.query("runs", "wait", finished)
    d.query("runs", "enqueue", "digest", '"c1@example.com"', "--tenant", "c1", "--in", "1h")

    d.upgrade_node()
    digests(d, "close", "c1")
    d.observe("runs", "cancel", "--tenant", "c1", "--yes")
    d.observe("runs", "delete", "--tenant", "c1", "--yes")
    d.observe("runs", "purge", "--schedules", "--yes")
    d.observe("runs", "show", finished, code=3)
    d.observe("runs", "list")
    digests(d, "show")
