"""Process isolation, on the worker's side."""

from __future__ import annotations

import contextlib
import logging
import os
import pickle
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping

from . import _watchdog
from ._attempt import Attempt, Failure, Outcome, Reason, Unreadable, Unstarted
from ._blocking import Check, now
from ._channel import Channel, Message
from ._checkpoints import GRACE
from ._connection import logger
from ._errors import Error, Stopped
from ._execution import Checkpoints
from ._logs import Log
from ._program import Program, Registration, unavailable

# Seconds from the request to stop until the child is killed. A run that will resume gets
# time to save a checkpoint. An exclusive run has three seconds before it is reassigned.
_KILL_AFTER = 1.0
_RESUMING = (Reason.SHUTDOWN, Reason.PREEMPTED)

_EXIT_TIMEOUT = 2.0  # seconds for an idle child's atexit functions

_BOOTSTRAP = "import sys; sys.path[:] = sys.argv[3:]; from escapement._child import main; main()"


class _LoadError(Exception):
    """A child could not load the handlers."""


class _Overdue(Exception):
    """The handler did not return in time after the request to stop."""


class Children:
    """The processes that run isolated handlers, one attempt at a time. It is thread-safe.

    They start on demand, so there are at most as many as the worker has slots.
    """

    def __init__(
        self, worker: str, tasks: Mapping[str, Registration], stop: Callable[[], None]
    ) -> None:
        self._worker, self.tasks, self._stop = worker, tasks, stop

        self._lock = threading.Lock()
        self._all: set[_Child] = set()
        self._idle: list[_Child] = []
        self._watchdog: subprocess.Popen[bytes] | None = None
        self._closed = False

    def start(self, check: Check) -> None:
        """Start the first child, to find a handler that cannot be loaded before any run does."""
        if not self.tasks:
            return
        try:
            child = self._spawn()
            try:
                child.load(check)
            finally:
                self._put(child)
        except (OSError, _LoadError) as error:
            raise RuntimeError(f"cannot start a child process: {error}") from None

    def invoke(
        self, attempt: Attempt, plain: bytes, log: Log, checkpoints: Checkpoints, begin: Check
    ) -> Outcome:
        """Like Invoker.invoke, in a child. Loading does not count toward the timeout."""
        child = None
        try:
            child = self._take(attempt) or self._spawn()
            child.load(attempt.check)
            begin()
            return child.invoke(attempt, plain, log, checkpoints)
        except (Stopped, Unstarted):
            return Unstarted()
        except (OSError, _LoadError) as error:
            return Unreadable(f"cannot start a child process: {error}")
        finally:
            if child:
                if child.stop_requested:
                    self._stop()
                self._put(child)

    def close(self) -> None:
        """End every child, and the processes that their handlers started."""
        with self._lock:
            self._closed = True
            children, idle, self._idle = list(self._all), self._idle, []
        for child in children:
            child.channel.hang_up()
        deadline = now() + _EXIT_TIMEOUT
        for child in children:
            child.end(deadline - now())
        for child in idle:  # the others belong to the threads of their attempts
            child.close()
        if watchdog := self._watchdog:
            watchdog.kill()
            watchdog.communicate()

    def _take(self, attempt: Attempt) -> _Child | None:
        """Prefer a child that has used the same units and task, and may have cached a model."""
        task = attempt.assignment.task
        while True:
            with self._lock:
                if not self._idle:
                    return None
                child = max(
                    reversed(self._idle),
                    key=lambda c: (c.loaded, c.units == attempt.units, c.task == task),
                )
                self._idle.remove(child)
            if child.process.poll() is None:
                return child
            logger.warning("an idle child process %s", child.end(0))
            self._put(child)

    def _put(self, child: _Child) -> None:
        with self._lock:
            if not child.ended and not self._closed:
                self._idle.append(child)
                return
            self._all.remove(child)
            self._tell_watchdog_locked(-child.process.pid)
        child.end(0)
        child.close()

    def _spawn(self) -> _Child:
        with self._lock:
            if self._closed:
                raise Unstarted
            if self._watchdog is None or self._watchdog.poll() is not None:
                self._start_watchdog_locked()
            child = _Child(Program.describe(self._worker, self.tasks), self.tasks)
            self._all.add(child)
            self._tell_watchdog_locked(child.process.pid)
            return child

    def _start_watchdog_locked(self) -> None:
        if self._watchdog:
            self._watchdog.communicate()
        self._watchdog = subprocess.Popen(
            [sys.executable, "-I", "-S", _watchdog.__file__, str(os.getpid())],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            bufsize=0,
            start_new_session=True,
        )
        for child in self._all:
            self._tell_watchdog_locked(child.process.pid)

    def _tell_watchdog_locked(self, group: int) -> None:
        if self._watchdog and self._watchdog.stdin and not self._closed:
            with contextlib.suppress(BrokenPipeError):  # it is replaced with the next child
                self._watchdog.stdin.write(group.to_bytes(_watchdog.RECORD, "big", signed=True))


class _Child:
    """One process, which leads a process group. One thread uses it at a time."""

    def __init__(self, program: Program, tasks: Mapping[str, Registration]) -> None:
        self._program: Program | None = program
        self._tasks = tasks
        self.loaded = self.ended = self.stop_requested = False
        self.task = ""
        self.units: dict[str, list[int]] = {}

        with contextlib.ExitStack() as theirs, contextlib.ExitStack() as ours:
            near, far = _socket_pair(ours, theirs)
            self._faults, faults = _socket_pair(ours, theirs)
            descriptors = far.fileno(), faults.fileno()
            flags = subprocess._args_from_interpreter_flags()  # type: ignore[attr-defined]
            self.process = subprocess.Popen(
                [sys.executable, *flags, "-c", _BOOTSTRAP, *map(str, (*descriptors, *sys.path))],
                stdin=subprocess.DEVNULL,
                pass_fds=descriptors,
                start_new_session=True,
            )
            ours.pop_all()
        self.channel = Channel(near)

    def load(self, check: Check) -> None:
        """Wait until the child has loaded the handlers. If check raises, it keeps loading."""
        try:
            if program := self._program:
                self._program = None
                self.channel.send(("load", program), self._check_alive)
            while not self.loaded:
                check()
                match self._receive():
                    case ("missing", tasks):
                        pickles = {task: self._pickle(task) for task in tasks}
                        self.channel.send(("pickles", pickles), self._check_alive)
                    case ("failed", reason):
                        raise _LoadError(reason)
                    case ("ready",):
                        self.loaded = True
        except EOFError:
            ending = self.end(_EXIT_TIMEOUT)
            raise _LoadError(f"it {ending} while importing the program{self._trace()}") from None
        except _LoadError:
            self.end(0)
            raise

    def invoke(self, attempt: Attempt, plain: bytes, log: Log, checkpoints: Checkpoints) -> Outcome:
        self.task, self.units = attempt.assignment.task, attempt.units
        try:
            outcome = self._converse(attempt, plain, log, checkpoints)
        except _Overdue:
            self.end(0)
            text = "the handler did not stop in time, so its process was killed"
            return Failure(text, text)
        except EOFError:
            text = f"the handler's process {self.end(_EXIT_TIMEOUT)}"
            return Failure(text, text + self._trace(), panicked=True)

        # The child goes with its subprocesses, because it may have cached handles to them.
        if attempt.poll() and _has_subprocesses(self.process.pid):
            self.channel.hang_up()
            self.end(_KILL_AFTER)
        return outcome

    def end(self, patience: float) -> str:
        """Kill the process group once the child has had time to exit, and say how it ended."""
        if not self.ended:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(max(0, patience))
            _watchdog.kill_group(self.process.pid)
            self.ended = True
        if (status := self.process.wait()) >= 0:
            return f"exited with status {status}"
        try:
            return f"was killed by {signal.Signals(-status).name}"
        except ValueError:
            return f"was killed by signal {-status}"

    def close(self) -> None:
        self.channel.close()
        self._faults.close()

    def _converse(
        self, attempt: Attempt, plain: bytes, log: Log, checkpoints: Checkpoints
    ) -> Outcome:
        def enforce() -> None:
            if reason := attempt.poll():
                grace = GRACE if reason in _RESUMING else _KILL_AFTER
                if now() > attempt.stopped_at + grace:
                    raise _Overdue

        def check() -> None:
            self._check_alive()
            enforce()

        assignment, told = attempt.assignment.SerializeToString(), None
        run = ("run", assignment, attempt.units, plain, checkpoints.saved, attempt.traceparent)
        self.channel.send(run, check)
        while True:
            match self._receive():
                case ("done", outcome, interrupted, stop):
                    attempt.interrupted |= interrupted
                    if isinstance(outcome, Unreadable):
                        attempt.started = None
                    self.stop_requested = stop
                    return outcome  # type: ignore[no-any-return]
                case ("log", level, text):
                    log.write(level, text)
                case ("record", attributes):
                    logging.getLogger(attributes["name"]).handle(logging.makeLogRecord(attributes))
                case ("beat", progress):
                    attempt.progress = progress
                    attempt.beat()
                case ("checkpoint", number, state):
                    self.channel.send(("saved", number, _save(checkpoints, state, check)), check)
            enforce()
            if attempt.reason is not told:
                told = attempt.reason
                self.channel.send(("stop", told), check)

    def _receive(self) -> Message | None:
        if (message := self.channel.receive()) is None:
            self._check_alive()
        return message

    def _check_alive(self) -> None:
        if self.process.poll() is not None:  # one of its forks may keep the socket open
            raise EOFError

    def _pickle(self, task: str) -> bytes:
        try:
            return pickle.dumps(self._tasks[task].handler)
        except Exception as error:
            raise _LoadError(unavailable(task, error)) from None

    def _trace(self) -> str:
        """Return the stacks that faulthandler wrote when the child crashed."""
        self._faults.setblocking(False)
        try:
            return f"\n{self._faults.recv(64 << 10).decode(errors='replace')}".rstrip()
        except OSError:
            return ""


def _has_subprocesses(leader: int) -> bool:
    """Report whether a process group has other members. Without Linux's /proc, assume so."""
    if not os.path.exists(f"/proc/{leader}/stat"):
        return True
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):  # it has exited
            if pid != leader and os.getpgid(pid) == leader:
                return True
    return False


def _save(checkpoints: Checkpoints, state: bytes, check: Check) -> Error | Stopped | None:
    """Save a child's checkpoint, and return the exception to raise there."""
    try:
        checkpoints.save(state, check)
    except (EOFError, _Overdue):
        raise
    except (Error, Stopped) as error:
        return error
    except Exception as error:  # the codec's, which may not be picklable
        return Error(f"encode checkpoint: {error!r}", "codec")
    return None


def _socket_pair(
    ours: contextlib.ExitStack, theirs: contextlib.ExitStack
) -> tuple[socket.socket, socket.socket]:
    near, far = socket.socketpair()
    return ours.enter_context(near), theirs.enter_context(far)
