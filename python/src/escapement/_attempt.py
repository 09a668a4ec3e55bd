"""The state of one attempt, and the rules that decide its outcome."""

from __future__ import annotations

import enum
import math
import threading
import traceback
from collections.abc import Callable

from . import _pb as pb
from ._blocking import now
from ._errors import PermanentError, Stopped

_MAX_ERROR = 8 << 10  # characters


class Reason(enum.IntEnum):
    """Why an attempt must stop. A higher value takes precedence."""

    TIMEOUT = 1
    SHUTDOWN = 2
    DISCONNECTED = 3  # an exclusive run on a worker that cannot reach the leader
    PREEMPTED = 4
    CANCELED = 5
    LEASE_LOST = 6


_INTERRUPTIONS = {
    Reason.SHUTDOWN: "shutting down",
    Reason.DISCONNECTED: "disconnected from the scheduler",
    Reason.PREEMPTED: "run preempted",
}


class Unreadable(Exception):
    """The input or checkpoint could not be decoded. The handler was not called."""


class Unstarted(Exception):
    """The run goes back to the scheduler, due in delay seconds. The handler was not called."""

    def __init__(self, delay: float = 0) -> None:
        self.delay = delay


class Attempt:
    """A leased run. It is thread-safe."""

    def __init__(self, assignment: pb.Assignment, session: int, due: float) -> None:
        self.assignment, self.session, self.due = assignment, session, due
        self.key = (assignment.run, assignment.fence)
        self.stopping = threading.Event()
        self.units: dict[str, list[int]] = {}
        self.started: float | None = None
        self.deadline = math.inf
        self.interrupted = False
        """The request to stop reached the handler, so its result may be incomplete."""

        self._lock = threading.Lock()
        self.reason: Reason | None = None
        self.stopped_at = math.inf
        self._on_stop: Callable[[], object] | None = None

    def begin(self) -> None:
        """Record that the handler is about to be called."""
        self.started = now()
        if self.assignment.timeout:
            self.deadline = self.started + self.assignment.timeout / 1e9

    def stop(self, reason: Reason) -> None:
        with self._lock:
            self.reason = max(reason, self.reason or reason)
            self.stopped_at = min(self.stopped_at, now())
            notify, self._on_stop = self._on_stop, None
        self.stopping.set()
        if notify:
            notify()

    def on_stop(self, notify: Callable[[], object]) -> None:
        """Call notify once, when the attempt is stopped or if it already is."""
        with self._lock:
            if self.reason is None:
                self._on_stop = notify
                return
        notify()

    def poll(self) -> Reason | None:
        """Enforce the timeout, and return why the attempt must stop."""
        if self.reason is None and now() >= self.deadline:
            self.stop(Reason.TIMEOUT)
        return self.reason

    def check(self) -> None:
        if reason := self.poll():
            self.interrupted = True
            raise Stopped(reason.name.lower())

    @property
    def revoked(self) -> bool:
        """Whether the lease has ended, so that the scheduler no longer counts its slot."""
        return self.reason is not None and self.reason >= Reason.CANCELED

    def report(self, result: bytes, error: BaseException | None, wall: int) -> pb.Report | None:
        """Return the report of the ended attempt, or None if its lease is lost.

        wall is the leader's current Unix time in nanoseconds.
        """
        end, reason = now(), self.reason
        if reason is Reason.LEASE_LOST:
            return None
        report = pb.Report(run=self.assignment.run, fence=self.assignment.fence, finished=wall)
        if self.started is not None:
            report.started = wall - math.ceil((end - self.started) * 1e9)

        if reason is Reason.CANCELED:
            report.outcome = pb.Report.CANCELED
        elif self.started is None and (reason or isinstance(error, Unstarted)):
            report.outcome = pb.Report.RELEASED
            report.delay = round(error.delay * 1e9) if isinstance(error, Unstarted) else 0
        elif self.started is None and isinstance(error, Unreadable):
            report.outcome, report.error = pb.Report.UNREADABLE, _sanitize(str(error))
        elif isinstance(error, PermanentError) and not self.interrupted:
            report.outcome, report.error = pb.Report.PERMANENT, _sanitize(_describe(error))
        elif end >= self.deadline or reason is Reason.TIMEOUT:
            # A thread cannot be interrupted, so a late result must count as a timeout
            # for the limit to have any effect.
            report.outcome, report.error = pb.Report.FAILED, "run timed out"
        elif reason and (error is not None or self.interrupted):
            report.outcome, report.error = pb.Report.INTERRUPTED, _INTERRUPTIONS[reason]
        elif error is not None:
            report.outcome, report.error = pb.Report.FAILED, _sanitize(_describe(error))
            report.panicked = not isinstance(error, Exception)  # such as SystemExit
        else:
            report.outcome, report.result = pb.Report.SUCCEEDED, result
        return report


def _describe(error: BaseException) -> str:
    text = "".join(traceback.format_exception_only(error)).strip()
    return text.removeprefix(f"{PermanentError.__module__}.")


def _sanitize(text: str) -> str:
    return text[:_MAX_ERROR].encode(errors="backslashreplace").decode()
