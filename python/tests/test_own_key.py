"""A handler that enqueues under the unique key of its own run."""

from typing import Any
from uuid import UUID

import pytest

import escapement
from escapement.testing import FakeExecution

OWN, OTHER = UUID(int=1), UUID(int=2)


@pytest.mark.parametrize(("holder", "warnings"), [(OWN, 2), (OTHER, 0)])
def test_duplicate_of_the_calling_run_is_logged(node: Any, holder: UUID, warnings: int) -> None:
    node.holders["acme"] = holder.bytes
    with escapement.Client(node.address) as client, FakeExecution(run_id=str(OWN)) as run:
        with pytest.raises(escapement.DuplicateError):
            client.enqueue("poll", unique="acme")
        client.enqueue_many("poll", [1, 2], unique=["zeta", "acme"])
    assert sum("holds the unique key" in line for line in run.logs) == warnings
