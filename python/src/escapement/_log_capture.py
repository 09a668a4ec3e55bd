"""Copies what handlers log with the logging module to their runs' logs."""

from __future__ import annotations

import functools
import logging
import logging.handlers

from ._execution import current_log
from ._logs import format_record

_RELAYS = (logging.handlers.QueueHandler, logging.handlers.MemoryHandler)

_setting: bool | None = None  # Worker's capture_logs. Like logging, it is global


def configure(setting: bool | None) -> None:
    global _setting
    _setting = setting
    if setting is not False:
        _install()


def child_setting() -> bool | None:
    """Return the setting of a child process, which may lack this one's logging handlers."""
    return _setting if _captures(logging.root) else False


@functools.cache
def _install() -> None:
    """Capture the records that a handler of the root logger would get.

    Adding such a handler would disable logging.basicConfig and logging.lastResort, and
    dictConfig would remove it. Wrapping callHandlers leaves the configuration alone.
    """
    call_handlers = logging.Logger.callHandlers

    @functools.wraps(call_handlers)
    def capture(self: logging.Logger, record: logging.LogRecord) -> None:
        call_handlers(self, record)
        if (log := current_log()) and record.levelno >= logging.INFO and _captures(self):
            log.write(record.levelno, format_record(record))

    logging.Logger.callHandlers = capture  # type: ignore[method-assign]


def _captures(logger: logging.Logger) -> bool:
    # Execution.log writes its own records.
    if _setting is False or logger.name.partition(".")[0] == "escapement":
        return False
    handlers = list(logger.handlers)
    while logger.propagate and logger.parent:
        logger = logger.parent
        handlers += logger.handlers
    if logger is not logging.root:
        return False
    if _setting is None and any(map(_may_redact, handlers)):
        _warn_once()
        return False
    return True


def _may_redact(handler: logging.Handler) -> bool:
    """Report whether the application's code can hide something from the handler's output."""
    return (
        bool(handler.filters)
        or type(handler.formatter) not in (logging.Formatter, type(None))
        or type(handler).__module__ not in ("logging", "logging.handlers")
        or isinstance(handler, _RELAYS)
    )


@functools.cache
def _warn_once() -> None:
    logging.getLogger("escapement").warning(
        "records are not copied to run logs, because that would bypass a custom logging handler, "
        "filter or formatter, which may redact secrets; pass capture_logs=True to the worker to "
        "copy them, or False to silence this warning"
    )
