"""Typed inputs and results."""

from __future__ import annotations

import collections
import contextlib
import enum
import functools
import json
import pickle
import sys
import textwrap
import types
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, make_dataclass
from datetime import date, datetime, timezone
from decimal import Decimal
from typing import Any, Generic, Literal, TypedDict, TypeVar
from uuid import UUID, uuid4

import grpc
import pydantic
import pytest

import escapement
from escapement import _payload, _pydantic, _trailer, _types
from escapement import _pb as pb
from escapement.testing import run_task

T = TypeVar("T")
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
    assert send(annotation, value) == send_untagged(annotation, value) == value


def test_reads_what_go_writes():
    for at in ("2030-01-02T12:00:00.5Z", "2030-01-02T13:00:00.500000001+01:00"):
        value = {"id": str(ID), "at": at, "parts": None, "new": 1}
        assert send_untagged(Order, value) == Order(ID, NOON)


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
        send(annotation, value)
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
    return _types.read(_types.shape_of(annotation), _payload.dumps_input(value), "input")


def send_untagged(annotation, value):
    """Send as Go, the command line and earlier releases do."""
    return _types.read(_types.shape_of(annotation), _payload.dumps(value), "input")


@pytest.mark.parametrize(("short", "long"), [(Pause, TimedPause), (PauseModel, TimedPauseModel)])
def test_union_keeps_every_known_field(short, long):
    for union in (short | long, long | short):
        for value in (short(job=1), long(job=1, seconds=5)):
            assert send(union, value) == send_untagged(union, value) == value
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
    ("annotation", "value", "want", "warnings"),
    [
        (datetime | str, "2030-01-02T12:00:00.5Z", NOON, 1),
        (UUID | str | None, ID.hex, ID.hex, 0),
        (Pause | dict[str, int], {"job": 1}, Pause(1), 1),
        (dict[str, int] | Pause, {"job": 1}, {"job": 1}, 0),
        (Order | dict, {"id": str(ID)}, Order(ID), 1),
        (Pause | dict, {"job": 1, "new": 2}, {"job": 1, "new": 2}, 0),
        (Size | str, "s", Size.SMALL, 1),
        (enum.Flag("Access", "READ WRITE") | int, 3, 3, 0),
    ],
)
def test_untagged_value_is_the_first_member_that_fits(annotation, value, want, warnings, caplog):
    _types._cached_shape.cache_clear()
    for _ in range(2):
        assert send(annotation, value) == want
    assert len(caplog.records) == warnings


def define(module, name, *fields, bases=()):
    cls = make_dataclass(name, fields, bases=bases)
    cls.__module__ = module
    return cls


class Price(pydantic.BaseModel, frozen=True):
    amount: Decimal | str = ""
    action: Pause | Resume | None = None
    ids: set[UUID | str] = set()


class Page(pydantic.BaseModel, Generic[T]):
    item: T


Reference = pydantic.RootModel[UUID | str]
Side = enum.Enum("Side", {"SOUTH": "s"})
Event1, Event2 = define("v1", "Event"), define("v2", "Event")
Urgent = define("jobs", "Urgent", bases=(Pause,))
Shirt = define("shop", "Shirt", ("id", UUID), ("size", Size | str))
NamedPause = define("jobs", "NamedPause", ("job", str))
OtherSize = enum.Enum("Size", {"SMALL": "s"}, module="client")


@pytest.mark.parametrize(
    ("annotation", "values"),
    [
        (UUID | str, [ID, str(ID)]),
        (str | UUID, [ID, str(ID)]),
        (Pause | Resume | dict, [Pause(1), Resume(1), {"job": 1}]),
        (list[int] | tuple[int, ...], [[1], (1,)]),
        (Size | Side | str, [Size.SMALL, Side.SOUTH, "s"]),
        (Pause, [Pause(1), Urgent(1)]),
        (Event1 | Event2, [Event1(), Event2()]),
        (Price, [Price(amount="1"), Price(amount=Decimal(1), action=Resume(1))]),
        (Page[str] | Page[UUID], [Page(item=ID), Page[str](item=str(ID))]),
        (Reference, [Reference(ID), Reference(str(ID))]),
    ],
)
def test_tag_selects_among_values_with_the_same_json(annotation, values, caplog):
    for value in values:
        assert send(tuple[annotation], (value,)) == (value,)
        assert json.loads(_payload.dumps_input(value)) == json.loads(_payload.dumps(value))
    assert not caplog.records


@pytest.mark.parametrize(
    ("annotation", "value", "want"),
    [
        (Order, {"id": str(ID)}, Order(ID)),
        (Pause, Resume(1), Pause(1)),
        (Pause | Resume, define("client", "Resume", "job", "new")(1, 2), Resume(1)),
        (TimedPause | Pause, define("old", "TimedPause", "job")(1), Pause(1)),
        (Page[Order], Page(item=define("old", "Order", "id")(ID)), Page(item=Order(ID))),
        (Shirt, {"id": ID, "size": "s"}, Shirt(ID, Size.SMALL)),
        (Shirt, define("client", "Top", "id", "size")(ID, "s"), Shirt(ID, Size.SMALL)),
        (TimedPause | Pause, define("client", "Pause", "job", "seconds")(1, 2), TimedPause(1, 2)),
        (Pause | NamedPause, define("client", "Pause", "job")("a"), NamedPause("a")),
        (Page[set[Size | int]], Page(item={OtherSize.SMALL}), Page(item={Size.SMALL})),
        (list[str], (ID,), [str(ID)]),
        (dict[str, Any], {"a": (Pause(1),)}, {"a": [{"job": 1}]}),
    ],
)
def test_type_outside_the_annotation_is_converted(annotation, value, want):
    assert send(annotation, value) == want


@pytest.mark.parametrize("annotation", [Pause, Pause | dict, Resume | Pause | None])
@pytest.mark.parametrize("name", ["Unknown", "Pause"])
def test_unknown_subclass_is_its_base(annotation, name, caplog):
    _types._cached_shape.cache_clear()
    base = define(__name__, "Pause", "job")  # as another process defines it
    for _ in range(2):
        assert send(annotation, define("client", name, bases=(base,))(1)) == Pause(1)
    assert len(caplog.records) == 1

    urgent = define("jobs", "Urgent", bases=(base,))
    assert send(annotation, define("client", name, bases=(urgent,))(1)) == Urgent(1)
    extended = define("client", name, "seconds", bases=(base,))(1, 2)
    assert send(annotation, extended) == send(TimedPause | annotation, extended) == Pause(1)


def test_unknown_subclass_of_a_model():
    base = pydantic.create_model("PauseModel", job=(int, ...))
    assert send(PauseModel, pydantic.create_model("Own", __base__=base)(job=1)) == PauseModel(job=1)
    extended = pydantic.create_model("Own", __base__=base, cents=(int, 5))
    assert send(PauseModel, extended(job=1)) == PauseModel(job=1)


def test_subclass_in_a_models_field_is_its_base(caplog):
    class Signed(Debit):
        pin: pydantic.SecretStr

    entry = pydantic.create_model("Entry", lines=(list[Credit | Debit], ...))
    assert send(entry, entry(lines=[Signed(cents=0, pin="1")])) == entry(lines=[Debit(cents=0)])
    assert "Entry.lines[...] is sent as a Debit" in caplog.text


def test_subclass_with_its_own_constructor_is_its_base():
    class PauseFirst(Pause):
        def __init__(self):
            super().__init__(1)

    assert send(Pause, PauseFirst()) == Pause(1)


def test_dict_in_a_model_keeps_its_keys():
    value = Page[Renamed | dict[str, Any]](item={"Cents": "many", "parts": None})
    assert send(type(value), value) == value


def test_alias_of_another_member_does_not_reset_a_field():
    total = define("app", "Total", ("due", date), ("Cents", int, 0), ("parts", None, None))
    model = pydantic.create_model("Bill", total=(total | Renamed, ...))
    value = model(total=total(NOON.date(), 5))
    assert send(model, value) == send_untagged(model, value) == value


def test_typed_dict_does_not_hide_an_invalid_model():
    class Entry(TypedDict):
        debit: Debit

    with pytest.raises(ValueError, match="cents"):
        send(Entry, {"debit": Debit.model_construct(cents=5)})


def test_union_that_only_pydantic_reads_is_checked():
    with pytest.raises(ValueError, match="ids is ambiguous"):
        send(Price, Price(ids={ID, str(UUID(int=8))}))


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

    assert send(Parcel, Claimed(None, ID)) == Claimed(None, ID)


@pytest.mark.parametrize("annotation", [Pause, PauseModel])
def test_unknown_keys_are_reported_once(annotation, caplog):
    def handler(_): ...

    handler.__annotations__["_"] = annotation
    bound = _types.bind("task", handler, True)
    for extra, warnings in [({}, 0), ({"new": 1}, 1), ({"new": 2}, 1)]:
        assert _types.argument(bound, _payload.dumps({"job": 1, **extra})) == annotation(job=1)
        assert len(caplog.records) == warnings


class Credit(pydantic.BaseModel):
    cents: pydantic.NonNegativeInt


class Debit(pydantic.BaseModel):
    cents: pydantic.NonPositiveInt


def test_validators_tell_untagged_classes_apart():
    for value in (Credit(cents=5), Debit(cents=-5)):
        assert send_untagged(Credit | Debit, value) == value
    assert send(Credit | Debit, Debit(cents=0)) == Debit(cents=0)
    with pytest.raises(ValueError, match="cents"):
        send(Credit | Debit, Debit.model_construct(cents=5))


@dataclass
class OtherOperation:
    left: int
    kind: str


def test_union_may_have_a_fallback():
    for value in (Add(1), OtherOperation(1, "square")):
        assert send_untagged(Add | OtherOperation, value) == value
        assert send(OtherOperation | Add, value) == value


class Request(pydantic.BaseModel):
    pause: PauseModel | None = None
    password: pydantic.SecretStr | None = None
    local: UUID = pydantic.Field(default_factory=uuid4, exclude=True)
    extra: dict[str, Any] = {}


@pytest.mark.parametrize("pause", [None, TimedPauseModel(job=1, seconds=5)])
def test_model_that_loses_data_is_not_enqueued(node, pause):
    with escapement.Client(node.address) as client:
        with pytest.raises(ValueError, match=r"Request\.password would not") as error:
            client.enqueue("task", [Request(pause=pause, password="hunter2")])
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


def test_result_that_loses_data_fails_only_a_typed_reader():
    result = _payload.dumps_result(Request(password="hunter2"))
    assert "password" in _types.read(_types.shape_of(Any), result, "result")
    with pytest.raises(ValueError, match=r"Request\.password"):
        _types.read(_types.shape_of(Request), result, "result")


class Reverse:
    def encode(self, data):
        return data[::-1]

    decode = encode


def echo(value: Pause | Resume):
    return value


@pytest.mark.parametrize("codec", [None, Reverse()])
def test_tags_reach_the_handler_and_the_caller(node, serve, codec):
    serve(_types.bind("task", echo, True), codec=codec)
    with escapement.Client(node.address, codec=codec) as client:
        client.enqueue("task", Resume(1))
        node.next("Work").assign(1, input=node.next("Enqueue").runs[0].input)
        result = node.report().result
        assert bool(_trailer.of(result)) == (codec is None)

        run = b'{"id":"1","task":"task","state":"succeeded","result":%b}' % _trailer.strip(result)
        node.runs[ID.bytes] = run + _trailer.of(result)
        assert client.wait(str(ID), result_type=Pause | Resume) == Resume(1)
        assert client.wait(str(ID)) == client.get(str(ID)).result == {"job": 1}


def test_tags_do_not_lower_the_size_limit(node, serve):
    too_large = (grpc.StatusCode.INVALID_ARGUMENT, "payload_too_large")
    with escapement.Client(node.address) as client:
        node.faults["Enqueue"].append(too_large)
        client.enqueue("task", ("x" * 996,))
        node.faults["Enqueue"].append(too_large)
        with pytest.raises(escapement.Error):  # it has no tag, so it is sent only once
            client.enqueue("task", "x" * 999)
    first, second = (node.next("Enqueue").runs[0] for _ in range(2))
    assert (second.id, len(second.input)) == (first.id, 1000)

    serve(lambda value: tuple(value))
    node.next("Work").assign(1, input=second.input)
    assert node.report().result == second.input


@pytest.mark.parametrize("value", [None, 1, str(ID), {"a": [1.5, {}]}, collections.Counter("a")])
def test_plain_json_has_no_trailer(value):
    want = json.dumps(value, separators=(",", ":")).encode()
    assert _payload.dumps_input(value) == _payload.dumps_result(value) == want


def test_failure_to_tag_does_not_fail_a_result(caplog):
    class Row(dict):
        def values(self):
            raise NotImplementedError

    assert _payload.dumps_result(Row(a=1)) == b'{"a":1}'
    assert "without its type tag" in caplog.text


def test_unreadable_tag_is_ignored(caplog):
    whole = _trailer.encode(["app.Resume"])
    contents = [{}, [1], [["a"]], ["a", [], 1], ["a", {"job": 1}], ["a" * 20_000]]
    trailers = [_trailer.encode(content) for content in (*contents, ["a", "b" * (8 << 20)])]
    trailers += [whole[:end] + whole[-4:] for end in range(len(whole) - 4)]
    for trailer in trailers:
        assert _payload.tag_of(b"{}" + trailer) is None
    assert len(caplog.records) == len(trailers)


def test_worker_restores_the_tag_of_its_schedule(node):
    worker = escapement.Worker(node.address, app="shop")
    worker.task("task", typed=True)(echo)
    worker.schedule("resume", "task", Resume(1), every=60)
    with ThreadPoolExecutor() as threads, contextlib.ExitStack() as cleanup:
        threads.submit(worker.run)
        cleanup.callback(worker.stop)
        stream = node.next("Work")
        for fence, origin in enumerate(["schedule", "input_schedule"], start=1):
            stream.assign(fence, input=b'{"job":1}', **{origin: "resume"})
            assert node.report().result == _payload.dumps_result(Resume(1))

        stream.assign(3, schedule="resume", input=b'{"job":2}')  # an operator's edit
        stream.assign(4, input=b'{"job":1}')
        assert node.report().outcome == node.report().outcome == pb.Report.UNREADABLE


def test_stored_tags_stay_readable():
    stored = bytes.fromhex(
        "789c8b562a292dc84955d289564a2c28d00b4a2d2ecd4d558a057243433d5dc00c90784051663250"
        "51b552626e7e695e899255b4524a6a72666e628e9e0b84568aad8d8d0500eb3419f6"
    )
    digits = bytes(b" \t\n\r"[byte >> shift & 3] for byte in stored for shift in (6, 4, 2, 0))
    data = _payload.dumps([{"job": 1}, str(ID), {"amount": "1"}])
    shape = _types.shape_of(list | tuple[Pause | Resume, str | UUID, Price])
    want = (Resume(1), ID, Price(amount=Decimal(1)))
    assert _types.read(shape, data + digits + b"\r\t\r\t", "input") == want
    for other in (b"\n", digits, digits[1:] + b"\r\t\r\t"):
        assert _types.read(shape, data + other, "input") == json.loads(data)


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
