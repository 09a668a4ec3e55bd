"""The relay process, which makes the calls of a forked client. See _relay."""

from __future__ import annotations

import contextlib
import functools
import os
import signal
import socket
import sys

import grpc
from google.protobuf.empty_pb2 import Empty

from ._blocking import Check, spawn
from ._channel import Channel, Message
from ._connection import Call, Connection
from ._errors import Error


def main() -> None:
    """Serve the client's process until it exits."""
    for number in (signal.SIGINT, signal.SIGTERM):  # it may enqueue while it shuts down
        signal.signal(number, signal.SIG_IGN)
    control = socket.socket(fileno=0)
    control.settimeout(1)

    while os.getppid() == int(sys.argv[1]):  # one of its forks may keep the socket open
        with contextlib.suppress(TimeoutError):
            descriptors = socket.recv_fds(control, 1, 1)[1]
            if not descriptors:
                break
            channel = Channel(socket.socket(fileno=descriptors[0]))
            spawn("relay", functools.partial(_serve, channel))
    os._exit(0)


def _serve(channel: Channel) -> None:
    try:
        while (message := channel.receive()) is None:
            pass
        settings, request = message
        channel.send(_execute(_connection(*settings), request, channel.check_open))
    except EOFError:  # the request was abandoned
        pass
    finally:
        channel.hang_up()
        channel.close()


@functools.cache
def _connection(
    addresses: tuple[str, ...], token: str | None, tls: tuple[bytes | None, ...] | None
) -> Connection:
    return Connection(addresses, token, grpc.ssl_channel_credentials(*tls) if tls else None)


def _execute(connection: Connection, request: Message, check: Check) -> Message:
    if request == ("connect",):
        return (connection.connect(check),)

    # Empty carries any message, because protobuf preserves unknown fields.
    _, method, data, timeout, connect_first = request
    call = Call(connection, method, Empty.FromString(data), Empty, timeout)
    try:
        return call.run(check, connect_first=connect_first).SerializeToString(), call.uncertain
    except Error as error:
        return error, call.uncertain
