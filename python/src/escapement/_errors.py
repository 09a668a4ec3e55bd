"""Exceptions."""

from collections.abc import Sequence


class Error(Exception):
    """A call to the scheduler failed.

    ``code`` identifies the cause, such as ``unknown_task``, ``not_found``,
    ``invalid``, ``overloaded``, ``unauthenticated``, ``unavailable``, ``forked`` or
    ``replaced``.
    """

    def __init__(self, message: str, code: str = "unknown") -> None:
        super().__init__(message)
        self.code = code


class DuplicateError(Error):
    """Nothing was enqueued, because the run ``run_id`` holds the unique key."""

    def __init__(self, message: str, run_id: str = "") -> None:
        super().__init__(message, "conflict")
        self.run_id = run_id


class OutcomeUnknownError(Error):
    """The call may or may not have taken effect.

    Repeat enqueue with ``run_id=error.run_id``, or enqueue_many with
    ``run_ids=error.run_ids``, which cannot create a duplicate. Repeat cancel as it was.

    ``code`` is ``outcome_unknown``, or ``unavailable`` if enqueue reached no node.
    """

    def __init__(self, message: str, run_id: str = "", run_ids: Sequence[str] = ()) -> None:
        super().__init__(message, "outcome_unknown")
        self.run_id = run_id
        self.run_ids = list(run_ids or ([run_id] if run_id else []))


class RunError(Error):
    """An awaited run did not succeed.

    ``code`` is its state: ``failed``, ``canceled``, ``expired`` or ``skipped``.
    ``outcome_unknown`` is true if an at-most-once run was interrupted, so that
    its side effects may or may not have happened.
    """

    def __init__(
        self, message: str, code: str = "failed", run_id: str = "", outcome_unknown: bool = False
    ) -> None:
        super().__init__(message, code)
        self.run_id = run_id
        self.outcome_unknown = outcome_unknown


class ScheduleError(Error):
    """A schedule's definition is invalid.

    ``field`` names the invalid option, such as ``cron`` or ``zone``, or is empty. The
    message describes the mistake in English, and can be shown beside that field.
    """

    def __init__(self, message: str, field: str = "") -> None:
        super().__init__(message, "invalid")
        self.field = field


class PermanentError(Exception):
    """Raised by a handler to fail its run without further attempts."""


class Stopped(BaseException):
    """Raised in a handler whose attempt must end. Let it propagate.

    Like ``asyncio.CancelledError``, it is not caught by ``except Exception``.
    ``reason`` is ``timeout``, ``heartbeat_timeout``, ``shutdown``, ``disconnected``,
    ``preempted``, ``canceled`` or ``lease_lost``.
    """

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason
