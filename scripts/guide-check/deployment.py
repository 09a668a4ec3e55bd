"""A user's installation: one node, its files, and the programs around it."""

import getpass
import json
import os
import random
import socket
import socketserver
import subprocess
import sys
import textwrap
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

PROGRAMS = Path(__file__).parent / "programs"
USER = getpass.getuser()
TIMEOUT = 60

# Below the ephemeral range, so that no connection takes a port while its node restarts.
_ports = random.sample(range(15000, 20000), 5000)


def free_address() -> str:
    while True:
        port = _ports.pop()
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        return f"127.0.0.1:{port}"


def stop(process: subprocess.Popen[bytes]) -> int:
    """Ends a process as a service manager does, and returns its exit code."""
    process.terminate()
    try:
        return process.wait(TIMEOUT)
    finally:
        process.kill()


class Deployment(ExitStack):
    """Starts on the build `release`, and moves to `successor` when it is upgraded.

    A build is a directory with the binaries and the Python package. `seen` collects the
    observations to compare. Leaving the context stops all processes and servers.
    """

    def __init__(self, directory: Path, release: Path, successor: Path) -> None:
        super().__init__()
        directory.mkdir()
        self.dir = directory
        self.seen: dict[str, Any] = {}
        self.server = ["escapement", "serve"]  # a program of the build, and its first arguments
        self._build = release
        self._successor = successor
        self._http = free_address()
        self._flags: tuple[str, ...] = ()
        self.env = {
            "PATH": os.environ["PATH"],
            "HOME": str(directory),
            "CONSOLE_PASSWORD": "console-password",
            "ESCAPEMENT_PASSWORD": "console-password",
            "ESCAPEMENT_URL": f"http://{self._http}",
            "ESCAPEMENT_USER": "operator",
            "WORKER_TOKEN": "worker-token",
            "SCHEDULER": free_address(),
            "PYTHONPATH": str(release / "python/src"),
            "PYTHONDONTWRITEBYTECODE": "1",
        }

    def neighbor(self, name: str) -> "Deployment":
        """Returns another installation, which is upgraded separately and ends with this one."""
        other = Deployment(self.dir / name, self._build, self._successor)
        self.seen[name] = other.seen
        return self.enter_context(other)

    def write(self, name: str, text: str) -> None:
        staged = self.dir / "staged"
        staged.write_text(textwrap.dedent(text))
        staged.replace(self.dir / name)

    def read(self, name: str) -> str:
        path = self.dir / name
        return path.read_text() if path.exists() else ""

    def until(self, what: str, done: Callable[[], object]) -> None:
        deadline = time.monotonic() + TIMEOUT
        while not done():
            assert time.monotonic() < deadline, f"timed out: {what}\n{self.read('log')}"
            time.sleep(0.3)

    def serve(self, *flags: str) -> None:
        """Starts the node, by default with its previous flags, and waits until it is healthy."""
        self._flags = flags or self._flags
        addresses = ["--http-addr", self._http, "--grpc-addr", self.env["SCHEDULER"]]
        self._node = self.start_server(*addresses, *self._flags)

        def healthy() -> bool:
            assert self._node.poll() is None, f"serve exited\n{self.read('log')}"
            return self.cli("health").returncode == 0

        self.until("a healthy node", healthy)

    def stop_node(self) -> None:
        assert stop(self._node) == 0, self.read("log")

    def upgrade_node(self) -> None:
        self.stop_node()
        self._build = self._successor
        self.serve()

    def next_release(self, name: str) -> "Deployment":
        """Like `neighbor`, but already upgraded, as is the new process of a deploy."""
        other = self.neighbor(name)
        other._build = self._successor
        return other

    def upgrade_python(self) -> None:
        """Replaces the package for the programs that start from now on."""
        self.env["PYTHONPATH"] = str(self._successor / "python/src")

    def start(self, *args: str) -> subprocess.Popen[bytes]:
        return self._spawn(self._build / "escapement", *args)

    def start_server(self, *flags: str) -> subprocess.Popen[bytes]:
        program, *args = self.server
        return self._spawn(self._build / program, *args, *flags)

    def start_python(self, program: str, *args: str) -> subprocess.Popen[bytes]:
        return self._spawn(sys.executable, PROGRAMS / program, *args)

    def python(self, program: str, *args: str) -> Any:
        """Runs a program to its end, and returns the JSON that it prints."""
        done = self._run(sys.executable, PROGRAMS / program, *args)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def cli(self, *args: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return self._run(self._build / "escapement", *args, stdin=stdin)

    def query(self, *args: str, code: int = 0) -> Any:
        """Checks a command's exit code, and returns its JSON."""
        done = self.cli(*args, "--json")
        assert done.returncode == code, f"{args} exited with {done.returncode}: {done.stderr}"
        return json.loads(done.stdout or "null")

    def observe(self, *args: str, code: int = 0) -> Any:
        """Like `query`, and records the JSON for the comparison."""
        output = self.query(*args, code=code)
        self.seen[f"{len(self.seen)} {' '.join(args[:2])}"] = output
        return output

    def await_listed(self, text: str, *args: str) -> None:
        self.until(f"{text} in {args}", lambda: text in self.cli(*args, "--json").stdout)

    def listen(self, handler: type[socketserver.BaseRequestHandler]) -> str:
        """Starts a server on loopback, and returns its address."""
        server = self.enter_context(socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever).start()
        self.callback(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    def _spawn(self, *args: str | Path) -> subprocess.Popen[bytes]:
        with (self.dir / "log").open("a") as log:
            process = subprocess.Popen(args, cwd=self.dir, env=self.env, stdout=log, stderr=log)
        self.callback(stop, process)
        return process

    def _run(self, *args: str | Path, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            args,
            cwd=self.dir,
            env=self.env,
            input=stdin,
            capture_output=True,
            text=True,
            timeout=TIMEOUT,
        )
