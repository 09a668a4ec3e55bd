"""The worker's session and its stream to the leader."""

from __future__ import annotations

import contextlib
import queue
import threading
import time
from typing import Any

import grpc

from . import _pb as pb
from ._attempt import Reason
from ._blocking import POLL, Check, Closed, Supervisor, now, sleep, spawn
from ._connection import MAX_MESSAGE, Backoff, Connection, error_of, logger
from ._errors import Error
from ._executor import Executor
from ._load import Monitor
from ._pool import Pool
from ._schedules import Schedules

# In seconds.
_PING_INTERVAL = 1.0
_STREAM_TIMEOUT = 3.0
_DEFAULTS_INTERVAL = 10.0


class _Stream:
    """One Work call."""

    def __init__(self, connection: Connection, attach: pb.Attach) -> None:
        self._outgoing: queue.SimpleQueue[bytes | None] = queue.SimpleQueue()
        self._fragments = bytearray()
        self.opened = self.heard = now()
        self.attached = self.retiring = False
        self.credit, self.next_ping = attach.credit, 0.0
        self.round_trip = 0  # ns, of the last answered ping
        self.send(pb.FromWorker(attach=attach))
        self.node, call = connection.work(iter(self._outgoing.get, None))
        self._call: Any = call

    def send(self, message: pb.FromWorker) -> None:
        self._outgoing.put(message.SerializeToString())

    def receive(self) -> pb.FromLeader:
        """Return the next whole message."""
        while True:
            try:
                message = pb.FromLeader.FromString(next(self._call))
            except StopIteration:
                raise Error("the node closed the stream", "unavailable") from None
            except grpc.RpcError as failure:
                if now() - self.heard > _STREAM_TIMEOUT:
                    raise Error("the node is not responding", "unavailable") from None
                raise error_of(failure) from None
            self.heard = now()
            if not message.HasField("fragment"):
                return message
            self._fragments += message.fragment.data
            if len(self._fragments) > MAX_MESSAGE:
                raise Error(f"fragmented message exceeds {MAX_MESSAGE} bytes", "internal")
            if message.fragment.last:
                data, self._fragments = bytes(self._fragments), bytearray()
                return pb.FromLeader.FromString(data)

    def close(self) -> None:
        self._call.cancel()
        self._outgoing.put(None)


class Session:
    """Keeps a pool connected to the leader, following the rules in workers.proto."""

    def __init__(
        self,
        connection: Connection,
        request: pb.OpenRequest,
        schedules: Schedules,
        pool: Pool,
        executor: Executor,
    ) -> None:
        self._connection, self._request, self._schedules = connection, request, schedules
        self._pool, self._executor = pool, executor
        self._load = Monitor()
        self.id = 0
        self.retired = threading.Event()
        self._retiring = False
        self._closed = threading.Event()
        self._cluster, self._term = "", 0
        self._stream: _Stream | None = None
        self._threads: list[threading.Thread] = []

    def open(self, check: Check) -> None:
        """Open a session, in place of the previous one."""
        self._request.last = self.id
        backoff = Backoff("opening a session")
        while True:
            try:
                opened = self._connection.call(
                    "Workers/Open", self._request, pb.OpenResponse, check
                )
                break
            except Error as error:
                if error.code not in ("overloaded", "resource_exhausted"):
                    raise
                backoff.wait(error, check)
        self.id, self._executor.max_payload = opened.session, opened.max_payload
        self._cluster, self._term = opened.cluster, 0  # it may have been wiped or restored
        if not opened.defaults_stored:
            logger.warning("task defaults do not apply until every node is upgraded")
            spawn("defaults", lambda: self._store_defaults(opened.session))
        if not self._schedules.declare(opened, check, self.check):
            self.open(check)

    def start(self, supervisor: Supervisor) -> None:
        """Connect to the leader. The supervisor fails if the cluster refuses a new session."""
        self._threads = [
            supervisor.spawn("session", self._maintain),
            supervisor.spawn("heartbeat", self._heartbeat),
            supervisor.spawn("load", self._measure_load),
        ]

    def retire(self) -> None:
        """Ask the leader to stop assigning runs. It confirms by setting retired."""
        self._retiring = True

    def disconnect(self) -> None:
        self._closed.set()
        if stream := self._stream:  # the heartbeat thread may have failed
            stream.close()
        for thread in self._threads:
            thread.join()

    def check(self) -> None:
        if self._closed.is_set():
            raise Closed

    def _store_defaults(self, session: int) -> None:
        request = pb.SetDefaultsRequest(
            session=session, defaults=self._request.defaults, edition=self._request.edition
        )
        with contextlib.suppress(Closed):
            while not self._closed.wait(_DEFAULTS_INTERVAL) and self.id == session:
                with contextlib.suppress(Error):
                    method = "Declarations/SetDefaults"
                    self._connection.call(method, request, pb.SetDefaultsResponse, self.check)
                    return

    def _maintain(self) -> None:
        backoff = Backoff("connecting to the leader")
        while True:
            try:
                self._serve(backoff)
            except Closed:
                raise
            except Exception as error:
                backoff.wait(error, self.check)
                continue
            self._pool.stop_all(Reason.LEASE_LOST)
            sleep(POLL, self.check)
            self.open(self.check)

    def _serve(self, backoff: Backoff) -> None:
        """Serve one stream. Return if the session has ended, and raise otherwise."""
        held = self._pool.leases()
        attach = pb.Attach(
            session=self.id,
            cluster=self._cluster,
            term=self._term,
            credit=pb.Credit() if held else self._pool.credit(),  # see Pool.withhold_credit
            held=held,
            fragments=True,
            assigned_heartbeat_timeouts=True,
        )
        stream = self._stream = _Stream(self._connection, attach)
        try:
            self.check()  # disconnect may have missed this stream
            while not (message := stream.receive()).HasField("refused"):
                self._handle(stream, message)
                backoff.reset()
            if message.refused.why not in (pb.Refused.NO_SESSION, pb.Refused.ENDED):
                raise Error("the cluster has no leader", "no_leader")
        except Error:
            self.check()
            self._connection.fail_over(stream.node)
            raise
        finally:
            self._stream = None
            stream.close()

    def _handle(self, stream: _Stream, message: pb.FromLeader) -> None:
        frame = message.WhichOneof("frame")
        if frame == "attached":
            if message.attached.term < self._term:
                raise Error("the node follows a deposed leader", "no_leader")
            self._term = message.attached.term
            self._pool.revoke(message.attached.ended)  # before starts are allowed again
            self._pool.withhold_credit()
            self._pool.renew(stream.opened)
            stream.attached = True
            logger.info("worker %s connected to the leader", self._request.name)
        elif frame == "assign":
            self._pool.assign(self.id, message.assign)
        elif frame == "cancel":
            self._pool.revoke(message.cancel.ended)
        elif frame == "pong":
            pong = message.pong
            stream.round_trip = int(now() * 1e9) - pong.sent - (pong.at - pong.got)
            self._pool.renew(pong.sent / 1e9)
            if now() - pong.sent / 1e9 < _STREAM_TIMEOUT:  # a delayed pong would skew the clock
                outbound = pong.got_wall - pong.sent_wall
                inbound = pong.got_wall + pong.at - pong.got - time.time_ns()
                self._executor.clock_offset = (outbound + inbound) // 2
        elif frame == "retired":
            self.retired.set()

    def _measure_load(self) -> None:
        # Each file read waits for the GIL again, which would delay the heartbeat thread.
        while not self._closed.wait(_PING_INTERVAL):
            self._load.sample(now())

    def _heartbeat(self) -> None:
        last = now()
        while not self._closed.wait(POLL):
            if (gap := now() - last) > _STREAM_TIMEOUT:
                logger.warning(
                    "the worker was stalled for %.0f s, which can cost it its runs; if a handler "
                    'holds the GIL, use isolation="process"',
                    gap,
                )
            last = now()
            self._pool.tick()
            if stream := self._stream:
                self._update(stream)

    def _update(self, stream: _Stream) -> None:
        if now() - stream.heard > _STREAM_TIMEOUT:
            stream.close()
            return
        if not stream.attached:
            return
        if now() >= stream.next_ping:
            stream.next_ping = now() + _PING_INTERVAL
            ping = pb.Ping(sent=int(now() * 1e9), wall=time.time_ns(), said=self._pool.progress())
            ping.round_trip = stream.round_trip
            self._load.describe(ping)
            stream.send(pb.FromWorker(ping=ping))
        if (credit := self._pool.credit()) != stream.credit:
            stream.credit = credit
            stream.send(pb.FromWorker(credit=credit))
        if self._retiring and not stream.retiring:
            stream.retiring = True
            stream.send(pb.FromWorker(retire=pb.Retire()))
