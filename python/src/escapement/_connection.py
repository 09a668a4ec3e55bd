"""gRPC calls with failover between nodes."""

from __future__ import annotations

import functools
import ipaddress
import logging
import os
import random
import threading
import urllib.parse
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Generic, TypeVar

import grpc
from google.protobuf.message import Message

from . import _fork
from . import _pb as pb
from ._blocking import POLL, Check, now, sleep
from ._errors import Error
from ._relay import Relay

M = TypeVar("M", bound=Message)

logger = logging.getLogger("escapement")

MAX_MESSAGE = 16 << 20
_CALL_TIMEOUT = 10.0
_MAX_CALL_TIMEOUT = 300.0
_MIN_BANDWIDTH = 8000  # bytes per second that timeouts allow for

_PROBE = "/grpc.health.v1.Health/Check"  # changes nothing, whether or not a server has it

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
        _fork.note_channel()
        self.closed = False
        options = [*_CHANNEL_OPTIONS]
        if _is_loopback(address):  # unlike Go, grpcio would send it through http_proxy
            options.append(("grpc.enable_http_proxy", 0))
        self.calls, self.stream = (
            grpc.insecure_channel(address, options)
            if tls is None
            else grpc.secure_channel(address, tls, options)
            for _ in range(2)
        )
        self.method = functools.cache(self.calls.unary_unary)

    def connected(self) -> bool:
        """Report whether the channel for calls has a connection."""
        # The public way, subscribe, polls on a thread of its own and reports changes late.
        channel: Any = self.calls
        try:
            state = channel._channel.check_connectivity_state(False)
        except ValueError:  # another thread closed the channel
            return False
        except AttributeError:  # an unknown grpcio: assume that any request may arrive
            return True
        return bool(state == grpc.ChannelConnectivity.READY.value[0])

    def close(self) -> None:
        self.closed = True
        self.calls.close()
        self.stream.close()


class _Link:
    """The part of a Connection that belongs to one process."""

    def __init__(self) -> None:
        self.lock = threading.Lock()  # held while a call starts, so that its channel is open
        self.node: _Node | None = None
        self.relay: Relay | None = None
        self.grpc_usable = _fork.grpc_usable()


def _is_loopback(address: str) -> bool:
    """Report whether a gRPC target, such as "dns:///localhost:7443", is this machine."""
    target = address.rpartition("/")[2].removeprefix("dns:")
    try:
        host = (urllib.parse.urlsplit(f"//{target}").hostname or "").rstrip(".")
        if host == "localhost" or host.endswith(".localhost"):
            return True
        ip = ipaddress.ip_address(host)
    except ValueError:
        return False
    ip = getattr(ip, "ipv4_mapped", None) or ip
    return ip.is_loopback or ip.is_unspecified


class Connection:
    """Uses one node until it fails. It connects lazily, also after a fork, and is thread-safe."""

    def __init__(
        self,
        addresses: str | Sequence[str],
        token: str | None,
        tls: grpc.ChannelCredentials | None,
        *,
        allow_relay: bool = False,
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
        self._token, self._tls, self._allow_relay = token, tls, allow_relay

        self._links: dict[int, _Link] = {}  # by process ID
        self._closed = False

    def call(self, method: str, request: Message, response: type[M], check: Check) -> M:
        """Call method, such as "Workers/Open", until a node answers or check raises."""
        return Call(self, method, request, response).run(check)

    def start(self, method: str, request: Message, timeout: float) -> tuple[_Node, Any]:
        """Start one try of a call. The result is a grpc.Future of the response's bytes."""
        return self._start(f"/escapement.v1.{method}", request.SerializeToString(), timeout)

    def prepare(self, method: str, request: Message) -> tuple[_Node, Callable[[float], bytes]]:
        """Return a function that makes one try of a call, given a timeout, and blocks.

        It cannot be abandoned, but it saves the thread that start needs.
        """
        link = self._link()
        with link.lock:
            node = self._current(link)
            rpc: Any = node.method(f"/escapement.v1.{method}")

        def invoke(timeout: float) -> bytes:
            with _fork.calling():
                data: bytes = rpc(request.SerializeToString(), timeout, self._metadata)
            return data

        return node, invoke

    def connect(self, check: Check) -> Error | None:
        """Connect to the current node. If that fails, select the next and return the cause."""
        if relay := self.relay():
            cause: Error | None = relay.request(("connect",), check)[0]
            return cause

        link = self._link()
        with link.lock:
            if self._current(link).connected():
                return None
        node, future = self._start(_PROBE, b"", _CALL_TIMEOUT)
        try:
            _result(future, check)
        except grpc.RpcError as failure:
            if not node.connected():
                self.fail_over(node)
                return error_of(failure)
        return None

    def relay(self) -> Relay | None:
        """Return the process that must make the calls, if this one cannot use gRPC."""
        link = self._link()
        if link.grpc_usable or not self._allow_relay:
            return None
        with link.lock:
            self._check_open()
            if link.relay and not link.relay.alive:
                link.relay.close()
                link.relay = None
            if link.relay is None:
                link.relay = Relay(self._addresses, self._token, self._tls)
            return link.relay

    def work(self, outgoing: Iterator[bytes]) -> tuple[_Node, Any]:
        """Open the Work stream. The result is a grpc.Call that yields messages as bytes."""
        link = self._link()
        with link.lock:
            node = self._current(link)
            rpc: Any = node.stream.stream_stream("/escapement.v1.Workers/Work")
            return node, _fork.track(lambda: rpc(outgoing, metadata=self._metadata))

    def fail_over(self, node: _Node) -> None:
        """Select the next address, unless node was already replaced."""
        link = self._link()
        with link.lock:
            if node is not link.node:
                return
            link.node = None
            self._addresses = [*self._addresses[1:], self._addresses[0]]
        node.close()

    def close(self) -> None:
        link = self._link()
        with link.lock:
            node, link.node, self._closed = link.node, None, True
        if node:
            node.close()
        if link.relay:
            link.relay.close()

    def _start(self, path: str, data: bytes, timeout: float) -> tuple[_Node, Any]:
        link = self._link()
        with link.lock:
            node = self._current(link)
            rpc: Any = node.method(path)
            return node, _fork.track(
                lambda: rpc.future(data, timeout=timeout, metadata=self._metadata)
            )

    def _link(self) -> _Link:
        """Return this process's link. Those inherited through a fork are never touched."""
        pid = os.getpid()
        return self._links.get(pid) or self._links.setdefault(pid, _Link())

    def _check_open(self) -> None:
        if self._closed:
            raise Error("the connection is closed", "client_closed")

    def _current(self, link: _Link) -> _Node:
        self._check_open()
        if not link.grpc_usable:
            raise _fork.unusable("only a Client can use a relay process")
        if link.node is None:
            link.node = _Node(self._addresses[0], self._tls)
        return link.node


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
        self.failure: Error | None = None
        """Why the last node could not be reached, or gave no answer."""
        self.uncertain = False
        """A try without an answer may have taken effect."""

    def run(self, check: Check, *, connect_first: bool = False, deadline: float | None = None) -> M:
        """Repeat the request until a node answers or check raises.

        Args:
            connect_first: A node that cannot be reached does not make the call uncertain.
            deadline: When check will raise. If set, check is not called during a try,
                which makes the call faster.
        """
        backoff = Backoff(self._method)
        while True:
            check()
            if connect_first and (error := self._connection.connect(check)):
                self.failure = error
                backoff.wait(error, check)
                continue
            if relay := self._connection.relay():
                return self._delegate(relay, check, connect_first)

            node, answer = self._try(check, deadline)
            was_uncertain, self.uncertain = self.uncertain, True
            try:
                response = self._response.FromString(answer())
                self.uncertain = was_uncertain
                return response
            except ValueError as closed:  # another thread closed the channel before the try
                if not node.closed:
                    raise
                error, self.uncertain = Error(str(closed), "unavailable"), was_uncertain
            except grpc.RpcError as failure:
                error = error_of(failure)
                if failure.code() not in _FAIL_OVER:
                    self.uncertain = was_uncertain or error.code == "unknown"
                    raise error from None
                if error.code == "closed":  # the node is starting or stopped, and did nothing
                    self.uncertain = was_uncertain
                if failure.code() == grpc.StatusCode.DEADLINE_EXCEEDED:  # the link may be slow
                    self._timeout = min(2 * self._timeout, _MAX_CALL_TIMEOUT)
            self.failure = error
            self._connection.fail_over(node)
            backoff.wait(error, check)

    def _delegate(self, relay: Relay, check: Check, connect_first: bool) -> M:
        data = self._request.SerializeToString()
        message = ("call", self._method, data, self._timeout, connect_first)
        self.uncertain = True
        answer, self.uncertain = relay.request(message, check)
        if isinstance(answer, Error):
            raise answer
        return self._response.FromString(answer)

    def _try(self, check: Check, deadline: float | None) -> tuple[_Node, Callable[[], bytes]]:
        """Return the node of the next try, and a function that waits for its answer."""
        if deadline is None:
            node, future = self._connection.start(self._method, self._request, self._timeout)
            return node, functools.partial(_result, future, check)
        node, invoke = self._connection.prepare(self._method, self._request)
        return node, functools.partial(invoke, min(self._timeout, max(POLL, deadline - now())))


def _result(future: Any, check: Check) -> bytes:
    done = threading.Event()
    future.add_done_callback(lambda _: done.set())
    try:
        while not done.wait(POLL):
            check()
    except BaseException:
        future.cancel()
        raise
    _fork.forget(future)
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
    message = failure.details() or code
    if code == "unimplemented":
        message = f"the node lacks this call; upgrade it, or check the address: {message}"
    return Error(message, code)
