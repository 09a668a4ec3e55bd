"""A client in a process that cannot use gRPC."""

import concurrent.futures
import sys
import threading

import grpc
import pytest
import trustme

import escapement
from escapement import _pb as pb

HANG = 120

pytestmark = pytest.mark.skipif(sys.platform == "win32", reason="Windows does not fork")


@pytest.fixture(autouse=True)
def forked(monkeypatch):
    monkeypatch.setattr("escapement._fork.grpc_usable", lambda: False)


@pytest.fixture
def client(node):
    with escapement.Client(node.address, enqueue_timeout=HANG) as client:
        yield client


def test_threads_share_a_relay_until_close(client):
    relay = client._connection.relay()
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        waiting = threads.submit(client.wait, "0" * 32)
        assert len(set(threads.map(client.enqueue, ["task"] * 9, ["x" * 250_000] * 9))) == 9
        assert client._connection.relay() is relay
        client.close()
        assert waiting.exception(HANG).code == "client_closed"
    assert not relay.alive


def test_errors_keep_their_certainty(node, client, refusing):
    overloaded = (grpc.StatusCode.RESOURCE_EXHAUSTED, "overloaded")
    node.faults["Enqueue"] += [overloaded, (grpc.StatusCode.UNAVAILABLE, "no_leader"), overloaded]
    with escapement.Client(refusing, enqueue_timeout=0.5) as offline:
        cases = [(client, "overloaded"), (client, "outcome_unknown"), (offline, "unavailable")]
        for caller, code in cases:
            with pytest.raises(escapement.Error) as error:
                caller.enqueue("task")
            assert error.value.code == code


def test_abandoned_call_is_canceled(node, client, monkeypatch):
    arrived, canceled = threading.Event(), threading.Event()

    def hold(_method, _request, context):
        context.add_callback(canceled.set)
        arrived.set()
        canceled.wait(HANG)
        return pb.RunResponse()

    def check():
        if arrived.is_set():
            raise TimeoutError

    monkeypatch.setattr(node, "_answer", hold)
    monkeypatch.setattr("escapement._client.check_handler", check)
    monkeypatch.setattr("escapement._client._LONG_POLL_TIMEOUT", 2 * HANG)
    with pytest.raises(TimeoutError):
        client.wait("0" * 32)
    assert canceled.wait(HANG)


def test_killed_relay_is_replaced(node, client, monkeypatch):
    process, answer = client._connection.relay()._process, node._answer

    def kill_relay(*args):
        process.kill()
        process.wait()
        return answer(*args)

    monkeypatch.setattr(node, "_answer", kill_relay)
    with pytest.raises(escapement.OutcomeUnknownError) as error:
        client.enqueue("task")
    assert client.enqueue("task", run_id=error.value.run_id) == error.value.run_id


@pytest.mark.parametrize("executable", ["", "/nonexistent", "false"])
def test_missing_interpreter_is_an_error(client, monkeypatch, executable):
    monkeypatch.setattr(sys, "executable", executable)
    with pytest.raises(escapement.Error) as error:
        client.enqueue("task")
    assert error.value.code == "forked"


def test_mutual_tls(node):
    authority = trustme.CA()
    leaf, root = authority.issue_cert("127.0.0.1"), authority.cert_pem.bytes()
    pair = leaf.private_key_pem.bytes(), leaf.cert_chain_pems[0].bytes()
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(1), handlers=[node])
    port = server.add_secure_port("127.0.0.1:0", grpc.ssl_server_credentials([pair], root, True))
    server.start()
    try:
        tls = grpc.ssl_channel_credentials(root, *pair)
        with escapement.Client(f"127.0.0.1:{port}", tls=tls) as client:
            client.enqueue("task")
    finally:
        server.stop(None).wait()
    assert node.next("Enqueue").runs[0].task == "task"
