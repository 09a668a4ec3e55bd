"""Clocks, and blocking calls that can be abandoned."""

import asyncio
import concurrent.futures
import contextvars
import functools
import logging
import sys
import threading
import time
from collections.abc import Callable, Iterable
from typing import TypeVar

from ._errors import Error

S = TypeVar("S")
T = TypeVar("T")

Check = Callable[[], None]
"""Called periodically during a blocking call, which it abandons by raising."""

POLL = 0.05
"""Seconds between the calls of a Check."""


class Closed(Exception):
    """Ends a background thread, because its work is no longer needed."""


def now() -> float:
    """Return monotonic seconds. On Linux, they include time spent suspended."""
    if sys.platform == "linux":
        return time.clock_gettime(time.CLOCK_BOOTTIME)
    return time.monotonic()


def sleep(seconds: float, check: Check) -> None:
    end = now() + seconds
    check()
    while (left := end - now()) > 0:
        time.sleep(min(left, POLL))
        check()


def until(seconds: float | None, check: Check) -> Check:
    """Extend check to raise TimeoutError after seconds, unless that is None."""
    start = now()

    def extended() -> None:
        check()
        if seconds is not None and now() - start > seconds:
            raise TimeoutError(f"timed out after {seconds:g} s")

    return extended


def spawn(name: str, target: Callable[[], object]) -> threading.Thread:
    """Start a daemon thread, so that a stuck handler cannot keep the process alive."""
    thread = threading.Thread(target=target, name=f"escapement-{name}", daemon=True)
    thread.start()
    return thread


class Supervisor:
    """Starts the threads that a worker cannot do without. The worker stops if one fails."""

    def __init__(self) -> None:
        self.failure: Error | None = None

    def spawn(self, name: str, target: Callable[[], object]) -> threading.Thread:
        def run() -> None:
            try:
                target()
            except Closed:
                pass
            except Error as error:
                self.fail(error)
            except BaseException as error:
                self.fail(Error(f"the {name} thread failed: {error!r}"))
                logging.getLogger("escapement").exception("the %s thread failed", name)

        return spawn(name, run)

    def fail(self, error: Error) -> None:
        self.failure = self.failure or error


def _start(call: Callable[[], T]) -> "concurrent.futures.Future[T]":
    """Run call on its own thread, with the caller's context variables."""
    future: concurrent.futures.Future[T] = concurrent.futures.Future()
    future.set_running_or_notify_cancel()
    context = contextvars.copy_context()

    def run() -> None:
        try:
            future.set_result(context.run(call))
        except BaseException as error:
            future.set_exception(error)

    spawn("call", run)
    return future


def in_thread(call: Callable[[], T]) -> "asyncio.Future[T]":
    """Run call on its own thread. Long waits would exhaust the loop's executor."""
    return asyncio.wrap_future(_start(call))


def pipelined(items: Iterable[S], call: Callable[[S, Check], T], check: Check) -> list[T]:
    """Map a blocking call over items, while this thread produces the next item.

    Calls do not overlap each other, and none starts after a failure. If items raises an
    Exception, the call in progress finishes first.
    """
    abandoned = threading.Event()
    running: list[concurrent.futures.Future[T]] = []  # at most one
    results: list[T] = []

    def check_abandoned() -> None:
        if abandoned.is_set():
            raise Closed

    def finish() -> None:
        if running:
            future = running.pop()
            while not concurrent.futures.wait([future], POLL).done:
                check()
            results.append(future.result())

    try:
        for item in items:
            finish()
            check()
            running.append(_start(functools.partial(call, item, check_abandoned)))
    except Exception:
        finish()
        raise
    else:
        finish()
    finally:
        abandoned.set()
    return results


async def cancelable(call: Callable[[Check], T]) -> T:
    """Await a blocking call, and abandon it if the awaiting task is canceled."""
    abandoned = threading.Event()

    def check() -> None:
        if abandoned.is_set():
            raise asyncio.CancelledError

    try:
        return await in_thread(lambda: call(check))
    finally:
        abandoned.set()
