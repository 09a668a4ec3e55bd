import json
from pathlib import Path

import pytest
from conftest import HANG

from escapement import _load
from escapement import _pb as pb

# Shared with Go. In the files, {n} counts seconds.
MACHINES = Path(__file__).parents[2] / "internal/load/testdata/machines.json"


@pytest.mark.parametrize(("name", "machine"), json.loads(MACHINES.read_text()).items())
def test_scores_machine_as_go_does(name, machine, tmp_path, monkeypatch):
    monkeypatch.delenv("TEST_ESCAPEMENT_IGNORE_LOAD", raising=False)
    monitor = None
    for n in range(1, 40, 10):
        for file, text in machine["files"].items():
            (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / file).write_text(text.replace("{n}", str(n)))
        monitor = monitor or _load.Monitor(tmp_path)
        monitor.sample(n)

    ping = pb.Ping()
    monitor.describe(ping)
    assert ping.health_cause == machine["cause"], name
    assert ping.health == (10 if machine["cause"] else 100)


def test_long_heartbeats_carry_health_and_round_trip(node, serve):
    serve(lambda _input: None)
    pings = node.next("Work").pings
    received = (pings.get(timeout=HANG) for _ in range(HANG))
    assert any(ping.health >= 10 and ping.round_trip > 0 for ping in received)
