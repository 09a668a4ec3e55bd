"""The runs of testing.FakeClient, kept in memory. They never start."""

from __future__ import annotations

import dataclasses
import threading
import uuid
from datetime import datetime, timedelta, timezone
from typing import Any

from . import _options, _payload
from . import _pb as pb
from ._errors import Error
from ._run import Run


@dataclasses.dataclass
class _Run:
    id: bytes
    task: str
    key: str
    tenant: str
    per_tenant: bool
    """The key is unique only within the tenant."""
    canceled: int = 0
    """Its position among the canceled runs, from 1."""

    @property
    def slot(self) -> tuple[str, str, str | None]:
        return self.task, self.key, self.tenant if self.per_tenant else None


class FakeRuns:
    """Answers the calls that find, move and cancel runs. It is thread-safe."""

    def __init__(self, enforce_unique: bool) -> None:
        self.rescheduled: list[tuple[str, dict[str, Any]]] = []
        self.canceled: list[str] = []
        self._enforce_unique = enforce_unique
        self._lock = threading.Lock()
        self._runs: dict[bytes, _Run] = {}
        self._holders: dict[tuple[str, str, str | None], _Run] = {}

    def add(self, named: pb.NamedRun, handler_tenant: str = "") -> bytes:
        """Return the ID of the new run, or of the one whose unique key refuses it."""
        options = _payload.loads(named.options.encode()) or {}
        tenant = _options.tenant_of(named.options) or handler_tenant
        run = _Run(
            named.id, named.task, named.unique, tenant, bool(options.get("unique_per_tenant"))
        )
        with self._lock:
            if run.id in self._runs:
                return run.id
            holder = self._holders.setdefault(run.slot, run) if run.key else run
            if holder is not run:
                if self._enforce_unique:
                    return holder.id
                run.key = ""
            self._runs[run.id] = run
            return run.id

    def find(self, request: pb.FindRequest) -> str:
        with self._lock:
            found = [run for run in self._runs.values() if _matches(request, run)]
            if not found:
                what = f"find run of {request.task!r} with key {request.key!r}"
                raise Error(f"{what}: not found", "not_found")
            return _text(max(found, key=lambda run: (not run.canceled, run.canceled)).id)

    def summary(self, run_id: bytes) -> Run:
        with self._lock:
            run = self._get(run_id)
            state = "canceled" if run.canceled else "scheduled"
            return Run(id=_text(run.id), task=run.task, tenant=run.tenant, state=state)

    def reschedule(self, request: pb.NamedRescheduleRequest) -> None:
        changes: dict[str, Any] = {}
        if request.at:
            epoch = datetime.fromtimestamp(0, timezone.utc)
            changes["at"] = epoch + timedelta(microseconds=request.at // 1000)
        elif request.delay or request.due_now:
            changes["delay"] = request.delay / 1e9
        for name in ("priority", "queue"):
            if value := getattr(request, name):
                changes[name] = value

        with self._lock:
            if self._get(request.run).canceled:
                raise Error(f"run {_text(request.run)} is already canceled", "conflict")
            self.rescheduled.append((_text(request.run), changes))

    def cancel(self, run_id: bytes) -> None:
        with self._lock:
            run = self._get(run_id)
            if not run.canceled:
                self.canceled.append(_text(run_id))
                run.canceled = 1 + max(other.canceled for other in self._runs.values())
                self._holders.pop(run.slot, None)

    def _get(self, run_id: bytes) -> _Run:
        if run_id not in self._runs:
            raise Error(f"this FakeClient has not recorded run {_text(run_id)}", "not_found")
        return self._runs[run_id]


def _matches(request: pb.FindRequest, run: _Run) -> bool:
    any_tenant = not request.tenant and not run.per_tenant
    same_key = (run.task, run.key) == (request.task, request.key)
    return same_key and (any_tenant or run.tenant == request.tenant)


def _text(run_id: bytes) -> str:
    return str(uuid.UUID(bytes=run_id))
