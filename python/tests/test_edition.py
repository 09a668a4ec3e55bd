"""The edition of a worker."""

import concurrent.futures
from datetime import timedelta
from typing import Any

import pytest

import escapement


@pytest.mark.parametrize("year", [0, 2026, "2027", 2027.0])
def test_unknown_edition_is_refused(node: Any, year: Any) -> None:
    with pytest.raises(ValueError, match=r"edition must be one of \[2027\]"):
        escapement.Worker(node.address, edition=year)


@pytest.mark.parametrize("options", [{}, {"attempts": 3}, {"total_timeout": None}, {"timeout": 0}])
def test_only_the_edition_requires_a_timeout(node: Any, options: dict[str, Any]) -> None:
    escapement.Worker(node.address).task("resize", **options)(lambda value: value)
    with pytest.raises(ValueError, match=r"task 'resize' has no timeout.*timeout=None"):
        escapement.Worker(node.address, edition=2027).task("resize", **options)


@pytest.mark.parametrize(
    ("edition", "options"),
    [
        (None, {}),
        (2027, {"timeout": 5}),
        (2027, {"timeout": None}),
        (2027, {"heartbeat_timeout": timedelta(minutes=1)}),
        (2027, {"total_timeout": 60}),
    ],
)
def test_worker_reports_its_edition(
    node: Any, edition: int | None, options: dict[str, Any]
) -> None:
    worker = escapement.Worker(node.address, edition=edition)
    worker.task("resize", **options)(lambda value: value)
    with concurrent.futures.ThreadPoolExecutor() as threads:
        running = threads.submit(worker.run)
        try:
            assert node.next("Open").edition == (edition or 0)
        finally:
            worker.stop()
        running.result()
