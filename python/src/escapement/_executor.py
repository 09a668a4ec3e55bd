"""Turns an assignment into a report, wherever its handler runs."""

from __future__ import annotations

import logging
import time
from typing import TYPE_CHECKING

from . import _payload, _tracing, _trailer
from . import _pb as pb
from ._attempt import Attempt, Failure, Outcome, Unreadable, Unstarted
from ._blocking import Check
from ._checkpoints import StoredCheckpoints
from ._children import Children
from ._client import await_result
from ._connection import Connection, logger
from ._errors import PermanentError, Stopped
from ._invoker import Invoker
from ._logs import Log
from ._schedules import Schedules

if TYPE_CHECKING:
    from opentelemetry.trace import Tracer


class Executor:
    """Executes attempts. It applies the codec, so that child processes need none."""

    def __init__(
        self,
        invoker: Invoker,
        children: Children,
        connection: Connection,
        codec: _payload.Codec | None,
        schedules: Schedules,
        tracer: Tracer | None = None,
    ) -> None:
        self._invoker, self._children = invoker, children
        self._connection, self._codec = connection, codec
        self._schedules, self._tracer = schedules, tracer
        self.max_payload = 0
        self.clock_offset = 0
        """The leader's wall clock minus ours, in nanoseconds."""

    def isolates(self, attempt: Attempt) -> bool:
        return attempt.assignment.task in self._children.tasks

    def uses_thread(self, attempt: Attempt) -> bool:
        """Report whether the handler runs on the thread that calls execute."""
        return (
            not self.isolates(attempt) and attempt.assignment.task not in self._invoker.async_tasks
        )

    def execute(self, attempt: Attempt, log: Log, begin: Check) -> pb.Report | None:
        """Execute an attempt. begin is called just before the handler, and may refuse."""
        if self._tracer:
            attempt.span = _tracing.start_span(self._tracer, attempt)
        outcome = self._invoke(attempt, log, begin)
        if isinstance(outcome, bytes) and outcome:
            outcome = self._seal(outcome)
        report = self.conclude(attempt, outcome)

        if isinstance(outcome, Failure | Unreadable) and outcome.details:
            log.write(logging.ERROR, outcome.details)
            logger.warning("%s failed: %s", attempt, outcome.details)
        return report

    def conclude(self, attempt: Attempt, outcome: Outcome) -> pb.Report | None:
        report = attempt.report(outcome, time.time_ns() + self.clock_offset)
        span, attempt.span = attempt.span, None  # an abandoned attempt is concluded twice
        if span:
            _tracing.end_span(span, report, outcome)
        return report

    def _invoke(self, attempt: Attempt, log: Log, begin: Check) -> Outcome:
        a = attempt.assignment
        try:
            data = a.input
            if a.input_from:
                data = await_result(self._connection, a.input_from, attempt.check)
            schedule = a.schedule or a.input_schedule
            plain = self._schedules.with_tag(schedule, _payload.unseal(self._codec, data))
            checkpoints = StoredCheckpoints(
                attempt, self._connection, self._codec, self.max_payload
            )
        except Stopped:
            return Unstarted()
        except Exception as error:
            return Unreadable(f"read input or checkpoint: {error}")
        invoker = self._children if self.isolates(attempt) else self._invoker
        return invoker.invoke(attempt, plain, log, checkpoints, begin)

    def _seal(self, plain: bytes) -> Outcome:
        try:
            data = _payload.seal(self._codec, plain)
        except Exception as error:
            return Failure.of(error)
        if len(data) > self.max_payload and _trailer.of(plain):
            logger.warning("a result is too large with its type tag; trying without it")
            return self._seal(_trailer.strip(plain))
        if len(data) > self.max_payload:
            message = f"result is {len(data)} bytes, but the limit is {self.max_payload}"
            return Failure.of(PermanentError(message))
        return data
