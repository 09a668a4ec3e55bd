"""The attempt as its handler sees it."""

from __future__ import annotations

import asyncio
import contextvars
import logging
import threading
import uuid
from collections.abc import Mapping
from datetime import datetime, timedelta, timezone
from typing import Any

from . import _payload
from . import _pb as pb
from ._attempt import Attempt, Reason
from ._blocking import Check, cancelable, now
from ._connection import Connection
from ._errors import Error
from ._logs import RunLog, RunLogger
from ._options import Duration, seconds

GRACE = 5.0
"""Seconds for which a stopped handler may still save checkpoints."""

CURRENT: contextvars.ContextVar[Execution] = contextvars.ContextVar("escapement.current")


def current() -> Execution:
    """Return the attempt of the calling handler.

    Threads that the handler starts do not inherit it; pass them the result.
    """
    if execution := CURRENT.get(None):
        return execution
    raise RuntimeError("escapement.current() was called outside a handler")


class Execution:
    """One attempt at a run; see current. It is thread-safe."""

    id: str
    """The run's ID."""
    task: str
    attempt: int
    """The attempt's number, from 1."""
    fence: int
    """A fencing token, greater than that of every earlier attempt."""
    idempotency_key: str
    """The same in every attempt. Use it to deduplicate side effects."""
    schedule: str | None
    """The ID of the schedule that created the run."""
    scheduled_at: datetime
    """The time of the schedule's tick, or else when the attempt was due, in UTC."""
    meta: Mapping[str, str]
    log: logging.Logger
    """Writes INFO and above to the run's log, and also logs to "escapement.run"."""

    def __init__(
        self,
        attempt: Attempt,
        log: RunLog,
        connection: Connection,
        codec: _payload.Codec | None,
        max_payload: int,
    ) -> None:
        a = attempt.assignment
        self.id = str(uuid.UUID(bytes=a.run))
        self.task, self.attempt, self.fence = a.task, a.attempt, a.fence
        self.idempotency_key = str(uuid.UUID(bytes=a.idempotency_key or a.run))
        self.schedule = a.schedule or None
        epoch = datetime.fromtimestamp(0, timezone.utc)
        self.scheduled_at = epoch + timedelta(microseconds=a.scheduled_at // 1000)
        self.meta = dict(a.meta)
        self.log = RunLogger(log, {"run_id": self.id, "task": a.task, "attempt": a.attempt})

        self._attempt, self._connection = attempt, connection
        self._codec, self._max_payload = codec, max_payload
        self._saving = threading.Lock()
        self._initial = self._saved = _payload.unseal(codec, a.checkpoint)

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
        self._attempt.stopping.wait(seconds("duration", duration))
        self.check()

    def resume(self, default: Any = None) -> Any:
        """Return the run's latest checkpoint, or default if it has none."""
        return _payload.loads(self._saved) if self._saved else default

    def checkpoint(self, state: object) -> None:
        """Durably store state as JSON, for later attempts to resume from.

        It still works for five seconds after a timeout, shutdown or preemption. Later,
        or once the run is canceled or reassigned, it raises Stopped.
        """
        self._save(_payload.dumps(state), lambda: None)

    async def checkpoint_async(self, state: object) -> None:
        """Like checkpoint, for async handlers."""
        plain = _payload.dumps(state)
        await cancelable(lambda check: self._save(plain, check))

    def _save(self, plain: bytes, abandoned: Check) -> None:
        attempt, a = self._attempt, self._attempt.assignment

        def check() -> None:
            abandoned()
            if attempt.poll() and (attempt.revoked or now() > attempt.stopped_at + GRACE):
                attempt.check()

        # The scheduler detects a lack of progress by comparing encoded checkpoints,
        # and a codec may never give the same output twice.
        data = a.checkpoint if plain == self._initial else _payload.seal(self._codec, plain)
        if len(data) > self._max_payload:
            message = f"checkpoint is {len(data)} bytes, but the limit is {self._max_payload}"
            raise Error(message, "payload_too_large")

        request = pb.CheckpointRequest(session=attempt.session, run=a.run, fence=a.fence, data=data)
        with self._saving:
            try:
                self._connection.call("Workers/Checkpoint", request, pb.CheckpointResponse, check)
            except Error as error:
                if error.code == "lease_lost":
                    attempt.stop(Reason.CANCELED)  # other runs may be waiting for its report
                    attempt.check()
                raise
            self._saved = plain


def check_handler() -> None:
    """Raise Stopped if the caller is a sync handler whose attempt must end.

    An async handler is stopped by canceling its task instead.
    """
    if execution := CURRENT.get(None):
        try:
            asyncio.get_running_loop()
        except RuntimeError:
            execution.check()
