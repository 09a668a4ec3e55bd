"""The client's calls, and how it fails."""

import asyncio
import concurrent.futures
import json
import os
import pickle
import subprocess
import sys
import threading
from datetime import datetime, timezone
from uuid import UUID

import grpc
import pytest

import escapement
from escapement import _connection, _payload
from escapement import _pb as pb

HANG = 120
ID, NEXT = str(UUID(int=1)), str(UUID(int=2))
LOST = (grpc.StatusCode.UNAVAILABLE, "outcome_unknown")
CONFLICT = (grpc.StatusCode.FAILED_PRECONDITION, "conflict")


class AsyncClient:
    """Gives the async methods of a client the names of the blocking ones."""

    def __init__(self, client):
        self._client = client

    def __getattr__(self, name):
        method = getattr(self._client, f"{name}_async")
        return lambda *args, **kwargs: asyncio.run(method(*args, **kwargs))


@pytest.fixture(params=[lambda client: client, AsyncClient], ids=["blocking", "async"])
def client(request, node, monkeypatch):
    monkeypatch.setattr("escapement._client._MIN_LOOKUP", HANG)
    with escapement.Client(node.address, enqueue_timeout=HANG) as client:
        yield request.param(client)


def store(node, run_id=ID, **fields):
    node.runs[UUID(run_id).bytes] = _payload.dumps({"id": run_id, "task": "task", **fields})


def test_get(node, client):
    store(node, state="running", input={"n": 1}, created="2030-01-02T00:00:00.000000001Z", fence=9)
    created = datetime(2030, 1, 2, tzinfo=timezone.utc)
    run = client.get(ID)
    assert run == escapement.Run(
        id=ID, task="task", state="running", input={"n": 1}, created=created
    )
    assert not run.done


def test_get_decodes_payloads(node):
    class Reverse:
        encode = decode = staticmethod(lambda data: data[::-1])

    sealed = _payload.seal(Reverse, b"[1]")
    store(node, state="succeeded", input="?", result="?")
    node.runs = {key: data.replace(b'"?"', sealed) for key, data in node.runs.items()}
    with escapement.Client(node.address, codec=Reverse, enqueue_timeout=HANG) as client:
        run = client.get(ID)
    assert (run.input, run.result, run.done) == ([1], [1], True)


def test_wait_without_time_returns_what_has_finished(node, client):
    store(node, state="running")
    with pytest.raises(TimeoutError):
        client.wait(ID, timeout=0)

    store(node, state="succeeded", continued_as=NEXT)
    store(node, NEXT, state="succeeded", result=[ID])
    assert client.wait(ID, timeout=0) == [ID]
    assert client.wait(ID, timeout=0, result_type=list[UUID]) == [UUID(ID)]

    store(node, state="failed", error="jam")
    with pytest.raises(escapement.RunError, match="failed: jam"):
        client.wait(ID, timeout=0)


def test_short_wait_needs_no_permission_to_get(node, client):
    store(node, state="succeeded", result=1)
    node.faults["Get"].append((grpc.StatusCode.PERMISSION_DENIED, "permission_denied"))
    assert client.wait(ID, timeout=HANG - 1) == 1


def test_cancel(node, client):
    assert client.cancel(ID)
    assert node.next("Cancel").run == UUID(ID).bytes

    store(node, state="succeeded")
    node.faults["Cancel"].append(CONFLICT)
    assert not client.cancel(ID)

    store(node, state="canceled", canceled=True)
    node.faults["Cancel"] += [LOST, CONFLICT]
    assert client.cancel(ID)


def test_enqueue_many_is_one_repeatable_request(node, client):
    node.faults["Enqueue"] += [LOST, (grpc.StatusCode.RESOURCE_EXHAUSTED, "overloaded")]
    options = {"unique": ["a", None], "heartbeat_timeout": 2}
    with pytest.raises(escapement.OutcomeUnknownError) as unknown:
        client.enqueue_many("task", iter([1, "<"]), **options)
    ids = unknown.value.run_ids
    assert client.enqueue_many("task", [1, "<"], run_ids=ids, **options) == ids

    first = node.next("Enqueue")
    assert [node.next("Enqueue"), node.next("Enqueue")] == [first, first]
    assert [(run.input, run.unique) for run in first.runs] == [(b"1", "a"), (b'"<"', "")]
    assert json.loads(first.runs[1].options) == {"heartbeat_timeout": "2000000000ns"}


@pytest.mark.parametrize(
    ("status", "code"),
    [(grpc.StatusCode.UNIMPLEMENTED, "unimplemented"), (grpc.StatusCode.NOT_FOUND, "invalid")],
)
def test_older_node_is_told_from_invalid_run(node, client, status, code):
    node.faults["Enqueue"].append((grpc.StatusCode.INVALID_ARGUMENT, "invalid"))
    node.faults["SetDefaults"].append((status, status.name.lower()))
    with pytest.raises(escapement.Error) as error:
        client.enqueue("task")
    assert error.value.code == code


@pytest.mark.parametrize(
    ("fault", "code"), [("closed", "unknown_task"), ("outcome_unknown", "outcome_unknown")]
)
def test_refusal_of_a_starting_node_is_definite(node, client, fault, code):
    node.faults["Enqueue"].append((grpc.StatusCode.UNAVAILABLE, fault))
    node.faults["Enqueue"].append((grpc.StatusCode.FAILED_PRECONDITION, "unknown_task"))
    with pytest.raises(escapement.Error) as error:
        client.enqueue("task")
    assert error.value.code == code


def test_ids_of_a_batch_ascend(client):
    ids = client.enqueue_many("task", range(100))
    assert ids == sorted(set(ids))


def test_invalid_batch_sends_nothing(node, client):
    assert client.enqueue_many("task", []) == []
    for values, options, message in [
        ("text", {}, "list of inputs"),
        ({"a": 1}, {}, "list of inputs"),
        ([1, {2}], {}, "set"),
        ([1, 2], {"unique": "ab"}, "one item for each"),
        ([1, 2], {"run_ids": [ID]}, "one item for each"),
        (["x" * 100_000] * 50, {}, "fewer at a time"),
    ]:
        with pytest.raises((TypeError, ValueError, escapement.Error), match=message):
            client.enqueue_many("task", values, **options)
    assert node.requests["Enqueue"].empty()


def test_refused_connection_is_definite(refusing):
    with escapement.Client(refusing, enqueue_timeout=0.1) as client:
        for call in (client.enqueue, client.get, client.cancel):
            with pytest.raises(escapement.Error, match="no node is available") as error:
                call(ID)
            assert error.value.code == "unavailable"


def test_enqueue_during_outage_can_be_repeated_with_its_run_id(client, refusing):
    offline = escapement.Client(refusing, enqueue_timeout=0.1)
    with offline, pytest.raises(escapement.OutcomeUnknownError) as caught:
        offline.enqueue("task")
    error = pickle.loads(pickle.dumps(caught.value))
    assert error.code == "unavailable"
    assert client.enqueue("task", run_id=error.run_id) == error.run_id


def test_rejection_after_refused_connection_is_definite(node, refusing, monkeypatch):
    monkeypatch.setattr("random.shuffle", lambda _: None)
    node.faults["Enqueue"].append((grpc.StatusCode.FAILED_PRECONDITION, "unknown_task"))
    client = escapement.Client([refusing, node.address], enqueue_timeout=HANG)
    with client, pytest.raises(escapement.Error) as error:
        client.enqueue("task")
    assert error.value.code == "unknown_task"


def test_unanswered_request_is_unknown(node, monkeypatch):
    with escapement.Client(node.address, enqueue_timeout=HANG) as client:
        client.enqueue("task")
        released = threading.Event()
        monkeypatch.setattr(node, "_answer", lambda *_: released.wait(HANG) and pb.RunResponse())
        monkeypatch.setattr(client, "_enqueue_timeout", 1)
        with pytest.raises(escapement.OutcomeUnknownError):
            client.enqueue("task")
        released.set()


def test_threads_survive_each_others_failovers(node):
    node.faults["Enqueue"] += [LOST] * 10
    client = escapement.Client(node.address, enqueue_timeout=HANG)
    with client, concurrent.futures.ThreadPoolExecutor(4) as threads:
        assert len(set(threads.map(client.enqueue, ["task"] * 40))) == 40


@pytest.mark.parametrize(
    ("address", "want"),
    [
        ("localhost:1", True),
        ("LOCALHOST", True),
        ("dns:///localhost:1", True),
        ("127.0.0.2:1", True),
        ("[::1]:1", True),
        ("[::ffff:127.0.0.1]:1", True),
        ("localhost.example:1", False),
        ("192.0.2.1:1", False),
        ("[broken", False),
    ],
)
def test_is_loopback(address, want):
    assert _connection._is_loopback(address) == want


def run_script(script, *args, **env):
    command, env = [sys.executable, "-c", script, *args], os.environ | env
    return subprocess.run(command, env=env, timeout=HANG, check=True, stdout=subprocess.PIPE).stdout


def test_loopback_bypasses_proxy(node, refusing):
    script = "import sys, escapement; escapement.Client(sys.argv[1]).enqueue('task')"
    run_script(script, node.address, grpc_proxy=f"http://{refusing}", no_grpc_proxy="none.invalid")
    assert node.next("Enqueue").runs[0].task == "task"


FORKING_CLIENT = """
import os, sys, threading, escapement
from escapement import _connection

client = escapement.Client(sys.argv[1])

def fork():
    if os.fork() == 0:
        for each in (client, escapement.Client(sys.argv[1])):
            try:
                with each:
                    each.enqueue("child")
                os.write(1, b"enqueued ")
            except escapement.Error as error:
                os.write(1, error.code.encode() + b" ")
        os._exit(0)
    assert os.wait()[1] == 0

run_id = client.enqueue("parent")
fork()

waiting, result = threading.Event(), _connection._result
def hang(future, check):
    waiting.set()
    return result(future, check)
_connection._result = hang
threading.Thread(target=client.wait, args=[run_id], daemon=True).start()
waiting.wait()
fork()
client.enqueue("parent")
os._exit(0)
"""


@pytest.mark.skipif(sys.platform != "linux", reason="forks")
@pytest.mark.parametrize("env", [{}, {"GRPC_ENABLE_FORK_SUPPORT": "0"}])
def test_fork_reconnects_even_during_a_call(node, monkeypatch, env):
    released, answer = threading.Event(), node._answer

    def hold_await(method, *args):
        if method == "Await":
            released.wait(HANG)
        return answer(method, *args)

    monkeypatch.setattr(node, "_answer", hold_await)
    try:
        output = run_script(FORKING_CLIENT, node.address, **env)
    finally:
        released.set()
    assert output == b"enqueued " * 4
    tasks = [node.next("Enqueue").runs[0].task for _ in range(6)]
    assert tasks == ["parent", *["child"] * 4, "parent"]


def test_signal_is_retried_with_one_key(node):
    lost = (grpc.StatusCode.UNAVAILABLE, "no_leader")
    overloaded = (grpc.StatusCode.RESOURCE_EXHAUSTED, "overloaded")
    node.faults["Signal"] += [lost, None, overloaded, lost, overloaded]
    with escapement.Client(node.address) as client:
        client.signal("1" * 32, "paid", (5,))
        for code in ("overloaded", "outcome_unknown"):
            with pytest.raises(escapement.Error) as error:
                client.signal("1" * 32, "paid")
            assert error.value.code == code

    first, retry, other = (node.next("Signal") for _ in range(3))
    assert first == retry
    assert first.value == b"[5]"
    assert first.extended.key != other.extended.key
