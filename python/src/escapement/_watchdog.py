"""Kills the children's process groups when the worker dies.

A child cannot do that itself while a handler holds its GIL. So this file also runs as a
process of its own, which imports only the standard library.
"""

from __future__ import annotations

import contextlib
import os
import select
import signal
import sys

RECORD = 8
"""Bytes of each signed number on standard input: a group to watch, or minus one to forget."""


def main(worker: int) -> None:
    groups: set[int] = set()
    while True:
        if not select.select([0], [], [], 0.25)[0]:
            if os.getppid() != worker:  # a fork of the worker keeps the pipe open
                break
        elif data := os.read(0, RECORD):
            group = int.from_bytes(data, "big", signed=True)
            groups = groups | {group} if group > 0 else groups - {-group}
        else:
            break
    for group in groups:
        kill_group(group)


def kill_group(group: int) -> None:
    with contextlib.suppress(ProcessLookupError, PermissionError):  # macOS: only zombies are left
        os.killpg(group, signal.SIGKILL)


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    main(int(sys.argv[1]))
