"""Checks that the comparison would notice a warning, and that a warning fails nothing else."""

import json
import os
from pathlib import Path

from comparison import effect_warnings
from deployment import USER, Deployment


def test_mistakes_are_logged_and_pass_strict_checks(tmp_path: Path) -> None:
    build = Path(os.environ["GUIDE_BUILDS"]) / os.environ["GUIDE_CANDIDATE"]
    with Deployment(tmp_path / "node", build, build) as d:
        queues = {"email": {"limit": 1}, "emails": {}}
        commands = [{"task": task, "shell": "true", "user": USER} for task in ("python", "shell")]
        d.write("commands.conf", f"queues: {json.dumps(queues)}\ncommands: {json.dumps(commands)}")
        d.write("schedules.yaml", "schedules: [{id: s, task: shell, every: 1h, overlap: allow}]")
        d.serve("--commands", "commands.conf", "--schedules", "schedules.yaml")
        d.python("mistakes.py")

        enqueue = ("runs", "enqueue", "shell", "--in", "1h")
        d.query(*enqueue, "--queue", "emails")  # declared, so it is no typo
        d.query(*enqueue, "--queue", "emal", "--expire-after", "1m")
        d.query(*enqueue, "--unique", "k", "--tenant", "a")
        assert d.cli(*enqueue, "--unique", "k", "--tenant", "b").returncode != 0

        d.query("health", "--strict")
        d.query("lint", "--strict", "commands.conf", "schedules.yaml")

    warnings = effect_warnings(tmp_path)
    assert len(warnings) == 6, warnings
    assert sum("python" in line for line in warnings) == 3, warnings
