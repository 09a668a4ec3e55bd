"""Queue settings that a worker declares in code."""

import json
from collections.abc import Mapping
from typing import Any, Literal, TypedDict

from . import _options
from ._options import Duration


class Rate(TypedDict, total=False):
    """n starts per period, of which burst may come at once."""

    n: int
    per: Duration
    burst: int


class Breaker(TypedDict, total=False):
    """Trips when a share of at least min attempts has failed within a period.

    max_pause limits the time between its probes. on_retry_after excludes the other fields: a Go
    handler or HTTP task that asks for a delay then holds its queue or key for that long. A Python
    handler cannot ask for one, so use max_pause for its queue.
    """

    share: float
    min: int
    within: Duration
    max_pause: Duration
    on_retry_after: bool


class QueueOptions(TypedDict, total=False):
    """The settings of a queue. Those that begin with key_ apply to each key's runs."""

    limit: int
    key_limit: int
    rate: Rate
    key_rate: Rate
    strict_rate: bool
    max_waiting: int
    max_active: int
    key_max_active: int
    ordered: bool
    breaker: Breaker
    key_breaker: Breaker
    routing: Literal["least_loaded", "round_robin", "weighted", "by_key"]


def encode(options: Mapping[str, Any]) -> str:
    """Return QueueOptions as a value of DeclareRequest.queues, which has Go's field names."""
    fields = _options.fields("queue", QueueOptions, options)
    return json.dumps({k.title().replace("_", ""): v for k, v in fields.items()}, allow_nan=False)


def holds_on_retry_after(encoded: str) -> bool:
    """Report whether a result of encode has a breaker with on_retry_after."""
    fields = json.loads(encoded)
    return any((fields.get(name) or {}).get("on_retry_after") for name in ("Breaker", "KeyBreaker"))
