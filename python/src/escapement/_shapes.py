"""The JSON forms of types, and how each is read. _annotations selects them.

Errors never quote a value, because a codec does not encrypt them.
"""

from __future__ import annotations

import abc
import contextlib
import dataclasses
import enum
import functools
import logging
import re
import types
import typing
import uuid
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from datetime import date, datetime
from typing import Any

from . import _payload, _pydantic, _tags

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


class Unrestorable(ValueError):
    """The annotation allows the type that was sent, but the value cannot be read as it."""


class Ambiguous(Unrestorable):
    """The value fits two classes of a union equally, and no tag selects one."""


_BASE_CLASS = 1 << 32  # exceeds any sum of the distances between names
_CONVERSION = 1 << 64


@dataclasses.dataclass(slots=True)
class Reading:
    """One pass over a JSON value."""

    tag: _tags.Tag | None = None
    """The value's type tag, if it has one."""
    exact: bool = False
    """Accept only the form in which this package writes a type."""
    tagged_only: bool = False
    """Accept only the types in the tag."""
    in_union: bool = False
    """Members are being compared, so a model's extra keys count as ignored."""
    ignored: list[str] = dataclasses.field(default_factory=list)
    """The paths of the unknown keys that had a value."""
    distances: list[int] = dataclasses.field(default_factory=list)
    """How much the types that were read differ from the tag. A union minimizes the sum."""

    def tolerate(self, where: str) -> None:
        """Accept a form that only another producer writes, if the pass allows it."""
        if self.exact:
            raise Mismatch(f"{where} has another form", where)
        self.convert(where)

    def convert(self, where: str) -> None:
        """Accept a type other than the one that was sent, if the pass allows it."""
        if self.tagged_only:
            raise Mismatch(f"{where} was sent as another type", where)
        self.distances.append(_CONVERSION)

    def locate(self, cls: Any) -> tuple[int, int] | None:
        """Find a class in the tag; see _tags.locate."""
        return None if self.tag is None else _tags.locate(cls, self.tag[0] if self.tag else "")

    def produce(self, cls: Any, where: str) -> None:
        """Account for reading the value as cls."""
        if self.tag is None:
            return
        found = self.locate(cls)
        if found is None:
            self.convert(where)
        elif found[0]:
            self.distances.append(found[0])

    def with_tag(self, tag: _tags.Tag | None) -> Reading:
        return Reading(
            tag, self.exact, self.tagged_only, self.in_union, self.ignored, self.distances
        )

    def items(self, keys: Collection[Any]) -> dict[Any, Reading]:
        """Return the Reading of each item of an array or object."""
        if not self.tag:
            return dict.fromkeys(keys, self)
        tags = self.tag[1:]
        if not tags:
            return dict.fromkeys(keys, self.with_tag([]))
        if len(tags) != len(keys) or not isinstance(tags[0], list):  # pydantic wrote it
            return dict.fromkeys(keys, self.with_tag(None))
        return dict(zip(keys, map(self.with_tag, tags), strict=True))


class Shape:
    """The JSON form of a type. This base class is that of Any."""

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        """Convert a JSON value, or raise ValueError. where locates it in errors."""
        if reading.tag:
            reading.convert(where)
        return value

    def parts(self) -> Iterable[Shape]:
        """Return the shapes of the items, fields or members that this package may read."""
        return ()

    def reachable(self) -> list[Shape]:
        """Return this shape and its parts at any depth."""
        found = [self]
        for shape in found:
            found += [part for part in dict.fromkeys(shape.parts()) if part not in found]
        return found

    def classes(self) -> set[Any]:
        """Return the dataclasses, models and enums that a value may contain."""
        found = set()
        for shape in self.reachable():
            if isinstance(shape, Extensible):
                found.add(_pydantic.origin(shape.cls))
            elif isinstance(shape, Choice):
                found |= {type(value) for value in shape.values if isinstance(value, enum.Enum)}
        return found


ANY = Shape()


@dataclasses.dataclass(eq=False)
class Scalar(Shape):
    cls: type

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        if reading.tag:
            reading.convert(where)
        if self.cls is float and type(value) is int:  # Go writes 2.0 as 2
            return value
        return _expect(self.cls, value, where)


NULL = Scalar(type(None))


@dataclasses.dataclass(eq=False)
class Text(Shape):
    """A type that is written as a string that matches pattern."""

    cls: type
    parse: Callable[[str], Any]
    pattern: str
    description: str

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        reading.produce(self.cls, where)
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
    datetime: Text(datetime, _parse_datetime, r"\d{4}-\d\d-\d\d[T ].+", "an ISO 8601 time"),
    date: Text(date, date.fromisoformat, r"\d{4}-\d\d-\d\d", "an ISO 8601 date"),
    uuid.UUID: Text(uuid.UUID, uuid.UUID, r"\w{8}(-\w{4}){3}-\w{12}", "a UUID"),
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
        fits = [
            choice
            for choice, form in zip(self.values, self.forms, strict=True)
            if form == value and isinstance(form, bool) == isinstance(value, bool)
        ]
        if fits:
            choice = min(fits, key=lambda fit: reading.locate(type(fit)) or (_CONVERSION, 0))
            reading.produce(type(choice), where)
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
        if reading.tag is None and value not in [member.value for member in self.cls]:
            reading.tolerate(where)  # a union prefers a number to a combination
        with contextlib.suppress(ValueError):
            if type(value) is int and self.cls(value).value == value:
                reading.produce(self.cls, where)
                return self.cls(value)
        return super().read(value, where, reading)


@dataclasses.dataclass(eq=False)
class Array(Shape):
    """A list, tuple or abstract sequence. Unless its length is fixed, its one item repeats."""

    cls: type
    items: list[Shape]
    fixed: bool = False

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        cls = self.cls
        if cls not in (list, tuple):
            cls = tuple if reading.locate(tuple) else list
        reading.produce(cls, where)
        if value is None and not self.fixed:  # Go's nil slice
            reading.tolerate(where)
            return cls()

        parts = reading.items(range(len(_expect(list, value, where))))
        items = self.items if self.fixed else self.items * len(value)
        if len(value) != len(items):
            raise Mismatch(f"{where} must have {len(items)} items, got {len(value)}", where)
        return cls(s.read(value[i], f"{where}[{i}]", parts[i]) for i, s in enumerate(items))

    def parts(self) -> Iterable[Shape]:
        return self.items


@dataclasses.dataclass(eq=False)
class Dictionary(Shape):
    item: Shape

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        if value is None:  # Go's nil map
            reading.tolerate(where)
            return {}
        reading.produce(dict, where)
        parts = reading.items(_expect(dict, value, where))
        return {key: self.item.read(v, f"{where}[...]", parts[key]) for key, v in value.items()}

    def parts(self) -> Iterable[Shape]:
        return [self.item]


class Record(Shape):
    """A class with named fields. They are added later, because they may refer to it."""

    def __init__(self, cls: Any) -> None:
        self.cls = cls
        self.fields: dict[str, Shape] = {}
        self.always_written: set[str] = set()

    def set_fields(self, fields: Mapping[str, Shape]) -> None:
        """Put constants first, so that a union rejects a member before reading other fields."""
        self.fields = dict(sorted(fields.items(), key=lambda f: not isinstance(f[1], Choice)))

    def parts(self) -> Iterable[Shape]:
        return self.fields.values()


class Extensible(Record, abc.ABC):
    """A class for which a subclass may be sent. shape_of builds the subclass's shape."""

    def __init__(self, cls: Any, shape_of: Callable[[Any], Shape]) -> None:
        super().__init__(cls)
        self._shape_of = shape_of
        self._warned = False

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        found = reading.locate(self.cls)
        if found and found[1]:
            return self._read_subclass(found[1], value, where, reading)
        reading.produce(self.cls, where)
        if not found:
            return self.construct(value, where, reading)

        # The class is the one that was sent, whatever its fields hold.
        try:
            return self.construct(value, where, dataclasses.replace(reading, tagged_only=False))
        except ValueError as error:
            other_fields = isinstance(value, dict) and value.keys() != self.always_written
            other_module = found[0] > 0
            if other_fields or other_module:
                raise  # another member may be the sender's version of the class
            if reading.tagged_only or isinstance(error, Mismatch):
                raise Unrestorable(str(error)) from None
            raise

    @abc.abstractmethod
    def construct(self, value: Any, where: str, reading: Reading) -> Any:
        """Read a value as exactly this class."""

    def _read_subclass(self, position: int, value: Any, where: str, reading: Reading) -> Any:
        """Read the subclass that was sent, or else its nearest base that this process has."""
        assert reading.tag
        sent = reading.tag[0].split(" ")[0]
        problem = f"{where} was sent as the subclass {sent}"

        shape = self._nearest_subclass(position, reading)
        if shape:
            before = len(reading.distances)
            instance = shape.read(value, where, reading)
            generic = _tags.is_generic(self.cls) or _tags.is_generic(type(instance))
            if not generic or _CONVERSION not in reading.distances[before:]:
                return instance
            problem += "; add it to the annotation, with its type arguments"
        else:
            problem += "; import it in this process, and use supported types in it"

        trial = Reading(reading.tag, reading.exact, in_union=reading.in_union)
        instance = self.construct(value, where, trial)
        keys = value if isinstance(value, dict) else ()
        if shape and not set(trial.ignored).isdisjoint(f"{where}.{key}" for key in keys):
            raise Unrestorable(problem)

        reading.ignored += trial.ignored
        reading.distances += [*trial.distances, position * _BASE_CLASS]
        if not self._warned:
            self._warned = True
            logging.getLogger("escapement").warning("reading a base class: %s", problem)
        return instance

    def _nearest_subclass(self, before: int, reading: Reading) -> Shape | None:
        """Return the first supported subclass that the tag names before a position."""
        ranked: dict[tuple[int, int], list[Any]] = {}
        for cls in _subclasses(_pydantic.origin(self.cls)).values():
            distance, position = reading.locate(cls) or (0, before)
            if position < before:
                ranked.setdefault((position, distance), []).append(cls)

        for _, classes in sorted(ranked.items()):
            if len(classes) == 1:
                with contextlib.suppress(NameError, TypeError):
                    return self._shape_of(classes[0])
        return None


def _subclasses(base: Any) -> dict[str, Any]:
    found = {}  # by name, because dataclass(slots=True) leaves the original class behind
    for child in base.__subclasses__():
        found[_tags.name_of(child)] = _pydantic.origin(child)
        found |= _subclasses(child)
    return found


class Dataclass(Extensible):
    def __init__(self, cls: Any, shape_of: Callable[[Any], Shape]) -> None:
        super().__init__(cls, shape_of)
        self._declared = {field.name: field for field in dataclasses.fields(cls)}
        self.always_written = set(self._declared)
        self._required = [
            field.name
            for field in self._declared.values()
            if field.init and field.default is field.default_factory is dataclasses.MISSING
        ]

    def construct(self, value: Any, where: str, reading: Reading) -> Any:
        if _expect(dict, value, where).keys() != self.always_written:
            reading.tolerate(where)  # so that a producer can add a field first
            unknown = value.keys() - self.always_written
            reading.ignored += [f"{where}.{key}" for key in unknown if value[key] is not None]
        for name in self._required:
            if name not in value:
                raise Mismatch(f"{where}.{name} is missing", f"{where}.{name}")

        arguments, attributes = {}, {}
        parts = reading.items(value)
        if reading.tag is not None and not reading.locate(self.cls):
            # The sender had a dict or another class, so its strings may stand for any type.
            parts = {name: part.with_tag(part.tag or None) for name, part in parts.items()}
        for name, shape in self.fields.items():
            if name not in value:
                continue
            if self._declared[name].init:
                arguments[name] = shape.read(value[name], f"{where}.{name}", parts[name])
                continue
            try:
                attributes[name] = shape.read(value[name], f"{where}.{name}", parts[name])
            except Unrestorable:
                raise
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

        reading.produce(dict, where)
        converted, parts = dict(value), reading.items(value)
        for name, shape in self.fields.items():
            if name not in value:
                continue
            part = parts[name]
            if value[name] is None:  # null is not empty
                part = dataclasses.replace(part, exact=True)
            try:
                converted[name] = shape.read(value[name], f"{where}.{name}", part)
            except Unrestorable:
                raise
            except ValueError:
                reading.tolerate(where)
        return converted


class Model(Extensible):
    """A model or dataclass of pydantic, which reads it. The tag then corrects its choices."""

    def construct(self, value: Any, where: str, reading: Reading) -> Any:
        instance = _validate(self.cls, value, where)
        match reading.tag if reading.locate(self.cls) else None:
            case [_, str(path)]:
                raise Unrestorable(f"{where} lacks the secret or subclass in {path}")
            case [_, dict(tags)] if tags:
                self._restore(instance, tags, value, where, reading)

        extra = getattr(instance, "model_extra", None)
        if reading.exact and (extra or not _pydantic.writes(instance, value)):
            reading.tolerate(where)
        has_more_keys = isinstance(value, dict) and value.keys() > self.always_written
        if reading.in_union or (has_more_keys and not extra):
            reading.ignored += _pydantic.ignored_keys(instance, value, where)
        if not reading.locate(self.cls):
            self._refuse_guesses(value, where)
        return instance

    def parts(self) -> Iterable[Shape]:
        return self._unguided.values()

    @functools.cached_property
    def _unguided(self) -> dict[str, Shape]:
        """The fields, by name, in whose unions pydantic takes the first of equal members."""
        keys = _pydantic.written_keys(self.cls)
        return {n: self.fields[k] for n, k in keys.items() if not _pydantic.guides(self.cls, n)}

    @functools.cached_property
    def _guessed(self) -> dict[str, Shape]:
        """Those that have a union of classes, by each of their keys."""
        names = {
            name
            for name, field in self._unguided.items()
            for shape in field.reachable()
            if isinstance(shape, Union) and len(shape.members_with_classes()) > 1
        }
        keys = _pydantic.accepted_keys(self.cls)
        return {key: self._unguided[name] for key, name in keys.items() if name in names}

    def _refuse_guesses(self, value: Any, where: str) -> None:
        forms = {"root": value} if getattr(self.cls, "__pydantic_root_model__", False) else value
        for key, shape in self._guessed.items():
            if isinstance(forms, dict) and key in forms:
                _try_read(shape, forms[key], f"{where}.{key}", Reading())

    def _restore(
        self, instance: Any, tags: dict[str, _tags.Tag], value: Any, where: str, reading: Reading
    ) -> None:
        """Read again the fields for which pydantic chose another type than was sent."""
        forms = {"root": value} if getattr(self.cls, "__pydantic_root_model__", False) else value
        same_json = _pydantic.writes(instance, value)
        for name, key in _pydantic.written_keys(self.cls).items():
            chosen = getattr(instance, name, None)
            if name not in tags or (same_json and _tags.MODEL_FIELD.tag(chosen) == tags[name]):
                continue
            trial = Reading(tags[name], tagged_only=True)
            try:
                field = self.fields[key].read(forms[key], f"{where}.{key}", trial)
            except Unrestorable:
                raise
            except Exception:  # the annotation does not name that type, as with Any
                reading.convert(where)
                continue

            if _tags.is_misread(self.cls, field, chosen):
                object.__setattr__(instance, name, field)
            reading.distances += trial.distances


@dataclasses.dataclass(eq=False)
class Delegated(Shape):
    """A type in a model that only pydantic supports, such as Decimal or set."""

    annotation: Any
    collection: Shape = ANY
    """A list or dict with the same items, if it has any."""

    def parts(self) -> Iterable[Shape]:
        return [self.collection]

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        result = _validate(self.annotation, value, where)
        if reading.tag is None:
            _try_read(self.collection, value, where, Reading())  # raises if pydantic guessed
        tag = _tags.MODEL_FIELD.tag(result)
        if tag != reading.tag:
            if _tags.without_modules(tag) == _tags.without_modules(reading.tag):
                reading.distances.append(1)
                return result
            if reading.tag is not None and _has_alternatives(self.annotation):
                raise Unrestorable(f"{where} is ambiguous as {self.annotation!r}; use a list")
            reading.convert(where)
        return result


def _has_alternatives(annotation: Any) -> bool:
    args = [arg for arg in typing.get_args(annotation) if arg is not type(None)]
    is_union = typing.get_origin(annotation) in (typing.Union, types.UnionType)
    return (is_union and len(args) > 1) or any(map(_has_alternatives, args))


def _validate(annotation: Any, value: Any, where: str) -> Any:
    try:
        return _pydantic.validate(annotation, value)
    except _pydantic.validation_error() as error:
        problems = [(".".join(map(str, (where, *e["loc"]))), e["msg"]) for e in error.errors()]
        message = "; ".join(f"{path}: {text}" for path, text in problems)
        raise Mismatch(message, *(path for path, _ in problems)) from None


class Union(Shape):
    """A union, or a type alias. Its members are added later, because they may refer to it."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.members: list[Shape] = []
        self._warned = False

    def read(self, value: Any, where: str, reading: Reading) -> Any:
        is_null = value is None and NULL in self.members
        if is_null and not reading.tag:
            return None
        members = [m for m in self.members if m is not NULL or is_null] or [NULL]
        if len(members) == 1:
            return members[0].read(value, where, reading)

        if reading.tag is not None:
            tagged = _read_tagged(members, value, where, reading)
            if tagged:
                return tagged[0]
            reading.convert(where)

        if is_null:
            return None
        member, result = _read_untagged(members, value, where, reading)
        self._warn_if_ambiguous(members[members.index(member) + 1 :], result, value, where)
        return result

    def parts(self) -> Iterable[Shape]:
        return self.members

    def members_with_classes(self) -> list[Shape]:
        return [member for member in self.members if member.classes()]

    def _warn_if_ambiguous(self, rivals: list[Shape], result: Any, value: Any, where: str) -> None:
        if self._warned or _pydantic.equal(result, value):
            return
        others = (other for r in rivals for other in _read_exactly(r, value, where, Reading()))
        if not all(_pydantic.equal(result, other) for other in others):
            self._warned = True
            logging.getLogger("escapement").warning(
                "%s fits several members of %s and is read as the first; "
                "list plain types first, or give each class a Literal field",
                where,
                self.name,
            )


def _read_tagged(members: list[Shape], value: Any, where: str, reading: Reading) -> list[Any]:
    """Return value as the member that was sent, or an empty list if no member was."""
    fits, failure = [], None
    for member in members:
        trial = Reading(reading.tag, tagged_only=True, in_union=True)
        try:
            fits.append((member.read(value, where, trial), trial, member))
        except Unrestorable as error:
            failure = error
            continue
        except ValueError:
            continue
        if not trial.distances and not trial.ignored:
            break

    fits.sort(key=lambda fit: (sum(fit[1].distances), len(fit[1].ignored)))
    if failure and (not fits or _CONVERSION in fits[0][1].distances):
        raise failure
    if not fits:
        return []

    result, trial, member = fits[0]
    is_base = any(_BASE_CLASS <= distance < _CONVERSION for distance in trial.distances)
    if trial.ignored and trial.distances and not is_base:  # a namesake with fewer fields
        earlier = members[: members.index(member)]
        if any(_read_exactly(other, value, where, reading) for other in earlier):
            return []
    reading.ignored += trial.ignored
    reading.distances += trial.distances
    return [result]


def _read_untagged(
    members: list[Shape], value: Any, where: str, reading: Reading
) -> tuple[Shape, Any]:
    """Select a member by the JSON alone, and return it with its instance."""
    for i, member in enumerate(members):
        exact = _read_exactly(member, value, where, reading)
        if not exact:
            continue

        # An earlier class takes an object that only omits fields with defaults.
        is_fallback = isinstance(value, dict) and (member is ANY or isinstance(member, Dictionary))
        classes = [earlier for earlier in members[:i] if isinstance(earlier, Extensible)]
        if is_fallback and classes:
            return _read_closest([*classes, member], value, where, reading)

        if not _tags.is_plain(exact[0]):
            for rival in members[i + 1 :]:
                for other in _read_exactly(rival, value, where, reading):
                    _refuse_tie((member, exact[0]), (rival, other), value, where)
        return member, exact[0]

    reading.tolerate(where)
    return _read_closest(members, value, where, reading)


def _read_exactly(member: Shape, value: Any, where: str, reading: Reading) -> list[Any]:
    """Return the one instance of a member that is written as value, or an empty list."""
    return _try_read(member, value, where, Reading(reading.tag, exact=True, in_union=True))


def _try_read(shape: Shape, value: Any, where: str, reading: Reading) -> list[Any]:
    """Return the one instance, or an empty list if value does not fit. Raise Ambiguous."""
    try:
        return [shape.read(value, where, reading)]
    except Ambiguous:
        raise
    except Exception:  # __post_init__ may raise anything
        return []


def _read_closest(
    members: list[Shape], value: Any, where: str, reading: Reading
) -> tuple[Shape, Any]:
    """Return the first of the members that ignores the fewest keys, with its instance."""
    fits, failures = [], []
    for member in members:
        trial = Reading(reading.tag, in_union=True)
        try:
            fits.append((member.read(value, where, trial), trial.ignored, member))
        except Ambiguous:
            raise
        except Exception as error:
            failures.append((member, error))
    if not fits:
        raise Mismatch("; or ".join(str(error) for _, error in failures), where)

    # An invalid field must not select a member that lacks the field.
    result, ignored, chosen = min(fits, key=lambda fit: len(fit[1]))
    for member, failure in failures:
        if _caused_by(ignored, failure, member, where):
            raise failure

    for other, other_ignored, rival in fits:
        if rival is not chosen and len(other_ignored) == len(ignored):
            _refuse_tie((chosen, result), (rival, other), value, where)
    reading.ignored += ignored
    return chosen, result


def _refuse_tie(a: tuple[Shape, Any], b: tuple[Shape, Any], value: Any, where: str) -> None:
    """Raise Ambiguous if two members' instances have different classes that fit equally."""
    for first, second, form in _class_differences(a[1], b[1], value):
        if _closeness(a[0], first, form) == _closeness(b[0], second, form):
            raise Ambiguous(
                f"{where} fits {first.__name__} and {second.__name__} equally; "
                "give each class a Literal field, and include it in the value"
            )


def _class_differences(a: Any, b: Any, value: Any) -> Iterator[tuple[type, type, Any]]:
    """Yield the pairs of classes in which two readings of value differ, with their JSON."""
    first, second = _pydantic.origin(type(a)), _pydantic.origin(type(b))
    are_records = _pydantic.is_record(first) and _pydantic.is_record(second)
    are_enums = isinstance(a, enum.Enum) and isinstance(b, enum.Enum)
    if first is not second and (are_records or are_enums):
        yield first, second, value
    elif are_records and isinstance(value, dict):
        for name, key in _pydantic.record_keys(first).items():
            fields = getattr(a, name, None), getattr(b, name, None)
            yield from _class_differences(*fields, value.get(key))
    elif all(isinstance(each, dict) for each in (a, b, value)):
        for key, form in value.items():
            yield from _class_differences(a.get(key), b.get(key), form)
    elif all(isinstance(each, list | tuple) for each in (a, b, value)):
        for items in zip(a, b, value, strict=False):
            yield from _class_differences(*items)


def _closeness(member: Shape, cls: type, value: Any) -> tuple[int, bool] | None:
    """Return how many constants of a member's class an object has, and if it has every field."""
    if not isinstance(value, dict):
        return None
    for shape in member.reachable():
        if isinstance(shape, Extensible) and _pydantic.origin(shape.cls) is cls:
            constants = sum(isinstance(shape.fields.get(key), Choice) for key in value)
            return constants, shape.always_written <= value.keys()
    return None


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
