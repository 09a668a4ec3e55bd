"""Unit tests of handlers and of code that uses a client, without a node."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import threading
import time
import uuid
from collections.abc import Mapping, Sequence
from datetime import datetime, tzinfo
from typing import Any

from . import _options, _payload, _types
from . import _pb as pb
from ._attempt import Attempt, Reason
from ._blocking import Check
from ._client import Client, new_run_id, parse_run_id
from ._connection import Call, M
from ._errors import Error
from ._execution import CURRENT, Execution, assigned_tenant
from ._fake_runs import FakeRuns
from ._fake_schedules import FakeSchedules
from ._invoker import encode_result
from ._options import Duration
from ._run import Run
from ._worker import Worker

__all__ = ["FakeClient", "FakeExecution", "run_task", "run_task_async"]


class _Recorder:
    """Stands in for an attempt's log and checkpoints."""

    def __init__(self, saved: bytes) -> None:
        self.saved = saved
        self.lines: list[str] = []
        self.states: list[Any] = []

    def write(self, level: int, text: str, /) -> None:
        self.lines.append(text)

    def save(self, plain: bytes, abandoned: Check, /) -> None:
        self.saved = plain
        self.states.append(_payload.loads(plain))


class FakeExecution(Execution):
    """An attempt that records what its handler does. In a with block, current returns it.

    Its sleep returns at once, and no time limit applies.

    Args:
        checkpoint: What resume returns until the handler saves another, unless it is None.
        units: The units of each resource, such as {"gpu": [0]}.
        scheduled_at: It is also the tick_time, which keeps its zone.
        period: The start and end of the period. The end is the default of scheduled_at.
        tenant: The run's tenant, to which the runs and schedules that the handler creates belong.
    """

    logs: list[str]
    """The lines of the run's log."""
    checkpoints: list[Any]
    """The saved checkpoints, oldest first, as a later attempt would read them."""
    reported: list[tuple[float, str]]
    """The arguments of each call of progress."""

    def __init__(
        self,
        *,
        task: str = "test",
        run_id: str | None = None,
        attempt: int = 1,
        checkpoint: object = None,
        meta: Mapping[str, str] | None = None,
        units: Mapping[str, Sequence[int]] | None = None,
        schedule: str | None = None,
        scheduled_at: datetime | None = None,
        period: tuple[datetime, datetime] | None = None,
        tenant: str = "",
    ) -> None:
        if period and not scheduled_at:
            scheduled_at = period[1]
        assignment = pb.Assignment(
            run=new_run_id() if run_id is None else parse_run_id(run_id),
            task=task,
            attempt=attempt,
            fence=attempt,
            meta=meta or {},
            schedule=schedule or "",
            tenant=tenant,
            tenant_known=True,
            scheduled_at=(
                _options.unix_nanoseconds("scheduled_at", scheduled_at)
                if scheduled_at
                else time.time_ns()
            ),
        )
        state = Attempt(assignment, 0, 0)
        state.units = {resource: list(numbers) for resource, numbers in (units or {}).items()}
        recorder = _Recorder(b"" if checkpoint is None else _payload.dumps(checkpoint))
        super().__init__(state, recorder, recorder)
        if scheduled_at or schedule:
            self.tick_time = scheduled_at or self.scheduled_at
        self.period = period

        self.logs, self.checkpoints, self.reported = recorder.lines, recorder.states, []
        self._stop: Reason | None = None
        self._checks_left = 0
        self._tokens: list[contextvars.Token[Execution]] = []

    def __enter__(self) -> FakeExecution:
        self._tokens.append(CURRENT.set(self))
        return self

    def __exit__(self, *_: object) -> None:
        CURRENT.reset(self._tokens.pop())

    def stop(self, reason: str = "canceled", *, after: int = 0) -> None:
        """Make check and sleep raise Stopped(reason), once they have returned after times."""
        reasons = {member.name.lower(): member for member in Reason}
        if reason not in reasons:
            raise ValueError(f"reason must be one of {', '.join(reasons)}, got {reason!r}")
        self._stop, self._checks_left = reasons[reason], after

    def check(self) -> None:
        if self._stop and self._checks_left <= 0:
            self._attempt.stop(self._stop)
        self._checks_left -= 1
        super().check()

    def sleep(self, duration: Duration) -> None:
        _options.seconds("duration", duration)
        self.check()

    def progress(self, fraction: float, note: str = "") -> None:
        super().progress(fraction, note)
        self.reported.append((fraction, note))


class FakeClient(Client):
    """A client that records runs and signals instead of sending them. Nothing executes.

    A repeated run ID or signal key is recorded once. find, reschedule and cancel act on the
    recorded runs, which stay pending until they are canceled. Calls that need a node, such as
    get and wait, raise Error with the code "unimplemented".

    Schedules are stored as they are given, and never tick; run_now adds to enqueued. Only a
    node validates them, so use reject_schedules to test the handling of a ScheduleError, and
    warn_schedules for that of a warning.

    Args:
        enforce_unique: Refuse a run whose unique key is held, as a node does. By default
            it is recorded, and the earlier run keeps the key.
    """

    enqueued: list[tuple[str, Any]]
    """The task and JSON input of each run."""
    signals: list[tuple[str, str, Any]]
    """The run ID, name and JSON value of each signal."""
    rescheduled: list[tuple[str, dict[str, Any]]]
    """The run ID and the arguments of each reschedule. delay is in seconds, and at in UTC."""
    canceled: list[str]
    """The ID of each run that was canceled."""

    def __init__(self, *, enforce_unique: bool = False) -> None:
        super().__init__("fake.invalid:0")
        self.close()
        self.enqueued, self.signals = [], []
        self._lock = threading.Lock()
        self._seen: set[object] = set()
        self._runs = FakeRuns(enforce_unique)
        self.rescheduled, self.canceled = self._runs.rescheduled, self._runs.canceled
        self._schedules = FakeSchedules(
            lambda run, task, value: self._add_run(pb.NamedRun(id=run, task=task), value)
        )

    def reject_schedules(self, field: str, value: object, message: str = "invalid value") -> None:
        """Make schedules in which field has this JSON value fail with a ScheduleError."""
        if isinstance(value, tzinfo):
            value = _options.zone_name(field, value)
        self._schedules.rejected.append((field, value, message))

    def warn_schedules(self, field: str, value: object, kind: str, text: str = "warning") -> None:
        """Make schedules in which field has this JSON value succeed with a ScheduleWarning."""
        if isinstance(value, tzinfo):
            value = _options.zone_name(field, value)
        self._schedules.warned.append((field, value, pb.ScheduleWarning(kind=kind, text=text)))

    def _edit_schedules(
        self, request: pb.EditSchedulesRequest, check: Check
    ) -> tuple[pb.EditSchedulesResponse, bool]:
        return self._schedules.edit(request), False

    def _read_schedules(
        self, request: pb.ReadSchedulesRequest, check: Check
    ) -> pb.ReadSchedulesResponse:
        return self._schedules.read(request)

    def _send_runs(
        self, runs: list[pb.NamedRun], inputs: list[bytes], check: Check
    ) -> pb.EnqueueResponse:
        pairs = zip(runs, map(_payload.loads, inputs), strict=True)
        tenant = assigned_tenant()
        return pb.EnqueueResponse(runs=[self._add_run(run, value, tenant) for run, value in pairs])

    def _add_run(self, run: pb.NamedRun, value: object, handler_tenant: str = "") -> bytes:
        holder = self._runs.add(run, handler_tenant)
        if holder == run.id:
            self._record(self.enqueued, run.id, (run.task, value))
        return holder

    def _find(self, request: pb.FindRequest, check: Check) -> str:
        return self._runs.find(request)

    def _summary(self, run_id: str, check: Check) -> Run:
        return self._runs.summary(parse_run_id(run_id))

    def _reschedule(self, request: pb.NamedRescheduleRequest, check: Check) -> None:
        self._runs.reschedule(request)

    def _cancel(self, run_id: str, check: Check) -> bool:
        self._runs.cancel(parse_run_id(run_id))
        return True

    def _send_signal(self, request: pb.SignalRequest, check: Check) -> None:
        run_id, name = str(uuid.UUID(bytes=request.run)), request.extended.name
        identity = (run_id, name, request.extended.key)
        self._record(self.signals, identity, (run_id, name, _payload.loads(request.value)))

    def _record(self, calls: list[Any], identity: object, call: object) -> None:
        with self._lock:
            if identity not in self._seen:
                self._seen.add(identity)
                calls.append(call)

    def _send(self, call: Call[M], check: Check) -> M:
        raise Error("a FakeClient has no node to answer this call", "unimplemented")

    def _wait(self, run_id: str, timeout: Duration | None, result_type: Any, check: Check) -> Any:
        raise Error("a FakeClient executes no runs", "unimplemented")


def run_task(
    worker: Worker, task: str, value: object = None, /, *, execution: FakeExecution | None = None
) -> Any:
    """Call a task's sync or async handler once, in this process, and return its JSON result.

    The input and the result are converted as in a real run. Exceptions propagate.
    """
    with execution or FakeExecution(task=task):
        result = _call(worker, task, value)
        return asyncio.run(_finish(result)) if inspect.isawaitable(result) else _as_json(result)


async def run_task_async(
    worker: Worker, task: str, value: object = None, /, *, execution: FakeExecution | None = None
) -> Any:
    """Like run_task, on the caller's event loop."""
    with execution or FakeExecution(task=task):
        return await _finish(_call(worker, task, value))


def _call(worker: Worker, task: str, value: object) -> Any:
    if (handler := worker._handlers.get(task)) is None:
        raise ValueError(f"the worker has no task {task!r}; it has {sorted(worker._handlers)}")
    return handler(_types.argument(handler, _payload.dumps_input(value)))


async def _finish(result: Any) -> Any:
    return _as_json(await result if inspect.isawaitable(result) else result)


def _as_json(result: object) -> Any:
    return _payload.loads(encode_result(result))
