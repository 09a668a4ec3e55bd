"""A client's calls in a fork that cannot use gRPC. A new interpreter makes them instead.

Each request has its own socket, which is passed over the relay's standard input. Closing
that socket abandons the request. See _relay_server for the other side.
"""

from __future__ import annotations

import contextlib
import os
import socket
import subprocess
import sys
from collections.abc import Sequence
from typing import Any

import grpc

from . import _fork
from ._blocking import POLL, Check
from ._channel import Channel, Message
from ._errors import Error

_BOOTSTRAP = (
    "import sys; sys.path[:] = sys.argv[2:]; from escapement._relay_server import main; main()"
)


class Relay:
    """The process that makes one client's calls. It is thread-safe."""

    def __init__(
        self, addresses: Sequence[str], token: str | None, tls: grpc.ChannelCredentials | None
    ) -> None:
        self._settings = (tuple(addresses), token, _tls_arguments(tls) if tls else None)
        self._closed = False
        if not sys.executable or getattr(sys, "frozen", False):
            raise _fork.unusable("there is no interpreter for a relay process")

        self._control, far = socket.socketpair()
        self._control.settimeout(POLL)
        try:
            self._process = subprocess.Popen(
                [sys.executable, "-c", _BOOTSTRAP, *map(str, (os.getpid(), *sys.path))],
                stdin=far.fileno(),
                stdout=subprocess.DEVNULL,
                close_fds=False,  # selects posix_spawn, which skips gRPC's fork handlers
            )
        except OSError as error:
            self._control.close()
            raise _fork.unusable(f"its relay process did not start ({error})") from None
        finally:
            far.close()

    @property
    def alive(self) -> bool:
        return self._process.poll() is None

    def request(self, message: Message, check: Check) -> Message:
        """Return the reply to a message. Raise Error if the process ends first."""

        def check_alive() -> None:
            check()
            if not self.alive:
                raise EOFError

        near, far = socket.socketpair()
        channel = Channel(near)
        with near, far, contextlib.suppress(EOFError):
            self._send_socket(far, check_alive)
            channel.send((self._settings, message), check_alive)
            while (reply := channel.receive()) is None:
                check_alive()
            return reply
        if self._closed:
            raise Error("the connection is closed", "client_closed")
        raise _fork.unusable("its relay process failed")

    def close(self) -> None:
        self._closed = True
        self._process.kill()
        self._process.wait()
        self._control.close()

    def _send_socket(self, end: socket.socket, check: Check) -> None:
        while True:
            try:
                socket.send_fds(self._control, [b"\0"], [end.fileno()])
                return
            except TimeoutError:
                check()
            except OSError:
                raise EOFError from None


def _tls_arguments(tls: Any) -> tuple[bytes | None, ...]:
    """Return the arguments of grpc.ssl_channel_credentials, whose result cannot be pickled."""
    try:
        ssl = tls._credentials
        return ssl._pem_root_certificates, ssl._private_key, ssl._certificate_chain
    except AttributeError:
        raise _fork.unusable("its TLS credentials cannot be passed to a relay process") from None
