"""The pool's deadlines, on a clock that the test sets."""

import asyncio
import queue
import threading

import pytest

from escapement import _attempt, _pool, current
from escapement import _pb as pb
from escapement._executor import Executor
from escapement._logs import LogSender

HANG = 120
PATIENCE = 10


class Harness:
    """A pool of one slot, whose reports go to a queue."""

    def __init__(self, handler, loop):
        self.time = 0.0
        self.reports = queue.SimpleQueue()
        executor = Executor({"task": handler}, self, LogSender(self), None, loop)
        executor.max_payload = 100
        self.pool = _pool.Pool(executor, 1, {}, PATIENCE)
        self.pool.renew(0)

    def call(self, _method, request, response, _check):
        self.reports.put(request.reports[0])
        return response()

    def assign(self, **fields):
        run = pb.Assignment(run=bytes(16), fence=1, task="task", **fields)
        self.pool.assign(1, pb.Assign(runs=[run]))

    def outcome(self):
        return self.reports.get(timeout=HANG).outcome


@pytest.fixture
def harness(monkeypatch):
    def harness(handler, loop=None):
        h = Harness(handler, loop)
        for module in (_pool, _attempt):
            monkeypatch.setattr(module, "now", lambda: h.time)
        monkeypatch.setattr(_pool, "_CONTACT_WAIT", 0)
        return h

    return harness


@pytest.mark.parametrize(
    ("silence", "outcome"), [(4.9, pb.Report.SUCCEEDED), (5.1, pb.Report.RELEASED)]
)
def test_no_start_after_silence(harness, silence, outcome):
    calls = []
    h = harness(calls.append)
    h.time = silence
    h.assign()
    assert h.outcome() == outcome
    assert len(calls) == (outcome == pb.Report.SUCCEEDED)


def test_no_start_after_silence_on_blocked_loop(harness):
    calls = []

    async def handler(value):
        calls.append(value)

    class Loop(asyncio.SelectorEventLoop):
        def create_task(self, *args, **kwargs):
            h.time = 5.1
            task = super().create_task(*args, **kwargs)
            task.add_done_callback(lambda _: self.stop())
            return task

    loop = Loop()
    h = harness(handler, loop)
    h.assign()
    loop.run_forever()
    loop.close()
    assert (h.outcome(), calls) == (pb.Report.RELEASED, [])


@pytest.mark.parametrize(
    ("fields", "silence", "checks", "outcome"),
    [
        ({"exclusive": True}, 6.9, True, pb.Report.SUCCEEDED),
        ({"exclusive": True}, 7.1, True, pb.Report.INTERRUPTED),
        ({"exclusive": True}, 7.1, False, pb.Report.SUCCEEDED),  # it finished its work
        ({}, 60, True, pb.Report.SUCCEEDED),
        ({"timeout": 2 * 10**9}, 1.9, True, pb.Report.SUCCEEDED),
        ({"timeout": 2 * 10**9}, 2.1, False, pb.Report.FAILED),
    ],
)
def test_running_handler_after_silence(harness, fields, silence, checks, outcome):
    started, proceed = threading.Event(), threading.Event()

    def handler(_):
        started.set()
        proceed.wait(HANG)
        if checks:
            current().check()

    h = harness(handler)
    h.assign(**fields)
    assert started.wait(HANG)
    h.time = silence
    h.pool.tick()
    proceed.set()
    assert h.outcome() == outcome
