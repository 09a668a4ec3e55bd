"""Values of generated types arrive unchanged or raise an error, as inputs and as results.

Plain JSON has no tag, so a union may convert it instead, with a warning. A model writes
a subclass in a field as its base.
"""

import collections.abc
import dataclasses
import enum
import itertools
import logging
import os
import typing
from datetime import date, datetime, timedelta, timezone
from typing import Annotated, Any, Generic, Literal, NamedTuple, TypeVar
from unittest import mock
from uuid import UUID

import hypothesis
import pydantic
import pytest
from hypothesis import strategies as st
from typing_extensions import TypeAliasType, TypedDict

import escapement
from escapement import _invoker, _payload, _pydantic, _shapes, _tags, _types
from escapement.testing import run_task

T = TypeVar("T")
NAMES = (f"Type{n}" for n in itertools.count())
SERIAL = itertools.count()  # a default that differs from the value that was sent
KEYS = st.sampled_from("abc")  # few, so that members of unions resemble each other


class Case(NamedTuple):
    annotation: Any
    values: st.SearchStrategy

    def __repr__(self):
        return repr(self.annotation)


@dataclasses.dataclass
class Box(Generic[T]):
    a: T


@dataclasses.dataclass
class Crate(Box[list[T]]):
    b: T


Color = enum.Enum("Color", {"RED": "a", "ONE": 1, "PAIR": (1, 2), "DAY": date(2030, 1, 2)})
Shade = enum.Enum("Shade", {"DARK": "a", "UNSET": None})
Access = enum.Flag("Access", "READ WRITE")
LOOKALIKES = ["a", "1", "2030-01-02", "20300102", "2030-01-02T00:00:00", str(UUID(int=1)), "0" * 32]
ZONES = st.sampled_from([None, timezone.utc, timezone(timedelta(minutes=-90))])

LEAVES = [
    Case(int, st.integers(0, 3) | st.integers()),
    Case(str, st.sampled_from(LOOKALIKES) | st.text('é"\\\0😀', max_size=3)),
    Case(float, st.floats(allow_nan=False, allow_infinity=False)),
    Case(bool, st.booleans()),
    Case(type(None), st.none()),
    Case(date, st.dates()),
    Case(datetime, st.datetimes(timezones=ZONES)),
    Case(UUID, st.uuids()),
    Case(Literal["a"], st.just("a")),
    Case(Literal["b", 1], st.sampled_from(["b", 1])),
    Case(Shade, st.sampled_from(Shade)),
    Case(Color, st.sampled_from(Color)),
    Case(Access, st.integers(0, 3).map(Access)),
    Case(Any, st.sampled_from([None, 1, [], {"a": 1}, *LOOKALIKES])),
]


def wrappers(case):
    item, values = case
    lists = st.lists(values, max_size=2)
    return st.sampled_from(
        [
            Case(list[item], lists),
            Case(collections.abc.Sequence[item], lists | lists.map(tuple)),
            Case(tuple[item, ...], lists.map(tuple)),
            Case(tuple[item, int], st.tuples(values, st.integers(0, 3))),
            Case(dict[str, item], st.dictionaries(KEYS, values)),
            Case(Annotated[item, "note"], values),
            Case(typing.NewType(next(NAMES), item), values),
            Case(TypeAliasType(next(NAMES), item), values),
            Case(TypeAliasType(next(NAMES), list[T], type_params=(T,))[item], lists),
            Case(Box[item], values.map(Box)),
            Case(Crate[item], st.builds(Crate, lists, values)),
        ]
    )


def union(cases):
    members = tuple(case.annotation for case in cases)
    return Case(typing.Union[members], st.one_of(case.values for case in cases))  # noqa: UP007


@st.composite
def records(draw, inner):
    fields = draw(st.dictionaries(KEYS, inner))
    hints = {key: case.annotation for key, case in fields.items()}
    values = st.fixed_dictionaries({key: case.values for key, case in fields.items()})
    options = {key: {} for key in fields}
    for key, case in fields.items():
        if draw(st.booleans()):
            options[key]["default_factory"] = itertools.repeat(draw(case.values)).__next__

    name, kind = next(NAMES), draw(st.sampled_from(["dataclass", "model", "dict"]))
    hypothesis.note(f"{name}: {kind} of {hints}")
    if kind == "dict":
        return Case(TypedDict(name, hints, total=draw(st.booleans())), values)
    extend = draw(st.booleans())
    if kind == "dataclass":
        specs = [(key, hints[key], dataclasses.field(**options[key])) for key in fields]
        cls = dataclasses.make_dataclass(name, specs, kw_only=True)
        added = [("z", int, dataclasses.field(default_factory=SERIAL.__next__))] if extend else []
        subclass = dataclasses.make_dataclass(next(NAMES), added, bases=(cls,))
        classes = st.sampled_from([cls, cls, subclass])
        return Case(cls, st.builds(lambda sent, arguments: sent(**arguments), classes, values))

    alias = draw(st.sampled_from(["title", "alias", "serialization_alias", "validation_alias"]))
    hypothesis.note(f"{name} has the {alias}")
    specs = {k: (hints[k], pydantic.Field(**options[k], **{alias: k.upper()})) for k in fields}
    model = pydantic.create_model(name, **specs)
    added = {"z": (int, pydantic.Field(default_factory=SERIAL.__next__))} if extend else {}
    subclass = pydantic.create_model(next(NAMES), __base__=model, **added)
    classes = st.sampled_from([model, model, subclass])
    return Case(model, st.builds(lambda sent, args: sent.model_construct(**args), classes, values))


def unions(members):
    return st.lists(members, min_size=2, max_size=3).map(union)


def cases(depth):
    if depth == 0:
        return st.sampled_from(LEAVES)
    inner = cases(depth - 1)
    return st.one_of(
        cases(0), inner.flatmap(wrappers), records(inner), unions(inner), unions(records(inner))
    )


@pytest.mark.filterwarnings("ignore:Pydantic serializer warnings")
@hypothesis.seed(int(os.environ.get("ESCAPEMENT_SEED", "1")))
@hypothesis.settings(
    max_examples=3000 if os.environ.get("ESCAPEMENT_THOROUGH") else 200,
    database=None,
    deadline=None,
    phases=[hypothesis.Phase.generate],  # shrinking takes minutes
    report_multiple_bugs=False,
    suppress_health_check=list(hypothesis.HealthCheck),
)
@hypothesis.given(st.integers(1, 3).flatmap(cases), st.data())
def test_round_trip(case, data):
    for value in data.draw(st.lists(case.values, min_size=3, max_size=3)):
        if _tags.is_plain(value):
            check_plain(case.annotation, value)
            check_tagged(tuple[case.annotation], (value,))
        else:
            check_tagged(case.annotation, value)


def check_plain(annotation, value):
    _types._cached_shape.cache_clear()  # a union warns only once
    with mock.patch.object(logging.getLogger("escapement"), "warning") as warning:
        try:
            received = _types.read(_types.shape_of(annotation), _payload.dumps(value), "input")
        except _shapes.Ambiguous:
            assert len(_types.shape_of(annotation).classes()) > 1
            return
    assert received == value or "fits several members" in str(warning.call_args)


def check_tagged(annotation, value):
    worker, received = escapement.Worker("127.0.0.1:1"), []

    @worker.task("task", typed=True)
    def handler(value: annotation):
        received.append(value)

    with mock.patch.object(_pydantic, "_warn_once") as warning:
        shape, result = _types.shape_of(annotation), _invoker.encode_result(value)
    if has_invalid_model(value):
        with pytest.raises((TypeError, ValueError)):
            run_task(worker, "task", value)
        with pytest.raises((TypeError, ValueError)):
            _types.read(shape, result, "result")
    elif any("without the fields" in str(call) for call in warning.call_args_list):
        assert "z=" in repr(value) or "Crate" in repr(value)  # subclasses with more fields
        run_task(worker, "task", value)
        assert _payload.loads(_payload.dumps(received[0])) == _payload.loads(result)
    else:
        run_task(worker, "task", value)
        assert received == [value]
        assert _types.read(shape, result, "result") == value


def has_invalid_model(value):
    """Report whether pydantic rejects its own JSON, as it does for Color.PAIR."""
    if isinstance(value, pydantic.BaseModel):
        try:
            _pydantic.validate(type(value), _pydantic.dump(value))
        except (TypeError, ValueError):  # a Flag of Python 3.10 raises TypeError
            return True
    if isinstance(value, pydantic.BaseModel) or dataclasses.is_dataclass(value):
        value = vars(value)
    items = list(value.values()) if isinstance(value, dict) else value
    return isinstance(items, list | tuple) and any(map(has_invalid_model, items))
