"""Run and schedule options, and their wire format."""

import json
import math
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, Literal, TypedDict

Duration = float | timedelta
"""A number is in seconds."""


class Default(int):
    """A parameter's default, which can be told from an argument of the same value."""


class _CommonOptions(TypedDict, total=False):
    queue: str
    tenant: str
    key: str
    priority: Literal["low", "normal", "high", "critical"]
    timeout: Duration | None
    total_timeout: Duration
    heartbeat_timeout: Duration
    expire_after: Duration
    attempts: int | Literal["unlimited"]
    backoff: Duration
    max_backoff: Duration
    backoff_factor: float
    backoff_jitter: float
    at_most_once: bool
    exclusive: bool
    cost: int
    meta: Mapping[str, str]
    retain: Duration
    retain_failed: Duration


class RunOptions(_CommonOptions, total=False):
    """Options of a task or of one run. The scheduler validates the values."""

    preemptible: bool
    requires: Mapping[str, str | Sequence[str]]
    uses: Mapping[str, int]


class ScheduleOptions(_CommonOptions, total=False):
    """The fields of a schedule file's entry. One of cron, every and after is required."""

    cron: str
    every: Duration
    after: Duration
    zone: str
    start: datetime
    end: datetime
    jitter: Duration
    overlap: str
    catch_up: Literal["latest", "none", "all"]
    catch_up_age: Duration
    catch_up_count: int
    max_runs: int
    paused: bool


def seconds(name: str, value: Duration) -> float:
    """Validate the duration argument called name."""
    if isinstance(value, timedelta):
        value = value.total_seconds()
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise TypeError(f"{name} must be a number of seconds or a timedelta, got {value!r}")
    if not math.isfinite(value) or value < 0:
        raise ValueError(f"{name} must be finite and not negative, got {value!r}")
    return value


def nanoseconds(name: str, value: Duration) -> int:
    return round(seconds(name, value) * 1e9)


def _aware(name: str, value: datetime) -> datetime:
    """Validate the time argument called name."""
    if not isinstance(value, datetime):
        raise TypeError(f"{name} must be a datetime, got {value!r}")
    if value.utcoffset() is None:
        raise ValueError(f"{name} must have a time zone, got {value}")
    return value


def unix_nanoseconds(name: str, value: datetime) -> int:
    return round(_aware(name, value).timestamp() * 1e6) * 1000


def encode(options: Mapping[str, Any]) -> str:
    """Return RunOptions as the JSON object that workers.proto describes."""
    return json.dumps(_fields("run", RunOptions.__annotations__, options), allow_nan=False)


def schedule_fields(options: Mapping[str, Any]) -> dict[str, Any]:
    """Return ScheduleOptions as the fields of a schedule file's entry."""
    return _fields("schedule", ScheduleOptions.__annotations__, options)


def _fields(what: str, types: Mapping[str, Any], options: Mapping[str, Any]) -> dict[str, Any]:
    fields = {}
    for name, value in options.items():
        if name not in types:
            raise TypeError(f"unknown {what} option {name!r}; the options are {', '.join(types)}")
        if name == "timeout" and value is None:
            value = "none"
        elif types[name] in (Duration, Duration | None):
            value = f"{nanoseconds(name, value)}ns"
        elif types[name] is datetime:
            value = _aware(name, value).isoformat()
        elif isinstance(value, Mapping):
            value = dict(value)
            if name == "requires":
                value = {k: [v] if isinstance(v, str) else list(v) for k, v in value.items()}
        fields[name] = value
    return fields
