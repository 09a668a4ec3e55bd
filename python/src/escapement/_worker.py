"""Task registration, startup and shutdown."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import json
import logging
import os
import secrets
import socket
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Literal, TypeVar

import grpc

from . import (
    _annotations,
    _child,
    _edition,
    _fork,
    _fork_watch,
    _log_capture,
    _options,
    _program,
    _signals,
    _tracing,
    _types,
)
from . import _pb as pb
from ._attempt import Reason
from ._blocking import POLL, Closed, Supervisor, in_thread, until
from ._checkpoints import GRACE
from ._children import Children
from ._connection import Connection, logger
from ._errors import Error
from ._event_loop import contained_exits, private_loop
from ._executor import Executor
from ._invoker import Handler, Invoker
from ._logs import LogSender
from ._options import Duration
from ._payload import Codec
from ._pool import Pool
from ._queues import QueueOptions
from ._reporter import Reporter
from ._run_options import TaskOptions
from ._schedules import ScheduleOptions, Schedules
from ._session import Session
from ._spool import Spool

if TYPE_CHECKING:
    from opentelemetry.trace import TracerProvider
    from typing_extensions import Unpack

H = TypeVar("H", bound=Handler)

Isolation = Literal["thread", "process"]

_EXCHANGE_TIMEOUT = 2.0  # seconds for each exchange with the leader during shutdown


class Worker:
    """Executes runs for a cluster. Register handlers with task, then call run.

    Args:
        addresses: The gRPC address of one or more nodes, as "host:port".
        token: The nodes' worker token.
        tls: From grpc.ssl_channel_credentials. Without it, only local nodes accept calls.
        codec: The application's payload codec, if it has one.
        name: Identifies the worker across restarts. Of two processes with one name, the
            newer wins. Default: the hostname with a random suffix.
        concurrency: How many handlers run at once.
        isolation: Where handlers run: on a "thread" of this process, or each in a child
            "process", which can crash or be killed without affecting other runs.
        reuse_threads: Let a thread continue with a waiting run. That is several times faster
            for trivial handlers, but they can then see earlier runs' thread-local state.
        capture_logs: Copy what handlers log with the logging module to their runs' logs.
            Default: unless a custom logging handler, filter or formatter may redact it.
            It applies to the whole process.
        labels: Labels that runs can require.
        resources: The amounts of resources, such as GPUs, that runs can use.
        patience: How long a disconnected worker keeps its runs, from 10 s to 24 h.
            Default: 10 s, but two minutes for a run that cannot be repeated.
        directory: Where undelivered results and the worker's name are saved, so that they
            survive a restart. Each worker needs its own. Default: memory only.
        drain_timeout: How long handlers may continue at shutdown before they are stopped.
        app: The application's name.
        generation: The application's release. The highest one's task defaults apply.
        prune: Delete the schedules and queue settings of app that this worker does not declare.
        tracer_provider: An OpenTelemetry provider that records a span for each attempt.
        edition: The year of an edition; the only one is 2027. Each task then needs timeout,
            heartbeat_timeout or total_timeout. timeout=None counts, and sets no limit. A canceled
            handler also counts toward limits and overlap policies until it returns. A declared
            schedule with catch_up="none" also misses the ticks that come due while the node drains.
    """

    def __init__(
        self,
        addresses: str | Sequence[str],
        *,
        token: str | None = None,
        tls: grpc.ChannelCredentials | None = None,
        codec: Codec | None = None,
        name: str | None = None,
        concurrency: int = 8,
        isolation: Isolation = "thread",
        reuse_threads: bool = False,
        capture_logs: bool | None = None,
        labels: Mapping[str, str] | None = None,
        resources: Mapping[str, int] | None = None,
        patience: Duration = _options.Default(10),  # noqa: B008 (it is immutable)
        directory: str | os.PathLike[str] | None = None,
        drain_timeout: Duration = 5,
        app: str = "",
        generation: int = 0,
        prune: bool = False,
        tracer_provider: TracerProvider | None = None,
        edition: int | None = None,
    ) -> None:
        self._edition = _edition.check_year(edition)
        self._connection = Connection(addresses, token, tls)
        self._codec = codec
        self._spool = Spool(directory)
        self._name = (
            name
            or _child.worker_name()
            or self._spool.stored_name()
            or f"{socket.gethostname()}-{secrets.token_hex(4)}"
        )
        self._concurrency = _positive("concurrency", concurrency)
        self._isolation = _check_isolation(isolation)
        self._reuse_threads, self._capture_logs = reuse_threads, capture_logs
        self._labels = dict(labels or {})
        if not all(isinstance(value, str) for value in self._labels.values()):
            raise TypeError(f"label values must be strings, got {labels!r}")
        self._resources = {r: _positive(f"resource {r}", n) for r, n in (resources or {}).items()}
        self._patience = _options.seconds("patience", patience)
        self._sets_patience = not isinstance(patience, _options.Default)
        if not 10 <= self._patience <= 24 * 3600:
            raise ValueError(f"patience must be between 10 s and 24 h, got {patience!r}")
        self._drain_timeout = _options.seconds("drain_timeout", drain_timeout)
        self._app, self._generation = app, generation
        self._schedules = Schedules(self._connection, app, prune)
        self._tracer = tracer_provider.get_tracer(_tracing.SCOPE) if tracer_provider else None

        self._handlers: dict[str, Handler] = {}
        self._isolated: dict[str, _program.Registration] = {}
        self._defaults: dict[str, str] = {}
        self._watched: set[str] = set()
        self._prefetch = True
        self._started = False
        self._stopping = False  # not an Event, whose lock a signal handler must not take

    @property
    def name(self) -> str:
        return self._name

    def task(
        self,
        name: str,
        /,
        *,
        typed: bool | None = None,
        isolation: Isolation | None = None,
        **defaults: Unpack[TaskOptions],
    ) -> Callable[[H], H]:
        """Return a decorator that registers a sync or async function as a task's handler.

        The handler takes the run's decoded JSON input and returns its result. The
        defaults apply to runs that are enqueued or scheduled by name. With typed=True, the
        input is converted to the type in the argument's annotation, such as a dataclass.
        isolation overrides the worker's.
        """
        if not isinstance(name, str):
            raise TypeError('task requires a name, as in @worker.task("image.resize")')
        encoded = _options.encode(defaults, TaskOptions)
        _edition.check_timeouts(self._edition, name, defaults)
        isolated = (
            _check_isolation(self._isolation if isolation is None else isolation) == "process"
        )

        def register(handler: H) -> H:
            if self._started:
                raise RuntimeError(f"task {name!r} was registered after the worker started")
            if name in self._handlers:
                raise ValueError(f"task {name!r} already has a handler")
            _check_handler(name, handler)
            self._handlers[name], self._defaults[name] = _types.bind(name, handler, typed), encoded
            if isolated:
                self._isolated[name] = _program.register(name, handler, self._handlers[name])
                self._watched.add(name)
            self._note_options(name, defaults)
            return handler

        return register

    def schedule(
        self,
        name: str,
        task: str | None,
        value: object = None,
        /,
        **options: Unpack[ScheduleOptions],
    ) -> None:
        """Declare the schedule with the ID name, which enqueues task with value as its input.

        It requires the worker's app, and one trigger, such as cron or every. The
        cluster stores it when the worker starts; if it is invalid, run raises Error.
        With the option steps, task is None.
        """
        if self._started:
            raise RuntimeError(f"schedule {name!r} was declared after the worker started")
        self._schedules.add(name, task, value, options)
        if task is not None:
            self._note_options(task, options)
        for step in options.get("steps") or ():
            self._note_options(step.get("task", ""), step)

    def queue(self, name: str, /, **settings: Unpack[QueueOptions]) -> None:
        """Declare a queue's limits, which apply across all workers.

        It requires the worker's app. The cluster stores them when the worker starts; if
        they are invalid, run raises Error.
        """
        if self._started:
            raise RuntimeError(f"queue {name!r} was declared after the worker started")
        self._schedules.add_queue(name, settings)

    def run(self) -> None:
        """Execute runs until stop is called, then shut down gracefully.

        On the main thread, SIGTERM and SIGINT also stop the worker; a second signal ends
        the process at once. While no node is reachable, run keeps trying.

        Raises:
            Error: The cluster rejected the worker; another process took its name (code
                "replaced"); or attempts were left running or unreported ("not_drained").
            RuntimeError: A child process could not load the isolated handlers.
            OSError: The directory cannot be used.
        """
        if not self._start(blocking=True):
            return
        with private_loop() as loop, _signals.stopping(self.stop):
            self._run(loop)

    async def run_async(self) -> None:
        """Like run, but async handlers share the caller's event loop.

        It does not handle signals. Canceling it shuts the worker down gracefully.
        """
        if not self._start(blocking=False):
            return
        loop = asyncio.get_running_loop()
        with contained_exits(loop):
            running = in_thread(lambda: self._run(loop))
            try:
                await asyncio.shield(running)
            except asyncio.CancelledError:
                self.stop()
                await running
                raise

    def stop(self) -> None:
        """Begin a graceful shutdown. It is safe in any thread and in signal handlers."""
        self._stopping = True
        _child.stop_worker(self._name)

    def _note_options(self, task: str, options: Mapping[str, Any]) -> None:
        """Record the options of a task or its schedule that change how the pool works."""
        if options.get("heartbeat_timeout"):
            self._watched.add(task)
        if options.get("at_most_once") or options.get("attempts") == 1:
            self._prefetch = False

    def _start(self, blocking: bool) -> bool:
        """Return whether to run. A child process that imports the program must not."""
        if _program.importing_for_multiprocessing():
            logger.warning(
                "not starting a worker in a child of multiprocessing; start it under %s",
                _program.GUARD,
            )
            return False
        _child.take_over(blocking)
        if self._started:
            raise RuntimeError("a worker can run only once")
        if not self._handlers:
            raise RuntimeError("the worker has no handlers; register one with @worker.task")
        self._started = True
        _log_capture.configure(self._capture_logs)
        _fork.avoid_epoll()
        _signals.guard_forks()
        _fork_watch.install(os.getpid())
        return True

    def _run(self, loop: asyncio.AbstractEventLoop) -> None:
        connection, supervisor = self._connection, Supervisor()
        logs, reporter = LogSender(connection), Reporter(connection, self._spool)
        children = Children(self._name, self._isolated, self.stop)
        invoker = Invoker(self._handlers, loop)
        executor = Executor(
            invoker, children, connection, self._codec, self._schedules, self._tracer
        )
        pool = Pool(
            executor,
            logs,
            reporter,
            supervisor,
            self._concurrency,
            self._resources,
            self._patience,
            watched=self._watched,
            prefetch=self._prefetch,
            reuse_threads=self._reuse_threads,
        )
        session = Session(connection, self._open_request(), self._schedules, pool, executor)

        def check() -> None:
            if self._stopping:
                raise Closed

        with contextlib.ExitStack() as stack, contextlib.suppress(Closed):
            stack.enter_context(_fork.calling())
            stack.callback(children.close)
            stack.callback(connection.close)
            stack.callback(session.disconnect)
            stack.callback(pool.close)
            stack.callback(self._spool.save_all)
            self._spool.open(self._name)
            children.start(check)
            reporter.deliver_saved(check)
            session.open(check)
            self._announce()
            self._warn_of_holds()
            pool.start()
            session.start(supervisor)
            supervisor.spawn("logs", lambda: logs.run(lambda: session.id, session.check))
            supervisor.spawn("spool", lambda: self._spool.run(session.check))
            try:
                while not self._stopping and not supervisor.failure:
                    time.sleep(POLL)
                    if loop.is_closed():
                        logger.error("worker %s stops: its event loop was closed", self._name)
                        self.stop()
            finally:
                self._drain(session, pool, logs, supervisor)

    def _announce(self) -> None:
        tasks = ", ".join(sorted(self._handlers))
        text = f"worker {self._name} started with concurrency {self._concurrency}; tasks: {tasks}"
        if logger.hasHandlers():
            logger.info("%s", text)
        elif logging.lastResort and logger.level <= logging.INFO:  # it would take only warnings
            logging.lastResort.handle(logging.makeLogRecord({"msg": text}))

    def _warn_of_holds(self) -> None:
        used = {json.loads(task).get("queue") or "default" for task in self._defaults.values()}
        for queue in sorted(used & self._schedules.holding_queues()):
            logger.warning(
                "on_retry_after does not protect the Python tasks of queue %r, because a Python "
                "handler cannot ask for a delay; set a rate, or a breaker with max_pause",
                queue,
            )

    def _open_request(self) -> pb.OpenRequest:
        queues = {json.loads(options).get("queue") for options in self._defaults.values()}
        return pb.OpenRequest(
            name=self._name,
            process=secrets.randbits(64) | 1,
            tasks=sorted(self._handlers),
            defaults=self._defaults,
            queues=sorted(queue for queue in queues if queue),
            slots=self._concurrency,
            labels=self._labels,
            resources=self._resources,
            patience=round(self._patience * 1e9) if self._sets_patience else 0,
            app=self._app,
            generation=self._generation,
            edition=self._edition,
        )

    def _drain(self, session: Session, pool: Pool, logs: LogSender, supervisor: Supervisor) -> None:
        """Finish or return every run. Heartbeats continue, so that none is reassigned."""
        logger.info("worker %s stopping", self._name)
        pool.drain()
        session.retire()
        if not supervisor.failure:
            session.retired.wait(_EXCHANGE_TIMEOUT)

        pool.wait_for_handlers(self._drain_timeout)
        pool.stop_all(Reason.SHUTDOWN)
        pool.wait_for_handlers(
            2 * GRACE if self._isolated else GRACE
        )  # children are killed halfway
        pool.wait_for_reports(GRACE)
        retired, left = session.retired.is_set(), pool.close()
        logs.flush(_EXCHANGE_TIMEOUT)
        session.disconnect()

        if supervisor.failure:
            raise Error(f"worker {self._name}: {supervisor.failure}", supervisor.failure.code)
        if left:
            raise Error(f"worker {self._name} did not drain: {'; '.join(left)}", "not_drained")
        if retired:
            with contextlib.suppress(Error, TimeoutError):  # the leader expires the session
                check = until(_EXCHANGE_TIMEOUT, lambda: None)
                request = pb.CloseRequest(session=session.id)
                self._connection.call("Workers/Close", request, pb.CloseResponse, check)


def _positive(name: str, value: int) -> int:
    if isinstance(value, bool) or not isinstance(value, int) or not 0 < value < 1 << 31:
        raise ValueError(f"{name} must be a positive integer, got {value!r}")
    return value


def _check_isolation(isolation: str) -> str:
    if isolation not in ("thread", "process"):
        raise ValueError(f'isolation must be "thread" or "process", got {isolation!r}')
    if isolation == "process" and (sys.platform == "win32" or getattr(sys, "frozen", False)):
        raise ValueError('isolation="process" is not available on Windows or in frozen programs')
    return isolation


def _check_handler(task: str, handler: Callable[..., Any]) -> None:
    if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        raise TypeError(f"the handler of task {task!r} must not be a generator")
    try:
        _annotations.signature(handler, follow_wrapped=False).bind(None)
    except ValueError:  # some built-in functions have no signature
        pass
    except TypeError:
        raise TypeError(f"the handler of task {task!r} must take one argument, the input") from None
