"""A scripted node, for faults that a real one cannot be made to produce on demand."""

import concurrent.futures
import queue
import socket
import threading

import grpc
import pytest

import escapement
from escapement import _pb as pb

HANG = 120  # seconds
RECORDED = ("Open", "SetDefaults", "Declare", "Work", "Report", "Close", "Enqueue", "Get", "Cancel")
RECORDED += ("Signal", "Find", "Reschedule")
REQUESTS = {"Await": pb.RunRequest, "Get": pb.RunRequest, "Cancel": pb.RunRequest}
REQUESTS["Reschedule"] = pb.NamedRescheduleRequest


class Stream:
    """The node's end of a Work call. It answers pings and retirement."""

    def __init__(self, attach):
        self.attach = attach
        self.pings = queue.SimpleQueue()
        self.credits, self.pings = queue.SimpleQueue(), queue.SimpleQueue()
        self.outgoing = queue.SimpleQueue()

    def send(self, **frame):
        self.outgoing.put(pb.FromLeader(**frame))

    def assign(self, fence, task="task", **fields):
        run = pb.Assignment(run=bytes([fence]) * 16, fence=fence, task=task, attempt=1, **fields)
        self.send(assign=pb.Assign(runs=[run]))

    def read(self, requests):
        try:
            for message in requests:
                if message.HasField("ping"):
                    self.pings.put(message.ping)
                    self.send(pong=pb.Pong(sent=message.ping.sent))
                    self.pings.put(message.ping)
                elif message.HasField("credit"):
                    self.credits.put(message.credit)
                elif message.HasField("retire"):
                    self.send(retired=pb.Retired())
        except grpc.RpcError:
            pass
        self.outgoing.put(None)


class Node(grpc.GenericRpcHandler):
    def __init__(self):
        self.term = 1
        self.cluster = ""
        self.runs = {}
        self.holders = {}  # run IDs by unique key
        """The JSON of runs, by ID."""
        self.pending = []
        """Why the next declarations must wait."""
        self.requests = {name: queue.SimpleQueue() for name in RECORDED}
        self.faults = {name: [] for name in self.requests}
        """By method: the (status code, fault name) with which the next calls fail."""
        self._sessions = 0
        self._reports, self._said = [], []
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), handlers=[self])
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def next(self, method):
        """Return the next request of a method, or the next Stream."""
        return self.requests[method].get(timeout=HANG)

    def report(self):
        if not self._reports:
            self._reports = list(self.next("Report").reports)
        return self._reports.pop(0)

    def logged(self):
        """Return the lines of run logs that have arrived since the last call."""
        said, self._said = self._said, []
        return [line.text for speech in said for line in speech.lines]

    def service(self, details):
        if not details.method.startswith("/escapement."):
            return None
        method = details.method.rpartition("/")[2]
        if method == "Work":
            return grpc.stream_stream_rpc_method_handler(self._work, pb.FromWorker.FromString)
        return grpc.unary_unary_rpc_method_handler(
            lambda request, context: self._answer(method, request, context).SerializeToString(),
            (REQUESTS.get(method) or getattr(pb, f"{method}Request")).FromString,
        )

    def _answer(self, method, request, context):
        if method in self.requests:
            fault = self.faults[method].pop(0) if self.faults[method] else None
            self.requests[method].put(request)
            if fault:
                code, name = fault
                detail = pb.StatusDetail(
                    type_url="type.googleapis.com/escapement.v1.Fault",
                    value=pb.Fault(name=name).SerializeToString(),
                )
                status = pb.Status(details=[detail]).SerializeToString()
                context.set_trailing_metadata([("grpc-status-details-bin", status)])
                context.abort(code, name)
        if method == "Say":
            self._said += request.speeches
        if method == "Open":
            self._sessions += 1
            return pb.OpenResponse(
                session=self._sessions, cluster=self.cluster, max_payload=1000, defaults_stored=True
            )
        if method == "Enqueue":
            return pb.EnqueueResponse(runs=[self.holders.get(r.unique, r.id) for r in request.runs])
        if method in ("Get", "Await"):
            return pb.RunResponse(run=self.runs.get(request.run, b""))
        if method == "Find":
            return pb.FindResponse(run=bytes(16))
        if method == "Declare":
            return pb.DeclareResponse(pending=self.pending.pop() if self.pending else "")
        return getattr(pb, f"{method}Response")()

    def _work(self, requests, _context):
        stream = Stream(next(requests).attach)
        stream.send(attached=pb.Attached(term=self.term))
        self.requests["Work"].put(stream)
        threading.Thread(target=stream.read, args=[requests], daemon=True).start()
        for message in iter(stream.outgoing.get, None):
            yield message.SerializeToString()


@pytest.fixture
def node():
    node = Node()
    yield node
    node.server.stop(None).wait()


@pytest.fixture
def refusing():
    """An address that refuses connections."""
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{unused.getsockname()[1]}"


@pytest.fixture
def serve(node):
    """Start a worker whose task "task" has the handler, and return the future of its run."""
    workers = []
    with concurrent.futures.ThreadPoolExecutor() as threads:

        def serve(handler, **options):
            worker = escapement.Worker(node.address, patience=3600, **options)
            worker.task("task")(handler)
            workers.append(worker)
            return threads.submit(worker.run)

        yield serve
        for worker in workers:
            worker.stop()
