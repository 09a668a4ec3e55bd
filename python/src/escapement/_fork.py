"""Keeps forks away from the state that they inherit.

gRPC prepares for a fork only if no thread is in a call. Otherwise the child inherits its
state without its threads, and even a new channel can hang, abort the child or crash the
parent.
"""

import contextlib
import functools
import os
import sys
import traceback
from collections.abc import Callable, Iterator
from typing import Any

import grpc

from ._errors import Error

_calls: dict[object, int] = {}
"""The process ID of each call in progress. One that a child inherits never ends."""


@contextlib.contextmanager
def calling() -> Iterator[None]:
    """Record a blocking gRPC call, or a period in which threads may use gRPC at any time."""
    key = object()
    _calls[key] = os.getpid()
    try:
        yield
    finally:
        del _calls[key]


def track(start: Callable[[], Any]) -> Any:
    """Start a gRPC call, and record it until it is done."""
    with calling():
        call = start()
        _calls[call] = os.getpid()
    call.add_done_callback(forget)
    return call


def forget(call: Any) -> None:
    """Record that a call is done. Its caller may see that before the callback runs."""
    _calls.pop(call, None)


@functools.cache
def note_channel() -> None:
    """Record that gRPC is in use. With its fork support off, that is like an endless call."""
    if os.environ.get("GRPC_ENABLE_FORK_SUPPORT", "").lower() in ("0", "f", "false", "n", "no"):
        _calls[object()] = os.getpid()


def avoid_epoll() -> None:
    """Make gRPC use poll, as on macOS, unless it is already initialized or configured.

    In a fork, its epoll engine wakes threads that only the parent has, and often crashes.
    Before grpcio 1.80, poll is no remedy: calls in the fork can abort or hang with it.
    """
    if tuple(map(int, grpc.__version__.split(".")[:2])) < (1, 80):
        return

    variable = "GRPC_POLL_STRATEGY"
    if sys.platform != "linux" or variable in os.environ or not grpc_usable():
        return
    os.environ[variable] = "poll"
    try:
        grpc.insecure_channel("localhost:0").close()  # a channel connects only for a call
    finally:
        os.environ.pop(variable, None)  # other programs must not inherit it


def grpc_usable() -> bool:
    """Return False if this process was forked during a call."""
    return set(_calls.copy().values()) <= {os.getpid()}


def unusable(reason: str) -> Error:
    """Return the error of a process without gRPC. reason says why it has no relay either."""
    return Error(
        "this process was forked while its parent ran a worker or was in a call, so gRPC "
        f'cannot work in it, and {reason}; start it with multiprocessing.get_context("spawn"), '
        "or fork first",
        "forked",
    )


def exit_if_forked(parent: int, error: BaseException | None = None) -> None:
    """End a fork that has left its handler, with the exit status that Python would give it.

    It would otherwise continue as a copy of the worker, and execute other runs' handlers.
    """
    if os.getpid() == parent:
        return
    status = 1
    try:
        code = error.code if isinstance(error, SystemExit) else error
        if code is None or isinstance(code, int):
            status = (code or 0) & 0xFF
        elif isinstance(code, BaseException):
            traceback.print_exception(code)
        else:
            print(code, file=sys.stderr)
        sys.stdout.flush()
        sys.stderr.flush()
    finally:
        os._exit(status)
