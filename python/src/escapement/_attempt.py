"""The state of one attempt, and the rules that decide its outcome."""

from __future__ import annotations

import asyncio
import dataclasses
import enum
import math
import threading
import traceback
import uuid
from collections.abc import Callable
from typing import TYPE_CHECKING

from . import _pb as pb
from ._blocking import now
from ._errors import PermanentError, Stopped

if TYPE_CHECKING:
    from opentelemetry.trace import Span

_MAX_ERROR = 8 << 10  # characters
_MAX_NOTE = 1 << 10  # bytes
_NO_PROGRESS = "run timed out: no progress within the heartbeat timeout"


class Reason(enum.IntEnum):
    """Why an attempt must stop. A higher value takes precedence."""

    HEARTBEAT_TIMEOUT = 1
    TIMEOUT = 2
    SHUTDOWN = 3
    DISCONNECTED = 4  # an exclusive run on a worker that cannot reach the leader
    PREEMPTED = 5
    CANCELED = 6
    LEASE_LOST = 7


_INTERRUPTIONS = {
    Reason.SHUTDOWN: "shutting down",
    Reason.DISCONNECTED: "disconnected from the scheduler",
    Reason.PREEMPTED: "run preempted",
}


class Unreadable(Exception):
    """The input, checkpoint or handler could not be loaded. The handler was not called."""

    @property
    def details(self) -> str:
        return str(self)


class Unstarted(Exception):
    """The run goes back to the scheduler, due in delay seconds. The handler was not called."""

    def __init__(self, delay: float = 0) -> None:
        self.delay = delay


@dataclasses.dataclass(frozen=True)
class Failure:
    """Why a handler has no result. Unlike most exceptions, it can cross processes."""

    message: str
    details: str = ""
    """For the logs. It is empty if the handler only obeyed a request to stop."""
    permanent: bool = False
    panicked: bool = False

    @classmethod
    def of(cls, error: BaseException) -> Failure:
        message = "".join(traceback.format_exception_only(error)).strip()
        obeyed = isinstance(error, Stopped | asyncio.CancelledError)
        return cls(
            message.removeprefix(f"{PermanentError.__module__}."),
            "" if obeyed else "".join(traceback.format_exception(error)).rstrip(),
            permanent=isinstance(error, PermanentError),
            panicked=not isinstance(error, Exception),  # such as SystemExit
        )


Outcome = bytes | Failure | Unreadable | Unstarted
"""How an attempt ended. Bytes are its result."""


class Attempt:
    """A leased run. It is thread-safe."""

    def __init__(self, assignment: pb.Assignment, session: int, due: float) -> None:
        self.assignment, self.session, self.due = assignment, session, due
        self.key = (assignment.run, assignment.fence)
        self.taken: dict[str, int] = {}
        """The amounts of resources that it holds."""
        self.units: dict[str, list[int]] = {}
        self.started: float | None = None
        self.deadline = math.inf
        self.interrupted = False
        """The request to stop reached the handler, so its result may be incomplete."""
        self.ended = False
        """The handler has returned."""
        self.concluded = False
        """Its report is decided, and is delivered even if the lease ends."""
        self.rejected = False
        """A node rejected its report, so nothing waits for the delivery."""
        self.progress: tuple[float, str] | None = None
        self.watched = False
        """The heartbeat timeout applies, because the handler is known to report progress."""
        self.last_beat = math.inf
        self.stalled_at = math.inf
        """When the heartbeat timeout was found to have passed."""
        self.span: Span | None = None
        self.traceparent = assignment.traceparent if assignment.shared_trace else ""
        """The parent of the handler's spans."""

        self._lock = threading.Lock()
        self.reason: Reason | None = None
        self.stopped_at = math.inf
        self._on_stop: Callable[[], object] | None = None
        self._stopping: threading.Event | None = None

    def __str__(self) -> str:
        a = self.assignment
        return f"attempt {a.attempt} of run {uuid.UUID(bytes=a.run)} ({a.task})"

    def begin(self) -> None:
        """Record that the handler is about to be called."""
        self.started = self.last_beat = now()
        if self.assignment.timeout:
            self.deadline = self.started + self.assignment.timeout / 1e9

    def beat(self) -> None:
        """Restart the heartbeat timeout."""
        self.last_beat = now()

    def advance(self, fraction: float, note: str) -> None:
        """Record the handler's progress."""
        text = note[:_MAX_NOTE].encode(errors="backslashreplace")[:_MAX_NOTE]
        self.progress = float(fraction), text.decode(errors="ignore")
        self.beat()
        self.watched = True

    def stop(self, reason: Reason) -> None:
        with self._lock:
            self.reason = max(reason, self.reason or reason)
            self.stopped_at = min(self.stopped_at, now())
            notify, self._on_stop = self._on_stop, None
            if self._stopping:
                self._stopping.set()
        if notify:
            notify()

    def wait(self, timeout: float) -> None:
        """Block until the attempt is stopped, or for timeout seconds."""
        with self._lock:
            if self.reason is not None:
                return
            stopping = self._stopping = self._stopping or threading.Event()
        stopping.wait(timeout)

    def on_stop(self, notify: Callable[[], object]) -> None:
        """Call notify once, when the attempt is stopped or if it already is."""
        with self._lock:
            if self.reason is None:
                self._on_stop = notify
                return
        notify()

    def poll(self) -> Reason | None:
        """Enforce the timeouts, and return why the attempt must stop."""
        time, limit = now(), self.assignment.heartbeat_timeout / 1e9 if self.watched else 0
        if self.reason is None and time >= self.deadline:
            self.stop(Reason.TIMEOUT)
        if limit and self.stalled_at == math.inf and time - self.last_beat >= limit:
            self.stalled_at = time
            self.stop(Reason.HEARTBEAT_TIMEOUT)
        return self.reason

    def check(self) -> None:
        if reason := self.poll():
            self.interrupted = True
            raise Stopped(reason.name.lower())

    @property
    def revoked(self) -> bool:
        """Whether the lease has ended, so that the scheduler no longer counts its slot."""
        return self.reason is not None and self.reason >= Reason.CANCELED

    def report(self, outcome: Outcome, wall: int) -> pb.Report | None:
        """Return the report of the ended attempt, or None if it is lost and has no result.

        wall is the leader's current Unix time in nanoseconds.
        """
        self.concluded = True
        end, reason = now(), self.reason
        report = pb.Report(run=self.assignment.run, fence=self.assignment.fence, finished=wall)
        if self.started is not None:
            report.started = wall - math.ceil((end - self.started) * 1e9)

        if reason is Reason.LEASE_LOST:
            if not isinstance(outcome, bytes):
                return None
            report.outcome, report.result = pb.Report.CANCELED, outcome or b"null"
        elif reason is Reason.CANCELED:
            report.outcome = pb.Report.CANCELED
        elif isinstance(outcome, Unstarted):
            report.outcome, report.delay = pb.Report.RELEASED, round(outcome.delay * 1e9)
        elif self.started is None and reason:
            report.outcome = pb.Report.RELEASED
        elif isinstance(outcome, Unreadable):
            report.outcome, report.error = pb.Report.UNREADABLE, _sanitize(str(outcome))
        elif isinstance(outcome, Failure) and outcome.permanent and not self.interrupted:
            report.outcome, report.error = pb.Report.PERMANENT, _sanitize(outcome.message)
        elif self.stalled_at < self.deadline and reason not in _INTERRUPTIONS:
            report.outcome, report.error = pb.Report.FAILED, _NO_PROGRESS
            report.heartbeat_timed_out = True
        elif end >= self.deadline or reason is Reason.TIMEOUT:
            # A thread cannot be interrupted, so a late result must count as a timeout
            # for the limit to have any effect.
            report.outcome, report.error = pb.Report.FAILED, "run timed out"
        elif reason in _INTERRUPTIONS and (isinstance(outcome, Failure) or self.interrupted):
            report.outcome, report.error = pb.Report.INTERRUPTED, _INTERRUPTIONS[reason]
        elif isinstance(outcome, Failure):
            report.outcome, report.error = pb.Report.FAILED, _sanitize(outcome.message)
            report.panicked = outcome.panicked
        else:
            report.outcome, report.result = pb.Report.SUCCEEDED, outcome
        return report


def _sanitize(text: str) -> str:
    return text[:_MAX_ERROR].encode(errors="backslashreplace").decode()
