"""The compared systems, each with a server of its own on the loopback interface."""

import contextlib
import json
import os
import secrets
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Protocol

import dramatiq
import redis
from dramatiq.brokers.redis import RedisBroker

import escapement

HERE = Path(__file__).parent
BATCH = 1000
INPUT = "x" * 254  # 256 bytes of JSON
START_TIMEOUT = 60  # seconds

Process = subprocess.Popen[bytes]


class System(Protocol):
    """A running server and a client of it."""

    def enqueue(self) -> None:
        """Durably enqueue one task."""

    def enqueue_many(self, count: int) -> None:
        """Durably enqueue tasks in the fastest way that the library offers."""

    def start_worker(self, threads: int) -> Process: ...

    def unfinished(self) -> int:
        """Return how many tasks the server has no outcome for."""

    def verify(self, count: int) -> None:
        """Raise an error unless all of count tasks have succeeded."""


class Processes(contextlib.ExitStack):
    """Starts processes in a directory, and stops them in reverse order."""

    def __init__(self, directory: str) -> None:
        super().__init__()
        self._directory, self._log = directory, Path(directory, "log")

    def start(self, command: Sequence[str], cwd: Path | None = None, **env: str) -> Process:
        # The servers take settings, such as where to store data, from the environment.
        inherited = {k: v for k, v in os.environ.items() if k.startswith(("PATH", "PYTHON"))}
        with self._log.open("ab") as log:
            process = subprocess.Popen(
                command, cwd=cwd or self._directory, env=inherited | env, stdout=log, stderr=log
            )
        self.enter_context(self._stopping(process))
        return process

    def wait_until_ready(self, process: Process, probe: Callable[[], object]) -> None:
        deadline = time.monotonic() + START_TIMEOUT
        while process.poll() is None and time.monotonic() < deadline:
            with contextlib.suppress(OSError, redis.RedisError):
                probe()
                return
            time.sleep(0.05)
        raise RuntimeError(f"{process.args!r} did not start")

    @contextlib.contextmanager
    def _stopping(self, process: Process) -> Iterator[None]:
        try:
            yield
        except Exception:
            print(self._log.read_text(errors="replace")[-2000:], file=sys.stderr)
            self._log.write_text("")  # the processes share it
            raise
        finally:
            process.terminate()
            try:
                process.wait(START_TIMEOUT)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        held = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [listener.getsockname()[1] for listener in held]


class Escapement:
    def __init__(self, processes: Processes, binary: str, options: Mapping[str, Any]) -> None:
        self._processes, self._options, self._token = processes, options, secrets.token_hex()
        self._http, self._grpc = (f"127.0.0.1:{port}" for port in free_ports(2))
        self._opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self._opener.addheaders = [("Authorization", f"Bearer {self._token}")]
        flags = ["--http-addr", self._http, "--grpc-addr", self._grpc, "--tasks", "noop"]
        node = processes.start(
            [binary, "serve", *flags], WORKER_TOKEN=self._token, CONSOLE_TOKEN=self._token
        )
        processes.wait_until_ready(node, self.unfinished)
        self._client = processes.enter_context(escapement.Client(self._grpc, token=self._token))

    def enqueue(self) -> None:
        self._client.enqueue("noop", INPUT)

    def enqueue_many(self, count: int) -> None:
        for start in range(0, count, BATCH):
            self._client.enqueue_many("noop", [INPUT] * min(BATCH, count - start))

    def start_worker(self, threads: int) -> Process:
        options = json.dumps({"addresses": self._grpc, "concurrency": threads, **self._options})
        command = [sys.executable, str(HERE / "escapement_worker.py"), options]
        return self._processes.start(command, WORKER_TOKEN=self._token)

    def unfinished(self) -> int:
        return sum(queue["waiting"] + queue["leased"] for queue in self._get("queues")["queues"])

    def verify(self, count: int) -> None:
        counts = {c["state"]: c["n"] for c in self._get("runs/tally?by=state")["counts"]}
        if counts != {"succeeded": count}:
            raise RuntimeError(f"want {count} runs that succeeded, got {counts}")

    def _get(self, route: str) -> Any:
        with self._opener.open(f"http://{self._http}/api/v1/{route}", timeout=30) as response:
            return json.load(response)


class Dramatiq:
    def __init__(self, processes: Processes, prefetch: int) -> None:
        self._processes, self._prefetch = processes, prefetch
        (port,) = free_ports(1)
        self._url = f"redis://127.0.0.1:{port}"
        listen = ["--bind", "127.0.0.1", "--port", str(port)]
        durable = ["--save", "", "--appendonly", "yes", "--appendfsync", "always"]
        server = processes.start(["redis-server", *listen, *durable])
        self._redis: Any = processes.enter_context(redis.Redis.from_url(self._url))
        processes.wait_until_ready(server, self._redis.ping)
        broker = RedisBroker(client=self._redis)  # type: ignore[no-untyped-call]
        self._actor = dramatiq.actor(actor_name="noop", broker=broker)(lambda _: None)

    def enqueue(self) -> None:
        self._actor.send(INPUT)

    def enqueue_many(self, count: int) -> None:
        for _ in range(count):  # as dramatiq.group does; there is no batch call
            self.enqueue()

    def start_worker(self, threads: int) -> Process:
        flags = ["--processes", "1", "--threads", str(threads)]
        return self._processes.start(
            [sys.executable, "-m", "dramatiq", "dramatiq_worker", *flags],
            HERE,
            REDIS_URL=self._url,
            dramatiq_queue_prefetch=str(self._prefetch),
        )

    def unfinished(self) -> int:
        return int(self._redis.hlen("dramatiq:default.msgs"))  # until they are acknowledged

    def verify(self, count: int) -> None:
        if self._redis.exists("dramatiq:default.DQ.msgs", "dramatiq:default.XQ.msgs"):
            raise RuntimeError(f"some of the {count} tasks failed")
