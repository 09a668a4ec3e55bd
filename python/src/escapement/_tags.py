"""Type tags, which record the types that a value had before it became JSON.

A tag is stored in its payload's trailer, so this format is permanent:

    []                      plain JSON throughout; such a payload has no trailer
    [name, tag, ...]        a type, and the tags of its items in order, unless all are plain
    [name, {field: tag}]    a model, and the fields whose types pydantic may not restore
    [name, path]            a model whose JSON lacks the data at path

The name of a list or dict is empty. That of a program's class is its qualified name, followed
by those of its bases. Names only select among classes that the reader already has.
Readers ignore any other content, which leaves room for later formats.
"""

from __future__ import annotations

import dataclasses
import enum
import functools
import itertools
import operator
import re
import uuid
from collections import deque
from collections.abc import Iterable, Mapping
from datetime import date, datetime
from typing import Any

from . import _pydantic

Tag = list[Any]

_SCALARS = (str, int, float, bool, type(None))
_MAX_NAME = 16 << 10  # characters; locate caches names


class DataLoss(ValueError):
    """The JSON of an input would lack some of its data."""


@dataclasses.dataclass(frozen=True)
class Tagger:
    """Computes the tags of values that have a JSON form."""

    is_input: bool = False
    in_model: bool = False
    with_keys: bool = False
    bases: Mapping[int, type] = dataclasses.field(default_factory=dict)
    """See _pydantic.written_bases. A tag names the class whose fields the JSON has."""

    def tag(self, value: Any) -> Tag:
        """Raise DataLoss if an input has a model that loses data."""
        cls: Any = type(value)
        if cls in _SCALARS:
            return []

        cls = self.bases.get(id(value), cls)
        name = name_of(cls)
        items: Iterable[Any] = ()
        if isinstance(value, enum.Enum):
            return [name]
        if isinstance(value, dict):
            items = value.values()
            if self.with_keys:
                name = repr(list(value))
            elif self.in_model:  # only pydantic converts keys
                name = _names_of(value)
        elif isinstance(value, list | tuple | deque):
            items = value
        elif isinstance(value, set | frozenset):
            return [f"{name} {_names_of(value)}"]
        elif _pydantic.is_model(cls):
            return [name, self._model_content(value)]
        elif dataclasses.is_dataclass(cls):
            items = (getattr(value, field.name, None) for field in dataclasses.fields(cls))

        tags = list(map(self.tag, items))
        if any(tags):
            return [name, *tags]
        return [name] if name else []

    def _model_content(self, model: Any) -> dict[str, Tag] | str:
        if self.in_model:
            return self._field_tags(model)

        copy, lost = _pydantic.read_back(model, warn=self.is_input)
        if lost and self.is_input:
            raise DataLoss(
                f"{lost} would not arrive unchanged, as happens to a secret; "
                'if that is intended, pass model_dump(mode="json", by_alias=True)'
            )
        if lost:
            return lost

        tagger = MODEL_FIELD
        if copy is not None:
            tagger = Tagger(in_model=True, bases=_pydantic.written_bases(model))
        if is_generic(type(model)):  # the reader may have other type arguments
            return tagger._field_tags(model)
        if copy is None:
            return {}
        return {
            name: tag
            for name, tag in tagger._field_tags(model).items()
            if is_misread(type(model), getattr(model, name, None), getattr(copy, name, None))
        }

    def _field_tags(self, model: Any) -> dict[str, Tag]:
        names = _pydantic.written_keys(self.bases.get(id(model), type(model)))
        return {name: self.tag(getattr(model, name, None)) for name in names}


INPUT, RESULT, MODEL_FIELD = Tagger(is_input=True), Tagger(), Tagger(in_model=True)


def is_plain(value: Any) -> bool:
    """Report whether an acyclic value has only JSON's own types. It is faster than tagging."""
    pending = [value]
    for item in pending:
        cls = type(item)
        if cls is dict:
            pending += item.values()
        elif cls is list:
            pending += item
        elif cls not in _SCALARS:
            return False
    return True


def is_valid(content: Any) -> bool:
    """Report whether the content of a trailer is a tag."""
    pending = [content]
    for tag in pending:
        match tag:
            case [str(name), *_] if len(name) > _MAX_NAME:
                return False
            case [] | [str(), str()]:
                pass
            case [str(), dict(fields)]:
                pending += fields.values()
            case [str(), *items]:
                pending += items
            case _:
                return False
    return True


def without_modules(tag: Tag | None) -> str:
    """Return a form of a tag that is the same wherever a program defines its classes."""
    return " ".join(word.rpartition(".")[2] for word in re.split("[ ,']", repr(tag)))


def is_misread(cls: Any, sent: Any, read: Any) -> bool:
    """Report whether a field of the model cls differs because a union chose another member."""
    structure = Tagger(in_model=True, with_keys=True)
    if structure.tag(sent) != structure.tag(read):
        return True
    # A key that is renamed for the wrong member leaves a default in its place.
    return _pydantic.renamer(cls).renames_in_union and not _pydantic.equal(sent, read)


def _names_of(values: Iterable[Any]) -> str:
    classes: set[Any] = set(map(type, values))
    return ",".join(sorted(set(map(name_of, classes))))


def is_generic(cls: Any) -> bool:
    return bool(getattr(_pydantic.origin(cls), "__parameters__", ()))


@functools.lru_cache(maxsize=1024)
def name_of(cls: Any) -> str:
    """Return the name in a class's tags."""
    cls = _pydantic.origin(cls)
    if issubclass(cls, enum.Enum):
        return _qualified(cls)
    if issubclass(cls, (*_SCALARS, list, dict)):
        return ""
    for base in (tuple, datetime, date, uuid.UUID):
        if issubclass(cls, base):
            return base.__name__
    bases = [b for b in cls.__mro__ if dataclasses.is_dataclass(b) or _pydantic.is_model(b)]
    names = (_qualified(_pydantic.origin(base)) for base in (cls, *bases))
    return " ".join(dict.fromkeys(name for name in names if name != "pydantic.main.BaseModel"))


def _qualified(cls: Any) -> str:
    module = "__main__" if cls.__module__ == "__mp_main__" else cls.__module__
    return f"{module}.{cls.__qualname__}".replace(" ", "_")


@functools.lru_cache(maxsize=4096)
def locate(cls: Any, name: str) -> tuple[int, int] | None:
    """Find a class in a tag's name, and return its distance and its position there.

    Position 0 is the class that was sent, and later ones are its bases. Programs may have the
    class in different modules, so the distance counts the leading components that differ.
    """
    own = name_of(cls).split(" ")[0].split(".")[::-1]
    found = []
    for position, qualified in enumerate(name.split(" ")):
        sent = qualified.split(".")[::-1]
        shared = sum(itertools.takewhile(bool, map(operator.eq, own, sent)))
        if shared:
            found.append((len(sent) - shared, position))
    return min(found, default=None)
