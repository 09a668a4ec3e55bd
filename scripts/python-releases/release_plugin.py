"""A pytest plugin for the tests of an earlier release."""

from collections.abc import Callable
from pathlib import Path

import pytest
import tomllib

from escapement import _payload, _types


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--release", required=True, help="the commit that the tests come from")


@pytest.hookimpl(tryfirst=True)  # before -k deselects any
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Requires each listed test to exist and to fail, so that the list cannot go stale."""
    changes = tomllib.loads(Path(__file__).with_name("expected_failures.toml").read_text())[
        "change"
    ]
    tests = {item.nodeid.removeprefix("tests/"): item for item in items}
    for change in changes:
        for name in change["tests"].get(config.getoption("release"), []):
            if name not in tests:
                raise pytest.UsageError(f"expected_failures.toml lists an unknown test: {name}")
            tests[name].add_marker(pytest.mark.xfail(reason=change["reason"], strict=True))


@pytest.fixture(autouse=True)
def private_reader(monkeypatch: pytest.MonkeyPatch) -> None:
    """Provides the private function through which 9bc8fd90 tests typed inputs."""

    def reader(annotation: object) -> Callable[[object, str], object]:
        shape = _types.shape_of(annotation)
        return lambda value, where: _types.read(shape, _payload.dumps(value), where)

    monkeypatch.setattr(_types, "reader", reader, raising=False)
