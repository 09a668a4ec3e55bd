"""The attempt as its handler sees it."""

from __future__ import annotations

import asyncio
import contextvars
import functools
import logging
import uuid
import zoneinfo
from collections.abc import Callable, Mapping
from datetime import datetime, timedelta, timezone
from typing import Any, Protocol

from . import _payload
from ._attempt import Attempt
from ._blocking import Check, cancelable
from ._logs import Log, RunLogger
from ._options import Duration, seconds

CURRENT: contextvars.ContextVar[Execution] = contextvars.ContextVar("escapement.current")


def current() -> Execution:
    """Return the attempt of the calling handler.

    Threads that the handler starts do not inherit it; pass them the result.
    """
    if execution := CURRENT.get(None):
        return execution
    raise RuntimeError("escapement.current() was called outside a handler")


class Checkpoints(Protocol):
    """The checkpoints of one attempt, as plain JSON."""

    saved: bytes

    def save(self, plain: bytes, abandoned: Check, /) -> None: ...


class Execution:
    """One attempt at a run; see current. It is thread-safe."""

    task: str
    attempt: int
    """The attempt's number, from 1."""
    fence: int
    """A fencing token, greater than that of every earlier attempt."""

    def __init__(self, attempt: Attempt, log: Log, checkpoints: Checkpoints) -> None:
        a = self._assignment = attempt.assignment
        self.task, self.attempt, self.fence = a.task, a.attempt, a.fence
        self._attempt, self._log, self._checkpoints = attempt, log, checkpoints

    # Computing these in advance would cost more than the rest of a short attempt.

    @functools.cached_property
    def id(self) -> str:
        """The run's ID."""
        return str(uuid.UUID(bytes=self._assignment.run))

    @functools.cached_property
    def idempotency_key(self) -> str:
        """The same in every attempt. Use it to deduplicate side effects."""
        return str(uuid.UUID(bytes=self._assignment.idempotency_key or self._assignment.run))

    @functools.cached_property
    def schedule(self) -> str | None:
        """The ID of the schedule that created the run."""
        return self._assignment.schedule or None

    @functools.cached_property
    def scheduled_at(self) -> datetime:
        """The time of the schedule's tick, or else when the attempt was due, in UTC.

        Its date can differ from the schedule's, so take a day or month from tick_time.
        """
        epoch = datetime.fromtimestamp(0, timezone.utc)
        return epoch + timedelta(microseconds=self._assignment.scheduled_at // 1000)

    @functools.cached_property
    def tick_time(self) -> datetime | None:
        """The time of the schedule's tick or manual start, in the schedule's zone.

        It is the same in a scheduled run, in its steps and in a copy that is run again. It is
        None for other runs, and with nodes before 0.9.0.

        Its tzinfo is a fixed offset if this machine's zone database lacks the zone or
        disagrees with the node's.
        """
        a = self._assignment
        return _local_time(a.tick_time, a.tick_zone, a.tick_offset) if a.tick_time else None

    @functools.cached_property
    def period(self) -> tuple[datetime, datetime] | None:
        """The start and end of the period to process, as for an incremental export.

        It starts at the tick of the schedule's last successful run, and ends at tick_time. It is
        the same in a scheduled run, in its steps and in a copy that is run again. It is None for
        other runs, if the start is unknown, and with nodes before 0.11.0.
        """
        a = self._assignment
        if not a.period_start or self.tick_time is None:
            return None
        return _local_time(a.period_start, a.tick_zone, a.period_start_offset), self.tick_time

    @functools.cached_property
    def meta(self) -> Mapping[str, str]:
        return dict(self._assignment.meta)

    @functools.cached_property
    def log(self) -> logging.Logger:
        """Writes INFO and above to the run's log, and also logs to "escapement.run"."""
        return RunLogger(self._log, {"run_id": self.id, "task": self.task, "attempt": self.attempt})

    @property
    def traceparent(self) -> str:
        """The attempt's W3C trace context, or "". Pass it to a subprocess as TRACEPARENT."""
        return self._attempt.traceparent

    def units(self, resource: str) -> list[int]:
        """Return the numbers of the units, such as GPUs, that only this attempt may use.

        Units are numbered from 0 if the worker has at most 64 of them.
        """
        return list(self._attempt.units.get(resource, ()))

    def check(self) -> None:
        """Raise Stopped if the attempt must end. A long sync handler should call it often."""
        self._attempt.check()

    def sleep(self, duration: Duration) -> None:
        """Sleep in a sync handler, and raise Stopped as soon as the attempt must end."""
        self._attempt.wait(seconds("duration", duration))
        self.check()

    def progress(self, fraction: float, note: str = "") -> None:
        """Report the completed fraction, from 0 to 1, and restart the heartbeat timeout.

        The console shows it, with up to 1 KiB of the note, until the attempt ends.
        """
        self._attempt.advance(fraction, note)

    def resume(self, default: Any = None) -> Any:
        """Return the run's latest checkpoint, or default if it has none."""
        saved = self._checkpoints.saved
        return _payload.loads(saved) if saved else default

    def checkpoint(self, state: object) -> None:
        """Durably store state as JSON, for later attempts to resume from.

        It still works for five seconds after a timeout, shutdown or preemption. Later,
        or once the run is canceled or reassigned, it raises Stopped.
        """
        self._checkpoints.save(_payload.dumps(state), lambda: None)

    async def checkpoint_async(self, state: object) -> None:
        """Like checkpoint, for async handlers."""
        plain = _payload.dumps(state)
        await cancelable(lambda check: self._checkpoints.save(plain, check))


def check_handler() -> None:
    """Raise Stopped if the caller is a sync handler whose attempt must end.

    An async handler is stopped by canceling its task instead.
    """
    if execution := CURRENT.get(None):
        try:
            asyncio.get_running_loop()
        except RuntimeError:
            execution.check()


def assigned_tenant() -> str:
    """Like handler_tenant, but without a call to an older node."""
    execution = CURRENT.get(None)
    return execution._assignment.tenant if execution else ""


def handler_tenant(read: Callable[[str], str]) -> str:
    """Return the tenant of the run whose handler is the caller, or an empty string.

    If an older node has not sent it, read is called once with the run's ID.
    """
    execution = CURRENT.get(None)
    if execution is None:
        return ""
    assignment = execution._assignment
    if not assignment.tenant_known:
        assignment.tenant, assignment.tenant_known = read(execution.id), True
    return assignment.tenant


def waiting(check: Check) -> Check:
    """Extend check so that a handler's heartbeat timeout does not pass while it waits."""
    execution = CURRENT.get(None)

    def extended() -> None:
        if execution:
            execution._attempt.beat()
        check()

    return extended


def current_log() -> Log | None:
    """Return the calling handler's run log. A task that outlives its handler has none."""
    execution = CURRENT.get(None)
    return execution._log if execution and not execution._attempt.ended else None


def _local_time(unix_ns: int, zone: str, offset: int) -> datetime:
    """Return a time in the named zone, or at the offset (s) if that zone does not have it."""
    utc = datetime.fromtimestamp(0, timezone.utc) + timedelta(microseconds=unix_ns // 1000)
    fixed = utc.astimezone(timezone(timedelta(seconds=offset)))
    try:
        named = utc.astimezone(zoneinfo.ZoneInfo(zone)) if zone else fixed
    except (zoneinfo.ZoneInfoNotFoundError, ValueError, OSError):
        return fixed
    return named if named.utcoffset() == fixed.utcoffset() else fixed
