"""Unit tests of handlers, without a node."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import time
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from . import _options, _payload, _types
from . import _pb as pb
from ._attempt import Attempt, Reason
from ._blocking import Check
from ._client import new_run_id, parse_run_id
from ._execution import CURRENT, Execution
from ._invoker import encode_result
from ._options import Duration
from ._worker import Worker

__all__ = ["FakeExecution", "run_task", "run_task_async"]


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
    ) -> None:
        assignment = pb.Assignment(
            run=new_run_id() if run_id is None else parse_run_id(run_id),
            task=task,
            attempt=attempt,
            fence=attempt,
            meta=meta or {},
            schedule=schedule or "",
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
