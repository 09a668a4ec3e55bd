"""Messages between the worker and a child process.

A message is a tuple that begins with its kind:

    worker                                   child
    load, Program                     -->
                                      <--    missing, tasks that imports did not register
    pickles, handlers by task         -->
                                      <--    ready; or failed, reason

    run, assignment, units, input, checkpoint, traceparent -->
    stop, Reason                      -->
                                      <--    log, level, text
                                      <--    record, attributes of a LogRecord
                                      <--    beat, progress
                                      <--    checkpoint, number, JSON
    saved, number, exception or None  -->
                                      <--    done, Outcome, interrupted, whether to stop the worker
"""

from __future__ import annotations

import contextlib
import pickle
import select
import socket
from typing import Any

from ._blocking import POLL, Check

Message = tuple[Any, ...]

_HEADER = 8  # bytes of the length


class Channel:
    """One end of a socket pair. One thread may send while another receives.

    Both raise EOFError once the other end is closed.
    """

    def __init__(self, end: socket.socket) -> None:
        end.settimeout(POLL)
        self._socket, self._buffer = end, bytearray()

    def send(self, message: Message, check: Check = lambda: None) -> None:
        """Send a message. check is called while the other end is not reading."""
        data = pickle.dumps(message)
        left = memoryview(len(data).to_bytes(_HEADER, "big") + data)
        while left:
            try:
                left = left[self._socket.send(left) :]
            except TimeoutError:
                check()
            except OSError:
                raise EOFError from None

    def receive(self) -> Message | None:
        """Return the next message, or None after POLL seconds of silence."""
        buffer = self._buffer
        while len(buffer) < (end := _HEADER + int.from_bytes(buffer[:_HEADER], "big")):
            try:
                data = self._socket.recv(64 << 10)
            except TimeoutError:
                return None
            except OSError:
                raise EOFError from None
            if not data:
                raise EOFError
            buffer += data
        message: Message = pickle.loads(buffer[_HEADER:end])
        del buffer[:end]
        return message

    def check_open(self) -> None:
        """Raise EOFError if the other end, which has nothing more to send, is closed."""
        poller = select.poll()
        poller.register(self._socket, select.POLLIN)
        if poller.poll(0):
            raise EOFError

    def hang_up(self) -> None:
        """End the conversation, even if a fork has a copy of the socket."""
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)

    def close(self) -> None:
        self._socket.close()
