"""Buffering and upload of run logs."""

from __future__ import annotations

import collections
import logging
import os
import threading
import time
from collections.abc import Callable, Iterator
from typing import Protocol

from . import _pb as pb
from ._blocking import Check
from ._connection import Backoff, Connection, logger
from ._errors import Error

# Sizes in bytes.
_MAX_LINE = 16 << 10
_MAX_CHUNK = 64 << 10
_MAX_BATCH = 512 << 10
_MAX_BUFFERED = 8 << 20
_LINE_OVERHEAD = 48

# Limits on what one attempt passes to the process's log, as in the Go worker.
_HOST_BURST = 1 << 20
_HOST_RATE = 16 << 10  # per second
_RECORD_OVERHEAD = 256
_WARNING_INTERVAL = 60  # seconds

_INTERVAL = 0.25
_FORMATTER = logging.Formatter()


class Log(Protocol):
    """The log of one attempt."""

    def write(self, level: int, text: str, /) -> None:
        """Append text at a level of the logging module."""


class _Chunk:
    """Consecutive lines of one attempt. It must not change once it has been sent."""

    def __init__(self, log: RunLog, speech: pb.Speech) -> None:
        self.log, self.speech = log, speech
        self.size = 0
        self.sent = False
        self.stored = threading.Event()


class LogSender:
    """Uploads the logs of all attempts. Handlers never wait for it."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self.wake = threading.Event()
        self.pid = os.getpid()

        # Also guards every RunLog. It is reentrant because a finalizer may log at any time.
        self.lock = threading.RLock()
        self.chunks: collections.deque[_Chunk] = collections.deque()
        self.buffered = 0

    def run(self, session: Callable[[], int], check: Check) -> None:
        """Upload until check raises."""
        backoff = Backoff("uploading logs")
        while True:
            check()
            if not (batch := self.take()):
                self.wake.wait(_INTERVAL)
                self.wake.clear()
                continue
            request = pb.SayRequest(session=session(), speeches=[c.speech for c in batch])
            try:
                self._connection.call("Workers/Say", request, pb.SayResponse, check)
            except Error as error:
                if error.code in ("overloaded", "resource_exhausted", "unauthenticated"):
                    backoff.wait(error, check)
                    continue
                check()
                logger.warning("node rejected run logs: %s", error)
            backoff.reset()
            self.discard(batch)

    def take(self) -> list[_Chunk]:
        """Return the oldest chunks, which stay buffered until they are discarded."""
        batch, size = [], 0
        with self.lock:
            for chunk in self.chunks:
                if (size := size + chunk.size) > _MAX_BATCH:
                    break
                chunk.sent = True
                batch.append(chunk)
        return batch

    def discard(self, batch: list[_Chunk]) -> None:
        with self.lock:
            for chunk in batch:
                self.chunks.popleft()
                self.buffered -= chunk.size
                chunk.log.buffered -= chunk.size
                chunk.stored.set()

    def flush(self, timeout: float) -> None:
        """Wait until everything logged so far is stored, or for timeout seconds."""
        with self.lock:
            last = self.chunks[-1] if self.chunks else None
        if last:
            self.wake.set()
            last.stored.wait(timeout)


class RunLog:
    """The log of one attempt. Lines are dropped while the sender's buffer is full.

    A quarter of that buffer is reserved for short logs, so a flood loses only its own lines.
    """

    def __init__(self, sender: LogSender, assignment: pb.Assignment) -> None:
        self._sender, self._assignment = sender, assignment
        self._chunk: _Chunk | None = None
        self._number = self._offset = self.buffered = 0
        self._dropping = self._writing = False

    @property
    def empty(self) -> bool:
        return not self._number

    def write(self, level: int, text: str) -> None:
        if os.getpid() != self._sender.pid:  # a fork has no sender, and may have inherited its lock
            return
        level = 8 if level >= logging.ERROR else 4 if level >= logging.WARNING else 0
        with self._sender.lock:
            if self._writing:
                return
            self._writing = True
            try:
                for part in _split(text):
                    self._write_line(level, part)
            finally:
                self._writing = False

    def close(self) -> None:
        """Give the upload a second, so that a finished run's log is complete."""
        if self.empty:
            return
        with self._sender.lock:
            if self._dropping:
                self._append("gap", 0, b"the log buffer overflowed")
        self._sender.flush(1)

    def _write_line(self, level: int, text: bytes) -> None:
        self._number += 1
        limit = _MAX_BUFFERED if self.buffered < _MAX_CHUNK else _MAX_BUFFERED * 3 // 4
        if self._sender.buffered + len(text) + _LINE_OVERHEAD > limit:
            self._dropping, self._chunk = True, None  # the skipped numbers become a gap
        else:
            self._append("log", level, text)

    def _append(self, source: str, level: int, text: bytes) -> None:
        size, chunk, a = len(text) + _LINE_OVERHEAD, self._chunk, self._assignment
        if chunk is None or chunk.sent or chunk.size + size > _MAX_CHUNK:
            speech = pb.Speech(run=a.run, fence=a.fence, attempt=a.attempt, offset=self._offset)
            chunk = self._chunk = _Chunk(self, speech)
            self._sender.chunks.append(chunk)
        chunk.speech.lines.append(
            pb.Line(
                number=self._number,
                time=time.time_ns(),
                source=source,
                level=level,
                text=text.decode(),
            )
        )
        chunk.size += size
        self._offset += size
        self.buffered += size
        self._sender.buffered += size
        self._dropping = False


def _split(text: str) -> Iterator[bytes]:
    """Yield text as valid UTF-8, in parts that fit a line."""
    data, start = text.encode(errors="backslashreplace"), 0
    while len(data) - start > _MAX_LINE:
        end = start + _MAX_LINE
        while data[end] & 0xC0 == 0x80:  # inside a character
            end -= 1
        yield data[start:end]
        start = end
    yield data[start:]


def format_record(record: logging.LogRecord) -> str:
    """Return a record's message and traceback."""
    try:
        return _FORMATTER.format(record)
    except Exception:  # a faulty logging call must not fail the run
        return f"cannot format log message {record.msg!r}"


class RunLogger(logging.Logger):
    """Writes INFO and above to a run's log, and passes records on to "escapement.run".

    That logger gets a limited rate of them, so that one attempt cannot flood it.
    """

    _process = logging.getLogger("escapement.run")

    def __init__(self, log: Log, attributes: dict[str, object]) -> None:
        super().__init__(self._process.name)
        self._run_log, self._attributes = log, attributes
        self._lock = threading.Lock()  # guards the token bucket
        self._full_at = self._warn_at = time.monotonic()

    def isEnabledFor(self, level: int) -> bool:
        return level >= logging.INFO or self._process.isEnabledFor(level)

    def handle(self, record: logging.LogRecord) -> None:
        vars(record).update(self._attributes)
        text = format_record(record)
        if record.levelno >= logging.INFO:
            self._run_log.write(record.levelno, text)
        if self._process.isEnabledFor(record.levelno) and self._admit(len(text)):
            self._process.handle(record)

    def _admit(self, size: int) -> bool:
        """Take size bytes from the token bucket, or warn once a minute that it is empty."""
        now = time.monotonic()
        with self._lock:
            if self._full_at - now < _HOST_BURST / _HOST_RATE:
                self._full_at = max(self._full_at, now) + (size + _RECORD_OVERHEAD) / _HOST_RATE
                return True
            if now < self._warn_at:
                return False
            self._warn_at = now + _WARNING_INTERVAL
        logger.warning("handler logs too fast; records dropped: %s", self._attributes)
        return False
