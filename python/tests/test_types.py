"""Typed inputs and results."""

from __future__ import annotations

import enum
import json
import pickle
from dataclasses import dataclass, field
from datetime import date, datetime, timezone
from typing import Literal
from uuid import UUID

import pydantic
import pytest

import escapement
from escapement import _payload, _types
from escapement import _pb as pb

ID = UUID(int=7)
NOON = datetime(2030, 1, 2, 12, 0, 0, 500000, timezone.utc)


class Size(enum.Enum):
    SMALL = "s"


@dataclass
class Order:
    id: UUID
    at: datetime | None = None
    parts: list[Order] = field(default_factory=list)


class Invoice(pydantic.BaseModel, strict=True):
    order_id: UUID = pydantic.Field(alias="OrderID")
    due: datetime


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (Order, Order(ID, NOON, [Order(ID)])),
        (Invoice, Invoice(OrderID=ID, due=NOON)),
        (dict[str, list[Invoice]], {"a": [Invoice(OrderID=ID, due=NOON)]}),
        (datetime, datetime(2030, 1, 2)),
        (tuple[date, Size, Literal["x"], float], (date(2030, 1, 2), Size.SMALL, "x", 1.5)),
        (tuple[UUID, ...], (ID, ID)),
        (UUID | str, ID),
        (str | UUID, str(ID)),
        (list[int] | None, None),
        (dict[str, int] | None, None),
    ],
)
def test_round_trip(annotation, value):
    assert _types.reader(annotation)(json.loads(_payload.dumps(value)), "input") == value


def test_reads_what_go_writes():
    read = _types.reader(Order)
    for at in ("2030-01-02T12:00:00.5Z", "2030-01-02T13:00:00.500000001+01:00"):
        assert read({"id": str(ID), "at": at, "parts": None, "new": 1}, "") == Order(ID, NOON)


@pytest.mark.parametrize(
    ("annotation", "value", "message"),
    [
        (Order, "secret", "input must be an object, got a string"),
        (Order, {}, "input.id is missing"),
        (
            Order,
            {"id": str(ID), "parts": [{"id": "secret"}]},
            r"input.parts\[0\].id must be a UUID",
        ),
        (Invoice, {"OrderID": str(ID), "due": "secret"}, "input.due: "),
        (int, True, "must be an integer, got a boolean"),
        (Size, "secret", "must be one of"),
        (tuple[int, int], [1], "must have 2 items"),
    ],
)
def test_mismatch_names_the_field_but_not_the_value(annotation, value, message):
    with pytest.raises(ValueError, match=message) as error:
        _types.reader(annotation)(value, "input")
    assert "secret" not in str(error.value)


def ship(order: Order) -> Undefined:  # noqa: F821
    return Order(order.id, NOON)


async def ship_async(order: Order):
    return ship(order)


@pytest.mark.parametrize("handler", [ship, ship_async])
def test_typed_handler(node, serve, handler):
    serve(pickle.loads(pickle.dumps(_types.bind("task", handler, True))))
    stream = node.next("Work")
    stream.assign(1, input=_payload.dumps({"id": ID}))
    want = {"id": str(ID), "at": "2030-01-02T12:00:00.500000+00:00", "parts": []}
    assert json.loads(node.report().result) == want

    stream.assign(2, input=b"{}")
    report = node.report()
    assert report.outcome == pb.Report.UNREADABLE
    assert "input.id is missing" in report.error


def test_annotation_alone_converts_nothing(node, serve, caplog):
    def handler(order: Order):
        return order["id"]

    serve(handler)
    node.next("Work").assign(1, input=b'{"id":5}')
    assert node.report().result == b"5"
    assert "typed=True" in caplog.text


def test_unsupported_annotation_is_rejected_at_registration():
    def of_set(_: list[set[int]]): ...
    def of_unknown(_: Undefined): ...  # noqa: F821

    register = escapement.Worker("127.0.0.1:1").task("task", typed=True)
    for handler, message in [(of_set, "set"), (of_unknown, "Undefined"), (lambda _: 1, "no annot")]:
        with pytest.raises(TypeError, match=message):
            register(handler)
