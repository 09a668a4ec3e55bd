"""Calls handlers, and delivers their outcomes."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import inspect
import logging
import time
import traceback
import uuid
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from . import _payload, _types
from . import _pb as pb
from ._attempt import Attempt, Unreadable, Unstarted
from ._blocking import Check
from ._client import await_result
from ._connection import Backoff, Connection, logger
from ._errors import Error, PermanentError, Stopped
from ._execution import CURRENT, Execution
from ._logs import LogSender, RunLog

Handler = Callable[[Any], Any]


class Executor:
    """Executes attempts. Each method runs on the attempt's own thread."""

    def __init__(
        self,
        handlers: Mapping[str, Handler],
        connection: Connection,
        logs: LogSender,
        codec: _payload.Codec | None,
        loop: asyncio.AbstractEventLoop,
    ) -> None:
        self._handlers, self._connection, self._logs = handlers, connection, logs
        self._codec, self._loop = codec, loop
        self._tasks: set[asyncio.Task[None]] = set()  # the loop holds only weak references
        self.max_payload = 0
        self.clock_offset = 0
        """The leader's wall clock minus ours, in nanoseconds."""

    def execute(self, attempt: Attempt, begin: Check) -> pb.Report | None:
        """Execute an attempt. begin is called just before the handler, and may refuse."""
        log = RunLog(self._logs, attempt.assignment)
        result, error = b"", None
        try:
            result = self._encode(self._call(attempt, log, begin))
        except BaseException as raised:
            error = raised
        report = self.conclude(attempt, result, error)

        if error is not None and not isinstance(
            error, Unstarted | Stopped | asyncio.CancelledError
        ):
            text = "".join(traceback.format_exception(error)).rstrip()
            log.write(logging.ERROR, text)
            logger.warning("%s failed: %s", describe(attempt), text)
        log.close()
        return report

    def conclude(
        self, attempt: Attempt, result: bytes, error: BaseException | None
    ) -> pb.Report | None:
        return attempt.report(result, error, time.time_ns() + self.clock_offset)

    def deliver(self, attempt: Attempt, report: pb.Report, check: Check) -> None:
        """Send a report until it is recorded or check raises."""
        backoff = Backoff("reporting results")
        while True:
            request = pb.ReportRequest(session=attempt.session, reports=[report])
            try:
                late = self._connection.call(
                    "Workers/Report", request, pb.ReportResponse, check
                ).late
                break
            except Error as error:
                if error.code in ("invalid", "payload_too_large") and report.result:
                    report.outcome, report.result = pb.Report.PERMANENT, b""
                    report.error = f"node rejected the result: {error}"
                backoff.wait(error, check)
        if late and report.outcome not in (pb.Report.RELEASED, pb.Report.CANCELED):
            logger.warning("%s: result discarded, because its lease had ended", describe(attempt))

    def _call(self, attempt: Attempt, log: RunLog, begin: Check) -> Any:
        a = attempt.assignment
        handler = self._handlers[a.task]
        try:
            data = a.input
            if a.input_from:
                data = await_result(self._connection, a.input_from, attempt.check)
            value = _types.argument(handler, _payload.loads(_payload.unseal(self._codec, data)))
            execution = Execution(attempt, log, self._connection, self._codec, self.max_payload)
        except Exception as error:
            raise Unreadable(f"read input or checkpoint: {error}") from error
        CURRENT.set(execution)

        if inspect.iscoroutinefunction(handler):

            def start() -> Any:
                begin()  # on the loop, which another handler may have blocked for long
                return handler(value)

            return self._on_loop(attempt, start)

        begin()
        result = handler(value)
        if inspect.isawaitable(result):  # an async function behind a sync decorator
            return self._on_loop(attempt, lambda: result)
        return result

    def _on_loop(self, attempt: Attempt, start: Callable[[], Awaitable[Any]]) -> Any:
        """Await start() on the event loop, and cancel it if the attempt is stopped."""
        done: concurrent.futures.Future[tuple[Any, BaseException | None]]
        done = concurrent.futures.Future()

        async def run() -> None:
            task = asyncio.current_task()
            assert task is not None
            self._tasks.add(task)
            attempt.on_stop(lambda: notify(task))
            try:
                done.set_result((await start(), None))
            except BaseException as error:  # SystemExit would otherwise stop the loop
                done.set_result((None, error))
            finally:
                self._tasks.discard(task)

        def notify(task: asyncio.Task[None]) -> None:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                self._loop.call_soon_threadsafe(cancel, task)

        def cancel(task: asyncio.Task[None]) -> None:
            if not done.done():
                attempt.interrupted = True
                task.cancel()

        asyncio.run_coroutine_threadsafe(run(), self._loop)  # copies this thread's context
        result, error = done.result()
        if error is not None:
            raise error
        return result

    def _encode(self, value: object) -> bytes:
        try:
            plain = b"" if value is None else _payload.dumps(value)
        except Exception as error:  # a retry would repeat the work and fail again
            raise PermanentError(f"encode result: {error}") from None
        data = _payload.seal(self._codec, plain)
        if len(data) > self.max_payload:
            raise PermanentError(
                f"result is {len(data)} bytes, but the limit is {self.max_payload}"
            )
        return data


def describe(attempt: Attempt) -> str:
    a = attempt.assignment
    return f"attempt {a.attempt} of run {uuid.UUID(bytes=a.run)} ({a.task})"
