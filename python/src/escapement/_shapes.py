"""The JSON forms of types, and how each is read. _annotations selects them.

Errors never quote a value, because a codec does not encrypt them.
"""

from __future__ import annotations

import contextlib
import dataclasses
import enum
import itertools
import re
import typing
import uuid
from collections.abc import Callable, Iterable, Mapping
from datetime import date, datetime
from typing import Any

from . import _payload, _pydantic

_JSON_NAMES = {
    type(None): "null",
    bool: "a boolean",
    int: "an integer",
    float: "a number",
    str: "a string",
    list: "an array",
    dict: "an object",
}


class Mismatch(ValueError):
    """The JSON value does not fit its type at these paths."""

    def __init__(self, message: str, *paths: str) -> None:
        super().__init__(message)
        self.paths = paths


@dataclasses.dataclass
class Reading:
    """One pass over a JSON value."""

    exact: bool = False
    """Accept only the form in which this package writes a type."""
    subclasses: bool = True
    """A subclass may stand for the annotated class."""
    in_union: bool = False
    """Members are being compared, so a model's extra keys count as ignored."""
    ignored: list[str] = dataclasses.field(default_factory=list)
    """The paths of the unknown keys that had a value."""

    def tolerate(self, where: str) -> None:
        """Accept a form that only another producer writes, unless the pass is exact."""
        if self.exact:
            raise Mismatch(f"{where} has another form", where)


class Shape:
    """The JSON form of a type. This base class is that of Any."""

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        """Convert a JSON value, or raise ValueError. where locates it in errors."""
        return value


ANY = Shape()


@dataclasses.dataclass(eq=False)
class Scalar(Shape):
    cls: type

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        if self.cls is float and type(value) is int:  # Go writes 2.0 as 2
            return value
        return _expect(self.cls, value, where)


NULL = Scalar(type(None))


@dataclasses.dataclass(eq=False)
class Text(Shape):
    """A type that is written as a string that matches pattern."""

    parse: Callable[[str], Any]
    pattern: str
    description: str

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        try:
            parsed = self.parse(_expect(str, value, where))
        except ValueError:
            raise Mismatch(f"{where} must be {self.description}", where) from None
        if not re.fullmatch(self.pattern, value):
            reading.tolerate(where)
        return parsed


def _parse_datetime(text: str) -> datetime:
    """Also accept Go's "Z" and nanoseconds, which Python 3.10 does not."""
    text = re.sub(r"\.(\d+)", lambda digits: f".{digits[1]:0<6.6}", text)
    return datetime.fromisoformat(re.sub("Z$", "+00:00", text))


SIMPLE: dict[Any, Shape] = {
    Any: ANY,
    object: ANY,
    None: NULL,
    type(None): NULL,
    **{cls: Scalar(cls) for cls in (bool, int, float, str)},
    datetime: Text(_parse_datetime, r"\d{4}-\d\d-\d\d[T ].+", "an ISO 8601 time"),
    date: Text(date.fromisoformat, r"\d{4}-\d\d-\d\d", "an ISO 8601 date"),
    uuid.UUID: Text(uuid.UUID, r"\w{8}(-\w{4}){3}-\w{12}", "a UUID"),
}


class Choice(Shape):
    """An Enum or a Literal. forms holds the JSON value of each of its values."""

    def __init__(self, values: Iterable[Any]) -> None:
        self.values: list[Any] = []
        self.forms: list[Any] = []
        for value in values:
            with contextlib.suppress(TypeError, ValueError):  # it cannot be enqueued either
                self.forms.append(_payload.loads(_payload.dumps(value)))
                self.values.append(value)

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        for choice, form in zip(self.values, self.forms, strict=True):
            if form == value and isinstance(form, bool) == isinstance(value, bool):
                return choice
        if value not in self.forms:
            raise Mismatch(f"{where} must be one of {self.forms}", where)
        reading.tolerate(where)
        return self.values[self.forms.index(value)]


class Flags(Choice):
    """An enum.Flag, whose members can be combined."""

    def __init__(self, cls: type[enum.Flag]) -> None:
        super().__init__([*cls.__members__.values(), cls(0)])
        self.cls = cls

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        with contextlib.suppress(ValueError):
            if type(value) is int and self.cls(value).value == value:
                return self.cls(value)
        return super().read(value, where, reading)


@dataclasses.dataclass(eq=False)
class Array(Shape):
    """A list or tuple. Unless its length is fixed, its one item repeats."""

    cls: type
    items: list[Shape]
    fixed: bool = False

    def items_for(self, length: int) -> list[Shape]:
        return self.items if self.fixed else self.items * length

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        if value is None and not self.fixed:  # Go's nil slice
            reading.tolerate(where)
            return self.cls()
        items = self.items_for(len(_expect(list, value, where)))
        if len(value) != len(items):
            raise Mismatch(f"{where} must have {len(items)} items, got {len(value)}", where)
        return self.cls(s.read(value[i], f"{where}[{i}]", reading) for i, s in enumerate(items))


@dataclasses.dataclass(eq=False)
class Dictionary(Shape):
    item: Shape

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        if value is None:  # Go's nil map
            reading.tolerate(where)
            return {}
        items = _expect(dict, value, where).items()
        return {key: self.item.read(v, f"{where}[...]", reading) for key, v in items}


class Record(Shape):
    """A class with named fields. They are added later, because they may refer to it."""

    def __init__(self, cls: Any) -> None:
        self.cls = cls
        self.fields: dict[str, Shape] = {}
        self.always_written: set[str] = set()
        self.validates = False
        """The class may reject values that fit the types of its fields."""

    def set_fields(self, fields: Mapping[str, Shape]) -> None:
        """Put tags first, so that a union rejects a member before reading its other fields."""
        self.fields = dict(sorted(fields.items(), key=lambda f: not isinstance(f[1], Choice)))


class Extensible(Record):
    """A class for which a subclass may be sent. shape_of builds the subclass's shape."""

    def __init__(self, cls: Any, shape_of: Callable[[Any], Shape]) -> None:
        super().__init__(cls)
        self._shape_of = shape_of

    def has_more_keys(self, value: Any) -> bool:
        return isinstance(value, dict) and value.keys() > self.always_written

    def subclass_for(self, value: Any, where: str, reading: Reading) -> Shape | None:
        """Return the subclass whose added fields are exactly the unknown keys of value."""
        if not reading.subclasses or not self.has_more_keys(value):
            return None
        subclasses = _subclasses(typing.get_origin(self.cls) or self.cls, set(value))
        if not subclasses:
            return None

        shapes = []
        with contextlib.suppress(NameError, TypeError):  # it is not supported
            shapes = [self._shape_of(cls) for cls in subclasses if not _is_generic(cls)]
        if len(shapes) > 1:
            shapes = [shape for shape in shapes if _read_exactly(shape, value, where)]
        if len(shapes) != 1:
            names = " or ".join(cls.__name__ for cls in subclasses)
            raise Mismatch(f"{where} has the fields of {names}; name it in the annotation", where)
        return shapes[0]


def _subclasses(base: Any, keys: set[str]) -> list[Any]:
    """Return the nearest subclasses that write these keys."""
    found = {}  # by name, because dataclass(slots=True) leaves the original class behind
    for child in base.__subclasses__():
        if _pydantic.is_model(child):
            written = set(_pydantic.written_keys(child).values())
        else:
            written = {field.name for field in dataclasses.fields(child)}
        for cls in [child] if written == keys else _subclasses(child, keys):
            found[cls.__module__, cls.__qualname__] = cls
    return list(found.values())


def _is_generic(cls: Any) -> bool:
    return bool(getattr(cls, "__parameters__", ()))


class Dataclass(Extensible):
    def __init__(self, cls: Any, shape_of: Callable[[Any], Shape]) -> None:
        super().__init__(cls, shape_of)
        self._declared = {field.name: field for field in dataclasses.fields(cls)}
        self.always_written = set(self._declared)
        self.validates = hasattr(cls, "__post_init__")
        self._required = [
            field.name
            for field in self._declared.values()
            if field.init and field.default is field.default_factory is dataclasses.MISSING
        ]

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        subclass = self.subclass_for(value, where, reading)
        if subclass:
            return subclass.read(value, where, reading)

        if _expect(dict, value, where).keys() != self.always_written:
            reading.tolerate(where)  # so that a producer can add a field first
            unknown = value.keys() - self.always_written
            reading.ignored += [f"{where}.{key}" for key in unknown if value[key] is not None]
        for name in self._required:
            if name not in value:
                raise Mismatch(f"{where}.{name} is missing", f"{where}.{name}")

        arguments, attributes = {}, {}
        for name, shape in self.fields.items():
            if name not in value:
                continue
            if self._declared[name].init:
                arguments[name] = shape.read(value[name], f"{where}.{name}", reading)
                continue
            try:
                attributes[name] = shape.read(value[name], f"{where}.{name}", reading)
            except ValueError:  # the class computes it
                reading.tolerate(where)

        instance = self.cls(**arguments)
        for name, attribute in attributes.items():
            with contextlib.suppress(AttributeError):  # a read-only property
                object.__setattr__(instance, name, attribute)
        return instance


class TypedDictionary(Record):
    """A TypedDict. Values that fit their types are converted, and nothing is rejected."""

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        if not isinstance(value, dict):
            reading.tolerate(where)
            return value
        if not self.always_written <= value.keys() <= self.fields.keys():
            reading.tolerate(where)

        converted = dict(value)
        for name, shape in self.fields.items():
            if name not in value:
                continue
            mode = Reading(exact=True) if value[name] is None else reading  # null is not empty
            try:
                converted[name] = shape.read(value[name], f"{where}.{name}", mode)
            except ValueError:
                reading.tolerate(where)
        return converted


class Model(Extensible):
    """A model or dataclass of pydantic, which reads it. Only _ambiguity uses its fields."""

    root: Shape | None = None
    """Replaces the fields if the model is not written as an object of them."""

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        try:
            instance = _pydantic.validate(self.cls, value)
        except _pydantic.validation_error() as error:
            problems = [(".".join(map(str, (where, *e["loc"]))), e["msg"]) for e in error.errors()]
            message = "; ".join(f"{path}: {text}" for path, text in problems)
            raise Mismatch(message, *(path for path, _ in problems)) from None

        extra = getattr(instance, "model_extra", None)
        subclass = None if extra else self.subclass_for(value, where, reading)
        if subclass:
            return subclass.read(value, where, reading)

        if reading.exact and (extra or not _pydantic.writes(instance, value)):
            reading.tolerate(where)
        if reading.in_union or (self.has_more_keys(value) and not extra):
            reading.ignored += _pydantic.ignored_keys(instance, value, where)
        return instance


class Union(Shape):
    """A union, or a type alias. Its members are added later, because they may refer to it."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.members: list[Shape] = []
        self.in_model = False
        """Pydantic reads it, and may have a discriminator."""
        self.undecided: list[tuple[Shape, Shape]] = []
        """Pairs of members that only their validators can tell apart."""

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        if value is None and NULL in self.members:
            return None
        members = [member for member in self.members if member is not NULL] or [NULL]
        if len(members) == 1:
            return members[0].read(value, where, reading)

        passes = (False, True) if reading.subclasses else (False,)  # named classes go first
        for subclasses, member in itertools.product(passes, members):
            exact = _read_exactly(member, value, where, subclasses)
            if not exact:
                continue
            rivals = [second for first, second in self.undecided if first is member]
            others = (_read_exactly(rival, value, where, subclasses) for rival in rivals)
            if any(other and other != exact for other in others):
                message = f"{where} fits several members of {self.name}; give each a Literal field"
                raise Mismatch(message, where)
            return exact[0]
        reading.tolerate(where)
        return _read_closest(members, value, where, reading)


def _read_exactly(member: Shape, value: Any, where: str, subclasses: bool = True) -> list[Any]:
    """Return the one instance of a member that is written as value, or an empty list."""
    try:
        return [
            member.read(value, where, Reading(exact=True, subclasses=subclasses, in_union=True))
        ]
    except Exception:  # __post_init__ may raise anything
        return []


def _read_closest(members: list[Shape], value: Any, where: str, reading: Reading) -> Any:
    """Read a value as the first of the members that ignores the fewest keys."""
    fits, failures = [], []
    for member in members:
        trial = Reading(in_union=True)
        try:
            fits.append((member.read(value, where, trial), trial.ignored))
        except Exception as error:
            failures.append((member, error))
            continue
        if not trial.ignored:
            break
    if not fits:
        raise Mismatch("; or ".join(str(error) for _, error in failures), where)

    # An invalid field must not select a member that lacks the field.
    result, ignored = min(fits, key=lambda fit: len(fit[1]))
    for member, failure in failures:
        if _caused_by(ignored, failure, member, where):
            raise failure
    reading.ignored += ignored
    return result


def _caused_by(keys: list[str], failure: Exception, member: Shape, where: str) -> bool:
    """Report whether the values at the paths in keys explain why a member did not fit."""
    paths = failure.paths if isinstance(failure, Mismatch) else (where,)
    if paths == (where,) and isinstance(member, Record):  # its own check names no field
        return any(f"{where}.{name}" in keys for name in member.fields)
    prefixes = tuple(key + separator for key in keys for separator in ".[")
    return all(f"{path}.".startswith(prefixes) for path in paths)


def _expect(cls: type, value: Any, where: str) -> Any:
    if type(value) is not cls:
        raise Mismatch(f"{where} must be {_JSON_NAMES[cls]}, got {_JSON_NAMES[type(value)]}", where)
    return value
