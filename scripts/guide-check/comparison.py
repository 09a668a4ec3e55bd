"""Runs a setup with and without an upgrade, and compares what its user sees."""

import os
import re
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from deployment import Deployment

Setup = Callable[[Deployment], None]

# Times, ports and the IDs of runs, nodes and incidents differ between any two deployments.
GENERATED = re.compile(
    r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|node-[0-9a-f]{8}|[A-Z2-7]{26}"
    r"|\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)|127\.0\.0\.1:\d+"
)

# Only the types of these fields are compared.
UNSTABLE = {"applied", "fence", "level", "worker"}

# A log line, in text or JSON, with a warning of docs/reference/warnings.md.
EFFECT = re.compile(r'\brule=effect\b|"rule": ?"effect"')


def effect_warnings(directory: Path) -> list[str]:
    """Returns the warnings about unintended effects of a deployment and its neighbors."""
    logs = [path.read_text(errors="replace") for path in directory.rglob("log") if path.is_file()]
    return [line for log in logs for line in log.splitlines() if EFFECT.search(line)]


def differences(old: Any, new: Any, path: str = "") -> Iterator[str]:
    """Yields what a reader of the JSON value `old` would miss in `new`, which may add fields."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key not in new:
                yield f"{path}/{key}: removed"
            elif key not in UNSTABLE or type(value) is not type(new[key]):
                yield from differences(value, new[key], f"{path}/{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for i, value in enumerate(old):
            yield from differences(value, new[i], f"{path}/{i}")
    elif GENERATED.sub("*", repr(old)) != GENERATED.sub("*", repr(new)):
        yield f"{path}: was {old!r}, is {new!r}"


def taught(since: str, broken_in: str = "") -> Callable[[Setup], Callable[[str, Path], None]]:
    """Turns a setup into a test of the upgrade from each release in which it works."""
    releases = [
        r for r in os.environ["GUIDE_RELEASES"].split() if r != broken_in and _contains(r, since)
    ]

    def decorate(setup: Setup) -> Callable[[str, Path], None]:
        @pytest.mark.parametrize("release", releases)
        def test(release: str, tmp_path: Path) -> None:
            _compare(setup, release, tmp_path)

        return test

    return decorate


def _contains(release: str, commit: str) -> bool:
    return not subprocess.check_output(["git", "rev-list", "-1", f"{release}..{commit}"])


def _compare(setup: Setup, release: str, directory: Path) -> None:
    builds = Path(os.environ["GUIDE_BUILDS"])

    def observe(name: str, successor: str) -> dict[str, Any]:
        with Deployment(directory / name, builds / release, builds / successor) as deployment:
            setup(deployment)
            return deployment.seen

    with ThreadPoolExecutor() as pool:
        control = pool.submit(observe, "control", release)
        upgraded = pool.submit(observe, "upgraded", os.environ["GUIDE_CANDIDATE"])
    if control.exception():
        raise RuntimeError(f"the setup fails on {release} itself") from control.exception()

    assert control.result(), "the setup observed nothing"
    changes = list(differences(control.result(), upgraded.result()))
    assert not changes, "\n".join(changes)
    warnings = effect_warnings(directory / "upgraded")
    assert not warnings, "\n".join(warnings)
