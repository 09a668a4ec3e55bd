"""Schedules that a worker declares in code."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Mapping
from typing import Any

from . import _options, _payload, _trailer
from . import _pb as pb
from ._blocking import Check, Closed, sleep, spawn
from ._connection import Backoff, Call, Connection, logger
from ._errors import Error

# In seconds.
_REPEAT_INTERVAL = 10.0
_TIMEOUT = 40.0  # nodes answer Declare within 30 s

_TRIGGERS = ("cron", "every", "after")


class Schedules:
    """A worker's schedules, which it sends to the cluster as schedule files."""

    def __init__(self, connection: Connection, app: str, prune: bool) -> None:
        if prune and not app:
            raise ValueError("prune requires app, the name of the schedules' owner")
        self._connection, self._app, self._prune = connection, app, prune
        self._entries: dict[str, pb.ScheduleFile] = {}
        self._inputs: dict[str, bytes] = {}
        self._stored_in: str | None = None  # the ID of the cluster that has them all
        self._superseded = threading.Event()
        self._warnings: list[str] = []  # of the last response

    def add(self, name: str, task: str, value: object, options: Mapping[str, Any]) -> None:
        if not isinstance(name, str) or not isinstance(task, str):
            raise TypeError(
                'schedule requires an ID and a task name: schedule("nightly", "backup")'
            )
        if not self._app:
            raise ValueError(f'schedule {name!r} requires an owner, as in Worker(..., app="shop")')
        if name in self._entries:
            raise ValueError(f"schedule {name!r} is already declared")
        fields = _options.schedule_fields(options)
        if sum(trigger in fields for trigger in _TRIGGERS) != 1:
            raise TypeError(f"schedule {name!r} requires exactly one of {', '.join(_TRIGGERS)}")

        self._inputs[name] = _payload.dumps_input(value)
        # Each has its own file, because the node's errors name only the file.
        data = _payload.dumps({"schedules": [{"id": name, "task": task, "input": value, **fields}]})
        self._entries[name] = pb.ScheduleFile(name=f"schedule {name!r}", data=data)

    def with_tag(self, name: str, plain: bytes) -> bytes:
        """Restore the type tag of a scheduled run's input, which a schedule does not store."""
        declared = self._inputs.get(name, b"")
        if _trailer.of(declared) and _payload.loads(declared) == _payload.loads(plain):
            return declared
        return plain

    def declare(self, opened: pb.OpenResponse, check: Check, running: Check) -> bool:
        """Declare the schedules in a new session, unless its cluster already has them.

        Return False if the session has ended. Whatever has to wait is repeated in the
        background, until running raises.
        """
        self._superseded.set()
        if not (self._entries or self._prune) or self._stored_in == opened.cluster:
            return True

        backoff = Backoff("declaring schedules")
        while True:
            try:
                response = self._send(opened, check)
                break
            except Error as error:
                if error.code == "not_found":
                    backoff.wait(error, check)
                    return False
                if error.code != "overloaded":
                    raise Error(f"declare schedules: {error}", error.code) from None
                backoff.wait(error, check)

        if response.pending:
            logger.info("some schedule changes must wait; will retry: %s", response.pending)
            superseded = self._superseded = threading.Event()
            spawn("schedules", lambda: self._repeat(opened, superseded, running))
        return True

    def _send(self, opened: pb.OpenResponse, check: Check) -> pb.DeclareResponse:
        request = pb.DeclareRequest(
            session=opened.session,
            cluster=opened.cluster,
            prune=self._prune,
            files=self._entries.values(),
        )
        call = Call(self._connection, "Declarations/Declare", request, pb.DeclareResponse, _TIMEOUT)
        response = call.run(check)
        for warning in response.warnings:
            if warning not in self._warnings:
                logger.warning("node warned about a schedule: %s", warning)
        self._warnings = list(response.warnings)
        if not response.pending:
            self._stored_in = opened.cluster
        return response

    def _repeat(self, opened: pb.OpenResponse, superseded: threading.Event, running: Check) -> None:
        def check() -> None:
            if superseded.is_set():
                raise Closed
            running()

        logged = ""
        with contextlib.suppress(Closed):
            while True:
                sleep(_REPEAT_INTERVAL, check)
                try:
                    if not self._send(opened, check).pending:
                        return
                except Error as error:
                    check()
                    if str(error) != logged:
                        logged = str(error)
                        logger.warning("cannot complete the schedules; will retry: %s", error)
