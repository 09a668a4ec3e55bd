"""Storage of checkpoints in the cluster."""

from __future__ import annotations

import threading

from . import _payload
from . import _pb as pb
from ._attempt import Attempt, Reason
from ._blocking import Check, now
from ._connection import Connection
from ._errors import Error

GRACE = 5.0
"""Seconds for which a stopped handler may still save checkpoints."""


class StoredCheckpoints:
    """The checkpoints of one attempt. It is thread-safe."""

    def __init__(
        self,
        attempt: Attempt,
        connection: Connection,
        codec: _payload.Codec | None,
        max_payload: int,
    ) -> None:
        self._attempt, self._connection = attempt, connection
        self._codec, self._max_payload = codec, max_payload
        self._saving = threading.Lock()
        self._initial = self.saved = _payload.unseal(codec, attempt.assignment.checkpoint)

    def save(self, plain: bytes, abandoned: Check) -> None:
        attempt, a = self._attempt, self._attempt.assignment

        def check() -> None:
            abandoned()
            attempt.beat()
            if attempt.poll() and (attempt.revoked or now() > attempt.stopped_at + GRACE):
                attempt.check()

        # The scheduler detects a lack of progress by comparing encoded checkpoints,
        # and a codec may never give the same output twice.
        data = a.checkpoint if plain == self._initial else _payload.seal(self._codec, plain)
        if len(data) > self._max_payload:
            message = f"checkpoint is {len(data)} bytes, but the limit is {self._max_payload}"
            raise Error(message, "payload_too_large")

        request = pb.CheckpointRequest(session=attempt.session, run=a.run, fence=a.fence, data=data)
        with self._saving:
            try:
                self._connection.call("Workers/Checkpoint", request, pb.CheckpointResponse, check)
            except Error as error:
                if error.code == "lease_lost":
                    attempt.stop(Reason.CANCELED)  # other runs may be waiting for its report
                    attempt.check()
                raise
            self.saved = plain
