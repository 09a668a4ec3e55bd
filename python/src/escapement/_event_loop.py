"""The event loop of async handlers."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import os
import threading
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

from . import _fork
from ._attempt import Attempt
from ._blocking import spawn
from ._connection import logger
from ._execution import CURRENT

_tasks: set[asyncio.Task[None]] = set()  # a loop holds only weak references


class SubtaskExit(BaseException):
    """Replaces SystemExit in a handler's subtask, where it would stop the event loop."""


@contextlib.contextmanager
def private_loop() -> Iterator[asyncio.AbstractEventLoop]:
    """Run an event loop, which handlers cannot stop, on its own thread."""
    loop, done = asyncio.new_event_loop(), threading.Event()

    def run() -> None:
        asyncio.set_event_loop(loop)
        with contextlib.closing(loop):
            while not done.is_set():
                try:
                    loop.run_forever()
                except (SystemExit, KeyboardInterrupt) as error:  # its task has it as its result
                    logger.warning("an asyncio task or callback raised %r; continuing", error)

    spawn("asyncio", run)
    try:
        yield loop
    finally:
        done.set()
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(loop.stop)


@contextlib.contextmanager
def contained_exits(loop: asyncio.AbstractEventLoop) -> Iterator[None]:
    """Keep sys.exit in a handler's subtask from stopping an application's loop.

    Other tasks are created as before.
    """
    previous: Any = loop.get_task_factory()

    async def contain(coroutine: Awaitable[Any]) -> Any:
        try:
            return await coroutine
        except SystemExit as error:
            raise SubtaskExit(f"a subtask raised {error!r}") from error

    def create(loop: asyncio.AbstractEventLoop, coroutine: Any, /, **options: Any) -> Any:
        contained = CURRENT.get(None) is not None and asyncio.iscoroutine(coroutine)
        outer = contain(coroutine) if contained else coroutine
        if previous:
            task = previous(loop, outer, **options)
        else:
            task = asyncio.Task(outer, loop=loop, **options)
        if contained:  # if the task is canceled before it starts, nothing awaits the coroutine
            task.add_done_callback(lambda _: coroutine.close())
        return task

    loop.set_task_factory(create)
    try:
        yield
    finally:
        if loop.get_task_factory() is create:
            loop.set_task_factory(previous)


def await_on(
    loop: asyncio.AbstractEventLoop, attempt: Attempt, start: Callable[[], Awaitable[Any]]
) -> Any:
    """Await start() on loop, in the caller's context. Cancel it if the attempt is stopped."""
    done: concurrent.futures.Future[tuple[Any, BaseException | None]]
    done = concurrent.futures.Future()

    async def run() -> None:
        task = asyncio.current_task()
        assert task is not None
        _tasks.add(task)
        attempt.on_stop(lambda: notify(task))
        pid = os.getpid()
        try:
            result = await start()
            _fork.exit_if_forked(pid)
            done.set_result((result, None))
        except BaseException as error:  # SystemExit would otherwise stop the loop
            _fork.exit_if_forked(pid, error)
            done.set_result((None, error))
        finally:
            _tasks.discard(task)

    def notify(task: asyncio.Task[None]) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(cancel, task)

    def cancel(task: asyncio.Task[None]) -> None:
        if not done.done():
            attempt.interrupted = True
            task.cancel()

    loop.call_soon_threadsafe(lambda: loop.create_task(run()))  # copies this thread's context
    result, error = done.result()
    if error is not None:
        raise error
    return result
