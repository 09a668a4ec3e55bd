"""The schedules of testing.FakeClient, kept in memory. They never tick."""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import Any

import grpc

from . import _payload
from . import _pb as pb
from ._errors import Error


class FakeSchedules:
    """Answers the calls of the Schedules service. It is thread-safe."""

    def __init__(self, start: Callable[[bytes, str, object], object]) -> None:
        """start records a manual run, given its ID, task and input."""
        self.rejected: list[tuple[str, object, str]] = []
        """The field, value and error message of invalid definitions."""
        self.warned: list[tuple[str, object, pb.ScheduleWarning]] = []
        """The field and value of definitions that get a warning."""
        self._start = start
        self._lock = threading.Lock()
        self._stored: dict[str, pb.ScheduleInfo] = {}

    def edit(self, request: pb.EditSchedulesRequest) -> pb.EditSchedulesResponse:
        with self._lock:
            results = [self._apply(request.action, edit) for edit in request.edits]
        return pb.EditSchedulesResponse(results=results, read_handler_tenant=True)

    def read(self, request: pb.ReadSchedulesRequest) -> pb.ReadSchedulesResponse:
        with self._lock:
            found = [info for _, info in sorted(self._stored.items()) if _matches(request, info)]
            if request.id and not found:
                raise Error(f"schedule {request.id!r}: not found", "not_found")
            return pb.ReadSchedulesResponse(schedules=found[: request.limit or None])

    def _apply(self, action: str, edit: pb.ScheduleEdit) -> pb.ScheduleResult:
        if not edit.id:
            return _invalid("id", "schedule ID must not be empty")
        old = self._stored.get(edit.id)
        if action == "Set":
            return self._set(edit, old)
        if old is None:
            code = grpc.StatusCode.NOT_FOUND.value[0]
            return pb.ScheduleResult(
                code=code, message="not found", fault=pb.Fault(name="not_found")
            )

        if action == "Delete":
            del self._stored[edit.id]
        elif action == "Run":
            self._start(edit.run, old.task, _payload.loads(old.definition).get("input"))
        else:
            old.paused = action == "Pause"
        return pb.ScheduleResult()

    def _set(self, edit: pb.ScheduleEdit, old: pb.ScheduleInfo | None) -> pb.ScheduleResult:
        fields = _payload.loads(edit.fields)
        for field, value, message in self.rejected:
            if fields.get(field) == value:
                return _invalid(field, message)

        warnings = [warning for field, value, warning in self.warned if fields.get(field) == value]
        if edit.handler_tenant and fields.get("tenant") in (None, ""):
            tenant = old.tenant if old else edit.handler_tenant
            if tenant:
                fields["tenant"] = tenant
            if tenant != edit.handler_tenant:
                text = f"the schedule exists outside the handler's tenant {edit.handler_tenant!r}"
                warnings.insert(0, pb.ScheduleWarning(kind="tenant_kept", text=text))

        result = self._store(edit, old, fields)
        result.warnings.extend(warnings)
        return result

    def _store(
        self, edit: pb.ScheduleEdit, old: pb.ScheduleInfo | None, fields: dict[str, Any]
    ) -> pb.ScheduleResult:
        paused = fields.pop("paused", False)
        fields.pop("note", None)
        if old and _payload.loads(old.definition) == fields:
            return pb.ScheduleResult(outcome="unchanged")
        self._stored[edit.id] = pb.ScheduleInfo(
            id=edit.id,
            version=old.version + 1 if old else 1,
            task=fields.get("task", ""),
            queue=fields.get("queue", "default"),
            tenant="" if fields.get("tenant") is None else str(fields["tenant"]),
            paused=old.paused if old else paused,
            definition=_payload.dumps(fields),
        )
        if old and old.tenant != self._stored[edit.id].tenant:
            return pb.ScheduleResult(outcome="updated", moved=True, previous_tenant=old.tenant)
        return pb.ScheduleResult(outcome="updated" if old else "created")


def _invalid(field: str, message: str) -> pb.ScheduleResult:
    code = grpc.StatusCode.INVALID_ARGUMENT.value[0]
    return pb.ScheduleResult(
        code=code, message=message, field=field, fault=pb.Fault(name="invalid")
    )


def _matches(request: pb.ReadSchedulesRequest, info: pb.ScheduleInfo) -> bool:
    if request.id:
        return info.id == request.id
    names = (
        (request.tenants, info.tenant),
        (request.tasks, info.task),
        (request.queues, info.queue),
    )
    return (
        all(name in wanted for wanted, name in names if wanted)
        and info.id.startswith(request.prefix)
        and info.id > request.after
        and any(request.text.lower() in name.lower() for name in (info.id, info.task))
        and (not request.by_paused or info.paused == request.paused)
        and not request.failing
    )
