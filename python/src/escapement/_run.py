"""A run as a client sees it."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from . import _payload, _types
from ._shapes import Reading

_FINAL = frozenset({"succeeded", "failed", "canceled", "expired", "skipped"})


@dataclasses.dataclass(frozen=True, kw_only=True)
class Run:
    """A snapshot of a run; see Client.get."""

    id: str
    task: str
    state: str
    """scheduled, ready, assigned, running or blocked; then succeeded, failed, canceled,
    expired or skipped."""
    queue: str = ""
    tenant: str = ""
    attempt: int = 0
    """How many times the run was assigned to a worker."""
    input: Any = None
    result: Any = None
    error: str = ""
    """The last attempt's error, or why the run finished."""
    outcome_unknown: bool = False
    """An at-most-once run was interrupted, so its side effects may have happened."""
    canceled: bool = False
    """Cancellation was requested. A workflow may still be cleaning up."""
    created: datetime | None = None
    due: datetime | None = None
    started: datetime | None = None
    finished: datetime | None = None
    progress: float = 0
    note: str = ""
    schedule: str | None = None
    """The ID of the schedule that created the run."""
    continued_as: str | None = None
    """The ID of the run that continues this workflow."""
    meta: Mapping[str, str] = dataclasses.field(default_factory=dict)

    @property
    def done(self) -> bool:
        """Whether the state is final."""
        return self.state in _FINAL


def decode(data: bytes, codec: _payload.Codec | None = None, *, payloads: bool = True) -> Run:
    """Decode RunResponse.run. Without payloads, the input and result are left out."""
    fields = _payload.loads(data)
    fields["input"] = fields["result"] = None
    if payloads:
        raw = _payload.raw_fields(data)
        for name in ("input", "result"):
            fields[name] = _payload.loads(_payload.unseal(codec, raw.get(name, b"")))
    run: Run = _types.shape_of(Run).read(fields, "run", Reading())
    return run
