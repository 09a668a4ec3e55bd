"""Calls handlers in the current process."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import os
from collections.abc import Callable, Mapping
from typing import Any

from . import _fork, _payload, _tracing, _types
from ._attempt import Attempt, Failure, Outcome, Unreadable, Unstarted
from ._blocking import Check
from ._errors import PermanentError
from ._event_loop import await_on
from ._execution import CURRENT, Checkpoints, Execution
from ._logs import Log

Handler = Callable[[Any], Any]


class Invoker:
    """Calls sync handlers on the calling thread, and async ones on an event loop."""

    def __init__(self, handlers: Mapping[str, Handler], loop: asyncio.AbstractEventLoop) -> None:
        self._handlers, self._loop = handlers, loop
        self.async_tasks = {task for task, h in handlers.items() if inspect.iscoroutinefunction(h)}

    def invoke(
        self, attempt: Attempt, plain: bytes, log: Log, checkpoints: Checkpoints, begin: Check
    ) -> Outcome:
        """Call the handler with a JSON input. begin is called just before, and may refuse."""
        task = attempt.assignment.task
        try:
            value = _types.argument(self._handlers[task], plain)
        except Exception as error:
            return Unreadable(f"read input or checkpoint: {error}")

        execution, pid = Execution(attempt, log, checkpoints), os.getpid()
        try:
            result = contextvars.Context().run(self._call, attempt, execution, value, begin)
            _fork.exit_if_forked(pid)
            return encode_result(result)
        except Unstarted as unstarted:
            return unstarted
        except BaseException as error:
            _fork.exit_if_forked(pid, error)
            return Failure.of(error)
        finally:
            attempt.ended = True

    def _call(self, attempt: Attempt, execution: Execution, value: Any, begin: Check) -> Any:
        handler = self._handlers[execution.task]
        CURRENT.set(execution)
        _tracing.activate(attempt)

        if execution.task in self.async_tasks:

            def start() -> Any:
                begin()  # on the loop, which another handler may have blocked for long
                return handler(value)

            return await_on(self._loop, attempt, start)

        begin()
        result = handler(value)
        if result is not None and inspect.isawaitable(result):  # async behind a sync decorator
            return await_on(self._loop, attempt, lambda: result)
        return result


def encode_result(value: object) -> bytes:
    try:
        return b"" if value is None else _payload.dumps_result(value)
    except Exception as error:  # a retry would repeat the work and fail again
        raise PermanentError(f"encode result: {error}") from None
