"""Termination signals, in the worker and in the processes that handlers fork."""

from __future__ import annotations

import contextlib
import functools
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any

from ._execution import CURRENT

_SIGNALS = (signal.SIGINT, signal.SIGTERM)

_replaced: dict[signal.Signals, Any] = {}  # the handlers that handling has displaced
_forking = threading.local()


@contextlib.contextmanager
def handling(handle: Callable[[int, object], None]) -> Iterator[None]:
    """Handle SIGINT and SIGTERM in this process, but not in its forks."""
    _replaced.update({number: signal.signal(number, handle) for number in _SIGNALS})
    try:
        yield
    finally:
        _restore()


def stopping(stop: Callable[[], None]) -> contextlib.AbstractContextManager[None]:
    """On the main thread, call stop at the first signal and end the process at the second."""
    if threading.current_thread() is not threading.main_thread():
        return contextlib.nullcontext()
    signaled = False

    def handle(number: int, _frame: object) -> None:
        nonlocal signaled
        if signaled:
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)
        signaled = True
        stop()

    return handling(handle)


@functools.cache
def guard_forks() -> None:
    """Let SIGTERM end a handler's forks, as multiprocessing expects.

    Python discards a signal that reaches a new fork while it still has its parent's
    handler, so the signals are blocked until that is replaced.
    """
    if sys.platform == "win32":
        return

    def block() -> None:
        _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, ())
        signal.pthread_sigmask(signal.SIG_BLOCK, _SIGNALS)  # may raise from a pending signal

    def unblock() -> None:
        if (mask := vars(_forking).pop("mask", None)) is not None:
            signal.pthread_sigmask(signal.SIG_SETMASK, mask)

    def reset() -> None:
        _restore()
        if CURRENT.get(None) and callable(signal.getsignal(signal.SIGTERM)):
            # An event loop's handler would pass the signal to the parent's loop.
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            signal.set_wakeup_fd(-1)
        unblock()

    os.register_at_fork(before=block, after_in_parent=unblock, after_in_child=reset)


def _restore() -> None:
    while _replaced:
        number, handler = _replaced.popitem()
        signal.signal(number, signal.SIG_DFL if handler is None else handler)
