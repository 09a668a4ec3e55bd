"""Worker and client for the Escapement job scheduler."""

from ._client import Client
from ._errors import (
    DuplicateError,
    Error,
    OutcomeUnknownError,
    PermanentError,
    RunError,
    ScheduleError,
    Stopped,
)
from ._execution import Execution, current
from ._payload import Codec
from ._queues import QueueOptions
from ._run import Run
from ._run_options import RunOptions
from ._schedule_client import (
    Schedule,
    ScheduleClient,
    ScheduleResult,
    ScheduleSpec,
    ScheduleWarning,
)
from ._schedules import ScheduleOptions
from ._worker import Worker

__all__ = [
    "Client",
    "Codec",
    "DuplicateError",
    "Error",
    "Execution",
    "OutcomeUnknownError",
    "PermanentError",
    "QueueOptions",
    "Run",
    "RunError",
    "RunOptions",
    "Schedule",
    "ScheduleClient",
    "ScheduleError",
    "ScheduleOptions",
    "ScheduleResult",
    "ScheduleSpec",
    "ScheduleWarning",
    "Stopped",
    "Worker",
    "current",
]
