"""Schedules declared in code."""

import concurrent.futures
import json
from datetime import datetime, timedelta, timezone
from pathlib import Path
from uuid import UUID

import grpc
import pytest

import escapement
from escapement import _pb as pb
from escapement import _queues, _schedules

HANG = 120
ROOT = Path(__file__).parents[2]


@pytest.fixture
def start(node):
    """Start a worker with one schedule, and return the future of its run."""
    worker = escapement.Worker(node.address, patience=3600, app="shop", prune=True)
    worker.task("task")(print)
    end = datetime(2030, 1, 2, tzinfo=timezone.utc)
    worker.schedule("poll", "task", UUID(int=0), every=timedelta(seconds=1), end=end, attempts=2)
    with concurrent.futures.ThreadPoolExecutor() as threads:
        yield lambda: threads.submit(worker.run)
        worker.stop()


def test_declared_once_per_cluster(node, start):
    start()
    request = node.next("Declare")
    assert (request.session, request.prune) == (1, True)
    assert json.loads(request.files[0].data)["schedules"] == [
        {
            "id": "poll",
            "task": "task",
            "input": str(UUID(int=0)),
            "every": "1000000000ns",
            "end": "2030-01-02T00:00:00+00:00",
            "attempts": 2,
        }
    ]

    ended = pb.Refused(why=pb.Refused.ENDED)
    node.next("Work").send(refused=ended)
    stream = node.next("Work")
    node.cluster = "restored"
    stream.send(refused=ended)
    request = node.next("Declare")
    assert (request.session, request.cluster) == (3, "restored")


def test_ended_session_is_reopened(node, start):
    node.faults["Declare"] += [
        (grpc.StatusCode.RESOURCE_EXHAUSTED, "overloaded"),
        (grpc.StatusCode.NOT_FOUND, "not_found"),
    ]
    start()
    assert [node.next("Declare").session for _ in range(3)] == [1, 1, 2]
    assert node.next("Work").attach.session == 2


def test_pending_declaration_is_repeated(node, start, monkeypatch):
    monkeypatch.setattr("escapement._schedules._REPEAT_INTERVAL", 0)
    node.pending = ["an older release is running"] * 2
    start()
    assert [node.next("Declare").session for _ in range(3)] == [1, 1, 1]


@pytest.mark.parametrize(
    ("status", "message"),
    [(grpc.StatusCode.INVALID_ARGUMENT, "invalid"), (grpc.StatusCode.UNIMPLEMENTED, "upgrade")],
)
def test_rejection_stops_the_worker(node, start, status, message):
    node.faults["Declare"].append((status, status.name.lower()))
    with pytest.raises(escapement.Error, match=f"declare schedules: .*{message}"):
        start().result(HANG)
    assert node.requests["Work"].empty()


def test_worker_without_schedules_declares_nothing(node, serve):
    serve(print, app="shop")
    node.next("Work")
    assert node.requests["Declare"].empty()


@pytest.mark.parametrize(
    ("app", "name", "options", "message"),
    [
        ("", "new", {"every": 1}, "requires an owner"),
        ("shop", "old", {"every": 1}, "already declared"),
        ("shop", "new", {}, "exactly one of"),
        ("shop", "new", {"every": 1, "cron": "@daily"}, "exactly one of"),
        ("shop", "new", {"every": "1s"}, "seconds"),
        ("shop", "new", {"every": 1, "start": datetime(2030, 1, 1)}, "time zone"),
        ("shop", "new", {"every": 1, "debounce": "a"}, "unknown schedule option 'debounce'"),
        ("shop", "new", {"every": 1, "steps": [{"task": "a"}]}, "must be None"),
        ("shop", "new", {"after_all": "old"}, "after_all must be a list"),
        ("shop", "new", {"every": 1, "except_": ["2030-01-01"]}, "except_ requires a dict"),
        ("shop", "new", {"every": 1, "except_": [{"day": []}]}, "unknown except_ option 'day'"),
        ("shop", "new", {"every": 1, "except_": [{"days": [datetime.min]}]}, "without a time"),
    ],
)
def test_invalid_schedule(app, name, options, message):
    worker = escapement.Worker("127.0.0.1:1", app=app)
    if app:
        worker.schedule("old", "task", every=1)
    with pytest.raises((TypeError, ValueError), match=message):
        worker.schedule(name, "task", **options)


def test_options_match_the_schemas():
    files = json.loads((ROOT / "internal/schedfile/schedules.schema.json").read_bytes())["$defs"]
    api = json.loads((ROOT / "console/dist/openapi.json").read_bytes())["components"]["schemas"]
    schedule = files["schedule"]["properties"]
    periods = schedule["except"]["items"]["oneOf"]
    for options, names in {
        escapement.ScheduleOptions: schedule.keys() - {"id", "task", "input"},
        _schedules.Step: files["step"]["properties"],
        _schedules.Canary: schedule["canary"]["properties"],
        _schedules.CustomTrigger: schedule["custom"]["properties"],
        _schedules.Period: [name for form in periods for name in form["properties"]],
        escapement.QueueOptions: api["QueueBounds"]["properties"],
        _queues.Rate: api["Rate"]["properties"],
    }.items():
        assert {name.removesuffix("_") for name in options.__annotations__} == set(names)


def test_queue_is_declared_without_schedules(node):
    worker = escapement.Worker(node.address, app="shop")
    worker.task("task")(print)
    worker.queue("mail", key_rate={"n": 2, "per": 1})
    with pytest.raises(ValueError, match="already declared"):
        worker.queue("mail", limit=1)
    with pytest.raises(TypeError, match="rate requires a dict"):
        worker.queue("other", rate=5)

    node.faults["Declare"].append((grpc.StatusCode.INVALID_ARGUMENT, "invalid"))
    with pytest.raises(escapement.Error, match="queues: invalid"):
        worker.run()
    sent = json.loads(node.next("Declare").queues["mail"])
    assert sent == {"KeyRate": {"n": 2, "per": "1000000000ns"}}


def test_hold_of_own_queue_is_reported(node, caplog):
    worker = escapement.Worker(node.address, app="shop")
    worker.task("push", queue="crm")(print)
    worker.task("send", queue="mail")(print)
    worker.queue("crm", key_breaker={"on_retry_after": True})
    worker.queue("mail", breaker={"max_pause": 30})
    worker.queue("http", breaker={"on_retry_after": True})  # for other workers' tasks

    with concurrent.futures.ThreadPoolExecutor() as threads:
        running = threads.submit(worker.run)
        node.next("Work")
        worker.stop()
        running.result(HANG)
    assert [r.args for r in caplog.records if "on_retry_after" in r.msg] == [("crm",)]
