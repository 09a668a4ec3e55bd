"""The pool's deadlines, on a clock that the test sets."""

import asyncio
import contextvars
import queue
import threading

import pytest

from escapement import Error, Worker, _attempt, _pool, current
from escapement import _pb as pb
from escapement._blocking import Supervisor
from escapement._children import Children
from escapement._executor import Executor
from escapement._invoker import Invoker
from escapement._logs import LogSender
from escapement._reporter import Reporter
from escapement._schedules import Schedules
from escapement._spool import Spool

HANG = 120
PATIENCE = 10


class Harness:
    """A pool of one slot, whose reports go to a queue."""

    def __init__(self, handler, loop, **options):
        self.time = 0.0
        self.reports = queue.SimpleQueue()
        executor = Executor(
            Invoker({"task": handler}, loop),
            Children("", {}, None),
            self,
            None,
            Schedules(self, "", False),
        )
        executor.max_payload = 100
        self.pool = _pool.Pool(
            executor,
            LogSender(self),
            Reporter(self, Spool()),
            Supervisor(),
            1,
            {},
            PATIENCE,
            **options,
        )
        self.pool.renew(0)

    def call(self, _method, request, response, _check):
        for report in request.reports:
            self.reports.put(report)
        return response()

    def assign(self, fences=(1,), **fields):
        runs = [pb.Assignment(run=bytes(16), fence=f, task="task", **fields) for f in fences]
        self.pool.assign(1, pb.Assign(runs=runs))

    def advance(self, seconds):
        self.time += seconds
        self.pool.renew(self.time)
        self.pool.tick()

    def outcome(self):
        return self.reports.get(timeout=HANG).outcome


@pytest.fixture
def harness(monkeypatch):
    pools = []

    def harness(handler, loop=None, watched=("task",), reuse_threads=False):
        h = Harness(handler, loop, watched=set(watched), prefetch=True, reuse_threads=reuse_threads)
        pools.append(h.pool)
        for module in (_pool, _attempt):
            monkeypatch.setattr(module, "now", lambda: h.time)
        monkeypatch.setattr(_pool, "_CONTACT_WAIT", 0)
        h.pool.start()
        return h

    yield harness
    for pool in pools:
        pool.close()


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


class Steps:
    """A handler that calls the functions it is given, until it gets None."""

    def __init__(self):
        self._calls, self._done = queue.SimpleQueue(), queue.SimpleQueue()

    def __call__(self, _):
        for call in iter(self._calls.get, None):
            call(current())
            self._done.put(None)

    def do(self, call=lambda _: None):
        self._calls.put(call)
        self._done.get(timeout=HANG)

    def finish(self):
        self._calls.put(None)


def test_progress_restarts_heartbeat_timeout(harness):
    steps = Steps()
    h = harness(steps)
    h.assign(heartbeat_timeout=2 * 10**9)
    for _ in range(3):
        steps.do(lambda run: run.progress(0.5, "猫" * 1000))
        h.advance(1.9)
    assert h.pool.progress() == [pb.Said(fence=1, progress=0.5, note="猫" * 341)]
    steps.finish()
    assert h.outcome() == pb.Report.SUCCEEDED


@pytest.mark.parametrize(
    ("reports", "outcome"), [(False, pb.Report.SUCCEEDED), (True, pb.Report.FAILED)]
)
def test_undeclared_heartbeat_timeout_starts_with_progress(harness, caplog, reports, outcome):
    steps = Steps()
    h = harness(steps, watched=())
    h.assign(heartbeat_timeout=2 * 10**9)
    steps.do(lambda run: reports and run.progress(0))
    h.advance(3)
    steps.finish()
    assert h.outcome() == outcome
    assert "set heartbeat_timeout on the task" in caplog.text


@pytest.mark.parametrize("exclusive", [False, True])
def test_hung_handler_is_abandoned_unless_exclusive(harness, exclusive):
    steps = Steps()
    h = harness(steps)
    h.assign(heartbeat_timeout=2 * 10**9, exclusive=exclusive)
    steps.do()
    h.advance(2)
    h.advance(2)
    if exclusive:
        h.assign([2])
        h.advance(1)
        assert h.outcome() == pb.Report.RELEASED  # the only slot is still taken
        steps.finish()
    report = h.reports.get(timeout=HANG)
    assert (report.outcome, report.heartbeat_timed_out) == (pb.Report.FAILED, True)

    h.assign([3])
    steps.finish()
    steps.finish()
    assert h.reports.get(timeout=HANG).fence == 3


@pytest.mark.parametrize("reuse", [False, True])
def test_runs_share_thread_local_state_only_on_request(harness, reuse):
    variable, local, seen = contextvars.ContextVar("variable"), threading.local(), []

    def handler(_):
        seen.append((hasattr(local, "user"), variable.get(None)))
        local.user = variable.set("leaked")

    h = harness(handler, reuse_threads=reuse)
    h.assign([1, 2, 3])
    assert [h.outcome() for _ in range(3)] == [pb.Report.SUCCEEDED] * 3
    assert seen == [(False, None), (reuse, None), (reuse, None)]


def test_prefetch_ends_when_handlers_slow_down(harness):
    steps = Steps()
    h = harness(steps)
    assert h.pool.credit().any == 1
    h.assign([1])
    steps.do(lambda _: h.advance(0.0005))
    steps.finish()
    h.outcome()
    assert h.pool.credit().any > 1

    h.assign([2, 3])
    steps.do()
    h.advance(0.2)
    assert h.outcome() == pb.Report.RELEASED
    assert h.pool.credit().any == 1
    steps.finish()


def test_prefetch_ends_with_an_at_most_once_run(harness):
    h = harness(lambda _: h.advance(0.0005))
    h.assign([1])
    h.outcome()
    assert h.pool.credit().any > 1
    h.assign([2], at_most_once=True)
    h.outcome()
    assert h.pool.credit().any == 1


@pytest.mark.parametrize("on_schedule", [False, True])
@pytest.mark.parametrize(
    ("options", "watched", "prefetch"),
    [
        ({"attempts": 2}, set(), True),
        ({"attempts": 1}, set(), False),
        ({"at_most_once": True}, set(), False),
        ({"heartbeat_timeout": 1}, {"task"}, True),
    ],
)
def test_declared_options_reach_the_pool(monkeypatch, on_schedule, options, watched, prefetch):
    def pool(*_, **options):
        raise LookupError(options)

    monkeypatch.setattr("escapement._worker.Pool", pool)
    worker = Worker("localhost:1", app="shop")
    worker.task("task", **({} if on_schedule else options))(print)
    worker.schedule("often", "task", every=1, **(options if on_schedule else {}))
    with pytest.raises(LookupError) as created:
        worker.run()
    assert created.value.args == (
        {"watched": watched, "prefetch": prefetch, "reuse_threads": False},
    )


def test_rejected_report_spares_its_batch():
    accepted = queue.SimpleQueue()

    class Connection:
        def call(self, _method, request, response, _check):
            results = [report.result for report in request.reports]
            if b"never" in results:
                raise Error("message too large", "resource_exhausted")
            if b"bad" in results:
                raise Error("not JSON", "invalid")
            for report in request.reports:
                accepted.put((report.fence, report.outcome))
            return response()

    reporter, succeeded = Reporter(Connection(), Spool()), pb.Report.SUCCEEDED
    for fence, result in enumerate([b"never", b"1", b"bad", b"3"]):
        attempt = _attempt.Attempt(pb.Assignment(), 1, 0)
        reporter.add(attempt, pb.Report(fence=fence, outcome=succeeded, result=result))
    Supervisor().spawn("reports", lambda: reporter.run(lambda *_: None))
    outcomes = dict(accepted.get(timeout=HANG) for _ in range(3))
    reporter.close()
    assert outcomes == {1: succeeded, 2: pb.Report.PERMANENT, 3: succeeded}
