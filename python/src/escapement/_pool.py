"""Leases, slots and resource units."""

from __future__ import annotations

import collections
import functools
import heapq
import math
import threading
from collections.abc import Iterable, Mapping, Set

from . import _pb as pb
from ._attempt import Attempt, Failure, Reason, Unstarted
from ._blocking import Supervisor, now
from ._connection import logger
from ._executor import Executor
from ._logs import LogSender, RunLog
from ._prefetch import Prefetch
from ._reporter import Reporter

_NUMBERED = 64  # the most units of a resource that are told apart
_RECENT = 1 << 15  # finished attempts that are remembered, to ignore resent assignments
_MAX_ABANDONED = 32  # per slot; further abandoned handlers keep their slots

# In seconds.
_SLOT_WAIT = 0.1
_MOVING_WAIT = 0.5  # replaces it while other runs keep starting
_CONTACT_WAIT = 3.0  # on a slow link, pongs arrive just after a large input
_CROWDED_DELAY = 1.0
_STUCK_AFTER = 10.0

_REASONS = {
    pb.Ended.CANCELED: Reason.CANCELED,
    pb.Ended.TIMED_OUT: Reason.CANCELED,  # the run is over; this is not the attempt's timeout
    pb.Ended.PREEMPTED: Reason.PREEMPTED,
}

_Key = tuple[bytes, int]


class Pool:
    """Holds leased runs from assignment to report. It is thread-safe.

        delayed --> ready --> running --> with the reporter
                                 `------> abandoned, and with the reporter

    A delayed or ready attempt goes straight to the reporter if it is released.
    """

    def __init__(
        self,
        executor: Executor,
        logs: LogSender,
        reporter: Reporter,
        supervisor: Supervisor,
        slots: int,
        resources: Mapping[str, int],
        patience: float,
        *,
        watched: Set[str],
        prefetch: bool,
        reuse_threads: bool,
    ) -> None:
        """The heartbeat timeout of the watched tasks applies from the start of an attempt."""
        self._executor, self._logs, self._reporter = executor, logs, reporter
        self._supervisor, self._slots, self._patience = supervisor, slots, patience
        self._watched, self._reuse_threads = watched, reuse_threads
        self._warned: set[str] = set()  # only assign uses it

        self._lock = threading.RLock()
        self._changed = threading.Condition(self._lock)
        self._held: dict[_Key, Attempt] = {}
        self._recent: collections.OrderedDict[_Key, None] = collections.OrderedDict()
        self._delayed: list[tuple[float, _Key, Attempt]] = []  # a heap
        self._ready: collections.deque[Attempt] = collections.deque()
        self._running: set[Attempt] = set()
        self._abandoned: set[Attempt] = set()
        self._stuck: set[Attempt] = set()
        self._backlog: set[Attempt] = set()
        self._free = dict(resources)
        self._free_units = {r: list(range(n)) for r, n in resources.items() if n <= _NUMBERED}
        self._prefetch = Prefetch(slots, prefetch)
        self._contact = -math.inf  # when the last answered Attach or Ping was sent
        self._last_start = -math.inf
        self._draining = False
        self._closed = False

    def start(self) -> None:
        self._supervisor.spawn("dispatch", self._dispatch)
        self._supervisor.spawn("reports", lambda: self._reporter.run(self._delivered))

    def assign(self, session: int, assign: pb.Assign) -> None:
        arrived, at = now(), assign.at
        attempts = [Attempt(a, session, arrived + max(0, a.due - at) / 1e9) for a in assign.runs]
        for attempt in attempts:
            if attempt.assignment.heartbeat_timeout:
                self._watch(attempt)
        with self._lock:
            for attempt in attempts:
                if attempt.key in self._held or attempt.key in self._recent:
                    continue
                self._held[attempt.key] = attempt
                if attempt.assignment.at_most_once:
                    self._prefetch.enabled = False
                if attempt.due > arrived:
                    heapq.heappush(self._delayed, (attempt.due, attempt.key, attempt))
                else:
                    self._ready.append(attempt)
            if self._draining:
                self._sweep_locked()
            self._changed.notify_all()

    def revoke(self, ended: Iterable[pb.Ended]) -> None:
        with self._lock:
            for e in ended:
                if attempt := self._held.get((e.run, e.fence)):
                    attempt.stop(_REASONS.get(e.why, Reason.LEASE_LOST))
            self._sweep_locked()

    def stop_all(self, reason: Reason) -> None:
        with self._lock:
            for attempt in self._held.values():
                attempt.stop(reason)
            self._sweep_locked()

    def renew(self, sent: float) -> None:
        """Record that the leader answered a request that was sent at this time."""
        with self._lock:
            self._contact = max(self._contact, sent)
            self._changed.notify_all()

    def tick(self) -> None:
        """Enforce timeouts, and stop exclusive runs before the leader reassigns them."""
        stuck = []
        with self._lock:
            cut_off = now() - self._contact > 0.7 * self._patience
            for attempt in list(self._running):
                if cut_off and attempt.assignment.exclusive:
                    attempt.stop(Reason.DISCONNECTED)
                overdue = attempt.poll() and now() > attempt.stopped_at + _STUCK_AFTER
                if self._abandon_locked(attempt) or (overdue and attempt not in self._stuck):
                    self._stuck.add(attempt)
                    stuck.append(attempt)
        for attempt in stuck:
            logger.warning(
                "%s ignores the request to stop; call escapement.current().check() more often, "
                'or use isolation="process"',
                attempt,
            )

    def leases(self) -> list[pb.Lease]:
        with self._lock:
            return [pb.Lease(run=run, fence=fence) for run, fence in self._held]

    def progress(self) -> list[pb.Said]:
        with self._lock:
            latest = [(a.assignment.fence, a.progress) for a in self._running]
        return [pb.Said(fence=fence, progress=p[0], note=p[1]) for fence, p in latest if p]

    def withhold_credit(self) -> None:
        """Request no runs until the finished attempts are reported.

        Their leases may have expired, and the leader would assign the same runs again.
        """
        with self._lock:
            self._backlog = {attempt for attempt in self._held.values() if attempt.concluded}

    def credit(self) -> pb.Credit:
        with self._lock:
            if self._draining or any(not attempt.rejected for attempt in self._backlog):
                return pb.Credit()
            slots = self._usable_locked() - sum(attempt.revoked for attempt in self._running)
            ahead = self._prefetch.runs() if slots > 0 else 0
            return pb.Credit(any=slots + ahead, slots=max(1, slots))

    def drain(self) -> None:
        """Release all unstarted runs, now and in the future."""
        with self._lock:
            self._draining = True
            self._sweep_locked()

    def wait_for_handlers(self, timeout: float) -> None:
        with self._lock:
            self._changed.wait_for(lambda: not self._running, timeout)

    def wait_for_reports(self, timeout: float) -> None:
        with self._lock:
            self._changed.wait_for(lambda: len(self._held) == len(self._running), timeout)

    def close(self) -> list[str]:
        """Stop reporting, and describe the attempts that remain."""
        self._reporter.close()
        with self._lock:
            self._closed = True
            self._changed.notify_all()
            return [
                f"{a} is {'still running' if a in self._running else 'not reported'}"
                for a in self._held.values()
            ]

    def _watch(self, attempt: Attempt) -> None:
        """Spare a handler that may predate progress: the timeout would fail all its long runs."""
        task = attempt.assignment.task
        attempt.watched = task in self._watched
        if not attempt.watched and task not in self._warned:
            self._warned.add(task)
            logger.warning(
                "a run of task %r has a heartbeat timeout, which applies only once its handler "
                "calls progress; to enforce it from the start, set heartbeat_timeout on the task",
                task,
            )

    def _dispatch(self) -> None:
        """Start a thread for each attempt that can run, and release those that cannot."""
        while True:
            with self._lock:
                while not (attempt := self._take_locked()):
                    if self._closed:
                        return
                    self._changed.wait(self._release_overdue_locked())
            self._spawn(attempt)

    def _spawn(self, attempt: Attempt) -> None:
        try:
            self._supervisor.spawn("attempt", functools.partial(self._work, attempt))
        except RuntimeError as error:
            logger.warning("cannot start %s: %s", attempt, error)
            with self._lock:
                self._vacate_locked(attempt)
                self._release_locked(attempt, _CROWDED_DELAY)
                self._changed.notify_all()

    def _work(self, attempt: Attempt | None) -> None:
        """Execute an attempt, and pass its slot to a waiting run without waking _dispatch.

        By default a thread ends once a handler has run on it, so that thread-local state, such
        as a database transaction or the current user, never reaches another run.
        """
        while current := attempt:
            start, log = now(), RunLog(self._logs, current.assignment)
            report = self._executor.execute(current, log, functools.partial(self._begin, current))
            with self._lock:
                abandoned = current in self._abandoned
                self._vacate_locked(current)
                self._prefetch.measure(now() - start)
                if not (attempt := self._take_locked() if log.empty else None):
                    self._changed.notify_all()
            if report is not None and not abandoned:
                self._reporter.protect(current, report)
            log.close()
            if not abandoned:
                self._report(current, report)
            if attempt and not self._reuse_threads and self._executor.uses_thread(current):
                self._spawn(attempt)
                return

    def _begin(self, attempt: Attempt) -> None:
        if self._draining or attempt.reason is not None or not self._in_contact():
            raise Unstarted
        attempt.begin()

    def _report(self, attempt: Attempt, report: pb.Report | None) -> None:
        if report is None:
            self._forget([attempt])
        else:
            self._reporter.add(attempt, report)

    def _delivered(self, attempts: list[Attempt], took: float) -> None:
        with self._lock:
            self._prefetch.measure_commit(took)
            self._forget(attempts)

    def _forget(self, attempts: list[Attempt]) -> None:
        with self._lock:
            for attempt in attempts:
                del self._held[attempt.key]
                self._backlog.discard(attempt)
                self._recent[attempt.key] = None
            while len(self._recent) > _RECENT:
                self._recent.popitem(last=False)
            if self._draining:
                self._changed.notify_all()

    def _take_locked(self) -> Attempt | None:
        """Give a slot and resources to the first due attempt that can have them."""
        while self._delayed and self._delayed[0][0] <= now():
            self._ready.append(heapq.heappop(self._delayed)[2])
        if len(self._running) >= self._usable_locked() or not self._in_contact():
            return None
        for i, attempt in enumerate(self._ready):
            uses = attempt.assignment.uses
            if uses and not self._has_resources_locked(attempt):
                continue
            del self._ready[i]
            self._running.add(attempt)
            self._last_start = now()
            for name, n in uses.items() if uses else ():
                self._free[name] -= n
                attempt.taken[name] = n
                if (free := self._free_units.get(name)) is not None:
                    attempt.units[name], free[:] = free[:n], free[n:]
            return attempt
        return None

    def _vacate_locked(self, attempt: Attempt) -> None:
        self._running.discard(attempt)
        self._abandoned.discard(attempt)
        self._stuck.discard(attempt)
        for name, n in attempt.taken.items():
            self._free[name] += n
        for name, units in attempt.units.items():
            self._free_units[name] = sorted(self._free_units[name] + units)

    def _release_overdue_locked(self) -> float:
        """Release the runs that have waited too long, and return when to look again."""
        time, in_contact = now(), self._in_contact()

        def deadline(attempt: Attempt) -> float:
            if not in_contact:
                return attempt.due + _CONTACT_WAIT
            return min(max(attempt.due, self._last_start) + _SLOT_WAIT, attempt.due + _MOVING_WAIT)

        while self._ready and time >= deadline(self._ready[0]):
            attempt = self._ready.popleft()
            crowded = in_contact and not self._has_resources_locked(attempt)
            self._release_locked(attempt, _CROWDED_DELAY if crowded else 0)
            self._prefetch.collapse()

        wake = time + 1  # a wait does not count time spent suspended
        if self._ready:
            wake = min(wake, deadline(self._ready[0]))
        if self._delayed:
            wake = min(wake, self._delayed[0][0])
        return wake - time

    def _sweep_locked(self) -> None:
        """Release the waiting runs that must not start."""

        def keep(attempt: Attempt) -> bool:
            if dropped := self._draining or attempt.reason is not None:
                self._release_locked(attempt, 0)
            return not dropped

        self._ready = collections.deque(filter(keep, self._ready))
        self._delayed = [entry for entry in self._delayed if keep(entry[2])]
        heapq.heapify(self._delayed)

    def _release_locked(self, attempt: Attempt, delay: float) -> None:
        self._report(attempt, self._executor.conclude(attempt, Unstarted(delay)))

    def _abandon_locked(self, attempt: Attempt) -> bool:
        """Report an attempt whose thread ignores the heartbeat timeout. It keeps its resources."""
        a = attempt.assignment
        if now() < attempt.stalled_at + min(a.heartbeat_timeout / 1e9, _STUCK_AFTER):
            return False
        if a.exclusive or self._executor.isolates(attempt):
            return False
        self._running.remove(attempt)
        self._abandoned.add(attempt)
        self._report(attempt, self._executor.conclude(attempt, Failure("abandoned")))
        self._changed.notify_all()
        return True

    def _usable_locked(self) -> int:
        excess = len(self._abandoned) - _MAX_ABANDONED * self._slots
        return self._slots - excess if excess > 0 else self._slots

    def _has_resources_locked(self, attempt: Attempt) -> bool:
        return all(self._free.get(name, 0) >= n for name, n in attempt.assignment.uses.items())

    def _in_contact(self) -> bool:
        return now() - self._contact < self._patience / 2
