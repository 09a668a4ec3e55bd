"""Leases, slots and resource units."""

from __future__ import annotations

import collections
import contextlib
import math
import threading
from collections.abc import Iterable, Mapping

from . import _pb as pb
from ._attempt import Attempt, Reason, Unstarted
from ._blocking import Check, now, spawn
from ._connection import logger
from ._executor import Executor, describe

_NUMBERED = 64  # the most units of a resource that are told apart
_RECENT = 1 << 15  # finished attempts that are remembered, to ignore resent assignments

# In seconds.
_SLOT_WAIT = 0.1
_CONTACT_WAIT = 3.0  # on a slow link, pongs arrive just after a large input
_CROWDED_DELAY = 1.0
_STUCK_AFTER = 10.0

_REASONS = {
    pb.Ended.CANCELED: Reason.CANCELED,
    pb.Ended.TIMED_OUT: Reason.CANCELED,  # the run is over; this is not the attempt's timeout
    pb.Ended.PREEMPTED: Reason.PREEMPTED,
}


class Closed(Exception):
    """Ends a background thread, because its work is no longer needed."""


class Pool:
    """Holds leased runs and gives each a thread, from assignment to report.

    It is thread-safe.
    """

    def __init__(
        self, executor: Executor, slots: int, resources: Mapping[str, int], patience: float
    ) -> None:
        self._executor, self._slots, self._patience = executor, slots, patience

        self._changed = threading.Condition()
        self._held: dict[tuple[bytes, int], Attempt] = {}
        self._recent: collections.OrderedDict[tuple[bytes, int], None] = collections.OrderedDict()
        self._running: set[Attempt] = set()
        self._stuck: set[Attempt] = set()
        self._free = dict(resources)
        self._free_units = {r: list(range(n)) for r, n in resources.items() if n <= _NUMBERED}
        self._contact = -math.inf  # when the last answered Attach or Ping was sent
        self._draining = False
        self._closed = False

    def assign(self, session: int, assign: pb.Assign) -> None:
        arrived = now()
        for a in assign.runs:
            attempt = Attempt(a, session, arrived + max(0, a.due - assign.at) / 1e9)
            with self._changed:
                if attempt.key in self._held or attempt.key in self._recent:
                    continue
                self._held[attempt.key] = attempt
            self._spawn(attempt)

    def revoke(self, ended: Iterable[pb.Ended]) -> None:
        with self._changed:
            for e in ended:
                if attempt := self._held.get((e.run, e.fence)):
                    attempt.stop(_REASONS.get(e.why, Reason.LEASE_LOST))
            self._changed.notify_all()

    def stop_all(self, reason: Reason) -> None:
        with self._changed:
            for attempt in self._held.values():
                attempt.stop(reason)
            self._changed.notify_all()

    def renew(self, sent: float) -> None:
        """Record that the leader answered a request that was sent at this time."""
        with self._changed:
            self._contact = max(self._contact, sent)
            self._changed.notify_all()

    def tick(self) -> None:
        """Enforce timeouts, and stop exclusive runs before the leader reassigns them."""
        stuck = []
        with self._changed:
            cut_off = now() - self._contact > 0.7 * self._patience
            for attempt in self._running:
                if cut_off and attempt.assignment.exclusive:
                    attempt.stop(Reason.DISCONNECTED)
                overdue = attempt.poll() and now() > attempt.stopped_at + _STUCK_AFTER
                if overdue and attempt not in self._stuck:
                    self._stuck.add(attempt)
                    stuck.append(attempt)
        for attempt in stuck:
            logger.warning(
                "%s ignores the request to stop; call escapement.current().check() more often",
                describe(attempt),
            )

    def leases(self) -> list[pb.Lease]:
        with self._changed:
            return [pb.Lease(run=run, fence=fence) for run, fence in self._held]

    def credit(self) -> pb.Credit:
        with self._changed:
            if self._draining:
                return pb.Credit()
            slots = self._slots - sum(attempt.revoked for attempt in self._running)
            return pb.Credit(any=slots, slots=max(1, slots))

    def drain(self) -> None:
        """Release all unstarted runs, now and in the future."""
        with self._changed:
            self._draining = True
            self._changed.notify_all()

    def wait_for_handlers(self, timeout: float) -> None:
        with self._changed:
            self._changed.wait_for(lambda: not self._running, timeout)

    def wait_for_reports(self, timeout: float) -> None:
        with self._changed:
            self._changed.wait_for(lambda: len(self._held) == len(self._running), timeout)

    def close(self) -> list[str]:
        """Stop reporting, and describe the attempts that remain."""
        with self._changed:
            self._closed = True
            return [
                f"{describe(a)} is {'still running' if a in self._running else 'not reported'}"
                for a in self._held.values()
            ]

    def _spawn(self, attempt: Attempt) -> None:
        try:
            spawn("attempt", lambda: self._run(attempt))
        except RuntimeError:  # out of threads: the leader resends it after the reconnect
            with self._changed:
                del self._held[attempt.key]
            raise

    def _run(self, attempt: Attempt) -> None:
        try:
            self._acquire(attempt)
        except Unstarted as unstarted:
            report = self._executor.conclude(attempt, b"", unstarted)
        else:
            try:
                report = self._executor.execute(attempt, lambda: self._begin(attempt))
            finally:
                self._release(attempt)

        with contextlib.suppress(Closed):
            if report is not None:
                self._executor.deliver(attempt, report, self._while_leased(attempt))
        with self._changed:
            del self._held[attempt.key]
            self._recent[attempt.key] = None
            if len(self._recent) > _RECENT:
                self._recent.popitem(last=False)
            self._changed.notify_all()

    def _acquire(self, attempt: Attempt) -> None:
        """Wait until the attempt is due, then take its slot and resources."""
        uses = attempt.assignment.uses

        def dropped() -> bool:
            return self._draining or attempt.reason is not None

        def has_resources() -> bool:
            return all(self._free.get(name, 0) >= n for name, n in uses.items())

        def fits() -> bool:
            return len(self._running) < self._slots and has_resources()

        with self._changed:
            while not dropped() and (left := attempt.due - now()) > 0:
                self._changed.wait(min(left, 1))
            self._changed.wait_for(lambda: dropped() or self._in_contact(), _CONTACT_WAIT)
            self._changed.wait_for(lambda: dropped() or fits(), _SLOT_WAIT)
            if dropped() or not self._in_contact():
                raise Unstarted
            if not fits():
                raise Unstarted(0 if has_resources() else _CROWDED_DELAY)

            self._running.add(attempt)
            for name, n in uses.items():
                self._free[name] -= n
                if (free := self._free_units.get(name)) is not None:
                    attempt.units[name], free[:] = free[:n], free[n:]

    def _begin(self, attempt: Attempt) -> None:
        with self._changed:
            if self._draining or attempt.reason is not None or not self._in_contact():
                raise Unstarted
            attempt.begin()

    def _release(self, attempt: Attempt) -> None:
        with self._changed:
            self._running.remove(attempt)
            self._stuck.discard(attempt)
            for name, n in attempt.assignment.uses.items():
                self._free[name] += n
            for name, units in attempt.units.items():
                self._free_units[name] = sorted(self._free_units[name] + units)
            self._changed.notify_all()

    def _in_contact(self) -> bool:
        return now() - self._contact < self._patience / 2

    def _while_leased(self, attempt: Attempt) -> Check:
        def check() -> None:
            if self._closed or attempt.reason is Reason.LEASE_LOST:
                raise Closed

        return check
