"""Argument checks and encodings, which need no node."""

import json
import logging
import pickle
from datetime import datetime, timedelta
from importlib import resources

import pytest

import escapement
from escapement import _logs, _options, _payload
from escapement import _pb as pb

ADDRESS = "127.0.0.1:1"  # never dialed


def test_package_is_typed():
    assert resources.files(escapement).joinpath("py.typed").is_file()


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"addresses": []}, "addresses"),
        ({"addresses": "http://127.0.0.1:1"}, "not a URL"),
        ({"token": "secret\n"}, "token"),
        ({"tls": "ca.pem"}, "ssl_channel_credentials"),
        ({"concurrency": 0}, "concurrency"),
        ({"resources": {"gpu": 0.5}}, "resource gpu"),
        ({"labels": {"gpus": 2}}, "label"),
        ({"patience": 1}, "patience"),
        ({"drain_timeout": -1}, "drain_timeout"),
    ],
)
def test_invalid_worker(arguments, message):
    with pytest.raises((TypeError, ValueError), match=message):
        escapement.Worker(**{"addresses": ADDRESS, **arguments})


def test_invalid_task():
    worker = escapement.Worker(ADDRESS)
    with pytest.raises(RuntimeError, match="no handlers"):
        worker.run()
    with pytest.raises(TypeError, match="requires a name"):
        worker.task(lambda _: None)
    with pytest.raises(TypeError, match="unknown run option 'retries'"):
        worker.task("task", retries=3)
    with pytest.raises(TypeError, match="one argument"):
        worker.task("task")(lambda: None)
    with pytest.raises(TypeError, match="generator"):
        worker.task("task")(lambda _: (yield))
    worker.task("task")(print)
    with pytest.raises(ValueError, match="already has a handler"):
        worker.task("task")(print)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"at": datetime(2030, 1, 1)}, "time zone"),
        ({"delay": float("inf")}, "delay"),
        ({"timeout": "5s"}, "seconds"),
        ({"run_id": "7"}, "UUID"),
        ({"unique": ""}, "unique"),
    ],
)
def test_invalid_enqueue(arguments, message):
    with pytest.raises((TypeError, ValueError), match=message):
        escapement.Client(ADDRESS).enqueue("task", **arguments)


def test_current_outside_handler():
    with pytest.raises(RuntimeError, match="outside a handler"):
        escapement.current()


def test_errors_cross_processes():
    error = pickle.loads(pickle.dumps(escapement.RunError("text", "canceled", "id", True)))
    assert (str(error), error.code, error.outcome_unknown) == ("text", "canceled", True)


def test_options():
    options = {
        "timeout": None,
        "backoff": timedelta(minutes=1),
        "backoff_factor": 1.5,
        "requires": {"gpu": "h100", "zone": ("eu", "us"), "site": []},
    }
    assert json.loads(_options.encode(options)) == {
        "timeout": "none",
        "backoff": "60000000000ns",
        "backoff_factor": 1.5,
        "requires": {"gpu": ["h100"], "zone": ["eu", "us"], "site": []},
    }


def test_codec_marker_differs_from_user_data():
    fields = _payload.raw_fields(rb'{"a":"$codec:QQ","n":{"b":["}"]},"b":"\u0024codec:QQ"}')
    assert _payload.unseal(None, fields["a"]) == b'"$codec:QQ"'
    with pytest.raises(escapement.Error, match="no codec"):
        _payload.unseal(None, fields["b"])


def test_full_log_buffer_leaves_a_gap(monkeypatch):
    monkeypatch.setattr(_logs, "_MAX_BUFFERED", 100)
    sender = _logs.LogSender(None)
    monkeypatch.setattr(sender, "flush", lambda _: None)
    log = _logs.RunLog(sender, pb.Assignment())
    for _ in range(4):
        log.write(logging.INFO, "x")
    log.close()
    assert [
        (chunk.speech.offset, [(line.number, line.source) for line in chunk.speech.lines])
        for chunk in sender.take()
    ] == [(0, [(1, "log"), (2, "log")]), (98, [(4, "gap")])]


def test_log_flood_loses_only_its_own_lines(caplog):
    sender = _logs.LogSender(None)
    flood, quiet = (
        _logs.RunLogger(_logs.RunLog(sender, pb.Assignment(fence=fence)), {}) for fence in (1, 2)
    )
    for _ in range(1000):
        flood.error("x" * 10_000)
    quiet.error("y" * 10_000)
    assert sender.chunks[-1].speech.fence == 2
    messages = [record.getMessage() for record in caplog.records]
    assert len(messages) < 200
    assert messages[-1] == "y" * 10_000
    assert sum("logs too fast" in message for message in messages) == 1


def test_run_logger(caplog):
    sender = _logs.LogSender(None)
    logger = _logs.RunLogger(_logs.RunLog(sender, pb.Assignment()), {"run_id": "id"})
    logger.debug("hidden")
    logger.info("%d pages", 3)
    logger.error("jam")
    lines = sender.take()[0].speech.lines
    assert [(line.level, line.text) for line in lines] == [(0, "3 pages"), (8, "jam")]
    assert [(record.message, record.run_id) for record in caplog.records] == [("jam", "id")]
