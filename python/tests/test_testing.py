"""The helpers for unit tests of handlers."""

import asyncio
from datetime import datetime, timezone
from uuid import UUID

import pytest

import escapement
from escapement.testing import FakeClient, FakeExecution, run_task, run_task_async

worker = escapement.Worker("127.0.0.1:1")  # never dialed


@worker.task("export")
def export(pages):
    run = escapement.current()
    for page in range(run.resume(0), pages):
        run.sleep(3600)
        run.log.info("page %d", page)
        run.progress(page / pages)
        run.checkpoint(page + 1)
    return run.attempt, run.units("gpu")


@worker.task("tag", typed=True)
async def tag(value: UUID):
    await escapement.current().checkpoint_async(value.int)
    return {escapement.current().task: value}


@worker.task("unencodable")
def unencodable(_):
    return {1}


def test_interrupted_handler_resumes():
    with FakeExecution() as first:
        first.stop("shutdown", after=2)
        with pytest.raises(escapement.Stopped, match="shutdown"):
            export(4)
    assert (first.checkpoints, first.logs) == ([1, 2], ["page 0", "page 1"])
    with pytest.raises(RuntimeError, match="outside a handler"):
        escapement.current()

    second = FakeExecution(attempt=2, checkpoint=first.checkpoints[-1], units={"gpu": [3]})
    assert run_task(worker, "export", 4, execution=second) == [2, [3]]
    assert second.reported == [(0.5, ""), (0.75, "")]


def test_async_handler_gets_converted_input():
    value = UUID(int=1)
    assert run_task(worker, "tag", value) == {"tag": str(value)}
    assert asyncio.run(run_task_async(worker, "tag", value)) == {"tag": str(value)}


def test_describes_the_run():
    at, run_id = datetime(2030, 1, 2, tzinfo=timezone.utc), str(UUID(int=1))
    run = FakeExecution(run_id=run_id, schedule="nightly", scheduled_at=at, meta={"a": "b"})
    assert (run.id, run.idempotency_key) == (run_id, run_id)
    assert (run.schedule, run.scheduled_at, run.meta) == ("nightly", at, {"a": "b"})


def test_fails_as_a_real_run_would():
    with pytest.raises(escapement.PermanentError, match="encode result"):
        run_task(worker, "unencodable")
    with pytest.raises(ValueError, match="must be a UUID"):
        run_task(worker, "tag", "seven")
    with pytest.raises(ValueError, match="no task 'exprot'"):
        run_task(worker, "exprot")


def test_fake_client_records_runs_and_signals():
    client = FakeClient()
    run_id = client.enqueue("order", (1, 2), debounce="cart")
    client.enqueue("order", (1, 2), run_id=run_id)
    for _ in range(2):
        client.signal(run_id, "paid", {"cents": 5}, key="payment")
        asyncio.run(client.signal_async(run_id, "nudge"))

    assert client.enqueued == [("order", [1, 2])]
    assert client.signals == [(run_id, "paid", {"cents": 5}), *[(run_id, "nudge", None)] * 2]
    for call in (client.get, client.wait):
        with pytest.raises(escapement.Error, match="FakeClient"):
            call(run_id)


def test_set_reports_a_move_to_another_tenant() -> None:
    schedules = FakeClient().schedules
    results = [
        schedules.set("news", "mail", cron="@daily", tenant=tenant) for tenant in ("a, b", "c")
    ]
    assert [(r.moved, r.previous_tenant) for r in results] == [(False, ""), (True, "a, b")]
