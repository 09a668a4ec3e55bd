"""Kills the forks of a worker that never start.

A fork that deadlocks in a library's fork handler runs no Python code, and a killed worker
cannot clean up. So this file runs as a process of its own, which imports only the standard
library. It needs Linux's /proc. See _fork_watch for the worker's side.
"""

from __future__ import annotations

import contextlib
import os
import select
import signal
import struct
import sys
import time
from typing import NamedTuple

EVENT = struct.Struct("ii")
"""Each record on standard input: a kind and a process ID. A fork's two come in any order."""
FORKED, STARTED = range(2)

_INTERVAL = 0.25  # seconds
_STUCK_CHECKS = 20
_PF_FORKNOEXEC = 0x40


class _Status(NamedTuple):
    """A process, as described in proc_pid_stat(5)."""

    start_time: int
    is_fork: bool  # it has not executed another program
    unresponsive: bool  # asleep with SIGTERM blocked; waiting for a CPU or a disk does not count


def _status(pid: int) -> _Status | None:
    """Return None if the process has exited."""
    try:
        with open(f"/proc/{pid}/stat", "rb") as file:
            field = dict(enumerate(file.read().rpartition(b")")[2].split(), start=3))
    except OSError:
        return None
    if field[3] in (b"Z", b"X"):
        return None

    blocks_sigterm = bool(int(field[32]) & 1 << (signal.SIGTERM - 1))
    return _Status(
        start_time=int(field[22]),
        is_fork=bool(int(field[9]) & _PF_FORKNOEXEC),
        unresponsive=field[3] == b"S" and blocks_sigterm,
    )


class _Fork:
    def __init__(self, start_time: int) -> None:
        self.start_time = start_time  # tells it from a later process with its ID
        self.stage = FORKED
        self.stuck_checks = 0


class _Forks:
    """The living forks of one worker."""

    def __init__(self) -> None:
        self._by_pid: dict[int, _Fork] = {}

    def record(self, kind: int, pid: int) -> None:
        status = _status(pid)
        if status:
            fork = self._by_pid.setdefault(pid, _Fork(status.start_time))
            fork.stage = max(fork.stage, kind)

    def check(self) -> None:
        """Forget the forks that have ended, and kill those that are stuck."""
        for pid, fork in list(self._by_pid.items()):
            status = _status(pid)
            if not status or status.start_time != fork.start_time or not status.is_fork:
                del self._by_pid[pid]
                continue

            if fork.stage == FORKED and status.unresponsive:
                fork.stuck_checks += 1
            if fork.stuck_checks >= _STUCK_CHECKS:
                del self._by_pid[pid]
                with contextlib.suppress(OSError):
                    os.kill(pid, signal.SIGKILL)
                    os.write(2, b"escapement: killed process %d, which hung in fork()\n" % pid)

    def any_starting(self) -> bool:
        return any(fork.stage == FORKED for fork in self._by_pid.values())


def main(worker: int) -> None:
    forks, running = _Forks(), True
    while running or forks.any_starting():
        time.sleep(_INTERVAL)
        running = _status(worker) is not None
        while select.select([0], [], [], 0)[0]:
            data = os.read(0, EVENT.size)
            if not data:  # the worker has exited, and each fork has started or exited
                return
            forks.record(*EVENT.unpack(data))
        forks.check()


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    if os.fork() == 0:  # a handler may wait for all of the worker's children
        main(int(sys.argv[1]))
