"""Worker and client for the Escapement job scheduler."""

from ._client import Client
from ._errors import (
    DuplicateError,
    Error,
    OutcomeUnknownError,
    PermanentError,
    RunError,
    Stopped,
)
from ._execution import Execution, current
from ._payload import Codec
from ._queues import QueueOptions
from ._run import Run
from ._run_options import RunOptions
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
    "ScheduleOptions",
    "Stopped",
    "Worker",
    "current",
]
