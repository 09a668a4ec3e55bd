"""Enqueueing, querying, moving and canceling runs."""

from __future__ import annotations

import functools
import os
import time
import uuid
from collections.abc import Iterable, Mapping, Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Any, Literal, TypeVar, get_args, overload

import grpc

from . import _child, _options, _payload, _run, _tracing, _trailer, _types
from . import _pb as pb
from ._blocking import Check, cancelable, now, until
from ._connection import Call, Connection, M, logger
from ._errors import DuplicateError, Error, OutcomeUnknownError, RunError
from ._execution import CURRENT, assigned_tenant, check_handler, handler_tenant, waiting
from ._options import Duration
from ._run import Run
from ._run_options import EnqueueOptions
from ._schedule_client import ScheduleClient

if TYPE_CHECKING:
    from typing_extensions import Unpack

T = TypeVar("T")
_Priority = Literal["low", "normal", "high", "critical"]

_LONG_POLL_TIMEOUT = 40.0  # nodes answer Await within 30 s
_MIN_LOOKUP = 2.0  # seconds that wait allows for its first answer, whatever its timeout
_MAX_BATCH = 4 << 20  # bytes; the limit of a node and of its gRPC server


class _DefaultText(str):
    """A parameter's default, which can be told from an argument of the same value."""


_OWN_TENANT = _DefaultText()


class Client:
    """Enqueues, queries and cancels runs. It is thread-safe and connects on first use.

    In a forked child it reconnects. If the parent was running a worker or was in a call,
    it does so through a relay process, which close ends.

    Args:
        addresses: The gRPC address of one or more nodes, as "host:port".
        token: The nodes' worker token.
        tls: From grpc.ssl_channel_credentials. Without it, only local nodes accept calls.
        codec: The application's payload codec, if it has one.
        enqueue_timeout: How long each call except wait tries to reach a node.
    """

    def __init__(
        self,
        addresses: str | Sequence[str],
        *,
        token: str | None = None,
        tls: grpc.ChannelCredentials | None = None,
        codec: _payload.Codec | None = None,
        enqueue_timeout: Duration = 30,
    ) -> None:
        self._connection = Connection(addresses, token, tls, allow_relay=True)
        self._codec = codec
        self._enqueue_timeout = _options.seconds("enqueue_timeout", enqueue_timeout)

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the connection. Calls then raise Error."""
        self._connection.close()

    @functools.cached_property  # unlike a property, it lets a subclass use the name
    def schedules(self) -> ScheduleClient:
        """Creates, lists and changes schedules at run time."""
        return ScheduleClient(self, new_run_id)

    def enqueue(
        self,
        task: str,
        value: object = None,
        /,
        *,
        run_id: str | None = None,
        delay: Duration = 0,
        at: datetime | None = None,
        unique: str | None = None,
        **options: Unpack[EnqueueOptions],
    ) -> str:
        """Durably enqueue a run with value as its JSON input, and return its ID.

        Retries after a node failure do not create duplicates. In a tenant's handler, the run
        belongs to that tenant, unless its options or its task name another.

        Args:
            run_id: A version 7 UUID. If that run exists, nothing is enqueued.
            delay: Time until the run is due.
            at: When the run is due, with a time zone.
            unique: Allows only one unfinished run of the task with this key.
            options: Override the task's defaults. With debounce, the ID may be that of an
                earlier call's run, which now has this input.

        Raises:
            ValueError: The JSON of a pydantic model would lack a secret.
            DuplicateError: Another run holds the unique key.
            OutcomeUnknownError: No node confirmed the call in time. If its code is
                "unavailable", none could be reached, and this call enqueued nothing.
            Error: The scheduler rejected the run.
        """
        (run,) = self._named_runs(task, [value], [run_id], delay, at, [unique], options)
        return self._enqueue(run, check_handler)

    async def enqueue_async(
        self,
        task: str,
        value: object = None,
        /,
        *,
        run_id: str | None = None,
        delay: Duration = 0,
        at: datetime | None = None,
        unique: str | None = None,
        **options: Unpack[EnqueueOptions],
    ) -> str:
        """Like enqueue. If it is canceled, the run may or may not have been enqueued."""
        (run,) = self._named_runs(task, [value], [run_id], delay, at, [unique], options)
        return await cancelable(lambda check: self._enqueue(run, check))

    def enqueue_many(
        self,
        task: str,
        values: Iterable[object],
        /,
        *,
        run_ids: Sequence[str] | None = None,
        delay: Duration = 0,
        at: datetime | None = None,
        unique: Sequence[str | None] | None = None,
        **options: Unpack[EnqueueOptions],
    ) -> list[str]:
        """Atomically enqueue one run per value, and return their IDs in order.

        The request is limited to 4 MiB. The arguments and errors are those of enqueue,
        except that run_ids and unique have one item per value, and that a value whose
        key is held is skipped: its ID in the result is that of the run with the key.
        The code "unavailable" comes with a plain Error.
        """
        runs = self._named_runs(task, values, run_ids, delay, at, unique, options)
        return _run_ids(self._submit(runs, check_handler))

    async def enqueue_many_async(
        self,
        task: str,
        values: Iterable[object],
        /,
        *,
        run_ids: Sequence[str] | None = None,
        delay: Duration = 0,
        at: datetime | None = None,
        unique: Sequence[str | None] | None = None,
        **options: Unpack[EnqueueOptions],
    ) -> list[str]:
        """Like enqueue_many. If it is canceled, the runs may or may not have been enqueued."""
        runs = self._named_runs(task, values, run_ids, delay, at, unique, options)
        return _run_ids(await cancelable(lambda check: self._submit(runs, check)))

    def get(self, run_id: str) -> Run:
        """Return a run's current state, without waiting for it to finish.

        Raises:
            Error: The run does not exist ("not_found"), or no node answered ("unavailable").
        """
        return self._get(run_id, check_handler)

    async def get_async(self, run_id: str) -> Run:
        """Like get."""
        return await cancelable(lambda check: self._get(run_id, check))

    def find(self, task: str, key: str, /, *, tenant: str = _OWN_TENANT) -> str:
        """Return the ID of the task's run that was enqueued with unique=key.

        That is the unfinished run if there is one, and otherwise the one that finished last.

        Args:
            tenant: Only this tenant's runs match. With "", any tenant's runs match, unless they
                have unique_per_tenant. By default, a tenant's handler finds that tenant's runs
                and those without a tenant.

        Raises:
            Error: No such run is retained ("not_found"), or as for get.
        """
        request = _find_request(task, key, tenant)
        return self._search(request, tenant is _OWN_TENANT, check_handler)

    async def find_async(self, task: str, key: str, /, *, tenant: str = _OWN_TENANT) -> str:
        """Like find."""
        request = _find_request(task, key, tenant)
        return await cancelable(lambda check: self._search(request, tenant is _OWN_TENANT, check))

    def reschedule(
        self,
        run_id: str,
        /,
        *,
        delay: Duration | None = None,
        at: datetime | None = None,
        priority: _Priority | None = None,
        queue: str | None = None,
    ) -> None:
        """Atomically change a run that is waiting to start or retry.

        It keeps its ID, input and unique key, and whatever has no argument here.

        Args:
            delay: Time from now until the run is due.
            at: When the run is due, with a time zone.

        Raises:
            OutcomeUnknownError: No node confirmed the call in time. It is safe to repeat.
            Error: The run is assigned to a worker, has finished or would expire first
                ("conflict"), or as for get.
        """
        self._reschedule(_reschedule_request(run_id, delay, at, priority, queue), check_handler)

    async def reschedule_async(
        self,
        run_id: str,
        /,
        *,
        delay: Duration | None = None,
        at: datetime | None = None,
        priority: _Priority | None = None,
        queue: str | None = None,
    ) -> None:
        """Like reschedule. If it is canceled, the run may or may not have been changed."""
        request = _reschedule_request(run_id, delay, at, priority, queue)
        await cancelable(lambda check: self._reschedule(request, check))

    def cancel(self, run_id: str) -> bool:
        """Cancel a run: if it is pending it never starts, and otherwise its handler is stopped.

        Return True if the run is canceled, by this call or an earlier one, and False if it
        had already ended in another way.

        Raises:
            OutcomeUnknownError: No node confirmed the call in time.
            Error: As for get.
        """
        return self._cancel(run_id, check_handler)

    async def cancel_async(self, run_id: str) -> bool:
        """Like cancel."""
        return await cancelable(lambda check: self._cancel(run_id, check))

    def signal(
        self, run_id: str, name: str, value: object = None, /, *, key: str | None = None
    ) -> None:
        """Durably send a signal to a workflow, which keeps it until it is received.

        Retries after a node failure do not create duplicates.

        Args:
            key: An idempotency key. If the run has accepted a signal with this name and
                key, the call succeeds without effect. Default: a random one.

        Raises:
            OutcomeUnknownError: No node confirmed the call in time. It is safe to repeat
                only if it had a key.
            Error: The run has finished ("conflict"), or as for get.
        """
        self._send_signal(self._signal_request(run_id, name, value, key), check_handler)

    async def signal_async(
        self, run_id: str, name: str, value: object = None, /, *, key: str | None = None
    ) -> None:
        """Like signal. If it is canceled, the signal may or may not have been sent."""
        request = self._signal_request(run_id, name, value, key)
        await cancelable(lambda check: self._send_signal(request, check))

    @overload
    def wait(self, run_id: str, timeout: Duration | None = None, *, result_type: type[T]) -> T: ...

    @overload
    def wait(
        self, run_id: str, timeout: Duration | None = None, *, result_type: Any = Any
    ) -> Any: ...

    def wait(self, run_id: str, timeout: Duration | None = None, *, result_type: Any = Any) -> Any:
        """Wait until a run has finished and return its result.

        Args:
            timeout: With 0, only look. The first lookup has two seconds in any case.
            result_type: The type to convert the JSON result to, such as a dataclass.

        Raises:
            RunError: The run did not succeed.
            TimeoutError: The timeout elapsed. The run continues.
            ValueError: The result does not fit result_type.
        """
        return self._wait(run_id, timeout, result_type, check_handler)

    @overload
    async def wait_async(
        self, run_id: str, timeout: Duration | None = None, *, result_type: type[T]
    ) -> T: ...

    @overload
    async def wait_async(
        self, run_id: str, timeout: Duration | None = None, *, result_type: Any = Any
    ) -> Any: ...

    async def wait_async(
        self, run_id: str, timeout: Duration | None = None, *, result_type: Any = Any
    ) -> Any:
        """Like wait."""
        return await cancelable(lambda check: self._wait(run_id, timeout, result_type, check))

    def _named_runs(
        self,
        task: str,
        values: Iterable[object],
        run_ids: Sequence[str | None] | None,
        delay: Duration,
        at: datetime | None,
        unique: Sequence[str | None] | None,
        options: EnqueueOptions,
    ) -> list[pb.NamedRun]:
        _child.refuse_repetition(f"enqueue {task!r}")
        if not isinstance(task, str):
            raise TypeError(f"task must be the task's name, got {task!r}")
        if isinstance(values, str | bytes | Mapping):
            raise TypeError(f"values must be a list of inputs, got {type(values).__name__}")
        encoded = _options.encode(options) if options else ""
        delay_ns = _options.nanoseconds("delay", delay)
        at_ns = 0 if at is None else _options.unix_nanoseconds("at", at)

        inputs = [_payload.dumps_input(value) for value in values]
        ids = _one_each("run_ids", run_ids, len(inputs))
        keys = _one_each("unique", unique, len(inputs))
        if "" in keys:
            raise ValueError("unique must not be empty")
        fresh = iter(sorted(new_run_id() for _ in inputs))  # so that IDs sort like the values
        return [
            pb.NamedRun(
                id=next(fresh) if run_id is None else parse_run_id(run_id),
                task=task,
                input=data,
                options=encoded,
                delay=delay_ns,
                at=at_ns,
                unique=key or "",
            )
            for data, run_id, key in zip(inputs, ids, keys, strict=True)
        ]

    def _enqueue(self, run: pb.NamedRun, check: Check) -> str:
        try:
            response = self._submit([run], check)
        except Error as error:
            if error.code != "unavailable":
                raise
            # Programs recognize an outage by the class (version 0.1) or by the code (0.2).
            outage = OutcomeUnknownError(str(error), _format_run_id(run.id))
            outage.code = error.code
            raise outage from None

        (holder,) = _run_ids(response)
        if holder != _format_run_id(run.id) and not _was_debounced(run, response):
            raise DuplicateError(f"run {holder} holds the unique key {run.unique!r}", holder)
        return holder

    def _submit(self, runs: list[pb.NamedRun], check: Check) -> pb.EnqueueResponse:
        """Enqueue runs whose inputs the codec has not encoded yet."""
        inputs = [run.input for run in runs]
        try:
            return self._send_runs(runs, inputs, check)
        except Error as error:
            if error.code != "payload_too_large" or not any(map(_trailer.of, inputs)):
                raise

        # Type tags must not lower the limit on a value's size.
        response = self._send_runs(runs, list(map(_trailer.strip, inputs)), check)
        logger.warning("inputs of %r were too large to include their type tags", runs[0].task)
        return response

    def _send_runs(
        self, runs: list[pb.NamedRun], inputs: list[bytes], check: Check
    ) -> pb.EnqueueResponse:
        if not runs:
            return pb.EnqueueResponse()
        for run, plain in zip(runs, inputs, strict=True):
            run.input = _payload.seal(self._codec, plain)
        execution = CURRENT.get(None)
        parent = _tracing.current_traceparent() or (execution.traceparent if execution else "")
        request = pb.EnqueueRequest(runs=runs, traceparent=parent, handler_tenant=assigned_tenant())
        if len(runs) > 1 and (size := request.ByteSize()) > _MAX_BATCH:
            message = f"{len(runs)} runs take {size} bytes, but a call is limited to {_MAX_BATCH}"
            raise Error(f"{message}: enqueue fewer at a time", "payload_too_large")

        call = Call(self._connection, "Runs/Enqueue", request, pb.EnqueueResponse)
        try:
            response = self._send(call, check)
        except Error as error:
            if not call.uncertain:
                if error.code == "invalid" and self._predates_named_runs(check):
                    message = "the node's release accepts runs only from Go clients; upgrade it"
                    raise Error(message, "unimplemented") from None
                raise
            ids = [_format_run_id(run.id) for run in runs]
            what = f"run {ids[0]}" if len(ids) == 1 else f"{len(ids)} runs"
            message = f"{what} of {runs[0].task!r} may or may not be enqueued: {error}"
            raise OutcomeUnknownError(message, ids[0], ids) from None

        # Callers treat a duplicate as success, so a job that repeats itself would stop silently.
        if execution and any(run.unique for run in runs) and execution.id in _run_ids(response):
            execution.log.warning(
                "no run was enqueued, because the enqueuing run holds the unique key; "
                "to repeat a run, use a schedule"
            )

        ignored = request.handler_tenant and not response.read_handler_tenant
        if ignored and not _options.tenant_of(runs[0].options):
            logger.warning(
                "the node's release ignores the handler's tenant %r: upgrade it, or enqueue %r "
                "with tenant=",
                request.handler_tenant,
                runs[0].task,
            )
        return response

    def _predates_named_runs(self, check: Check) -> bool:
        """Such a node takes any run for invalid. It also lacks SetDefaults, added with them."""
        request = pb.SetDefaultsRequest()  # without a session, it changes nothing
        method, check = "Declarations/SetDefaults", until(_MIN_LOOKUP, check)
        try:
            self._connection.call(method, request, pb.SetDefaultsResponse, check)
        except (Error, TimeoutError) as error:
            return isinstance(error, Error) and error.code == "unimplemented"
        return False

    def _get(self, run_id: str, check: Check) -> Run:
        return _run.decode(self._fetch(parse_run_id(run_id), check), self._codec)

    def _fetch(self, run: bytes, check: Check) -> bytes:
        call = Call(self._connection, "Runs/Get", pb.RunRequest(run=run), pb.RunResponse)
        return self._send(call, check).run

    def _handler_tenant(self, check: Check) -> str:
        def read(run_id: str) -> str:
            try:
                return self._summary(run_id, check).tenant
            except Error as error:
                # The run may be another cluster's, or this client may not get runs.
                if error.code not in ("not_found", "permission_denied"):
                    raise
                logger.warning("the tenant of run %s is unknown, and is ignored: %s", run_id, error)
                return ""

        return handler_tenant(read)

    def _search(self, request: pb.FindRequest, inherit: bool, check: Check) -> str:
        """If inherit is set, find a run of the handler's tenant, or else one without a tenant."""
        if inherit:
            request.tenant = self._handler_tenant(check)
        if not (inherit and request.tenant):
            return self._find(request, check)
        try:
            own = self._find(request, check)
        except Error as error:
            if error.code == "not_found" and (shared := self._find_without_tenant(request, check)):
                return shared.id
            raise

        shared = self._find_without_tenant(request, check, unless=own)
        if shared and not shared.done and self._summary(own, check).done:
            return shared.id
        return own

    def _find_without_tenant(
        self, request: pb.FindRequest, check: Check, unless: str = ""
    ) -> Run | None:
        try:
            run_id = self._find(pb.FindRequest(task=request.task, key=request.key), check)
            run = None if run_id == unless else self._summary(run_id, check)
        except Error as error:
            if error.code != "not_found":
                raise
            return None
        return run if run and not run.tenant else None

    def _summary(self, run_id: str, check: Check) -> Run:
        return _run.decode(self._fetch(parse_run_id(run_id), check), payloads=False)

    def _find(self, request: pb.FindRequest, check: Check) -> str:
        call = Call(
            self._connection, "RunLookup/Find", request, pb.FindResponse, _LONG_POLL_TIMEOUT
        )
        try:
            return _format_run_id(self._send(call, check).run)
        except Error as error:
            what = f"find run of {request.task!r} with key {request.key!r}"
            raise Error(f"{what}: {error}", error.code) from None

    def _reschedule(self, request: pb.NamedRescheduleRequest, check: Check) -> None:
        call = Call(self._connection, "NamedRunUpdates/Reschedule", request, pb.RescheduleResponse)
        try:
            self._send(call, check)
        except Error as error:
            if not call.uncertain:
                raise
            # Even after a conflict: an earlier try may have made the run start.
            run_id = _format_run_id(request.run)
            message = f"run {run_id} may or may not be rescheduled: {error}"
            raise OutcomeUnknownError(message, run_id) from None

    def _cancel(self, run_id: str, check: Check) -> bool:
        run = parse_run_id(run_id)
        call = Call(self._connection, "Runs/Cancel", pb.RunRequest(run=run), pb.CancelResponse)
        try:
            self._send(call, check)
        except Error as error:
            if error.code == "conflict":  # it has ended, perhaps by a try whose answer was lost
                return _run.decode(self._fetch(run, check), payloads=False).canceled
            if not call.uncertain or error.code == "not_found":
                raise
            message = f"run {run_id} may or may not be canceled: {error}"
            raise OutcomeUnknownError(message, _format_run_id(run)) from None
        return True

    def _signal_request(
        self, run_id: str, name: str, value: object, key: str | None
    ) -> pb.SignalRequest:
        _child.refuse_repetition(f"send the signal {name!r}")
        if not isinstance(name, str):
            raise TypeError(f"name must be the signal's name, got {type(name).__name__}")
        if key is not None and not isinstance(key, str):
            raise TypeError(f"key must be a string, got {key!r}")
        if "" in (name, key):
            raise ValueError("a signal's name and key must not be empty")

        plain = _trailer.strip(_payload.dumps_input(value))  # workflows read no type tags
        return pb.SignalRequest(
            run=parse_run_id(run_id),
            value=_payload.seal(self._codec, plain),
            extended=pb.ExtendedSignal(name=name, key=key or uuid.uuid4().hex),
        )

    def _send_signal(self, request: pb.SignalRequest, check: Check) -> None:
        call = Call(self._connection, "Runs/Signal", request, pb.SignalResponse)
        try:
            self._send(call, check)
        except Error as error:
            if not call.uncertain:
                raise
            name, run_id = request.extended.name, _format_run_id(request.run)
            message = f"signal {name!r} may or may not have reached run {run_id}: {error}"
            raise OutcomeUnknownError(message, run_id) from None

    def _edit_schedules(
        self, request: pb.EditSchedulesRequest, check: Check
    ) -> tuple[pb.EditSchedulesResponse, bool]:
        if (size := request.ByteSize()) > _MAX_BATCH:
            message = f"a schedule takes {size} bytes, but a call is limited to {_MAX_BATCH}"
            raise Error(message, "payload_too_large")
        call = Call(self._connection, "Schedules/EditSchedules", request, pb.EditSchedulesResponse)
        try:
            return self._send(call, check), call.uncertain
        except Error as error:
            if not call.uncertain:
                raise
            raise OutcomeUnknownError(f"schedules may or may not be changed: {error}") from None

    def _read_schedules(
        self, request: pb.ReadSchedulesRequest, check: Check
    ) -> pb.ReadSchedulesResponse:
        call = Call(self._connection, "Schedules/ReadSchedules", request, pb.ReadSchedulesResponse)
        return self._send(call, check)

    def _send(self, call: Call[M], check: Check) -> M:
        """Make a call that fails with the code "unavailable" after enqueue_timeout."""
        # A handler must notice a request to stop even while a node hangs.
        deadline = None if CURRENT.get(None) else now() + self._enqueue_timeout
        check = until(self._enqueue_timeout, check)
        try:
            return call.run(check, connect_first=True, deadline=deadline)
        except TimeoutError as timeout:
            what = "no node answered" if call.uncertain else "no node is available"
            cause = f": {call.failure}" if call.failure else ""
            raise Error(f"{what}: {timeout}{cause}", "unavailable") from None

    def _wait(self, run_id: str, timeout: Duration | None, result_type: Any, check: Check) -> Any:
        shape, run = _types.shape_of(result_type), parse_run_id(run_id)
        limit = None if timeout is None else _options.seconds("timeout", timeout)
        in_time = until(limit, check)

        result = None
        if limit is not None and limit < _MIN_LOOKUP:  # Await might not answer in time
            try:
                result = _follow(self._connection, "Runs/Get", run, until(_MIN_LOOKUP, check))
            except Error as error:
                # A node may authorize only Await, which reports any other error again.
                if limit == 0 or isinstance(error, RunError) or error.code == "not_found":
                    raise
        if result is None:
            result = await_result(self._connection, run, waiting(in_time))
        return _types.read(shape, _payload.unseal(self._codec, result), "result")


def await_result(connection: Connection, run: bytes, check: Check) -> bytes:
    """Wait for a run, or the one that continues it, and return its stored result."""
    while (result := _follow(connection, "Runs/Await", run, check)) is None:
        pass
    return result


def _follow(connection: Connection, method: str, run_id: bytes, check: Check) -> bytes | None:
    """Return the stored result of a run or its last continuation, or None if unfinished."""
    while True:
        request = pb.RunRequest(run=run_id)
        call = Call(connection, method, request, pb.RunResponse, _LONG_POLL_TIMEOUT)
        if not (data := call.run(check).run):  # Await has timed out
            continue
        run = _run.decode(data, payloads=False)
        if not run.done:
            return None
        if run.continued_as:
            run_id = parse_run_id(run.continued_as)
        elif run.state == "succeeded":
            return _payload.raw_fields(data).get("result", b"") + _trailer.of(data)
        else:
            message = f"run {run.id} {run.state}" + (f": {run.error}" if run.error else "")
            raise RunError(message, run.state, run.id, run.outcome_unknown)


def _find_request(task: str, key: str, tenant: Any) -> pb.FindRequest:
    if isinstance(tenant, int | uuid.UUID):  # enqueue stores these as text
        tenant = str(tenant)
    for name, value in (("task", task), ("key", key), ("tenant", tenant)):
        if not isinstance(value, str):  # tenant=None must not select every tenant
            raise TypeError(f"{name} must be a string, got {value!r}")
    if "" in (task, key):
        raise ValueError("task and key must not be empty")
    return pb.FindRequest(task=task, key=key, tenant=tenant)


def _reschedule_request(
    run_id: str,
    delay: Duration | None,
    at: datetime | None,
    priority: str | None,
    queue: str | None,
) -> pb.NamedRescheduleRequest:
    _child.refuse_repetition("reschedule a run")
    if delay is None and at is None and priority is None and queue is None:
        raise TypeError("reschedule requires at least one of delay, at, priority and queue")
    if delay is not None and at is not None:
        raise TypeError("reschedule takes only one of delay and at")
    if priority is not None and priority not in get_args(_Priority):
        raise ValueError(f"priority must be one of {get_args(_Priority)}, got {priority!r}")
    if queue == "":
        raise ValueError("queue must not be empty")

    delay_ns = 0 if delay is None else _options.nanoseconds("delay", delay)
    at_ns = 0 if at is None else _options.unix_nanoseconds("at", at)
    return pb.NamedRescheduleRequest(
        run=parse_run_id(run_id),
        due_now=(delay is not None or at is not None) and not (delay_ns or at_ns),
        delay=delay_ns,
        at=at_ns,
        priority=priority or "",
        queue=queue or "",
    )


def _run_ids(response: pb.EnqueueResponse) -> list[str]:
    return [_format_run_id(run_id) for run_id in response.runs]


def _was_debounced(run: pb.NamedRun, response: pb.EnqueueResponse) -> bool:
    """A repeated request is not reported as merged once the run that took it has finished."""
    options = _payload.loads(run.options.encode()) or {}
    return bool(options.get("debounce")) or any(each.merged for each in response.existing)


def _one_each(name: str, items: Sequence[str | None] | None, count: int) -> Sequence[str | None]:
    if items is None:
        return [None] * count
    if isinstance(items, str) or len(items) != count:
        raise ValueError(f"{name} must be a list with one item for each of the {count} values")
    return items


def _format_run_id(data: bytes) -> str:
    text = data.hex()  # several times faster than uuid.UUID
    return f"{text[:8]}-{text[8:12]}-{text[12:16]}-{text[16:20]}-{text[20:]}"


def new_run_id() -> bytes:
    """Return a version 7 UUID."""
    data = bytearray((time.time_ns() // 1_000_000).to_bytes(6, "big") + os.urandom(10))
    data[6] = data[6] & 0x0F | 0x70
    data[8] = data[8] & 0x3F | 0x80
    return bytes(data)


def parse_run_id(text: str) -> bytes:
    try:
        return uuid.UUID(str(text)).bytes
    except ValueError:
        raise ValueError(f"run ID must be a UUID, got {text!r}") from None
