"""Schedules that a worker declares in code."""

import contextlib
import threading
from collections.abc import Mapping, Sequence
from datetime import date, datetime
from typing import Any, Literal, TypedDict
from zoneinfo import ZoneInfo

from . import _options, _payload, _queues, _trailer
from . import _pb as pb
from ._blocking import Check, Closed, sleep, spawn
from ._connection import Backoff, Call, Connection, logger
from ._errors import Error
from ._options import Duration, FileText
from ._run_options import ScheduledRunOptions

# In seconds.
_REPEAT_INTERVAL = 10.0
_TIMEOUT = 40.0  # nodes answer Declare within 30 s

_TRIGGERS = ("cron", "every", "after", "after_all", "times", "custom")

Period = TypedDict(
    "Period",
    {
        "days": Sequence[date],
        "calendar": str,
        "ics": FileText,
        "match": Sequence[str],
        "skip": Sequence[str],
        "window": str,
        "length": Duration,
        "from": datetime,
        "to": datetime,
    },
    total=False,
)
"""One of: days; a named calendar; ics with its filters; window and length; from and to."""

_StepKeywords = TypedDict("_StepKeywords", {"from": str, "finally": bool}, total=False)


class Step(ScheduledRunOptions, _StepKeywords, total=False):
    name: str
    task: str
    input: object
    needs: Sequence[str]
    optional: bool
    undo: bool
    keep_dependents: bool
    repeat_with_needs: bool


class CustomTrigger(TypedDict, total=False):
    name: str
    params: object


class Canary(TypedDict, total=False):
    share: float
    runs: int
    failures: int
    max_latency: Duration


class ScheduleOptions(ScheduledRunOptions, total=False):
    """The fields of a schedule file's entry. Exactly one of the first six is required."""

    cron: str
    every: Duration
    after: Duration
    after_all: Sequence[str]
    times: Sequence[datetime]
    custom: CustomTrigger

    zone: str | ZoneInfo
    dst: Literal["run-once", "skip", "shift", "both"]
    dialect: str
    hash_key: str
    start: datetime
    end: datetime
    jitter: Duration
    once_per: Literal["day", "week", "month"]
    except_: Sequence[Period]
    working_days: Sequence[Period]

    overlap: str
    catch_up: Literal["latest", "none", "all"]
    catch_up_age: Duration
    catch_up_count: int
    catch_up_pace: Duration
    max_runs: int
    paused: bool
    steps: Sequence[Step]
    canary: Canary
    note: str


def entry(name: str, task: str | None, value: object, options: Mapping[str, Any]) -> dict[str, Any]:
    """Return a schedule with ScheduleOptions as a schedule file's entry, for _payload.dumps."""
    fields = _options.fields("schedule", ScheduleOptions, options)
    has_steps = fields.get("steps") is not None
    if not isinstance(name, str) or not (has_steps or isinstance(task, str)):
        raise TypeError('schedule requires an ID and a task name: schedule("nightly", "backup")')
    if sum(fields.get(trigger) is not None for trigger in _TRIGGERS) != 1:
        raise TypeError(f"schedule {name!r} requires exactly one of {', '.join(_TRIGGERS)}")

    if not has_steps:
        plain = _payload.loads(_payload.dumps_input(value))
        return {"id": name, "task": task, "input": plain, **fields}
    if task is not None or value is not None:
        raise TypeError(f"schedule {name!r} has steps, so its task and input must be None")
    return {"id": name, **fields}


class Schedules:
    """A worker's schedules and queues, which the cluster stores and prunes together."""

    def __init__(self, connection: Connection, app: str, prune: bool) -> None:
        if prune and not app:
            raise ValueError("prune requires app, the name of the schedules' owner")
        self._connection, self._app, self._prune = connection, app, prune
        self._entries: dict[str, pb.ScheduleFile] = {}
        self._queues: dict[str, str] = {}
        self._inputs: dict[str, bytes] = {}
        self._stored_in: str | None = None  # the ID of the cluster that has them all
        self._superseded = threading.Event()
        self._warnings: list[str] = []  # of the last response

    def add(self, name: str, task: str | None, value: object, options: Mapping[str, Any]) -> None:
        fields = entry(name, task, value, options)
        self._check_new("schedule", name, self._entries)

        self._inputs[name] = _payload.dumps_input(value)
        # Each has its own file, because the node's errors name only the file.
        data = _payload.dumps({"schedules": [fields]})
        self._entries[name] = pb.ScheduleFile(name=f"schedule {name!r}", data=data)

    def add_queue(self, name: str, options: Mapping[str, Any]) -> None:
        if not isinstance(name, str):
            raise TypeError('queue requires a name: queue("mail", limit=4)')
        self._check_new("queue", name, self._queues)
        self._queues[name] = _queues.encode(options)

    def holding_queues(self) -> set[str]:
        """Return the declared queues whose breaker has on_retry_after."""
        return {name for name, q in self._queues.items() if _queues.holds_on_retry_after(q)}

    def _check_new(self, what: str, name: str, declared: Mapping[str, object]) -> None:
        if not self._app:
            raise ValueError(f'{what} {name!r} requires an owner, as in Worker(..., app="shop")')
        if name in declared:
            raise ValueError(f"{what} {name!r} is already declared")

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
        if not (self._entries or self._queues or self._prune) or self._stored_in == opened.cluster:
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
                    what = "schedules and queues" if self._queues else "schedules"
                    raise Error(f"declare {what}: {error}", error.code) from None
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
            queues=self._queues,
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
