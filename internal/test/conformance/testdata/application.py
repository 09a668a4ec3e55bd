"""Uses the client, typed inputs and schedules against the node at the given address."""

import concurrent.futures
import sys
import threading
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from zoneinfo import ZoneInfo

import escapement

ADDRESS = sys.argv[1]
NOW = datetime.now(timezone.utc)


@dataclass
class Page:
    html: str
    stamped: datetime | None = None


worker = escapement.Worker(ADDRESS, app="press", prune=True, patience=3600)
ticked = threading.Event()


@worker.task("stamp", typed=True, isolation="process")
def stamp(page: Page) -> Page:
    return Page(page.html, datetime(2030, 1, 2, tzinfo=timezone.utc))


@dataclass
class Draft(Page):
    pass


Content = dict | list | str | Page | tuple | datetime


@worker.task("copy", typed=True, isolation="process")
def copy(content: Content) -> Content:
    return content


worker.task("tick")(lambda _: ticked.set())
worker.schedule("often", "tick", every=1, jitter=0.1, overlap="queue(2)", heartbeat_timeout=3600)
worker.schedule("paused", "stamp", Page(""), after=1, paused=True, timeout=None)
worker.schedule(
    "later",
    "stamp",
    Page(""),
    cron="0 9 * * MON",
    zone=ZoneInfo("Europe/Berlin"),
    start=NOW + timedelta(days=10),
    end=NOW + timedelta(days=100),
    max_runs=2,
    catch_up="all",
    catch_up_age=60,
    catch_up_count=2,
)


def check(client):
    plain = {"html": "", "stamped": None}
    fills_limit = "x" * ((256 << 10) - 2)
    for value in (Page(""), Draft(""), plain, [1], (1,), NOW, NOW.isoformat(), fills_limit):
        run_id = client.enqueue("copy", value)
        assert client.wait(run_id, result_type=Content) == value
        assert client.wait(run_id, timeout=0, result_type=Content) == value

    untagged = client.enqueue("copy", (fills_limit[2:],))
    assert client.wait(untagged) == [fills_limit[2:]]

    large = "<>" * 100_000
    ids = client.enqueue_many("stamp", [Page("a"), Page(large)])
    pages = [client.wait(run_id, result_type=Page) for run_id in ids]
    assert [(page.html, page.stamped.year) for page in pages] == [("a", 2030), (large, 2030)]
    run = client.get(ids[0])
    assert (run.state, run.result["html"], run.input["html"]) == ("succeeded", "a", "a")
    assert run.created <= run.finished
    assert not client.cancel(ids[0])

    ids = client.enqueue_many("stamp", [Page("")] * 3, unique=["k", "k", None], delay=3600)
    assert ids[0] == ids[1] != ids[2]
    assert client.cancel(ids[0])
    assert client.cancel(ids[0])
    assert [client.get(run_id).state for run_id in ids[1:]] == ["canceled", "scheduled"]

    (merged,) = {client.enqueue("copy", text, debounce="k", debounce_delay=3600) for text in "ab"}
    assert client.get(merged).input == "b"

    review = client.enqueue("review", unique="order-7")
    for _ in range(2):  # the key outlasts the run
        client.signal(client.find("review", "order-7"), "verdict", Page("fine"), key="first")
        assert client.wait(review) == "fine"


def code_of(call: Callable[[], object]) -> str:
    try:
        call()
    except escapement.Error as error:
        return error.code
    return ""


def check_reminders(client: escapement.Client) -> None:
    ids = [
        client.enqueue("copy", "a", unique="due", unique_per_tenant=True, tenant=name, delay=3600)
        for name in ("acme", "zeta")
    ]
    assert [client.find("copy", "due", tenant=name) for name in ("acme", "zeta")] == ids
    assert code_of(lambda: client.find("copy", "due")) == "not_found"

    later = datetime(2099, 1, 1, 9, tzinfo=ZoneInfo("Asia/Tokyo"))
    client.reschedule(ids[0], at=later)
    client.reschedule(ids[0], priority="high", queue="late")
    run = client.get(ids[0])
    assert (run.due, run.queue) == (later, "late")
    assert client.cancel(ids[0])
    assert code_of(lambda: client.reschedule(ids[0], delay=1)) == "conflict"

    client.reschedule(ids[1], delay=0)
    assert client.wait(ids[1]) == "a"


if __name__ == "__main__":
    with concurrent.futures.ThreadPoolExecutor() as threads, escapement.Client(ADDRESS) as client:
        running = threads.submit(worker.run)
        running.add_done_callback(lambda _: ticked.set())
        ticked.wait()
        try:
            check(client)
            check_reminders(client)
        finally:
            worker.stop()
            running.result()
