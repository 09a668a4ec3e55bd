"""Reports a worker's forks to _fork_watchdog, which starts when a handler first forks."""

import contextlib
import contextvars
import functools
import logging
import os
import subprocess
import sys
import threading

from . import _fork_support, _fork_watchdog
from ._execution import CURRENT
from ._fork_watchdog import EVENT, FORKED, STARTED, STARTED_IN_HANDLER, children


@functools.cache
def install(worker: int) -> None:
    """Watch the forks of this process, whose ID is worker."""
    if sys.platform == "linux" and sys.executable and not getattr(sys, "frozen", False):
        hooks = _Hooks(worker)
        os.register_at_fork(
            before=hooks.before, after_in_parent=hooks.in_parent, after_in_child=hooks.in_child
        )


class _Hooks:
    def __init__(self, worker: int) -> None:
        self._worker = worker
        self._thread = threading.local()
        self._starting = threading.Lock()
        self._pipe: int | None = None

    def before(self) -> None:
        if os.getpid() != self._worker:
            return
        if CURRENT.get(None):
            contextvars.Context().run(self._start)  # its warnings are not for the run's log
        self._thread.children = children("thread-self")

    def in_parent(self) -> None:
        # Python does not pass the new process's ID to its hooks.
        earlier = vars(self._thread).pop("children", None)
        if earlier is not None:
            for pid in children("thread-self") - earlier:
                self._send(FORKED, pid)

    def in_child(self) -> None:
        self._send(STARTED_IN_HANDLER if CURRENT.get(None) else STARTED, os.getpid())
        if self._pipe is not None:
            os.close(self._pipe)
            self._pipe = None

    def _start(self) -> None:
        _fork_support.warn_if_enabled()
        try:
            with self._starting:
                if self._pipe is None:
                    self._pipe = _start_watchdog()
        except (OSError, subprocess.CalledProcessError) as error:
            logging.getLogger("escapement").warning("cannot watch a handler's fork: %s", error)

    def _send(self, kind: int, pid: int) -> None:
        if self._pipe is not None:
            with contextlib.suppress(OSError):  # a fork must not depend on the watchdog
                os.write(self._pipe, EVENT.pack(kind, pid))


def _start_watchdog() -> int:
    """Return the pipe to a new watchdog."""
    worker = (str(os.getpid()), str(os.getpgrp()))
    far, near = os.pipe()
    try:
        subprocess.run(
            [sys.executable, "-I", "-S", _fork_watchdog.__file__, *worker],
            stdin=far,
            stdout=subprocess.DEVNULL,
            start_new_session=True,
            check=True,
        )
        os.set_blocking(near, False)
        return os.dup(near)
    finally:
        os.close(far)
        os.close(near)
