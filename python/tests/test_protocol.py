"""The rules in workers.proto that the conformance suite cannot provoke."""

import asyncio
import functools
import sys
import threading

import grpc
import pytest

import escapement
from escapement import _pb as pb

HANG = 120
UNAVAILABLE = (grpc.StatusCode.UNAVAILABLE, "no_leader")


def test_resent_assignment_is_ignored(node, serve):
    calls = []
    serve(calls.append)
    stream = node.next("Work")
    stream.assign(1, input=b"1")
    stream.assign(1, input=b"1")
    assert node.report().fence == 1
    stream.assign(2, input=b"2")
    assert node.report().fence == 2
    stream.assign(1, input=b"1")
    stream.assign(3, input=b"3")
    assert node.report().fence == 3
    assert calls == [1, 2, 3]


def test_reconnect_lists_leases_and_ignores_deposed_leader(monkeypatch, node, serve):
    monkeypatch.setattr("escapement._worker._EXCHANGE_TIMEOUT", 0)  # no leader confirms the stop
    node.term = 5
    serve(lambda _: None)
    stream = node.next("Work")
    stream.assign(1, due=3600 * 10**9)
    node.term = 4
    stream.send(refused=pb.Refused(why=pb.Refused.NOT_LEADING))

    deposed = node.next("Work")
    deposed.assign(2)
    for attach in (deposed.attach, node.next("Work").attach):
        assert (attach.session, attach.term) == (1, 5)
        assert [lease.fence for lease in attach.held] == [1]


def test_ended_session_is_reopened_until_replaced(node, serve):
    running = serve(lambda _: None)
    first = node.next("Open")
    node.next("Work").send(refused=pb.Refused(why=pb.Refused.ENDED))
    second = node.next("Open")
    assert (first.last, second.last, second.process) == (0, 1, first.process)

    node.faults["Open"].append((grpc.StatusCode.FAILED_PRECONDITION, "replaced"))
    node.next("Work").send(refused=pb.Refused(why=pb.Refused.ENDED))
    assert running.exception(HANG).code == "replaced"


def test_report_is_repeated_unchanged(node, serve):
    node.faults["Report"] += [UNAVAILABLE, (grpc.StatusCode.UNKNOWN, "disk")]
    serve(lambda _: "done")
    node.next("Work").assign(1)
    first = node.report()
    assert first.result == b'"done"'
    assert [node.report(), node.report()] == [first, first]


def test_rejected_result_fails_permanently(node, serve):
    node.faults["Report"].append((grpc.StatusCode.INVALID_ARGUMENT, "payload_too_large"))
    serve(lambda _: "done")
    node.next("Work").assign(1)
    node.report()
    report = node.report()
    assert (report.outcome, report.result) == (pb.Report.PERMANENT, b"")


def wrapped(handler):
    @functools.wraps(handler)
    def wrapper(value):
        return handler(value)

    return wrapper


async def task_name(_):
    await asyncio.sleep(0)
    return escapement.current().task


async def exits(_):
    sys.exit(3)


def raises_unencodable(_):
    raise ValueError("\udc80")


@pytest.mark.parametrize(
    ("handler", "outcome", "text"),
    [
        (task_name, pb.Report.SUCCEEDED, '"task"'),
        (wrapped(task_name), pb.Report.SUCCEEDED, '"task"'),
        (exits, pb.Report.FAILED, "SystemExit: 3"),
        (raises_unencodable, pb.Report.FAILED, r"ValueError: \udc80"),
        (lambda _: float("nan"), pb.Report.PERMANENT, "PermanentError: encode result"),
        (lambda _: {1, 2}, pb.Report.PERMANENT, "PermanentError: encode result"),
        (lambda _: escapement.current().checkpoint("x" * 1000), pb.Report.FAILED, "limit is 1000"),
    ],
)
def test_handler_outcome(node, serve, handler, outcome, text):
    serve(handler)
    stream = node.next("Work")
    for fence in (1, 2):  # the first must not damage the worker
        stream.assign(fence)
        report = node.report()
        assert report.outcome == outcome
        assert text in (report.error or report.result.decode())


def test_swallowed_stop_is_not_a_success(node, serve):
    started = threading.Event()

    def handler(_):
        started.set()
        try:
            escapement.current().sleep(HANG)
        except BaseException:
            return "partial"

    serve(handler)
    stream = node.next("Work")
    stream.assign(1)
    assert started.wait(HANG)
    ended = pb.Ended(run=b"\1" * 16, fence=1, why=pb.Ended.PREEMPTED)
    stream.send(cancel=pb.Cancel(ended=[ended]))
    report = node.report()
    assert (report.outcome, report.result) == (pb.Report.INTERRUPTED, b"")


def test_canceling_run_async_drains(node, monkeypatch):
    monkeypatch.setattr("escapement._worker._EXCHANGE_TIMEOUT", HANG)
    worker = escapement.Worker(node.address, patience=3600, drain_timeout=HANG)

    async def main():
        @worker.task("task")
        async def handler(_):
            running.cancel()
            await asyncio.sleep(0)
            return "finished"

        running = asyncio.create_task(worker.run_async())
        (await asyncio.to_thread(node.next, "Work")).assign(1)
        with pytest.raises(asyncio.CancelledError):
            await running

    asyncio.run(main())
    assert node.report().result == b'"finished"'
    assert node.next("Close").session == 1


def test_enqueue_repeats_its_run_id(node):
    node.faults["Enqueue"].append(UNAVAILABLE)
    with escapement.Client(node.address, enqueue_timeout=HANG) as client:
        run_id = client.enqueue("task", {"n": 1}, delay=1.5, attempts=2)
    first = node.next("Enqueue")
    assert node.next("Enqueue") == first
    (run,) = first.runs
    assert (run.id.hex(), run.input, run.delay) == (run_id.replace("-", ""), b'{"n":1}', 1.5e9)


def test_rejection_after_lost_response_is_unknown(node):
    overloaded = (grpc.StatusCode.RESOURCE_EXHAUSTED, "overloaded")
    node.faults["Enqueue"] += [overloaded, UNAVAILABLE, overloaded]
    with escapement.Client(node.address, enqueue_timeout=HANG) as client:
        with pytest.raises(escapement.Error) as rejected:
            client.enqueue("task")
        assert rejected.value.code == "overloaded"
        with pytest.raises(escapement.OutcomeUnknownError) as unknown:
            client.enqueue("task")
        assert client.enqueue("task", run_id=unknown.value.run_id) == unknown.value.run_id


def test_wait_times_out(node):
    with escapement.Client(node.address) as client, pytest.raises(TimeoutError):
        client.wait("0" * 32, timeout=0.05)


def test_descriptors_have_paths_of_their_own():
    assert pb.Report.DESCRIPTOR.file.name == "escapement/v1/workers.proto"
    assert pb.Report.DESCRIPTOR.full_name == "escapement.v1.Report"
    assert pb.Status.DESCRIPTOR.file.name == "escapement/python/status.proto"
