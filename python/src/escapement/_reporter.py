"""Delivery of attempt outcomes."""

from __future__ import annotations

import contextlib
import queue
from collections.abc import Callable

from . import _pb as pb
from ._attempt import Attempt, Reason
from ._blocking import Closed, now, spawn
from ._connection import Backoff, Connection, logger
from ._errors import Error

_MAX_BATCH = 1024  # reports
_MAX_BATCH_BYTES = 256 << 10  # the last report may exceed it

_BAD_RESULT = ("invalid", "payload_too_large")
_REJECTIONS = (*_BAD_RESULT, "resource_exhausted")  # errors that a single report can cause

_Entry = tuple[Attempt, pb.Report]
_Delivered = Callable[[list[Attempt], float], None]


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

    def run(self, delivered: _Delivered) -> None:
        """Deliver reports until close. delivered gets their attempts and the seconds taken."""
        while True:
            sessions: dict[int, list[_Entry]] = {}
            for entry in self._take():
                sessions.setdefault(entry[0].session, []).append(entry)
            for batch in sessions.values():
                self._deliver(batch, delivered)

    def _take(self) -> list[_Entry]:
        batch, size = [], 0
        while entry := self._pending.get():
            batch.append(entry)
            size += entry[1].ByteSize()
            if self._pending.empty() or len(batch) == _MAX_BATCH or size >= _MAX_BATCH_BYTES:
                return batch
        raise Closed

    def _deliver(self, batch: list[_Entry], delivered: _Delivered, alone: bool = False) -> None:
        """Send the reports of one session until they are recorded or their leases are lost."""
        start = now()
        try:
            self._send(batch, alone)
        except Closed:
            if self._closed:
                raise
        except Error as error:
            if len(batch) == 1:  # it must not hold up other reports
                _replace_bad_result(batch[0][1], error)
                spawn("report", lambda: self._deliver_alone(batch, delivered))
            else:  # the node does not say which report it rejected
                self._deliver(batch[: len(batch) // 2], delivered)
                self._deliver(batch[len(batch) // 2 :], delivered)
            return
        delivered([attempt for attempt, _ in batch], now() - start)

    def _deliver_alone(self, batch: list[_Entry], delivered: _Delivered) -> None:
        with contextlib.suppress(Closed):
            self._deliver(batch, delivered, alone=True)

    def _send(self, batch: list[_Entry], alone: bool) -> None:
        """Repeat a request. Unless alone is set, a rejection is raised."""

        def check() -> None:
            if self._closed or all(attempt.reason is Reason.LEASE_LOST for attempt, _ in batch):
                raise Closed

        backoff, response = Backoff("reporting results"), None
        while response is None:
            request = pb.ReportRequest(session=batch[0][0].session, reports=[r for _, r in batch])
            try:
                response = self._connection.call(
                    "Workers/Report", request, pb.ReportResponse, check
                )
            except Error as error:
                if not alone and error.code in _REJECTIONS:
                    raise
                _replace_bad_result(batch[0][1], error)
                backoff.wait(error, check)

        for attempt, late in (batch[i] for i in response.late):
            if late.outcome not in (pb.Report.RELEASED, pb.Report.CANCELED):
                logger.warning("%s: result discarded, because its lease had ended", attempt)


def _replace_bad_result(report: pb.Report, error: Error) -> None:
    if error.code in _BAD_RESULT and report.result:
        report.outcome, report.result = pb.Report.PERMANENT, b""
        report.error = f"node rejected the result: {error}"
