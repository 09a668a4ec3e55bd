"""Copies what handlers log with the logging module to their runs' logs."""

from __future__ import annotations

import functools
import logging

from ._execution import current_log
from ._logs import format_record


@functools.cache
def install() -> None:
    """Capture the records that a handler of the root logger would get.

    Adding such a handler would disable logging.basicConfig and logging.lastResort, and
    dictConfig would remove it. Wrapping callHandlers leaves the configuration alone.
    """
    call_handlers = logging.Logger.callHandlers

    @functools.wraps(call_handlers)
    def capture(self: logging.Logger, record: logging.LogRecord) -> None:
        call_handlers(self, record)
        if (log := current_log()) and record.levelno >= logging.INFO and _reaches_root(self):
            log.write(record.levelno, format_record(record))

    logging.Logger.callHandlers = capture  # type: ignore[method-assign]


def _reaches_root(logger: logging.Logger) -> bool:
    if logger.name.partition(".")[0] == "escapement":  # Execution.log writes its own records
        return False
    while logger.propagate and logger.parent:
        logger = logger.parent
    return logger is logging.root
