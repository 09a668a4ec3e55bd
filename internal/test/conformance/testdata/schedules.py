"""Manages schedules through a node and through the testing kit, which must agree."""

import asyncio
import concurrent.futures
import socket
import sys
from datetime import datetime, timezone

import pytest

import escapement
from escapement import ScheduleSpec
from escapement.testing import FakeClient, FakeExecution

ADDRESS, TASK = sys.argv[1:]
DAILY = "0 8 * * *"


def failure(call, *args, **options):
    with pytest.raises(escapement.Error) as caught:
        call(*args, **options)
    return caught.value


def lifecycle(schedules):
    schedules.set("a/1", TASK, "one", cron=DAILY, zone="Asia/Tokyo", tenant="a", key="k")
    schedules.pause("a/1")
    schedules.set("a/1", TASK, "two", cron="0 9 * * *", zone="Europe/Paris", tenant="a")
    got = schedules.get("a/1")
    assert (got.version, got.task, got.tenant, got.queue) == (2, TASK, "a", "default")
    assert (got.paused, got.next, got.declared) == (True, None, False)
    assert (got.definition["zone"], got.definition["input"]) == ("Europe/Paris", "two")
    assert "key" not in got.definition

    assert list(schedules.list(tenant="a", paused=True)) == [got]
    assert list(schedules.list(tenant="a", paused=False)) == []
    assert list(schedules.list(tenant="b")) == []
    with pytest.raises(TypeError):
        list(schedules.list(tenant=None))

    schedules.run_now("a/1")
    schedules.resume("a/1")
    assert not schedules.get("a/1").paused
    schedules.delete("a/1")
    for call in (schedules.get, schedules.pause, schedules.run_now, schedules.delete):
        assert failure(call, "a/1").code == "not_found"

    schedules.set("a/2", TASK, cron=DAILY, tenant=42)  # a database's key
    assert [s.tenant for s in schedules.list(tenant=42)] == ["42"]
    assert failure(schedules.set, "a/2", TASK, cron="").field == "cron"


def batches(schedules):
    ids = [f"b/{i:04}" for i in range(1100)]  # several requests and pages
    specs = [ScheduleSpec(name, TASK, "x" * 400, cron=DAILY) for name in ids]
    assert {result.outcome for result in schedules.set_each(iter(specs))} == {"created"}
    assert [s.id for s in schedules.list(prefix="b/")] == ids
    assert [s.id for s in schedules.list(prefix="b/", after=ids[9], limit=900)] == ids[10:910]

    specs[1] = ScheduleSpec(ids[1], TASK, cron="0 25 * * *")
    specs[2] = ScheduleSpec(ids[2], TASK, cron=None)
    specs[3] = ScheduleSpec(ids[3], TASK, every=3600)
    results = schedules.set_each(specs[:4])
    assert [result.outcome for result in results] == ["unchanged", "failed", "failed", "updated"]
    assert [result.id for result in results] == ids[:4]
    assert results[1].error.field == "cron"


async def asynchronous(schedules):
    await schedules.set_async("c/1", TASK, cron=DAILY)
    (result,) = await schedules.set_each_async([ScheduleSpec("c/2", TASK, cron=DAILY)])
    assert result.outcome == "created"
    await schedules.pause_async("c/1")
    assert (await schedules.get_async("c/1")).paused
    await schedules.resume_async("c/1")
    await schedules.run_now_async("c/1")
    await schedules.delete_async("c/2")
    assert [s.id async for s in schedules.list_async(prefix="c/", paused=False)] == ["c/1"]


def warned(schedules):
    for outcome in ("created", "unchanged"):
        result = schedules.set("w/1", TASK, cron="0 9 31 * *")
        assert (result.outcome, [w.kind for w in result.warnings]) == (outcome, ["missing_days"])
        assert "31L" in result.warnings[0].text
    assert schedules.set("w/1", TASK, cron="0 9 30L * *").warnings == ()


def in_handler_of_oak(schedules):
    specs = [ScheduleSpec(name, TASK, cron=DAILY) for name in ("t/new", "t/new", "t/none", "t/elm")]
    results = schedules.set_each([*specs, ScheduleSpec("t/named", TASK, cron=DAILY, tenant="elm")])
    assert [r.outcome for r in results] == ["created", *["unchanged"] * 3, "created"]
    assert [r.id for r in results if r.warnings] == ["t/none", "t/elm"]
    assert results[2].warnings[0].kind == "tenant_kept"
    tenants = {s.id: s.tenant for s in schedules.list(prefix="t/")}
    assert tenants == {"t/new": "oak", "t/none": "", "t/elm": "elm", "t/named": "elm"}


def enqueue_in_handler_of_oak(client):
    ids = [
        client.enqueue(TASK, "a", unique="0", delay=3600),
        asyncio.run(client.enqueue_async(TASK, "a", unique="1", delay=3600)),
        *client.enqueue_many(TASK, ["a"], unique=["2"], delay=3600),
        *asyncio.run(client.enqueue_many_async(TASK, ["a"], unique=["3"], delay=3600)),
    ]
    assert [client.find(TASK, key, tenant="oak") for key in "0123"] == ids
    named = client.enqueue(TASK, "a", unique="4", delay=3600, tenant="elm")
    assert client.find(TASK, "4", tenant="elm") == named


def node_handler(client):
    worker = escapement.Worker(ADDRESS)

    @worker.task("sign_up")
    def sign_up(_):
        in_handler_of_oak(client.schedules)
        enqueue_in_handler_of_oak(client)

    with concurrent.futures.ThreadPoolExecutor() as threads:
        running = threads.submit(worker.run)
        try:
            while not running.done():
                try:
                    run = client.enqueue("sign_up", None, tenant="oak", attempts=1)
                except escapement.Error as error:  # until the worker has connected
                    if error.code != "unknown_task":
                        raise
                    concurrent.futures.wait([running], 0.05)
                else:
                    client.wait(run)
                    break
        finally:
            worker.stop()
        running.result()


def node_only(schedules):
    for field, value in (("cron", "0 25 * * *"), ("cron", "0 8 30 2 *"), ("zone", "Mars/Base")):
        error = failure(schedules.set, "bad", TASK, **{"cron": DAILY, field: value})
        assert isinstance(error, escapement.ScheduleError)
        assert error.field == field
        assert value in str(error)
        assert "fields:" not in str(error)
        assert "invalid" not in str(error)
    assert failure(schedules.set, "bad", "nonexistent", cron=DAILY).code == "unknown_task"
    assert schedules.get("declared").declared
    assert failure(schedules.delete, "declared").code == "conflict"

    sizes = (1, 5 << 20, 2)
    results = schedules.set_each(ScheduleSpec(f"e/{n}", TASK, "x" * n, cron=DAILY) for n in sizes)
    assert [r.error and r.error.code for r in results] == [None, "payload_too_large", None]

    schedules.set("d", TASK, every=3600)
    assert schedules.get("d").next > datetime.now(timezone.utc)
    run = schedules.run_now("d")
    assert failure(schedules.run_now, "d").run_id == run


fake = FakeClient()
fake.reject_schedules("cron", "0 25 * * *")
fake.warn_schedules("cron", "0 9 31 * *", "missing_days", "write 31L")
with escapement.Client(ADDRESS) as real:
    for client in (real, fake):
        lifecycle(client.schedules)
        batches(client.schedules)
        asyncio.run(asynchronous(client.schedules))
        warned(client.schedules)
        client.schedules.set("t/none", TASK, cron=DAILY)
        client.schedules.set("t/elm", TASK, cron=DAILY, tenant="elm")
    node_only(real.schedules)
    node_handler(real)
with FakeExecution(tenant="oak"):
    in_handler_of_oak(fake.schedules)
    enqueue_in_handler_of_oak(FakeClient())
assert fake.enqueued == [(TASK, "two"), (TASK, None)]

with socket.socket() as refusing:  # a node that is down cannot have deleted the schedule
    refusing.bind(("127.0.0.1", 0))
    with escapement.Client([f"127.0.0.1:{refusing.getsockname()[1]}", ADDRESS]) as real:
        assert failure(real.schedules.delete, "absent").code == "not_found"
