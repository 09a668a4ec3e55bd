"""Detects the forks that gRPC does not survive.

gRPC prepares for a fork only if no thread is in a call. Otherwise the child inherits
its state without its threads, and even a new channel hangs or aborts the process.
"""

import os
from collections.abc import Callable
from typing import Any

from ._errors import Error

_calls: dict[object, int] = {}
"""The process ID of each call in progress. One that a child inherits never ends."""


def track(start: Callable[[], Any]) -> Any:
    """Start a gRPC call, and record it until it is done."""
    starting = object()
    _calls[starting] = os.getpid()
    try:
        call = start()
        _calls[call] = os.getpid()
    finally:
        del _calls[starting]
    call.add_done_callback(forget)
    return call


def forget(call: Any) -> None:
    """Record that a call is done. Its caller may see that before the callback runs."""
    _calls.pop(call, None)


def check_usable() -> None:
    """Raise Error if this process was forked during a call."""
    if set(_calls.copy().values()) - {os.getpid()}:
        raise Error(
            "this process was forked while its parent ran a worker or was in a call, so gRPC "
            'cannot work in it; start it with multiprocessing.get_context("spawn"), or fork first',
            "forked",
        )
