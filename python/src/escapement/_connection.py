"""gRPC calls with failover between nodes."""

from __future__ import annotations

import contextlib
import functools
import ipaddress
import logging
import math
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
from ._blocking import POLL, Check, now, sleep, spawn
from ._errors import Error
from ._names import Name
from ._relay import Relay
from ._silence import Kind, Silence

M = TypeVar("M", bound=Message)

logger = logging.getLogger("escapement")

MAX_MESSAGE = 16 << 20
_CALL_TIMEOUT = 10.0
_MAX_CALL_TIMEOUT = 300.0
_DEADLINE_MARGIN = 0.005  # gRPC rounds deadlines to milliseconds, on its own clock
_MIN_BANDWIDTH = 8000  # bytes per second that timeouts allow for

_PROBE = "/grpc.health.v1.Health/Check"  # changes nothing, whether or not a server has it

# A call's deadline cannot tell a slow call from a vanished node. So after a silence, a client
# probes the connection in use, then a new one to the same address, and then all other addresses.
# The first to respond gets the next calls. These are the seconds before each step.
_SILENCE_LIMIT = 1.5
_RECONNECT_DELAY = 1.0  # if connected
_FAILOVER_DELAY = 0.75
_SWITCH_DELAY = 0.25  # lets the connection in use respond too, as it does when an election ends
_REDIALS, _REDIAL_INTERVAL = 8, 0.2  # a single address may lead to other nodes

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

    def __init__(
        self, address: str, tls: grpc.ChannelCredentials | None, name: Name | None
    ) -> None:
        _fork.note_channel()
        self.address, self.silence, self.closed = address, Silence(), threading.Event()
        self.watched = self.has_stream = False
        self.confirmed: list[str] = []
        """The addresses of its name at the first response."""
        self.interrupts = Kind.WAITING
        """After a failover, the node is closed once it has no try of a lower kind."""

        options = [*_CHANNEL_OPTIONS]
        if _is_loopback(address):  # unlike Go, grpcio would send it through http_proxy
            options.append(("grpc.enable_http_proxy", 0))
        elif name and (fallback := name.fallback(verified=tls is not None)):
            address = fallback  # TLS still verifies the name
            options = [o for o in options if o[0] != "grpc.service_config"]  # keeps the order
            options += [("grpc.default_authority", name.authority), ("grpc.enable_http_proxy", 0)]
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
        self.closed.set()
        self.calls.close()
        self.stream.close()


class _Link:
    """The part of a Connection that belongs to one process."""

    def __init__(self, addresses: Sequence[str]) -> None:
        self.names = {a: name for a in addresses if not _is_loopback(a) and (name := Name.parse(a))}
        self.retired: set[_Node] = set()  # still open for their tries
        self.lock = threading.Lock()  # held while a call starts, so that its channel is open
        self.node: _Node | None = None
        self.relay: Relay | None = None
        self.grpc_usable = _fork.grpc_usable()

    def retire(self, node: _Node, interrupts: Kind) -> None:
        """Deselect node. The caller holds the lock, and calls close_drained after releasing it."""
        node.interrupts = Kind.PINNED if node.has_stream else interrupts  # results follow a stream
        self.retired.add(node)
        self.node = None

    def close_drained(self) -> None:
        with self.lock:
            drained = {n for n in self.retired if all(k >= n.interrupts for k in n.silence.tries)}
            self.retired -= drained
        for node in drained:
            node.close()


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

    def start(self, method: str, request: Message, timeout: float, kind: Kind) -> tuple[_Node, Any]:
        """Start one try of a call. The result is a grpc.Future of the response's bytes."""
        return self._start(f"/escapement.v1.{method}", request.SerializeToString(), timeout, kind)

    def prepare(
        self, method: str, request: Message, kind: Kind
    ) -> tuple[_Node, Callable[[float], bytes]]:
        """Return a function that makes one try of a call, given a timeout, and blocks.

        It cannot be abandoned, but it saves the thread that start needs.
        """
        link = self._link()
        with link.lock:
            node = self._current(link)
            rpc: Any = node.method(f"/escapement.v1.{method}")
            self._begin_try(link, node, kind)

        def invoke(timeout: float) -> bytes:
            with _fork.calling():
                data: bytes = rpc(request.SerializeToString(), timeout, self._metadata)
            return data

        return node, invoke

    def end_try(self, node: _Node, kind: Kind, *, answered: bool) -> None:
        """Record the end of a try from start or prepare."""
        link = self._link()
        with link.lock:
            node.silence.end(kind, answered=answered)
            if answered and not node.confirmed and (name := link.names.get(node.address)):
                node.confirmed = name.confirm()
        if link.retired:
            link.close_drained()

    def connect(self, check: Check) -> Error | None:
        """Connect to the current node. If that fails, select the next and return the cause."""
        if relay := self.relay():
            cause: Error | None = relay.request(("connect",), check)[0]
            return cause

        link = self._link()
        with link.lock:
            if self._current(link).connected():
                return None
        node, future = self._start(_PROBE, b"", _CALL_TIMEOUT, Kind.WAITING)
        try:
            _result(future, check)
        except grpc.RpcError as failure:
            if not node.connected():
                self.fail_over(node)
                return error_of(failure)
        finally:
            self.end_try(node, Kind.WAITING, answered=False)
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
            node.has_stream = True
            rpc: Any = node.stream.stream_stream("/escapement.v1.Workers/Work")
            return node, _fork.track(lambda: rpc(outgoing, metadata=self._metadata))

    def fail_over(self, node: _Node) -> None:
        """Select the next address, unless node was already replaced."""
        link = self._link()
        with link.lock:
            if node is not link.node:
                return
            link.retire(node, Kind.WAITING)
            self._addresses = [*self._addresses[1:], self._addresses[0]]
        link.close_drained()

    def close(self) -> None:
        link = self._link()
        with link.lock:
            self._closed = True
            for node in filter(None, [link.node, *link.retired]):
                link.retire(node, Kind.PINNED)
        link.close_drained()
        if link.relay:
            link.relay.close()

    def _start(self, path: str, data: bytes, timeout: float, kind: Kind) -> tuple[_Node, Any]:
        link = self._link()
        with link.lock:
            node = self._current(link)
            future = self._send(node, path, data, timeout)
            self._begin_try(link, node, kind)
            return node, future

    def _send(self, node: _Node, path: str, data: bytes, timeout: float) -> Any:
        rpc: Any = node.method(path)
        return _fork.track(lambda: rpc.future(data, timeout=timeout, metadata=self._metadata))

    def _begin_try(self, link: _Link, node: _Node, kind: Kind) -> None:
        node.silence.begin(kind)
        if not node.watched and not node.has_stream:  # a stream has its own heartbeats
            with contextlib.suppress(RuntimeError):  # no thread can start during shutdown
                spawn("watch", functools.partial(self._watch, link, node))
                node.watched = True

    def _watch(self, link: _Link, node: _Node) -> None:
        """Probe node whenever it is silent, until no response is due."""
        wait = _SILENCE_LIMIT
        while not node.closed.wait(wait):
            with link.lock:
                since = node.silence.since
                if since is None or node.has_stream or node is not link.node:
                    node.watched = False
                    return
            wait = since + _SILENCE_LIMIT - now()
            if wait > 0:
                continue

            with _fork.calling():
                self._probe_nodes(link, node, since)
            with link.lock:
                node.silence.reset()
            wait = _SILENCE_LIMIT

    def _probe_nodes(self, link: _Link, node: _Node, since: float) -> None:
        """Run one round of probes, and select the first node that responds.

        A probe reads a run that does not exist, which a node cannot do while it is cut off
        from the leader.
        """
        read = ("/escapement.v1.Runs/Get", pb.RunRequest(run=bytes(16)).SerializeToString())
        start = now() + (_RECONNECT_DELAY if node.connected() else 0)
        due = [(start + (0 if a == node.address else _FAILOVER_DELAY), a) for a in self._addresses]
        if len(due) == 1:
            due += [(start + (i + 1) * _REDIAL_INTERVAL, node.address) for i in range(_REDIALS)]
        due.sort()
        switch_at = math.inf
        probes: dict[_Node, Any] = {}
        selected = node

        try:
            while due or not all(f.done() and not _responded(f) for f in probes.values()):
                with link.lock:
                    if node is not link.node or node.has_stream or node.silence.since != since:
                        return
                    if not probes:
                        probes[node] = self._send(node, *read, _CALL_TIMEOUT)
                    if responder := next((n for n, f in probes.items() if _responded(f)), None):
                        switch_at = min(switch_at, now() + _SWITCH_DELAY)
                        if responder is node or now() >= switch_at:
                            selected = responder
                            self._replace(link, node, responder)
                            return
                while due and due[0][0] <= now():
                    _, address = due.pop(0)
                    other = self._new_node(link, address)
                    probes[other] = self._send(other, *read, _CALL_TIMEOUT)
                node.closed.wait(POLL)
        finally:
            for other, future in probes.items():
                future.cancel()
                if other not in (node, selected):
                    other.close()
            link.close_drained()

    def _replace(self, link: _Link, node: _Node, responder: _Node) -> None:
        if responder is node:
            return
        # On the same node, a large message may be crossing a slow link.
        name = link.names.get(node.address)
        may_differ = name and (len(name.addresses) > 1 or name.addresses != node.confirmed)
        same_node = responder.address == node.address and not may_differ
        link.retire(node, Kind.WAITING if same_node and node.connected() else Kind.REPEATABLE)
        link.node = responder
        index = self._addresses.index(responder.address)
        self._addresses = [*self._addresses[index:], *self._addresses[:index]]

    def _new_node(self, link: _Link, address: str) -> _Node:
        name = None
        with contextlib.suppress(RuntimeError):  # no thread can start during shutdown
            for each in link.names.values():
                each.refresh()  # DNS may be down by the time of a failover
            name = link.names.get(address)
        return _Node(address, self._tls, name)

    def _link(self) -> _Link:
        """Return this process's link. Those inherited through a fork are never touched."""
        pid = os.getpid()
        return self._links.get(pid) or self._links.setdefault(pid, _Link(self._addresses))

    def _check_open(self) -> None:
        if self._closed:
            raise Error("the connection is closed", "client_closed")

    def _current(self, link: _Link) -> _Node:
        self._check_open()
        if not link.grpc_usable:
            raise _fork.unusable("only a Client can use a relay process")
        if link.node is None:
            link.node = self._new_node(link, self._addresses[0])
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
        kind = Kind.WAITING if self._method == "Runs/Await" else Kind.REPEATABLE
        while True:
            check()
            if connect_first and (error := self._connection.connect(check)):
                self.failure = error
                backoff.wait(error, check)
                continue
            if relay := self._connection.relay():
                return self._delegate(relay, check, connect_first)

            node, answer = self._try(check, deadline, kind)
            answered = expired = False
            was_uncertain, self.uncertain = self.uncertain, True
            try:
                response = self._response.FromString(answer())
                self.uncertain, answered = was_uncertain, True
                return response
            except ValueError as closed:  # another thread closed the channel before the try
                if not node.closed.is_set():
                    raise
                error, self.uncertain = Error(str(closed), "unavailable"), was_uncertain
            except grpc.RpcError as failure:
                error = error_of(failure)
                expired = deadline is not None and now() >= deadline - _DEADLINE_MARGIN
                if failure.code() not in _FAIL_OVER:
                    answered = True
                    self.uncertain = was_uncertain or error.code == "unknown"
                    raise error from None
                if error.code == "closed":  # the node is starting or stopped, and did nothing
                    self.uncertain = was_uncertain
                if failure.code() == grpc.StatusCode.DEADLINE_EXCEEDED:  # the link may be slow
                    self._timeout = min(2 * self._timeout, _MAX_CALL_TIMEOUT)
            finally:
                self._connection.end_try(node, kind, answered=answered)

            self.failure = error
            if error.code == "cancelled":  # its own transfer may be what delays the probes
                kind = Kind(max(kind - 1, Kind.PINNED))
            if not expired:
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

    def _try(
        self, check: Check, deadline: float | None, kind: Kind
    ) -> tuple[_Node, Callable[[], bytes]]:
        """Return the node of the next try, and a function that waits for its answer."""
        if deadline is None:
            node, future = self._connection.start(self._method, self._request, self._timeout, kind)
            return node, functools.partial(_result, future, check)
        node, invoke = self._connection.prepare(self._method, self._request, kind)
        return node, functools.partial(invoke, min(self._timeout, max(POLL, deadline - now())))


def _responded(future: Any) -> bool:
    """Report whether a probe has a response, which may be a rejection."""
    return bool(future.done() and future.code() not in _FAIL_OVER)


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
