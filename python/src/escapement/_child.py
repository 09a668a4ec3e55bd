"""Process isolation, on the child's side. The main thread runs the handlers."""

from __future__ import annotations

import contextlib
import faulthandler
import logging
import os
import pickle
import queue
import socket
import sys
import threading
import traceback
from typing import NoReturn

from . import _log_capture, _signals, _watchdog
from . import _pb as pb
from ._attempt import Attempt, Outcome
from ._blocking import POLL, Check, now, spawn
from ._channel import Channel, Message
from ._errors import Error, Stopped
from ._event_loop import private_loop
from ._invoker import Handler, Invoker
from ._logs import format_record
from ._program import GUARD, Program, unavailable

_server: _Server | None = None  # set only in a child


def main() -> None:
    """Serve the worker that started this process."""
    global _server
    channel, faults = map(int, sys.argv[1:3])
    os.set_inheritable(channel, False)
    os.set_inheritable(faults, False)
    os.set_blocking(faults, False)  # nothing reads it until this process has died
    faulthandler.enable(faults)
    _signals.guard_forks()

    # A service manager may signal every process, but the worker decides when handlers stop.
    with _signals.handling(lambda *_: None), contextlib.suppress(EOFError):
        _server = _Server(Channel(socket.socket(fileno=channel)))
        _server.run()


def take_over(blocking: bool) -> None:
    """In a child whose import of the program reaches Worker.run, serve there and never return."""
    if _server and _server.importing:
        if not blocking or threading.current_thread() is not threading.main_thread():
            _server.fail(f"importing the program starts a worker; do that under {GUARD}")
        _server.serve()


def refuse_repetition(what: str) -> None:
    """Raise if a child's import of the program is about to repeat a side effect."""
    if _server and _server.importing:
        raise RuntimeError(f"each child process of the worker would {what} again")


def worker_name() -> str | None:
    """Return the name of the worker whose program this child is importing."""
    return _server.program.worker if _server and _server.importing else None


def stop_worker(name: str) -> None:
    """In a child of the named worker, stop that worker after the current attempt."""
    if _server and _server.program.worker == name:
        _server.stop_requested = True


class _Server:
    """The child's end of the conversation in _channel."""

    def __init__(self, channel: Channel) -> None:
        self._channel, self._pid = channel, os.getpid()
        self._inbox: queue.SimpleQueue[Message] = queue.SimpleQueue()
        self._idle = self.stop_requested = False
        self.importing = True

        self._lock = threading.RLock()  # reentrant because a finalizer may log at any time
        self._sending = False
        self._attempt: _RemoteAttempt | None = None

        spawn("channel", self._read)
        self.program: Program = self._inbox.get()[1]

    def run(self) -> None:
        try:
            self.program.import_main()
        except BaseException as error:
            self._fail_import(error)
        self.serve()

    def serve(self) -> NoReturn:
        """Load the handlers, and execute attempts until the worker hangs up."""
        try:
            handlers = self.program.import_handlers()
        except BaseException as error:
            self._fail_import(error)
        handlers |= self._unpickle([s.task for s in self.program.sites if s.task not in handlers])
        self.importing = False
        self.program.set_log_levels()
        _log_capture.configure(self.program.capture_logs)
        logging.lastResort = _Forwarder(self, logging.lastResort)

        with private_loop() as loop:
            invoker = Invoker(handlers, loop)
            self._idle = True
            self.send(("ready",))
            while message := self._inbox.get():
                attempt, plain = message
                self._finish(
                    attempt, invoker.invoke(attempt, plain, attempt, attempt, attempt.begin)
                )
        sys.exit(0)

    def fail(self, reason: str) -> NoReturn:
        self.send(("failed", reason))
        os._exit(1)

    def send(self, message: Message, attempt: _RemoteAttempt | None = None) -> bool:
        """Send a message, unless it is from a fork or about an attempt that has ended."""
        if os.getpid() != self._pid:
            return False
        with self._lock:
            if self._sending or attempt is not self._attempt:
                return False
            self._sending = True
            try:
                self._channel.send(message)
            except EOFError:  # _read ends the process
                return False
            finally:
                self._sending = False
        return True

    def send_current(self, message: Message) -> bool:
        """Send a message during an attempt. At other times, the worker is not reading."""
        return (attempt := self._attempt) is not None and self.send(message, attempt)

    def _fail_import(self, error: BaseException) -> NoReturn:
        if not self.importing:  # from serve, which the import called
            raise error
        trace = "".join(traceback.format_exception(error)).rstrip()
        self.fail(f"importing the program failed; put one-time code under {GUARD}\n{trace}")

    def _unpickle(self, tasks: list[str]) -> dict[str, Handler]:
        self.send(("missing", tasks))
        handlers = {}
        for task, data in self._inbox.get()[1].items():
            try:
                handlers[task] = pickle.loads(data)
            except Exception as error:
                self.fail(unavailable(task, error))
        return handlers

    def _finish(self, attempt: _RemoteAttempt, outcome: Outcome) -> None:
        with contextlib.suppress(Exception):  # a later kill would lose the buffer
            sys.stdout.flush()
        with self._lock:
            self._attempt, self._idle = None, True
            self.send(("done", outcome, attempt.interrupted, self.stop_requested))

    def _read(self) -> None:
        try:
            while True:
                self._dispatch(self._channel.receive())
        except EOFError:
            if self._idle:
                self._inbox.put(())
                return
        except BaseException:
            traceback.print_exc()
        _watchdog.kill_group(self._pid)

    def _dispatch(self, message: Message | None) -> None:
        attempt = self._attempt
        match message:
            case ("load" | "pickles", _):
                self._inbox.put(message)
            case ("run", assignment, units, plain, saved, traceparent):
                attempt = _RemoteAttempt(self, pb.Assignment.FromString(assignment), units, saved)
                attempt.traceparent = traceparent
                self._attempt, self._idle = attempt, False
                self._inbox.put((attempt, plain))
            case ("stop", reason) if attempt:
                attempt.stop(reason)
            case ("saved", number, error) if attempt:
                attempt.replies.put((number, error))
            case None if attempt:
                attempt.send_beat()


class _RemoteAttempt(Attempt):
    """The child's copy of an attempt, which is also its Log and its Checkpoints."""

    def __init__(
        self, server: _Server, assignment: pb.Assignment, units: dict[str, list[int]], saved: bytes
    ) -> None:
        assignment.timeout = assignment.heartbeat_timeout = 0  # the worker enforces them
        super().__init__(assignment, 0, 0)
        self._server, self.units, self.saved = server, units, saved
        self.replies: queue.SimpleQueue[tuple[int, Error | Stopped | None]] = queue.SimpleQueue()
        self._saving, self._saves = threading.Lock(), 0
        self._unsent, self._next_beat = False, 0.0

    def beat(self) -> None:
        self._unsent = True
        if now() >= self._next_beat:
            self.send_beat()

    def send_beat(self) -> None:
        if self._unsent:
            self._unsent, self._next_beat = False, now() + POLL
            self._server.send(("beat", self.progress), self)

    def write(self, level: int, text: str) -> None:
        self._server.send(("log", level, text), self)

    def save(self, plain: bytes, abandoned: Check) -> None:
        with self._saving:
            self._saves += 1
            if not self._server.send(("checkpoint", self._saves, plain), self):
                raise Stopped("lease_lost")
            number, error = 0, None
            while number != self._saves:  # earlier replies are to abandoned calls
                abandoned()
                if self.ended:
                    raise Stopped("lease_lost")
                with contextlib.suppress(queue.Empty):
                    number, error = self.replies.get(timeout=POLL)
            if error is not None:
                raise error
            self.saved = plain


class _Forwarder(logging.Handler):
    """Passes records to the worker's logging handlers, if the import has configured none."""

    def __init__(self, server: _Server, fallback: logging.Handler | None) -> None:
        super().__init__()
        self._server, self._fallback = server, fallback

    def handle(self, record: logging.LogRecord) -> bool:
        plain = (str, int, float, bool, type(None))  # the worker may be unable to unpickle others
        attributes = {k: v for k, v in vars(record).items() if type(v) in plain}
        attributes |= {"msg": format_record(record), "exc_text": None, "stack_info": None}
        if self._server.send_current(("record", attributes | {"args": None})):
            return True
        fallback = self._fallback
        return bool(fallback and record.levelno >= fallback.level and fallback.handle(record))
