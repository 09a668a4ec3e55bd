"""Workers in processes of their own: isolation, signals and forks."""

import contextlib
import itertools
import json
import os
import select
import shutil
import signal
import subprocess
import sys
import textwrap

import pytest

import escapement
from escapement import _pb as pb

HANG = 120

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="forks and sends signals")

PRELUDE = """
import asyncio, ctypes, functools, logging, multiprocessing, os, signal, subprocess, sys, time
import escapement

def make(**options):
    return escapement.Worker(sys.argv[1], patience=3600, **options)
"""


class Program:
    """A worker's process. Its children share its output, which ends when all have exited."""

    def __init__(self, node, process):
        self.node, self.process = node, process
        self._stream, self._fences = None, itertools.count(1)

    def assign(self, task, value=None, **fields):
        self._stream = self._stream or self.node.next("Work")
        self._stream.assign(next(self._fences), task, input=json.dumps(value).encode(), **fields)

    def revoke(self, fence, why):
        ended = pb.Ended(run=bytes([fence]) * 16, fence=fence, why=why)
        self._stream.send(cancel=pb.Cancel(ended=[ended]))

    def call(self, task, value=None, **fields):
        self.assign(task, value, **fields)
        return self.node.report()

    def result(self, task, value=None, **fields):
        report = self.call(task, value, **fields)
        assert report.outcome == pb.Report.SUCCEEDED, report.error
        return json.loads(report.result or "null")

    def wait_for(self, text):
        assert any(text in line for line in self.process.stdout)

    def output(self):
        return self.process.communicate(timeout=HANG)[0]


@pytest.fixture
def program(node, tmp_path):
    with contextlib.ExitStack() as stack:

        def program(source, args=("main.py",), launcher=(), **modules):
            for name, text in {"main": source, **modules}.items():
                (tmp_path / f"{name}.py").write_text(PRELUDE + textwrap.dedent(text))
            process = subprocess.Popen(
                [*launcher, sys.executable, *args, node.address],
                cwd=tmp_path,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
            )
            stack.enter_context(process)
            stack.callback(process.kill)
            return Program(node, process)

        yield program


def test_child_failures(node, program):
    p = program("""
        worker = make(isolation="process")
        worker.task("pid")(lambda _: [os.getpid(), worker.name])
        worker.task("thread", isolation="thread")(lambda _: [os.getpid(), worker.name])
        worker.task("exit")(os._exit)

        @worker.task("segfault")
        def dereference_null(_):
            import resource
            resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
            subprocess.Popen(["sleep", "600"], close_fds=False)
            ctypes.string_at(0)

        @worker.task("stop")
        def stop(_):
            worker.stop()

        worker.run()
    """)
    parent, name = p.result("thread")
    first = p.result("pid")
    assert first[0] != parent == p.process.pid
    assert first[1] == name
    assert p.result("pid") == first

    report = p.call("segfault")
    assert (report.outcome, report.panicked) == (pb.Report.FAILED, True)
    assert report.error == "the handler's process was killed by SIGSEGV"
    assert "dereference_null" in "".join(node.logged())
    assert p.call("exit", 3).error == "the handler's process exited with status 3"

    p.result("stop")
    assert f"worker {name} started" in p.output()
    assert p.process.returncode == 0


HOLDS_GIL = """
    worker = make(isolation="process")

    @worker.task("hold")
    def hold(_):
        subprocess.Popen(["sleep", "600"])
        os.write(1, b"holding\\n")
        ctypes.PyDLL(None).sleep(600)

    worker.run()
"""


def test_long_child_that_holds_gil_is_killed(program):
    p = program(HOLDS_GIL)
    assert p.call("hold", timeout=10**7).error == "run timed out"

    p.wait_for("failed")
    p.assign("hold")
    p.wait_for("holding")
    p.process.kill()
    p.output()


STOPS_WHEN_ASKED = """
    worker = make(isolation="process")
    worker.task("pid")(lambda _: os.getpid())

    @worker.task("shell")
    def shell(command):
        subprocess.run(command, shell=True)
        os.write(1, b"waiting\\n")
        escapement.current().sleep(600)

    worker.run()
"""


@pytest.mark.parametrize("why", [None, pb.Ended.CANCELED], ids=["timeout", "cancel"])
def test_stopped_attempt_leaves_no_process(node, program, tmp_path, why):
    os.mkfifo(tmp_path / "pipe")
    p = program(STOPS_WHEN_ASKED)
    p.assign("shell", "exec >pipe; sleep 600 &", timeout=0 if why else 2 * 10**8)
    with open(tmp_path / "pipe") as pipe:  # it ends when the shell's orphan does
        if why:
            p.revoke(1, why)
        assert node.report().outcome == (pb.Report.CANCELED if why else pb.Report.FAILED)
        assert select.select([pipe], [], [], HANG)[0]
    assert p.result("pid")


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_stopped_attempt_without_subprocesses_keeps_its_child(node, program):
    p = program(STOPS_WHEN_ASKED)
    child = p.result("pid")
    p.assign("shell", "true")
    p.wait_for("waiting")
    p.revoke(2, pb.Ended.CANCELED)
    assert node.report().outcome == pb.Report.CANCELED
    assert p.result("pid") == child


def test_fork_of_a_handler_enqueues(node, program):
    p = program("""
        worker = make()

        @worker.task("fork")
        def fork(_):
            if pid := os.fork():
                return os.waitpid(pid, 0)[1]
            client = escapement.Client(sys.argv[1])
            client.enqueue("next")
            os._exit(0)

        worker.run()
    """)
    assert p.result("fork") == 0
    assert node.next("Enqueue").runs[0].task == "next"
    p.process.kill()
    p.output()  # the relay of the unclosed client has exited too


def test_ways_to_declare_handlers(node, program):
    p = program(
        """
        import dataclasses
        from shared import worker

        @dataclasses.dataclass
        class Point:
            x: int

        def typed(point: Point):
            return Point(point.x + 1)

        def closure(step):
            worker.task(f"add{step}")(lambda n: n + step)

        closure(1)
        closure(2)

        @worker.task("async")
        async def in_loop(n):
            await escapement.current().checkpoint_async(n)
            logging.getLogger("app").info("saved %s", n)
            return escapement.current().resume()

        @worker.task("sleep")
        async def sleep(seconds):
            try:
                await asyncio.sleep(seconds)
            finally:
                escapement.current().log.info("cleaned up")

        if __name__ == "__main__":
            import tasks
            logging.basicConfig(level=logging.INFO, format="host: %(message)s")
            worker.task("typed", typed=True)(typed)
            worker.task("partial")(functools.partial(max, 10))
            worker.run()
        """,
        args=("-m", "main"),
        shared='worker = make(isolation="process")',
        tasks="""
        from shared import worker

        @worker.task("module")
        def _(n):
            return -n
        """,
    )
    assert [p.result(t, 5) for t in ("add1", "add2", "partial", "module")] == [6, 7, 10, -5]
    assert p.result("typed", {"x": 1}) == {"x": 2}
    assert p.call("typed", {"x": "one"}).outcome == pb.Report.UNREADABLE
    node.logged()
    assert p.result("async", 5) == 5
    assert node.logged() == ["saved 5"]
    p.wait_for("host: saved 5")
    assert p.call("sleep", HANG, timeout=10**7).error == "run timed out"
    assert node.logged() == ["cleaned up"]


@pytest.mark.parametrize(
    ("source", "error"),
    [
        (
            """
            if __name__ == "__main__":
                worker = make(isolation="process")
                worker.task("task")(lambda _: None)
                worker.run()
            """,
            "does not register task 'task'",
        ),
        (
            """
            worker = make(isolation="process")
            worker.task("task")(lambda _: None)
            asyncio.run(worker.run_async())
            """,
            "importing the program starts a worker",
        ),
        (
            """
            worker = make(isolation="process")
            worker.task("task")(lambda _: None)
            escapement.Client(sys.argv[1]).enqueue("task")
            worker.run()
            """,
            "would enqueue 'task' again",
        ),
    ],
    ids=["closure", "unguarded_start", "unguarded_enqueue"],
)
def test_long_unloadable_handler_is_an_error_at_start(node, program, source, error):
    p = program(source)
    assert error in p.output()
    assert p.process.returncode == 1
    assert node.requests["Open"].empty()


def test_unknown_isolation():
    with pytest.raises(ValueError, match='"thread" or "process"'):
        escapement.Worker("localhost:1").task("task", isolation=True)


@pytest.mark.parametrize(
    "start",
    [
        "worker.run()",
        "loop = asyncio.new_event_loop(); loop.add_signal_handler(signal.SIGTERM, worker.stop); "
        "loop.run_until_complete(worker.run_async())",
    ],
    ids=["run", "run_async"],
)
def test_new_fork_can_be_terminated(program, start):
    p = program(f"""
        # The signal arrives before the worker's own hook has run in the fork.
        os.register_at_fork(after_in_child=lambda: os.kill(os.getpid(), signal.SIGTERM))
        worker = make()

        @worker.task("fork")
        def fork(_):
            process = multiprocessing.get_context("fork").Process(target=int)
            process.start()
            process.join()
            return process.exitcode

        {start}
    """)
    assert p.result("fork") == -signal.SIGTERM
    assert p.process.poll() is None


needs_proc = pytest.mark.skipif(
    not os.path.exists("/proc/thread-self/children"), reason="needs Linux's /proc"
)


def test_worker_leaves_grpc_usable_in_forks(program):
    p = program("""
        def call():
            import grpc
            with grpc.insecure_channel(sys.argv[1], [("grpc.enable_http_proxy", 0)]) as channel:
                channel.unary_unary("/escapement.v1.Runs/Get")(b"")

        worker = make()
        worker.task("stop")(lambda _: worker.stop())
        worker.run()

        fork = multiprocessing.get_context("fork").Process(target=call)
        fork.start()
        fork.join()
        print("exit code", fork.exitcode)
    """)
    p.assign("stop")
    assert "exit code 0" in p.output()


@needs_proc
def test_long_forks_of_a_busy_worker_survive(program):
    pytest.importorskip("grpc", minversion="1.80")
    p = program("""
        import threading
        os.dup2(os.open("log", os.O_WRONLY | os.O_CREAT), 2)  # gRPC's would fill the pipe
        worker = make()
        worker.task("getenv")(os.getenv)

        def call():
            with escapement.Client(sys.argv[1]) as client:
                while True:
                    client.enqueue("task")

        def fork():
            pid = os.fork() or os._exit(0)
            return os.waitpid(pid, 0)[1]

        @worker.task("forks")
        def forks(count):
            for _ in range(3):
                threading.Thread(target=call, daemon=True).start()
            return [fork() for _ in range(count)]

        worker.run()
    """)
    assert p.result("getenv", "GRPC_POLL_STRATEGY") is None
    assert p.result("forks", 40) == [0] * 40


@needs_proc
def test_long_fork_starts_although_a_native_thread_stays_busy(program):
    p = program("""
        import _thread, hashlib

        def compute():
            _thread.start_new_thread(hashlib.pbkdf2_hmac, ("sha256", b"", b"", 1 << 30))

        os.register_at_fork(after_in_child=compute)
        worker = make()
        worker.task("fork")(lambda _: os.waitpid(os.fork() or os._exit(0), 0)[1])
        worker.run()
    """)
    assert p.result("fork") == 0


FORKS = """
    hang = False
    # Like a library's fork handler, this runs before the worker's own hooks.
    os.register_at_fork(after_in_child=lambda: hang and time.sleep(600))
    worker = make()
    worker.task("wait")(lambda _: os.wait())

    @worker.task("fork")
    def fork(code):
        global hang
        hang = code == "hang"
        return os.fork() or exec(code)

    @worker.task("fork in a thread")
    def fork_in_thread(code):
        from concurrent.futures import ThreadPoolExecutor
        return ThreadPoolExecutor().submit(fork, code).result()

    worker.run()
"""


@needs_proc
def test_long_only_a_fork_that_never_starts_is_killed(program):
    p = program(FORKS)
    block = "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])"
    healthy = p.result("fork", f"{block}; time.sleep(600)")
    stuck = p.result("fork", "hang")
    assert p.result("wait") == [stuck, signal.SIGKILL]
    p.wait_for("hung in fork")

    os.kill(healthy, signal.SIGUSR1)
    assert p.result("wait") == [healthy, signal.SIGUSR1]
    assert "No child processes" in p.call("wait").error


@needs_proc
@pytest.mark.parametrize("init", [False, True])
def test_forking_worker_in_a_container_needs_an_init(program, init):
    container = ["unshare", "--map-root-user", "--pid", "--kill-child", "--mount-proc"]
    if not shutil.which("unshare") or subprocess.run([*container, "true"], check=False).returncode:
        pytest.skip("cannot create a PID namespace")
    p = program(FORKS, launcher=container + (["sh", "-c", '"$@"; exit', "init"] if init else []))
    child = p.result("fork", "pass")
    assert p.result("wait") == [child, 0]
    if init:
        assert "No child processes" in p.call("wait").error
    p.process.kill()
    assert ("docker run --init" in p.output()) != init


@needs_proc
@pytest.mark.parametrize("stop", ["terminate", "kill"])
def test_long_only_healthy_forks_outlive_their_worker(program, tmp_path, stop):
    os.mkfifo(tmp_path / "pipe")
    p = program(FORKS)
    p.result("fork in a thread", "hang")
    p.result("fork", "os.closerange(1, 3); open('pipe').read()")
    with open(tmp_path / "pipe", "wb", buffering=0) as healthy:
        getattr(p.process, stop)()
        assert "hung in fork" in p.output()
        assert healthy.write(b"fails without a reader")


@pytest.mark.parametrize("isolation", ["thread", "process"])
def test_long_multiprocessing_does_not_start_another_worker(node, program, isolation):
    p = program(f"""
        worker = make(isolation="{isolation}")

        def double(n):
            return 2 * n

        @worker.task("pool")
        def pool(method):
            with multiprocessing.get_context(method).Pool(1) as pool:
                return pool.map(double, [1, 2])

        worker.run()
    """)
    assert p.result("pool", "spawn") == p.result("pool", "forkserver") == [2, 4]
    node.next("Open")
    assert node.requests["Open"].empty()


@pytest.mark.parametrize("isolation", ["thread", "process"])
def test_long_fork_exits_when_it_leaves_its_handler(program, isolation):
    p = program(
        f"""
        worker = make(isolation={isolation!r})

        @worker.task("sync")
        def fork(how):
            if pid := os.fork():
                return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
            if how == "raise":
                raise OSError
            if how != "return":
                sys.exit(how)

        @worker.task("async")
        async def _(how):
            return fork(how)

        worker.run()
        """
    )
    for task in ("sync", "async"):
        assert [p.result(task, how) for how in (0, 3, "return", "raise")] == [0, 3, 0, 1]


@pytest.mark.parametrize(
    ("options", "setup", "captured"),
    [
        ("", "pass", True),
        ("", "output.setFormatter(Redactor())", False),
        ("", "output.addFilter(lambda _: False)", False),
        ("isolation='process'", "output.setFormatter(Redactor())", False),
        ("isolation='process', capture_logs=True", "output.setFormatter(Redactor())", True),
        ("capture_logs=False", "pass", False),
    ],
)
def test_long_capture_does_not_bypass_redaction(node, program, options, setup, captured):
    p = program(
        f"""
        worker = make({options})
        worker.task("log")(lambda text: logging.getLogger("app").warning(text))

        class Redactor(logging.Formatter):
            def format(self, record):
                return super().format(record).replace("secret", "***")

        if __name__ == "__main__":
            output = logging.StreamHandler()
            {setup}
            logging.basicConfig(handlers=[output])
            worker.run()
        """
    )
    p.result("log", "secret")
    assert node.logged() == (["secret"] if captured else [])
