"""Schedules declared in code."""

import concurrent.futures
import json
from datetime import datetime, timedelta, timezone
from uuid import UUID

import grpc
import pytest

import escapement
from escapement import _pb as pb

HANG = 120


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
        ("shop", "new", {"every": 1, "uses": {"gpu": 1}}, "unknown schedule option 'uses'"),
    ],
)
def test_invalid_schedule(app, name, options, message):
    worker = escapement.Worker("127.0.0.1:1", app=app)
    if app:
        worker.schedule("old", "task", every=1)
    with pytest.raises((TypeError, ValueError), match=message):
        worker.schedule(name, "task", **options)
