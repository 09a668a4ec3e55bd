"""The tries in flight on a node, and how long it has left them without a response."""

from __future__ import annotations

import enum

from ._blocking import now


class Kind(enum.IntEnum):
    """Which failovers may interrupt a try, so that it is repeated on the next node."""

    PINNED = 0  # none
    REPEATABLE = 1  # those from a node that stopped responding
    WAITING = 2  # all, because it only waits for an event


class Silence:
    """Measures a node's silence across calls. The lock of the connection guards it."""

    def __init__(self) -> None:
        self.tries: list[Kind] = []
        self.since: float | None = None
        """None unless a try has awaited a response since the last one."""

    def begin(self, kind: Kind) -> None:
        self.tries.append(kind)
        if self.since is None:
            self.since = now()

    def end(self, kind: Kind, *, answered: bool) -> None:
        self.tries.remove(kind)
        if answered:
            self.reset()

    def reset(self) -> None:
        self.since = now() if self.tries else None
