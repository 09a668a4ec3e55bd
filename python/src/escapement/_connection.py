"""gRPC calls with failover between nodes."""

from __future__ import annotations

import logging
import random
import threading
from collections.abc import Iterator, Sequence
from typing import Any, Generic, TypeVar

import grpc
from google.protobuf.message import Message

from . import _pb as pb
from ._blocking import POLL, Check, now, sleep
from ._errors import Error

M = TypeVar("M", bound=Message)

logger = logging.getLogger("escapement")

MAX_MESSAGE = 16 << 20
_CALL_TIMEOUT = 10.0
_MAX_CALL_TIMEOUT = 300.0
_MIN_BANDWIDTH = 8000  # bytes per second that timeouts allow for

_CHANNEL_OPTIONS = (
    ("grpc.max_receive_message_length", MAX_MESSAGE),
    # Otherwise channels to one address share a socket, and its reconnect backoff.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.service_config", '{"loadBalancingConfig":[{"pick_first":{"shuffleAddressList":true}}]}'),
)

# Another node may succeed. A proxy that loses its node resets the stream, which is INTERNAL.
_FAIL_OVER = frozenset(
    {
        grpc.StatusCode.UNAVAILABLE,
        grpc.StatusCode.DEADLINE_EXCEEDED,
        grpc.StatusCode.CANCELLED,
        grpc.StatusCode.INTERNAL,
    }
)


class Backoff:
    """Paces a retry loop, and logs its failures if they persist."""

    def __init__(self, what: str) -> None:
        self._what = what
        self.reset()

    def reset(self) -> None:
        self._delay = 0.01
        self._warn_at: float | None = None

    def wait(self, error: Exception, check: Check) -> None:
        if self._warn_at is None:
            self._warn_at = now() + 3
        elif now() > self._warn_at:
            logger.warning("%s keeps failing; retrying: %s", self._what, error)
            self._warn_at = now() + 60
        sleep(random.uniform(self._delay / 2, self._delay), check)
        self._delay = min(2 * self._delay, 1.0)


class _Node:
    """The channels to one address.

    The stream has its own, so that heartbeats do not queue behind large results.
    """

    def __init__(self, address: str, tls: grpc.ChannelCredentials | None) -> None:
        self.calls, self.stream = (
            grpc.insecure_channel(address, _CHANNEL_OPTIONS)
            if tls is None
            else grpc.secure_channel(address, tls, _CHANNEL_OPTIONS)
            for _ in range(2)
        )

    def close(self) -> None:
        self.calls.close()
        self.stream.close()


class Connection:
    """Uses one node until it fails. It connects lazily and is thread-safe."""

    def __init__(
        self,
        addresses: str | Sequence[str],
        token: str | None,
        tls: grpc.ChannelCredentials | None,
    ) -> None:
        self._addresses = [addresses] if isinstance(addresses, str) else list(addresses)
        if not self._addresses or not all(isinstance(a, str) and a for a in self._addresses):
            raise ValueError(f'addresses must be one or more "host:port", got {addresses!r}')
        if any(a.startswith(("http://", "https://")) for a in self._addresses):
            raise ValueError(f'use a node\'s gRPC address, "host:port", not a URL: {addresses!r}')
        if token and not all(" " < c <= "~" for c in token):
            raise ValueError("token must be printable ASCII without whitespace")
        if tls is not None and not isinstance(tls, grpc.ChannelCredentials):
            raise TypeError("tls must come from grpc.ssl_channel_credentials")
        random.shuffle(self._addresses)
        self._metadata = (("authorization", f"Bearer {token}"),) if token else ()
        self._tls = tls

        self._lock = threading.Lock()  # held while a call starts, so that its channel is open
        self._node: _Node | None = None
        self._closed = False

    def call(self, method: str, request: Message, response: type[M], check: Check) -> M:
        """Call method, such as "Workers/Open", until a node answers or check raises."""
        return Call(self, method, request, response).run(check)

    def start(self, method: str, request: Message, timeout: float) -> tuple[_Node, Any]:
        """Start one try of a call. The result is a grpc.Future of the response's bytes."""
        with self._lock:
            node = self._current()
            rpc: Any = node.calls.unary_unary(f"/escapement.v1.{method}")
            data = request.SerializeToString()
            return node, rpc.future(data, timeout=timeout, metadata=self._metadata)

    def work(self, outgoing: Iterator[bytes]) -> tuple[_Node, Any]:
        """Open the Work stream. The result is a grpc.Call that yields messages as bytes."""
        with self._lock:
            node = self._current()
            rpc: Any = node.stream.stream_stream("/escapement.v1.Workers/Work")
            return node, rpc(outgoing, metadata=self._metadata)

    def fail_over(self, node: _Node) -> None:
        """Select the next address, unless node was already replaced."""
        with self._lock:
            if node is not self._node:
                return
            self._node = None
            self._addresses.append(self._addresses.pop(0))
        node.close()

    def close(self) -> None:
        with self._lock:
            node, self._node, self._closed = self._node, None, True
        if node:
            node.close()

    def _current(self) -> _Node:
        if self._closed:
            raise Error("the connection is closed", "client_closed")
        if self._node is None:
            self._node = _Node(self._addresses[0], self._tls)
        return self._node


class Call(Generic[M]):
    """One request, repeated on each node in turn."""

    def __init__(
        self,
        connection: Connection,
        method: str,
        request: Message,
        response: type[M],
        timeout: float = _CALL_TIMEOUT,
    ) -> None:
        self._connection, self._method = connection, method
        self._request, self._response = request, response
        self._timeout = timeout + request.ByteSize() / _MIN_BANDWIDTH
        self.unanswered: Error | None = None
        """The last failure of a try that may have taken effect."""

    def run(self, check: Check) -> M:
        backoff = Backoff(self._method)
        while True:
            check()
            node, future = self._connection.start(self._method, self._request, self._timeout)
            try:
                return self._response.FromString(_result(future, check))
            except grpc.RpcError as failure:
                error = error_of(failure)
                if failure.code() not in _FAIL_OVER:
                    raise error from None
                if failure.code() == grpc.StatusCode.DEADLINE_EXCEEDED:  # the link may be slow
                    self._timeout = min(2 * self._timeout, _MAX_CALL_TIMEOUT)
            self.unanswered = error
            self._connection.fail_over(node)
            backoff.wait(error, check)


def _result(future: Any, check: Check) -> bytes:
    done = threading.Event()
    future.add_done_callback(lambda _: done.set())
    try:
        while not done.wait(POLL):
            check()
    except BaseException:
        future.cancel()
        raise
    data: bytes = future.result()
    return data


def error_of(failure: Any) -> Error:
    """Convert a grpc.RpcError. The code is its Fault's name, or else its status code."""
    code = failure.code().name.lower()
    for key, value in failure.trailing_metadata() or ():
        if key == "grpc-status-details-bin":
            for detail in pb.Status.FromString(value).details:
                if detail.type_url.endswith("/escapement.v1.Fault"):
                    code = pb.Fault.FromString(detail.value).name
    return Error(failure.details() or code, code)
