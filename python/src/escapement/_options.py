"""Run options and their wire format."""

import json
import math
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any, Literal, TypedDict

Duration = float | timedelta
"""A number is in seconds."""


class RunOptions(TypedDict, total=False):
    """Options of a task or of one run. The scheduler validates the values."""

    queue: str
    tenant: str
    key: str
    priority: Literal["low", "normal", "high", "critical"]
    timeout: Duration | None
    total_timeout: Duration
    expire_after: Duration
    attempts: int | Literal["unlimited"]
    backoff: Duration
    max_backoff: Duration
    backoff_factor: float
    backoff_jitter: float
    at_most_once: bool
    exclusive: bool
    preemptible: bool
    cost: int
    meta: Mapping[str, str]
    requires: Mapping[str, str | Sequence[str]]
    uses: Mapping[str, int]
    retain: Duration
    retain_failed: Duration


_TYPES = RunOptions.__annotations__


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


def encode(options: Mapping[str, Any]) -> str:
    """Return RunOptions as the JSON object that workers.proto describes."""
    fields = {}
    for name, value in options.items():
        if name not in _TYPES:
            raise TypeError(f"unknown run option {name!r}; the options are {', '.join(_TYPES)}")
        if name == "timeout" and value is None:
            value = "none"
        elif _TYPES[name] in (Duration, Duration | None):
            value = f"{nanoseconds(name, value)}ns"
        elif isinstance(value, Mapping):
            value = dict(value)
            if name == "requires":
                value = {k: [v] if isinstance(v, str) else list(v) for k, v in value.items()}
        fields[name] = value
    return json.dumps(fields, allow_nan=False)
