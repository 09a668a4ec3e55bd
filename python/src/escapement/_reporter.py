"""Delivery of attempt outcomes."""

from __future__ import annotations

import queue
from collections.abc import Callable

from . import _pb as pb
from ._attempt import Attempt, Reason
from ._blocking import Closed, now
from ._connection import Backoff, Connection, logger
from ._errors import Error

_MAX_BATCH = 1024  # reports
_MAX_BATCH_BYTES = 256 << 10  # the last report may exceed it

_Entry = tuple[Attempt, pb.Report]


class Reporter:
    """Sends one request at a time, with the reports that arrived during the previous one."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._pending: queue.SimpleQueue[_Entry | None] = queue.SimpleQueue()
        self._closed = False

    def add(self, attempt: Attempt, report: pb.Report) -> None:
        self._pending.put((attempt, report))

    def close(self) -> None:
        self._closed = True
        self._pending.put(None)

    def run(self, delivered: Callable[[list[Attempt], float], None]) -> None:
        """Deliver reports until close. delivered gets their attempts and the seconds taken."""
        while True:
            sessions: dict[int, list[_Entry]] = {}
            for entry in self._take():
                sessions.setdefault(entry[0].session, []).append(entry)
            for batch in sessions.values():
                start = now()
                self._deliver(batch)
                delivered([attempt for attempt, _ in batch], now() - start)

    def _take(self) -> list[_Entry]:
        batch, size = [], 0
        while entry := self._pending.get():
            batch.append(entry)
            size += entry[1].ByteSize()
            if self._pending.empty() or len(batch) == _MAX_BATCH or size >= _MAX_BATCH_BYTES:
                return batch
        raise Closed

    def _deliver(self, batch: list[_Entry]) -> None:
        """Send the reports of one session until they are recorded or their leases are lost."""

        def check() -> None:
            if self._closed or all(attempt.reason is Reason.LEASE_LOST for attempt, _ in batch):
                raise Closed

        try:
            self._send(batch, check)
        except Closed:
            if self._closed:
                raise

    def _send(self, batch: list[_Entry], check: Callable[[], None]) -> None:
        backoff, (first, report) = Backoff("reporting results"), batch[0]
        while True:
            request = pb.ReportRequest(session=first.session, reports=[r for _, r in batch])
            try:
                response = self._connection.call(
                    "Workers/Report", request, pb.ReportResponse, check
                )
                break
            except Error as error:
                if error.code in ("invalid", "payload_too_large"):
                    if len(batch) > 1:  # the node does not say which report it rejected
                        self._deliver(batch[: len(batch) // 2])
                        self._deliver(batch[len(batch) // 2 :])
                        return
                    if report.result:
                        report.outcome, report.result = pb.Report.PERMANENT, b""
                        report.error = f"node rejected the result: {error}"
                backoff.wait(error, check)

        for attempt, late in (batch[i] for i in response.late):
            if late.outcome not in (pb.Report.RELEASED, pb.Report.CANCELED):
                logger.warning("%s: result discarded, because its lease had ended", attempt)
