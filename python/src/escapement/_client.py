"""Enqueueing runs and waiting for their results."""

from __future__ import annotations

import os
import time
import uuid
from collections.abc import Sequence
from datetime import datetime
from typing import TYPE_CHECKING, Any

import grpc

from . import _options, _payload
from . import _pb as pb
from ._blocking import Check, cancelable, until
from ._connection import Call, Connection
from ._errors import DuplicateError, Error, OutcomeUnknownError, RunError
from ._execution import check_handler
from ._options import Duration, RunOptions

if TYPE_CHECKING:
    from typing_extensions import Unpack

_LONG_POLL_TIMEOUT = 40.0  # nodes answer Await within 30 s


class Client:
    """Enqueues runs and waits for them. It is thread-safe and connects on first use.

    Args:
        addresses: The gRPC address of one or more nodes, as "host:port".
        token: The nodes' worker token.
        tls: From grpc.ssl_channel_credentials. Without it, only local nodes accept calls.
        codec: The application's payload codec, if it has one.
        enqueue_timeout: How long enqueue tries to reach a node.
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
        self._connection = Connection(addresses, token, tls)
        self._codec = codec
        self._enqueue_timeout = _options.seconds("enqueue_timeout", enqueue_timeout)

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the connection. Calls then raise Error."""
        self._connection.close()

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
        **options: Unpack[RunOptions],
    ) -> str:
        """Durably enqueue a run with value as its JSON input, and return its ID.

        Retries after a node failure do not create duplicates.

        Args:
            run_id: A version 7 UUID. If that run exists, nothing is enqueued.
            delay: Time until the run is due.
            at: When the run is due, with a time zone.
            unique: Allows only one unfinished run of the task with this key.
            options: Override the task's defaults.

        Raises:
            DuplicateError: Another run holds the unique key.
            OutcomeUnknownError: No node confirmed the call in time.
            Error: The scheduler rejected the run.
        """
        run = self._named_run(task, value, run_id, delay, at, unique, options)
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
        **options: Unpack[RunOptions],
    ) -> str:
        """Like enqueue. If it is canceled, the run may or may not have been enqueued."""
        run = self._named_run(task, value, run_id, delay, at, unique, options)
        return await cancelable(lambda check: self._enqueue(run, check))

    def wait(self, run_id: str, timeout: Duration | None = None) -> Any:
        """Wait until a run has finished and return its result.

        Raises:
            RunError: The run did not succeed.
            TimeoutError: The timeout elapsed. The run continues.
        """
        return self._wait(run_id, timeout, check_handler)

    async def wait_async(self, run_id: str, timeout: Duration | None = None) -> Any:
        """Like wait."""
        return await cancelable(lambda check: self._wait(run_id, timeout, check))

    def _named_run(
        self,
        task: str,
        value: object,
        run_id: str | None,
        delay: Duration,
        at: datetime | None,
        unique: str | None,
        options: RunOptions,
    ) -> pb.NamedRun:
        if not isinstance(task, str):
            raise TypeError(f"task must be the task's name, got {task!r}")
        if at is not None and at.utcoffset() is None:
            raise ValueError(f"at must have a time zone, got {at}")
        if unique == "":
            raise ValueError("unique must not be empty")
        return pb.NamedRun(
            id=_new_run_id() if run_id is None else _parse_run_id(run_id),
            task=task,
            input=_payload.seal(self._codec, _payload.dumps(value)),
            options=_options.encode(options),
            delay=_options.nanoseconds("delay", delay),
            at=0 if at is None else round(at.timestamp() * 1e6) * 1000,
            unique=unique or "",
        )

    def _enqueue(self, run: pb.NamedRun, check: Check) -> str:
        run_id = str(uuid.UUID(bytes=run.id))
        request = pb.EnqueueRequest(runs=[run])
        call = Call(self._connection, "Runs/Enqueue", request, pb.EnqueueResponse)
        try:
            response = call.run(until(self._enqueue_timeout, check))
        except (Error, TimeoutError) as error:
            if isinstance(error, Error) and error.code != "unknown" and not call.unanswered:
                raise
            detail = f"{error}: {call.unanswered}" if call.unanswered else error
            message = f"run {run_id} of {run.task!r} may or may not be enqueued: {detail}"
            raise OutcomeUnknownError(message, run_id) from None

        if (holder := str(uuid.UUID(bytes=response.runs[0]))) != run_id:
            raise DuplicateError(f"run {holder} holds the unique key {run.unique!r}", holder)
        return run_id

    def _wait(self, run_id: str, timeout: Duration | None, check: Check) -> Any:
        limit = None if timeout is None else _options.seconds("timeout", timeout)
        result = await_result(self._connection, _parse_run_id(run_id), until(limit, check))
        return _payload.loads(_payload.unseal(self._codec, result))


def await_result(connection: Connection, run: bytes, check: Check) -> bytes:
    """Wait for a run, or the one that continues it, and return its stored result."""
    while True:
        request = pb.RunRequest(run=run)
        call = Call(connection, "Runs/Await", request, pb.RunResponse, _LONG_POLL_TIMEOUT)
        if not (data := call.run(check).run):
            continue
        fields = _payload.raw_fields(data)
        run_id, state, error, successor, unknown = (
            _payload.loads(fields.get(name, b""))
            for name in ("id", "state", "error", "continued_as", "outcome_unknown")
        )
        if successor:
            run = _parse_run_id(successor)
        elif state == "succeeded":
            return fields.get("result", b"")
        else:
            message = f"run {run_id} {state}" + (f": {error}" if error else "")
            raise RunError(message, state, run_id, bool(unknown))


def _new_run_id() -> bytes:
    """Return a version 7 UUID."""
    data = bytearray((time.time_ns() // 1_000_000).to_bytes(6, "big") + os.urandom(10))
    data[6] = data[6] & 0x0F | 0x70
    data[8] = data[8] & 0x3F | 0x80
    return bytes(data)


def _parse_run_id(text: str) -> bytes:
    try:
        return uuid.UUID(str(text)).bytes
    except ValueError:
        raise ValueError(f"run ID must be a UUID, got {text!r}") from None
