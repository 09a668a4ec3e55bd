"""Finds the annotations for which JSON does not identify the value that was sent."""

from __future__ import annotations

import enum
import itertools
from collections.abc import Iterable, Iterator
from typing import Any

from . import _pydantic
from ._annotations import ShapeBuilder
from ._shapes import (
    ANY,
    Array,
    Choice,
    Dictionary,
    Model,
    Reading,
    Record,
    Scalar,
    Shape,
    Text,
    TypedDictionary,
    Union,
)


class _Overlap(enum.IntEnum):
    """What two types make of the JSON values that both write."""

    NONE = 0
    EQUAL = 1  # such as the empty list of list[int] and list[str]
    FORM = 2  # the same data in another form, such as a UUID and a str
    UNDECIDED = 3  # like CLASS, but their own checks may tell them apart
    CLASS = 4  # instances of different classes of the program


def check(built: ShapeBuilder) -> Iterator[str]:
    """Raise TypeError if a union would confuse two classes, and yield other warnings.

    It also sets each union's undecided pairs.
    """
    for union in built.unions:
        pairs = {pair: _Comparison().of(*pair) for pair in itertools.combinations(union.members, 2)}
        union.undecided = [pair for pair in pairs if pairs[pair] is _Overlap.UNDECIDED]
        overlap = max(pairs.values(), default=_Overlap.NONE)
        problem = f"members of {union.name} can have the same JSON"
        if overlap is _Overlap.CLASS and not union.in_model:
            raise TypeError(f'{problem}; give each a field such as kind: Literal["a"] = "a"')
        if overlap >= _Overlap.FORM:
            yield f"{problem}, so one may be read as another; enqueue with input_type to check"


class _Comparison:
    """Compares two shapes, which may be recursive."""

    def __init__(self) -> None:
        self._known: dict[tuple[Shape, Shape], _Overlap] = {}

    def of(self, a: Shape, b: Shape) -> _Overlap:
        if a is b:
            return _Overlap.EQUAL
        if (a, b) not in self._known:
            self._known[a, b] = _Overlap.NONE  # a JSON value cannot contain itself
            self._known[a, b] = self._compare(a, b)
        return self._known[a, b]

    def _compare(self, a: Shape, b: Shape) -> _Overlap:
        match a, b:
            case (Union() as union, other) | (other, Union() as union):
                return max(self.of(member, other) for member in union.members)
            case (Model(root=Shape() as root), other) | (other, Model(root=Shape() as root)):
                return self.of(root, other) and _Overlap.FORM
            case (Choice() as choice, other) | (other, Choice() as choice):
                pairs = zip(choice.values, choice.forms, strict=True)
                return max((_constant(v, form, other) for v, form in pairs), default=_Overlap.NONE)
            case _ if ANY in (a, b):
                return self._with_any(b if a is ANY else a)
            case Scalar(cls=first), Scalar(cls=second) if {first, second} == {int, float}:
                return _Overlap.EQUAL
            case (Text(), Scalar(cls=cls)) | (Scalar(cls=cls), Text()) if cls is str:
                return _Overlap.FORM
            case Array() as x, Array() as y:
                return self._arrays(x, y)
            case (Record() | Dictionary() as left, Record() | Dictionary() as right):
                return self._objects(left, right)
        return _Overlap.NONE

    def _with_any(self, shape: Shape) -> _Overlap:
        if isinstance(shape, Array):
            return self._arrays(shape, Array(list, [ANY]))
        if isinstance(shape, Record | Dictionary):
            return self._objects(shape, Dictionary(ANY))
        return _Overlap.EQUAL if isinstance(shape, Scalar) else _Overlap.FORM

    def _arrays(self, a: Array, b: Array) -> _Overlap:
        own = _Overlap.EQUAL if a.cls is b.cls else _Overlap.FORM
        if not a.fixed and not b.fixed:
            return max(own, self.of(a.items[0], b.items[0]))
        left, right = a.items_for(len(b.items)), b.items_for(len(a.items))
        if len(left) != len(right):
            return _Overlap.NONE
        return _all_of(own, map(self.of, left, right))

    def _objects(self, a: Record | Dictionary, b: Record | Dictionary) -> _Overlap:
        if isinstance(a, Dictionary) and isinstance(b, Dictionary):
            return max(_Overlap.EQUAL, self.of(a.item, b.item))

        def of_key(key: str) -> _Overlap:
            left, right = _field(a, key), _field(b, key)
            overlap = self.of(left, right) if left and right else _Overlap.NONE
            optional = all(key not in record.always_written for record in records)
            return max(overlap, _Overlap.EQUAL) if optional else overlap

        records = [shape for shape in (a, b) if isinstance(shape, Record)]
        keys = [key for record in records for key in (*record.fields, *record.always_written)]
        classes = {_runtime_class(a), _runtime_class(b)}
        different = _Overlap.FORM if dict in classes else _Overlap.CLASS
        overlap = _all_of(_Overlap.EQUAL if len(classes) == 1 else different, map(of_key, keys))
        if any(_is_fallback(_field(a, key), _field(b, key)) for key in keys):
            return min(overlap, _Overlap.FORM)
        if any(record.validates for record in records):
            return min(overlap, _Overlap.UNDECIDED)
        return overlap


def _is_fallback(first: Shape | None, second: Shape | None) -> bool:
    """Report whether a field is a tag in the first class, and takes any tag in the second."""
    return isinstance(first, Choice) and isinstance(second, Scalar)


def _all_of(own: _Overlap, parts: Iterable[_Overlap]) -> _Overlap:
    """Return the overlap of two containers, which requires that of all their parts."""
    for part in parts:
        if part is _Overlap.NONE:
            return part
        own = max(own, part)
    return own


def _constant(value: Any, form: Any, other: Shape) -> _Overlap:
    try:
        read = other.read(form, "", Reading(exact=True, in_union=True))
    except Exception:
        return _Overlap.NONE
    if read == value:
        return _Overlap.EQUAL
    both_enums = isinstance(read, enum.Enum) and isinstance(value, enum.Enum)
    return _Overlap.CLASS if both_enums else _Overlap.FORM


def _field(shape: Record | Dictionary, key: str) -> Shape | None:
    if isinstance(shape, Dictionary):
        return shape.item
    return shape.fields.get(key, ANY if key in shape.always_written else None)


def _runtime_class(shape: Record | Dictionary) -> Any:
    if isinstance(shape, Dictionary | TypedDictionary):
        return dict
    return _pydantic.origin(shape.cls)
