"""The wire format of options, which follows from their annotations."""

import functools
import json
import math
import os
import typing
from collections.abc import Iterable, Mapping, Sequence
from datetime import date, datetime, timedelta, tzinfo
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

from . import _payload
from ._run_options import Duration as Duration
from ._run_options import EnqueueOptions

FileText = str | os.PathLike[str]
"""A text, or the path of a UTF-8 file that holds it."""


class Default(int):
    """A parameter's default, which can be told from an argument of the same value."""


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


def zone_name(name: str, value: tzinfo) -> str:
    """Return the IANA name of the zone argument called name."""
    if not isinstance(value, ZoneInfo) or not value.key:
        raise TypeError(
            f'{name} must be a name or a ZoneInfo with one, such as "UTC", got {value!r}'
        )
    return value.key


def encode(options: Mapping[str, Any], declared: type = EnqueueOptions) -> str:
    """Return run options as the JSON object that workers.proto describes."""
    return json.dumps(fields("run", declared, options), allow_nan=False)


def tenant_of(encoded: str) -> str:
    """Return the tenant in the result of encode, or an empty string."""
    tenant = json.loads(encoded or "{}").get("tenant")
    return "" if tenant is None else str(tenant)


def fields(what: str, declared: type, options: Mapping[str, Any]) -> dict[str, Any]:
    """Convert the options of a TypedDict to the values of a schedule file or the HTTP API."""
    if not isinstance(options, Mapping):
        raise TypeError(f"{what} requires a dict, got {options!r}")

    hints, converted = _hints(declared), {}
    for name, value in options.items():
        if name not in hints:
            raise TypeError(f"unknown {what} option {name!r}; the options are {', '.join(hints)}")
        converted[name.removesuffix("_")] = _convert(name, hints[name], value)
    return converted


_hints = functools.cache(typing.get_type_hints)


def _convert(name: str, hint: Any, value: Any) -> Any:
    if hint is str:  # the usual case; comparing with unions is slow
        return value
    if hint == Duration | None and value is None:
        return "none"
    if hint in (Duration, Duration | None):
        return f"{nanoseconds(name, value)}ns"
    if hint is datetime:
        return _aware(name, value).isoformat()
    if isinstance(value, tzinfo) and hint == str | ZoneInfo:
        return zone_name(name, value)
    if hint is date and isinstance(value, datetime):
        raise TypeError(f"{name} takes dates without a time, got {value!r}")
    if hint == FileText and isinstance(value, os.PathLike):
        return Path(value).read_text(encoding="utf-8")
    if hint is object:  # an input
        return _payload.loads(_payload.dumps_input(value))
    return None if value is None else _convert_container(name, hint, value)


def _convert_container(name: str, hint: Any, value: Any) -> Any:
    kind, args = typing.get_origin(hint), typing.get_args(hint)
    if typing.is_typeddict(hint):
        return fields(name, hint, value)
    if hint == str | Sequence[str]:
        return [value] if isinstance(value, str) else list(value)
    if kind is Mapping and isinstance(value, Mapping):
        return {key: _convert(name, args[1], item) for key, item in value.items()}
    if kind is Sequence:
        if isinstance(value, str | Mapping) or not isinstance(value, Iterable):
            raise TypeError(f"{name} must be a list, got {type(value).__name__}")
        # A set's order would differ between workers, and look like a change.
        items = sorted(value) if isinstance(value, set | frozenset) else value
        return [_convert(name, args[0], item) for item in items]
    return value
