"""Delivery of attempt outcomes."""

from __future__ import annotations

import contextlib
import queue
import uuid
from collections.abc import Callable

from . import _pb as pb
from . import _spool
from ._attempt import Attempt, Reason
from ._blocking import Check, Closed, now, spawn
from ._connection import Backoff, Connection, logger
from ._errors import Error

_MAX_BATCH = 1024  # reports
_MAX_BATCH_BYTES = 256 << 10  # the last report may exceed it

_BAD_RESULT = ("invalid", "payload_too_large")
_REJECTIONS = (*_BAD_RESULT, "resource_exhausted")  # errors that a single report can cause
_REFUSALS = ("unauthenticated", "permission_denied", "unimplemented", "forked")  # of any call

_Entry = tuple[Attempt, pb.Report]
_Delivered = Callable[[list[Attempt], float], None]


class Reporter:
    """Sends one request at a time, with the reports that arrived during the previous one."""

    def __init__(self, connection: Connection, spool: _spool.Spool) -> None:
        self._connection, self._spool = connection, spool
        self._pending: queue.SimpleQueue[_Entry | None] = queue.SimpleQueue()
        self._closed = False

    def deliver_saved(self, check: Check) -> None:
        """Deliver the reports of earlier processes. Opening a session ends their leases."""
        for path, request in self._spool.recovered():
            try:
                response = self._send_saved(request, check)
            except Error as error:
                if error.code in _REFUSALS:
                    raise
                logger.warning("the node rejected %s, which is kept: %s", path, error)
                continue
            for report in (request.reports[i] for i in response.late):
                _warn_discarded(f"run {uuid.UUID(bytes=report.run)}", report)
            _spool.delete(path)

    def protect(self, attempt: Attempt, report: pb.Report) -> None:
        """Before add, save the report of a long attempt. It may block on the disk."""
        self._spool.add(attempt, report)
        if attempt.started is not None and now() - attempt.started >= _spool.SAVE_AFTER:
            self._spool.save(attempt)

    def add(self, attempt: Attempt, report: pb.Report) -> None:
        self._spool.add(attempt, report)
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
        """Send the reports of one session until a node acknowledges them."""
        start = now()
        try:
            self._send(batch, alone)
        except Error as error:
            if len(batch) == 1:  # it must not hold up other reports
                _replace_bad_result(batch[0][1], error)
                batch[0][0].rejected = True
                spawn("report", lambda: self._deliver_alone(batch, delivered))
            else:  # the node does not say which report it rejected
                self._deliver(batch[: len(batch) // 2], delivered)
                self._deliver(batch[len(batch) // 2 :], delivered)
            return
        attempts = [attempt for attempt, _ in batch]
        self._spool.remove(attempts)
        delivered(attempts, now() - start)

    def _deliver_alone(self, batch: list[_Entry], delivered: _Delivered) -> None:
        with contextlib.suppress(Closed):
            self._deliver(batch, delivered, alone=True)

    def _send(self, batch: list[_Entry], alone: bool) -> None:
        """Repeat a request. Unless alone is set, a rejection is raised."""

        def check() -> None:
            if self._closed:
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
                if error.code in _REJECTIONS and batch[0][0].reason is Reason.LEASE_LOST:
                    logger.warning("%s: result discarded: %s", batch[0][0], error)
                    return
                _replace_bad_result(batch[0][1], error)
                backoff.wait(error, check)

        for attempt, late in (batch[i] for i in response.late):
            _warn_discarded(str(attempt), late)

    def _send_saved(self, request: pb.ReportRequest, check: Check) -> pb.ReportResponse:
        backoff = Backoff("reporting saved results")
        while True:
            try:
                return self._connection.call("Workers/Report", request, pb.ReportResponse, check)
            except Error as error:
                if error.code in _BAD_RESULT and request.reports[0].result:
                    _replace_bad_result(request.reports[0], error)
                elif error.code in (*_REJECTIONS, *_REFUSALS):
                    raise
                backoff.wait(error, check)


def _warn_discarded(subject: str, report: pb.Report) -> None:
    if report.result or report.outcome not in (pb.Report.RELEASED, pb.Report.CANCELED):
        logger.warning("%s: result discarded, because its lease had ended", subject)


def _replace_bad_result(report: pb.Report, error: Error) -> None:
    if error.code in _BAD_RESULT and report.result:
        report.outcome, report.result = pb.Report.PERMANENT, b""
        report.error = f"node rejected the result: {error}"
