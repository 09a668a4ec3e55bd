"""Schedules that an application manages at run time."""

from __future__ import annotations

import builtins
import dataclasses
import functools
import uuid
from collections.abc import AsyncIterator, Callable, Iterable, Iterator
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any, Protocol, TypedDict

import grpc

from . import _child, _payload, _schedules
from . import _pb as pb
from ._blocking import Check, cancelable, pipelined
from ._connection import logger
from ._errors import DuplicateError, Error, OutcomeUnknownError, ScheduleError
from ._execution import check_handler
from ._schedules import ScheduleOptions

if TYPE_CHECKING:
    from typing_extensions import Unpack

_MAX_EDITS = 1000  # per request
_MAX_BYTES = 512 << 10  # per request; half of nginx's default limit
_STATUS_NAMES = {code.value[0]: code.name.lower() for code in grpc.StatusCode}


class ScheduleSpec:
    """The arguments of ScheduleClient.set, as an item for set_each."""

    def __init__(
        self,
        schedule_id: str,
        task: str | None,
        value: object = None,
        /,
        **options: Unpack[ScheduleOptions],
    ) -> None:
        self.id = schedule_id
        self._arguments = (task, value, options)

    def _edit(self) -> pb.ScheduleEdit:
        fields = _schedules.entry(self.id, *self._arguments)
        if fields.get("cron") == "":  # a node takes a blank field for an omitted one
            raise ScheduleError("cron must not be empty", "cron")
        return pb.ScheduleEdit(id=self.id, fields=_payload.dumps(fields))


@dataclasses.dataclass(frozen=True, slots=True)
class ScheduleWarning:
    """A likely mistake in a schedule that was set."""

    kind: str
    """Such as missing_days, time_passed, tick_repeated or tick_dropped. It never changes."""
    text: str


@dataclasses.dataclass(frozen=True, slots=True)
class ScheduleResult:
    """The result of set, or of set_each for one schedule."""

    id: str
    outcome: str
    """One of created, updated, unchanged and failed."""
    error: Error | None = None
    moved: bool = False
    """The schedule existed under another tenant, which may use the same ID by mistake."""
    previous_tenant: str = ""
    warnings: tuple[ScheduleWarning, ...] = ()


@dataclasses.dataclass(frozen=True)
class Schedule:
    """A snapshot of a schedule."""

    id: str
    version: int
    task: str
    queue: str
    tenant: str
    paused: bool
    declared: bool
    """It comes from code or a file, so a client cannot change it."""
    next: datetime | None
    """The next tick, in UTC. It is None if there is none or the schedule is paused."""
    definition: dict[str, Any]
    """As in a schedule file, with keys such as cron, zone and input."""
    inherited: dict[str, Any] = dataclasses.field(default_factory=dict)
    """The options that it now takes from its task, which definition omits."""


class ScheduleFilter(TypedDict, total=False):
    tenant: str
    task: str
    queue: str
    prefix: str
    text: str
    paused: bool
    failing: bool
    after: str
    limit: int


class Transport(Protocol):
    def _edit_schedules(
        self, request: pb.EditSchedulesRequest, check: Check
    ) -> tuple[pb.EditSchedulesResponse, bool]:
        """Also return whether a try whose answer was lost may have taken effect."""

    def _read_schedules(
        self, request: pb.ReadSchedulesRequest, check: Check
    ) -> pb.ReadSchedulesResponse: ...

    def _handler_tenant(self, check: Check) -> str: ...


class ScheduleClient:
    """The type of Client.schedules. The nodes must be started with --grpc-allow-schedules.

    Calls raise Error with the code "not_found" for an unknown ID, "conflict" for changing
    or running a declared schedule, and "permission_denied" if the node refuses the caller.
    After an OutcomeUnknownError, any call but run_now is safe to repeat.
    """

    def __init__(self, transport: Transport, new_run_id: Callable[[], bytes]) -> None:
        self._transport, self._new_run_id = transport, new_run_id

    def set(
        self,
        schedule_id: str,
        task: str | None,
        value: object = None,
        /,
        **options: Unpack[ScheduleOptions],
    ) -> ScheduleResult:
        """Create a schedule or replace its whole definition, with Worker.schedule's arguments.

        An unchanged definition writes nothing and moves no tick. The option paused applies
        only to a new schedule. If a tenant's handler names no tenant, a new schedule belongs
        to the handler's tenant, and an existing one keeps its own.

        Raises:
            ScheduleError: The definition is invalid, such as its cron expression or zone.
        """
        edit = ScheduleSpec(schedule_id, task, value, **options)._edit()
        return self._apply("Set", edit, check_handler)

    async def set_async(
        self,
        schedule_id: str,
        task: str | None,
        value: object = None,
        /,
        **options: Unpack[ScheduleOptions],
    ) -> ScheduleResult:
        """Like set."""
        edit = ScheduleSpec(schedule_id, task, value, **options)._edit()
        return await cancelable(functools.partial(self._apply, "Set", edit))

    def set_each(self, specs: Iterable[ScheduleSpec]) -> builtins.list[ScheduleResult]:
        """Set any number of schedules, in batches, and return their results in order.

        One that is invalid or rejected does not affect the others. An exception means that
        a whole batch failed, as when no node answers; earlier batches stay applied.
        """
        batches = pipelined(_batches(specs), self._set, check_handler)
        return [result for batch in batches for result in batch]

    async def set_each_async(self, specs: Iterable[ScheduleSpec]) -> builtins.list[ScheduleResult]:
        """Like set_each."""
        results = []
        for batch in _batches(specs):  # on the caller's thread, which a database cursor may need
            results += await cancelable(functools.partial(self._set, batch))
        return results

    def get(self, schedule_id: str) -> Schedule:
        """Return a schedule."""
        return self._get(schedule_id, check_handler)

    async def get_async(self, schedule_id: str) -> Schedule:
        """Like get."""
        return await cancelable(functools.partial(self._get, schedule_id))

    def list(self, **where: Unpack[ScheduleFilter]) -> Iterator[Schedule]:
        """Yield the schedules that match every argument, sorted by ID and fetched in pages.

        Args:
            where: tenant, task and queue are names. prefix is the start of the ID, and text
                a part of the ID or task. failing=True selects those that have failed since
                their last success. after is the last ID of the previous page, of size limit.
        """
        request, more = _list_request(where), True
        while more:
            page, more = self._next_page(request, check_handler)
            yield from page

    async def list_async(self, **where: Unpack[ScheduleFilter]) -> AsyncIterator[Schedule]:
        """Like list."""
        request, more = _list_request(where), True
        while more:
            page, more = await cancelable(functools.partial(self._next_page, request))
            for schedule in page:
                yield schedule

    def pause(self, schedule_id: str) -> None:
        """Stop a schedule's ticks from creating runs. Existing runs continue."""
        self._apply("Pause", pb.ScheduleEdit(id=schedule_id), check_handler)

    async def pause_async(self, schedule_id: str) -> None:
        """Like pause."""
        await cancelable(functools.partial(self._apply, "Pause", pb.ScheduleEdit(id=schedule_id)))

    def resume(self, schedule_id: str) -> None:
        """Resume a schedule. The ticks of the pause run as far as its catch_up allows."""
        self._apply("Resume", pb.ScheduleEdit(id=schedule_id), check_handler)

    async def resume_async(self, schedule_id: str) -> None:
        """Like resume."""
        await cancelable(functools.partial(self._apply, "Resume", pb.ScheduleEdit(id=schedule_id)))

    def run_now(self, schedule_id: str) -> str:
        """Start a run of a schedule, even a paused one, and return the run's ID.

        Raises:
            DuplicateError: An earlier run is unfinished, and overlap forbids another.
            OutcomeUnknownError: Look up its run_id before trying again.
        """
        return self._run_now(schedule_id, check_handler)

    async def run_now_async(self, schedule_id: str) -> str:
        """Like run_now."""
        return await cancelable(functools.partial(self._run_now, schedule_id))

    def delete(self, schedule_id: str) -> None:
        """Delete a schedule. Existing runs continue."""
        self._apply("Delete", pb.ScheduleEdit(id=schedule_id), check_handler)

    async def delete_async(self, schedule_id: str) -> None:
        """Like delete."""
        await cancelable(functools.partial(self._apply, "Delete", pb.ScheduleEdit(id=schedule_id)))

    def _run_now(self, schedule_id: str, check: Check) -> str:
        run = uuid.UUID(bytes=self._new_run_id())
        try:
            self._apply("Run", pb.ScheduleEdit(id=schedule_id, run=run.bytes), check)
        except OutcomeUnknownError as error:
            raise OutcomeUnknownError(str(error), str(run)) from None
        return str(run)

    def _apply(self, action: str, edit: pb.ScheduleEdit, check: Check) -> ScheduleResult:
        (result,) = self._send(action, [edit], check)
        if result.error:
            raise result.error
        return result

    def _set(self, batch: _Batch, check: Check) -> builtins.list[ScheduleResult]:
        edits = [item for item in batch if not isinstance(item, ScheduleResult)]
        sent = iter(self._send("Set", edits, check))
        return [item if isinstance(item, ScheduleResult) else next(sent) for item in batch]

    def _send(
        self, action: str, edits: builtins.list[pb.ScheduleEdit], check: Check
    ) -> builtins.list[ScheduleResult]:
        _child.refuse_repetition(f"{action.lower()} a schedule")
        if action == "Set" and (tenant := self._transport._handler_tenant(check)):
            for edit in edits:
                edit.handler_tenant = tenant
        request = pb.EditSchedulesRequest(action=action, edits=edits)
        try:
            response, repeated = self._transport._edit_schedules(request, check)
        except Error as error:
            if error.code != "payload_too_large" or len(edits) != 1:  # a large one is sent alone
                raise
            return [ScheduleResult(edits[0].id, "failed", error)]

        results = []
        for edit, result in zip(edits, response.results, strict=True):
            deleted_before = repeated and action == "Delete" and result.fault.name == "not_found"
            if result.code and not deleted_before:
                results.append(ScheduleResult(edit.id, "failed", _error(edit.id, result)))
            else:
                if not response.read_handler_tenant:
                    _report_ignored_tenant(edit, result)
                results.append(_success(edit.id, result))
        return results

    def _get(self, schedule_id: str, check: Check) -> Schedule:
        if not schedule_id:
            raise ScheduleError("schedule ID must not be empty", "id")
        (schedule,), _ = self._next_page(pb.ReadSchedulesRequest(id=schedule_id), check)
        return schedule

    def _next_page(
        self, request: pb.ReadSchedulesRequest, check: Check
    ) -> tuple[builtins.list[Schedule], bool]:
        """Return a page and whether another follows. Advance request to that one."""
        response = self._transport._read_schedules(request, check)
        page = [_decode(info) for info in response.schedules]
        if response.more:
            request.after = page[-1].id
            request.limit = max(request.limit - len(page), 0)
        return page, response.more


_Batch = list["pb.ScheduleEdit | ScheduleResult"]
"""The items of one request. Those that could not be encoded already have their result."""


def _batches(specs: Iterable[ScheduleSpec]) -> Iterator[_Batch]:
    batch: _Batch = []
    size = 0
    for spec in specs:
        if not isinstance(spec, ScheduleSpec):
            raise TypeError(f"set_each takes ScheduleSpec items, got {type(spec).__name__}")
        try:
            edit = spec._edit()
        except (ScheduleError, TypeError, ValueError) as error:
            invalid = error if isinstance(error, ScheduleError) else ScheduleError(str(error))
            batch.append(ScheduleResult(spec.id, "failed", invalid))
            continue
        if batch and (len(batch) >= _MAX_EDITS or size + edit.ByteSize() > _MAX_BYTES):
            yield batch
            batch, size = [], 0
        batch.append(edit)
        size += edit.ByteSize()
    if batch:
        yield batch


def _list_request(where: ScheduleFilter) -> pb.ReadSchedulesRequest:
    fields: dict[str, Any] = {"by_paused": "paused" in where}
    for name, value in where.items():
        if name not in ScheduleFilter.__annotations__:
            known = ", ".join(ScheduleFilter.__annotations__)
            raise TypeError(f"unknown schedule filter {name!r}; the filters are {known}")
        if value is None and name != "after":  # tenant=None must not select every tenant
            raise TypeError(f"{name} must not be None; omit it to match all schedules")
        if name in ("tenant", "task", "queue"):
            is_key = isinstance(value, int | uuid.UUID)  # set stores these as text
            fields[f"{name}s"] = [str(value) if is_key else value]
        else:
            fields[name] = value
    return pb.ReadSchedulesRequest(**fields)


def _report_ignored_tenant(edit: pb.ScheduleEdit, result: pb.ScheduleResult) -> None:
    """Add a warning to an older node's result if edit relies on the handler's tenant."""
    if not edit.handler_tenant or _payload.loads(edit.fields).get("tenant") not in (None, ""):
        return
    text = (
        f"the node's release ignores the handler's tenant {edit.handler_tenant!r}: "
        "name the tenant, or upgrade the node"
    )
    result.warnings.append(pb.ScheduleWarning(kind="tenant_ignored", text=text))
    logger.warning("schedule %r: %s", edit.id, text)


def _success(schedule_id: str, result: pb.ScheduleResult) -> ScheduleResult:
    warnings = tuple(ScheduleWarning(warning.kind, warning.text) for warning in result.warnings)
    moved, previous = result.moved, result.previous_tenant
    return ScheduleResult(schedule_id, result.outcome, None, moved, previous, warnings)


def _error(schedule_id: str, result: pb.ScheduleResult) -> Error:
    if result.fault.name == "invalid":
        return ScheduleError(result.message, result.field)
    message = f"schedule {schedule_id!r}: {result.message}"
    if result.fault.run:
        return DuplicateError(message, str(uuid.UUID(bytes=result.fault.run)))
    return Error(message, result.fault.name or _STATUS_NAMES.get(result.code, "unknown"))


def _decode(info: pb.ScheduleInfo) -> Schedule:
    return Schedule(
        id=info.id,
        version=info.version,
        task=info.task,
        queue=info.queue,
        tenant=info.tenant,
        paused=info.paused,
        declared=info.declared,
        next=datetime.fromtimestamp(info.next / 1e9, timezone.utc) if info.next else None,
        definition=_payload.loads(info.definition),
        inherited=_payload.loads(info.inherited) if info.inherited else {},
    )
