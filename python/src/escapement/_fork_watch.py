"""Reports a worker's forks to _fork_watchdog, which starts at the first one.

gRPC's fork handlers can deadlock a fork of a process that is in a call, as a worker always is.
They stay installed nevertheless, because no library could use gRPC in a fork without them.
"""

import contextlib
import contextvars
import functools
import logging
import os
import subprocess
import sys
import threading
import time

from . import _fork_watchdog
from ._fork_watchdog import EVENT, FORKED, STARTED

_SETTLE_TIMEOUT = 1.0  # seconds
_SETTLE_INTERVAL = 0.001

_NEEDS_INIT = (
    "a worker that forks must not be process 1, where waiting for all children never ends; "
    "start it under an init process, as with docker run --init"
)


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
        contextvars.Context().run(self._start)  # its warnings are not for the run's log
        self._thread.children = _children()

    def in_parent(self) -> None:
        # Python does not pass the new process's ID to its hooks.
        earlier = vars(self._thread).pop("children", None)
        if earlier is not None:
            for pid in _children() - earlier:
                self._send(FORKED, pid)

    def in_child(self) -> None:
        self._send(STARTED, os.getpid())
        if self._pipe is not None:
            os.close(self._pipe)
            self._pipe = None
            _await_idle_threads()

    def _start(self) -> None:
        try:
            with self._starting:
                if self._pipe is None:
                    self._pipe = _start_watchdog()
                    if self._worker == 1:  # it inherits orphans, such as the watchdog
                        logging.getLogger("escapement").warning(_NEEDS_INIT)
        except (OSError, subprocess.CalledProcessError) as error:
            logging.getLogger("escapement").warning("cannot watch a fork: %s", error)

    def _send(self, kind: int, pid: int) -> None:
        if self._pipe is not None:
            with contextlib.suppress(OSError):  # a fork must not depend on the watchdog
                os.write(self._pipe, EVENT.pack(kind, pid))


def _await_idle_threads() -> None:
    """In a new fork, wait until gRPC's restarted threads have failed the inherited calls.

    With epoll, that can crash the fork; see _fork.avoid_epoll. A multiprocessing pool replaces
    a process that dies now, but hangs if it dies with a task or a lock.
    """
    deadline, idle_checks = time.monotonic() + _SETTLE_TIMEOUT, 0
    while idle_checks < 2 and time.monotonic() < deadline:  # one can miss a handoff
        time.sleep(_SETTLE_INTERVAL)
        idle_checks = 0 if _native_thread_runs() else idle_checks + 1


def _native_thread_runs() -> bool:
    """Report whether a thread that Python did not start is using or awaiting a CPU or a disk."""
    own = {os.getpid(), *(thread.native_id for thread in threading.enumerate())}
    with contextlib.suppress(OSError):
        for thread in set(map(int, os.listdir("/proc/self/task"))) - own:
            with contextlib.suppress(OSError), open(f"/proc/self/task/{thread}/stat", "rb") as file:
                if file.read().rpartition(b")")[2].split()[0] in (b"R", b"D"):
                    return True
    return False


def _children() -> set[int]:
    """Return the child processes of the calling thread."""
    try:
        with open("/proc/thread-self/children", "rb") as file:
            return set(map(int, file.read().split()))
    except OSError:
        return set()


def _start_watchdog() -> int:
    """Return the pipe to a new watchdog."""
    far, near = os.pipe()
    try:
        subprocess.run(
            [sys.executable, "-I", "-S", _fork_watchdog.__file__, str(os.getpid())],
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
