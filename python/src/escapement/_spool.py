"""The worker's directory, which holds its name and the reports that no node has acknowledged.

Each report is one file: _MAGIC, a CRC-32 of the rest, and a ReportRequest. Repeating a
report is harmless, so the directory needs no lock.
"""

from __future__ import annotations

import contextlib
import os
import sys
import threading
import zlib
from collections.abc import Iterator
from pathlib import Path

from . import _pb as pb
from ._attempt import Attempt
from ._blocking import POLL, Check, now, sleep
from ._connection import logger

SAVE_AFTER = 1.0
"""Seconds of work, or of waiting for a node, after which a report is worth a write to disk."""

_RETRY_AFTER = 10.0  # seconds after a failed write
_MAGIC = b"escapement report 1\n"
_SUFFIX = ".result"


class Spool:
    """It is thread-safe, and does nothing without a directory."""

    def __init__(self, directory: str | os.PathLike[str] | None = None) -> None:
        if directory == "":
            raise ValueError("directory must not be empty")
        self._directory = None if directory is None else Path(directory).absolute()
        self._unsaved: dict[Attempt, tuple[pb.Report, float]] = {}

        self._lock = threading.Lock()  # held during disk operations, so add does not take it
        self._saved: dict[Attempt, Path] = {}
        self._retry_at = 0.0

    def stored_name(self) -> str | None:
        if self._directory is None:
            return None
        try:
            return (self._directory / "name").read_text("utf-8-sig").strip()
        except (FileNotFoundError, PermissionError):  # open fails if the worker is run
            return None
        except UnicodeError:
            raise ValueError(f"{self._directory / 'name'} must be UTF-8 text") from None

    def open(self, name: str) -> None:
        """Create the directory and store the worker's name, or raise OSError."""
        if self._directory is None:
            return
        self._directory.mkdir(0o700, parents=True, exist_ok=True)
        if self.stored_name() != name:  # a full disk must not keep results from being delivered
            _write(self._directory / "name", name.encode())

    def recovered(self) -> Iterator[tuple[Path, pb.ReportRequest]]:
        """Yield the reports that earlier processes saved. Unreadable files are kept."""
        for path in sorted(self._directory.glob(f"*{_SUFFIX}")) if self._directory else ():
            try:
                request = decode(path.read_bytes())
            except (OSError, ValueError) as error:
                logger.warning("cannot read %s, so its run may execute again: %s", path, error)
                continue
            yield path, request

    def add(self, attempt: Attempt, report: pb.Report) -> None:
        """Hold a report in memory. It does not block."""
        if self._directory and attempt not in self._saved:
            self._unsaved.setdefault(attempt, (report, now()))

    def save(self, attempt: Attempt) -> bool:
        """Write a report, unless it is saved or removed. Return False if the disk fails."""
        with self._lock:
            if self._directory is None or attempt not in self._unsaved:
                return True
            report = self._unsaved[attempt][0]
            path = self._directory / f"{report.run.hex()}-{report.fence}{_SUFFIX}"
            try:
                _write(path, encode(pb.ReportRequest(session=attempt.session, reports=[report])))
            except OSError as error:
                logger.warning("cannot save a result, so it is kept in memory only: %s", error)
                self._retry_at = now() + _RETRY_AFTER
                return False
            self._saved[attempt] = path
            del self._unsaved[attempt]
            return True

    def run(self, check: Check) -> None:
        """Save the reports that have waited too long, until check raises."""
        while self._directory:
            sleep(POLL, check)
            if now() >= self._retry_at:
                self.save_all(SAVE_AFTER)

    def save_all(self, min_age: float = 0) -> None:
        for attempt, (_, added) in self._unsaved.copy().items():
            if now() - added < min_age:
                continue
            saved = self.save(attempt)
            if not saved:
                return

    def remove(self, attempts: list[Attempt]) -> None:
        if self._directory is None:
            return
        with self._lock:
            for attempt in attempts:
                self._unsaved.pop(attempt, None)
                if attempt in self._saved:
                    delete(self._saved.pop(attempt))


def encode(request: pb.ReportRequest) -> bytes:
    body = request.SerializeToString()
    return _header(body) + body


def decode(data: bytes) -> pb.ReportRequest:
    body = data[len(_header(b"")) :]
    if not body or not data.startswith(_header(body)):
        raise ValueError("it is damaged, or from a newer version")
    return pb.ReportRequest.FromString(body)


def delete(path: Path) -> None:
    with contextlib.suppress(OSError):
        path.unlink()


def _header(body: bytes) -> bytes:
    return _MAGIC + zlib.crc32(body).to_bytes(4, "big")


def _write(path: Path, data: bytes) -> None:
    """Replace a file atomically and durably."""
    partial = path.with_suffix(".partial")
    try:
        with open(partial, "wb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
            file.write(data)
            file.flush()
            os.fsync(file.fileno())
        partial.replace(path)
    except OSError:
        delete(partial)
        raise

    if sys.platform != "win32":
        directory = os.open(path.parent, os.O_RDONLY)
        try:
            os.fsync(directory)
        finally:
            os.close(directory)
