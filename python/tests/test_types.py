"""Typed inputs and results."""

from __future__ import annotations

import enum
import functools
import json
import pickle
import sys
import textwrap
import types
from dataclasses import dataclass, field
from datetime import date, datetime, timezone
from typing import Any, Literal, TypedDict
from uuid import UUID, uuid4

import pydantic
import pytest

import escapement
from escapement import _payload, _pydantic, _types
from escapement import _pb as pb
from escapement.testing import run_task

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


@dataclass
class Pause:
    job: int


@dataclass
class TimedPause:
    job: int
    seconds: int

    def __post_init__(self):
        if self.seconds < 0:
            raise ValueError("seconds must not be negative")


@dataclass
class Resume:
    job: int


class PauseModel(pydantic.BaseModel):
    job: int


class TimedPauseModel(PauseModel):
    seconds: pydantic.NonNegativeInt


def send(annotation, value):
    return _types.reader(annotation)(json.loads(_payload.dumps_input(value)), "input")


@pytest.mark.parametrize(("short", "long"), [(Pause, TimedPause), (PauseModel, TimedPauseModel)])
def test_union_keeps_every_known_field(short, long):
    for union in (short | long, long | short):
        for value in (short(job=1), long(job=1, seconds=5)):
            assert send(union, value) == value
        assert send(union, {"job": 1, "seconds": 5, "new": 0}) == long(job=1, seconds=5)
        assert send(union, {"job": 1, "seconds": None, "new": 0}) == short(job=1)
        for seconds in ("soon", -1):
            with pytest.raises(ValueError, match="seconds"):
                send(union, {"job": 1, "seconds": seconds})


@dataclass
class Ticket:
    id: UUID = field(init=False, default_factory=uuid4)


class Window(TypedDict):
    start: datetime
    tags: list[str]


class Renamed(pydantic.BaseModel):
    cents: int = pydantic.Field(0, serialization_alias="Cents")
    parts: list[Renamed] | None = pydantic.Field(None, validation_alias="Parts")


@dataclass
class Add:
    left: Add | Negate | int
    kind: Literal["add"] = "add"


@dataclass
class Negate:
    left: Add | Negate | int
    kind: Literal["negate"] = "negate"


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (datetime | date, date(2030, 1, 2)),
        (Ticket, Ticket()),
        (PauseModel, TimedPauseModel(job=1, seconds=5)),
        (Window, {"start": NOON, "tags": []}),
        (Window, {"start": "unchecked", "tags": None, "new": 1}),
        (Renamed, Renamed(cents=1, Parts=[Renamed(cents=2)])),
        (Add | Negate, functools.reduce(lambda left, _: Negate(left), range(50), Add(1))),
        (list[Pause] | list[TimedPause], [TimedPause(1, 2)]),
    ],
)
def test_arrives_unchanged_without_a_warning(annotation, value, caplog):
    assert send(annotation, value) == value
    assert not caplog.records


@pytest.mark.parametrize(
    "annotation",
    [Pause | Resume, list[Pause] | list[PauseModel], Size | enum.Enum("Side", {"SOUTH": "s"})],
)
def test_indistinguishable_classes_are_rejected(annotation):
    with pytest.raises(TypeError, match="same JSON"):
        _types.reader(annotation)


@pytest.mark.parametrize(
    ("annotation", "value", "want"),
    [
        (datetime | str, "2030-01-02T12:00:00.5Z", NOON),
        (UUID | str | None, ID.hex, ID.hex),
        (Pause | dict[str, int], {"job": 1}, Pause(1)),
    ],
)
def test_other_ambiguity_is_a_warning(annotation, value, want, caplog):
    _types._cached_shape.cache_clear()
    assert send(annotation, value) == want
    assert len(caplog.records) == 1


@dataclass
class Parcel:
    inner: Parcel | None


@dataclass
class Pallet:
    inner: Parcel
    count: int = 1


def test_subclass_keeps_its_fields():
    assert send(Parcel, Parcel(None)) == Parcel(None)

    @dataclass(slots=True)
    class Insured(Parcel):
        policy: UUID

    value = Insured(Parcel(Insured(None, ID)), ID)
    assert send(Parcel, value) == value
    assert send(Pause | Parcel, value) == value
    assert send(Pallet | Parcel, Parcel(value)) == Parcel(value)

    @dataclass
    class Claimed(Parcel):
        policy: UUID

    with pytest.raises(ValueError, match="Insured or Claimed"):
        send(Parcel, Claimed(None, ID))


@pytest.mark.parametrize("annotation", [Pause, PauseModel])
def test_unknown_keys_are_reported_once(annotation, caplog):
    def handler(_): ...

    handler.__annotations__["_"] = annotation
    bound = _types.bind("task", handler, True)
    for extra, warnings in [({}, 0), ({"new": 1}, 1), ({"new": 2}, 1)]:
        assert _types.argument(bound, {"job": 1, **extra}) == annotation(job=1)
        assert len(caplog.records) == warnings


class Credit(pydantic.BaseModel):
    cents: pydantic.NonNegativeInt


class Debit(pydantic.BaseModel):
    cents: pydantic.NonPositiveInt


def test_validators_must_tell_classes_apart():
    for value in (Credit(cents=5), Debit(cents=-5)):
        assert send(Credit | Debit, value) == value
    assert send(list[Credit] | list[Debit], []) == []
    with pytest.raises(ValueError, match="fits several members"):
        send(Credit | Debit, Debit(cents=0))


@dataclass
class OtherOperation:
    left: int
    kind: str


def test_tagged_union_may_end_in_a_fallback():
    for value in (Add(1), OtherOperation(1, "square")):
        assert send(Add | OtherOperation, value) == value
    with pytest.raises(TypeError, match="same JSON"):
        _types.reader(OtherOperation | Add)


class Request(pydantic.BaseModel):
    pause: PauseModel | None = None
    password: pydantic.SecretStr | None = None
    local: UUID = pydantic.Field(default_factory=uuid4, exclude=True)
    extra: dict[str, Any] = {}


@pytest.mark.parametrize(
    ("name", "value"),
    [("pause", TimedPauseModel(job=1, seconds=5)), ("password", "hunter2")],
)
def test_model_that_loses_data_is_not_enqueued(node, name, value):
    with escapement.Client(node.address) as client:
        with pytest.raises(ValueError, match=f"Request.{name} would not") as error:
            client.enqueue("task", [Request(**{name: value})])
        assert "hunter2" not in str(error.value)
        assert node.requests["Enqueue"].empty()
        client.enqueue("task", Request(extra={"at": NOON, "pair": (ID, Pause(1))}))


class Export(pydantic.BaseModel):
    token: pydantic.SecretStr | None = pydantic.Field(None, exclude=True)
    at: datetime

    @pydantic.field_serializer("at")
    def unix_seconds(self, at):
        return int(at.timestamp())


def test_model_may_omit_data_on_purpose(caplog):
    _pydantic._warn_once.cache_clear()
    assert send(Any, Export(token="hunter2", at=NOON)) == {"at": int(NOON.timestamp())}
    assert [message.split()[0] for message in caplog.messages] == ["Export.token", "Export.at"]


@pytest.mark.parametrize(
    ("annotation", "equal", "changed"),
    [
        (UUID | str, ID, str(ID)),
        (Pause | dict, {"other": 1}, {"job": 1}),
        (list[int] | tuple[int, ...], [1], (1,)),
        (dict[str, Any], {"a": 1}, {"a": {1: 2}}),
        (Pause, Pause(1), TimedPause(1, 5)),
        (Renamed, Renamed(), PauseModel(job=1)),
        (Export, Export(at=0), Export(at=0, token="hunter2")),
    ],
)
def test_input_type_rejects_only_values_that_change(node, annotation, equal, changed):
    with escapement.Client(node.address) as client:
        with pytest.raises(ValueError, match="would change"):
            client.enqueue_many("task", [equal, changed], input_type=annotation)
        assert node.requests["Enqueue"].empty()
        client.enqueue("task", equal, input_type=annotation)


def load(source, monkeypatch):
    """Execute a module that may use newer syntax, and return it."""
    module = types.ModuleType("handlers")
    monkeypatch.setitem(sys.modules, "handlers", module)
    module.worker, module.dataclass = escapement.Worker("127.0.0.1:1"), dataclass
    exec(compile(textwrap.dedent(source), "handlers", "exec", dont_inherit=True), vars(module))
    return module


@pytest.mark.skipif(sys.version_info < (3, 12), reason="needs the type statement")
@pytest.mark.parametrize("header", ["", "from __future__ import annotations"])
def test_type_statement_and_parameters(monkeypatch, header):
    source = f"""
        {header}
        from uuid import UUID

        type Tree[T] = T | list[Tree[T]]

        @dataclass
        class Page[T]:
            items: Tree[T]
            next: "Page[T] | None" = None

        @worker.task("task", typed=True)
        def handler(page: Page[UUID]):
            return repr(page)
    """
    module = load(source, monkeypatch)
    page = module.Page([ID, [ID]], module.Page(ID))
    assert run_task(module.worker, "task", page) == repr(page)


@pytest.mark.skipif(sys.version_info < (3, 14), reason="needs deferred annotations")
@pytest.mark.parametrize("typed", [None, False, True])
def test_deferred_annotations(monkeypatch, typed):
    source = f"""
        @dataclass
        class Link:
            next: Link | None

        @worker.task("task", typed={typed})
        def handler(link: Link, other: missing.Name | None = None) -> Undefined:
            return type(link).__name__

        @worker.task("plain")
        def plain(value: list[Undefined]): ...
    """
    worker = load(source, monkeypatch).worker
    assert run_task(worker, "task", {"next": {"next": None}}) == ("Link" if typed else "dict")
