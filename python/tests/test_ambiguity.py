"""Unions whose classes have the same JSON."""

import enum
from dataclasses import dataclass, make_dataclass
from typing import Annotated, Generic, Literal, TypedDict, TypeVar

import pydantic
import pytest
from typing_extensions import TypeAliasType

import escapement
from escapement.testing import run_task

T = TypeVar("T")


def record(name, *extra):
    return make_dataclass(name, [("door", int), *extra])


def model(annotation, default=...):
    return pydantic.create_model("Model", item=(annotation, default))


@dataclass
class Box(Generic[T]):
    item: T


Lock, Unlock = record("Lock"), record("Unlock")
Open = record("Open", ("kind", Literal["open"], "open"))
Shut = record("Shut", ("kind", Literal["shut"], "shut"))
DOOR = {"door": 1}


class Entry(TypedDict):
    item: Lock | Unlock


def receive(annotation, value):
    worker = escapement.Worker("127.0.0.1:1")

    @worker.task("task", typed=True)
    def handler(value: annotation):
        return repr(value)

    return run_task(worker, "task", value)


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (Lock | Unlock, DOOR),
        (Lock | Unlock | None, {"door": 1, "new": 2}),
        (Lock | Unlock | dict, DOOR),
        (Lock | Unlock, record("Other")(1)),
        (TypeAliasType("Either", Lock | Unlock) | dict, DOOR),
        (TypeAliasType("Some", Lock | int) | Unlock, DOOR),
        (list[Lock | Unlock], (DOOR,)),
        (list[Lock] | list[Unlock], [DOOR]),
        (dict[str, Lock] | dict[str, Unlock], {"a": DOOR}),
        (Box[Lock] | Box[Unlock], {"item": DOOR}),
        (Entry, {"item": DOOR}),
        (model(int) | model(int), {"item": 1}),
        (model(Lock | Unlock), {"item": DOOR}),
        (model(Lock | Unlock, pydantic.Field(validation_alias="it")), {"it": DOOR}),
        (model(model(dict[int, Lock | Unlock])), {"item": {"item": {"1": DOOR}}}),
        (pydantic.RootModel[Lock | Unlock], DOOR),
        (enum.Enum("Floor", "GROUND") | enum.Enum("Wing", "EAST"), 1),
    ],
)
def test_tie_is_announced_and_refused(annotation, value, caplog):
    with pytest.raises(ValueError, match=r"fits \w+ and \w+ equally"):
        receive(annotation, value)
    assert "task 'task' cannot decode" in caplog.text


def test_omitted_literal_selects_nothing():
    with pytest.raises(ValueError, match="fits Open and Shut equally"):
        receive(Open | Shut, DOOR)


ByDoor = Annotated[
    Annotated[Lock, pydantic.Tag("0")] | Annotated[Unlock, pydantic.Tag("1")],
    pydantic.Discriminator(lambda value: str(value["door"])),
]


class Validated(pydantic.BaseModel):
    item: Lock | Unlock

    @pydantic.field_validator("item", mode="before")
    @classmethod
    def choose(cls, value):
        return Unlock(**value)


@pytest.mark.parametrize(
    ("annotation", "value", "want"),
    [
        (Open | Shut, {"door": 1, "kind": "shut"}, "Shut"),
        (model(Open | Shut), {"item": {"door": 1, "kind": "shut"}}, "Shut"),
        (Open | record("Other", ("kind", str)), {"door": 1, "kind": "open"}, "Open"),
        (Lock | Open, DOOR, "Lock"),
        (Lock | Open, {"door": 1, "new": 2}, "Lock"),
        (Lock | make_dataclass("Named", [("door", str)]), {"door": "a"}, "Named"),
        (Lock | list[Unlock], [DOOR], "Unlock"),
        (model(ByDoor), {"item": DOOR}, "Unlock"),
        (model(list[ByDoor]), {"item": [DOOR]}, "Unlock"),
        (model(Lock | Unlock, pydantic.Field(union_mode="left_to_right")), {"item": DOOR}, "Lock"),
        (Validated, {"item": DOOR}, "Unlock"),
    ],
)
def test_distinguishable_classes_are_read(annotation, value, want, caplog):
    assert f"{want}(" in receive(annotation, value)
    assert "cannot decode" not in caplog.text
