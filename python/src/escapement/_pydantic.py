"""Models and dataclasses of pydantic 2, which is imported only once one is used."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import importlib
import json
import logging
import typing
from collections.abc import Iterator, Mapping
from typing import Any

from ._aliases import Renamer


def is_model(annotation: Any) -> bool:
    return hasattr(typing.get_origin(annotation) or annotation, "__pydantic_validator__")


def origin(cls: Any) -> Any:
    """Return a class without its type arguments."""
    generic = getattr(cls, "__pydantic_generic_metadata__", {})
    return generic.get("origin") or typing.get_origin(cls) or cls


def is_customized(cls: Any) -> bool:
    """Report whether a model has constraints, validators or serializers."""
    hooks = cls.__pydantic_decorators__
    if any(getattr(hooks, kind.name) for kind in dataclasses.fields(hooks)):
        return True
    return any(field.metadata for field in fields(cls).values())


def fields(cls: Any) -> Mapping[str, Any]:
    """Return the FieldInfo of each field, by name."""
    cls = typing.get_origin(cls) or cls
    return getattr(cls, "__pydantic_fields__", None) or getattr(cls, "model_fields", {})


def written_keys(cls: Any) -> dict[str, str]:
    """Return the JSON key of each field that is written, by name."""
    return {name: f.serialization_alias or name for name, f in fields(cls).items() if not f.exclude}


def validation_error() -> Any:
    return importlib.import_module("pydantic").ValidationError


@functools.lru_cache(maxsize=1024)
def adapter(cls: Any) -> Any:
    return importlib.import_module("pydantic").TypeAdapter(cls)


def dump(model: Any) -> Any:
    cls: Any = type(model)
    return adapter(cls).dump_python(model, mode="json", by_alias=True, round_trip=True)


def validate(cls: Any, value: Any) -> Any:
    # Strict models parse only JSON text.
    return adapter(cls).validate_json(json.dumps(_renamer(cls).rename(value)))


def dump_whole(model: Any) -> Any:
    """Like dump, but raise ValueError if the JSON lacks a secret or a field's class.

    Other changes are warnings. The model asks for them, as with an excluded field or a
    serializer, and its reader may be a handler in Go.
    """
    cls: Any = type(model)
    written = dump(model)
    try:
        copy = validate(cls, written)
    except Exception:  # it may suit a handler in Go, and a typed one reports the error
        _warn_once(f"pydantic cannot read a {cls.__name__} back from its JSON")
        return written
    for path, unintended in _changes(model, copy, cls.__name__):
        if unintended and writes(copy, written):
            raise ValueError(
                f"{path} would not arrive unchanged, as happens to a secret or a subclass; "
                'if that is intended, pass model_dump(mode="json", by_alias=True)'
            )
        _warn_once(f"{path} changes when pydantic reads it back from its JSON")
    return written


def writes(model: Any, value: Any) -> bool:
    """Report whether value is the JSON of a model, in any order."""
    return _canonical(dump(model)) == _canonical(value)


def ignored_keys(model: Any, value: Any, where: str) -> Iterator[str]:
    """Yield the paths of the keys in value that did not reach the model read from it."""
    if isinstance(model, list | tuple) and isinstance(value, list):
        for i, (item, form) in enumerate(zip(model, value, strict=False)):
            yield from ignored_keys(item, form, f"{where}.{i}")
    elif is_model(type(model)) and isinstance(value, dict):
        if getattr(model, "__pydantic_root_model__", False):
            return
        names = {key: name for name, key in written_keys(type(model)).items()}
        for name, field in fields(type(model)).items():
            aliases = getattr(field.validation_alias, "choices", [field.validation_alias])
            names |= {getattr(alias, "path", [alias])[0]: name for alias in (name, *aliases)}
        for key, form in value.items():
            if key in names:
                yield from ignored_keys(getattr(model, names[key], None), form, f"{where}.{key}")
            elif form is not None:
                yield f"{where}.{key}"


def _canonical(value: Any) -> str:
    if isinstance(value, list):  # it may be a set
        return f"[{','.join(sorted(map(_canonical, value)))}]"
    if isinstance(value, dict):
        return f"({','.join(sorted(f'{k!r}:{_canonical(v)}' for k, v in value.items()))})"
    return repr(int(value) if isinstance(value, float) and value.is_integer() else value)


@functools.lru_cache(maxsize=1024)
def _renamer(cls: Any) -> Renamer:
    return Renamer(dict(adapter(cls).core_schema))  # dict completes a deferred schema


def _changes(sent: Any, read: Any, where: str) -> Iterator[tuple[str, bool]]:
    """Yield the paths at which a value differs from its copy, with True for a secret or class."""
    with contextlib.suppress(Exception):  # arrays, for one, cannot be compared
        if sent == read:
            return

    if is_model(type(read)) or dataclasses.is_dataclass(read):
        if origin(type(sent)) is not origin(type(read)) and not isinstance(sent, dict):
            yield where, True
        yield from _field_changes(sent, read, where)
    elif isinstance(sent, Mapping) and isinstance(read, Mapping):
        yield from _changes(list(sent.values()), list(read.values()), where)
    elif isinstance(sent, list | tuple) and isinstance(read, list | tuple):
        if len(sent) != len(read):
            yield where, False
        for item, copy in zip(sent, read, strict=False):
            yield from _changes(item, copy, f"{where}[...]")
    elif hasattr(sent, "get_secret_value"):
        yield where, True
    elif not _same_json(sent, read):
        yield where, False


def _field_changes(sent: Any, read: Any, where: str) -> Iterator[tuple[str, bool]]:
    declared = fields(type(sent))
    names = (
        [f.name for f in dataclasses.fields(sent)] if dataclasses.is_dataclass(sent) else declared
    )
    for name in names:
        excluded = name in declared and declared[name].exclude
        if excluded and name not in getattr(sent, "model_fields_set", ()):
            continue
        original, copy = getattr(sent, name), getattr(read, name, None)
        for path, unintended in _changes(original, copy, f"{where}.{name}"):
            yield path, unintended and not excluded


def _same_json(sent: Any, read: Any) -> bool:
    """Compare loosely, because a field of type Any holds plain JSON once it is read."""
    plain = functools.partial(adapter(Any).dump_python, mode="json", by_alias=True, round_trip=True)
    try:
        return bool(isinstance(sent, Iterator) or plain(sent) == plain(read))
    except (TypeError, ValueError):  # only its field can write a custom type
        return True


@functools.lru_cache(maxsize=1024)
def _warn_once(text: str) -> None:
    logging.getLogger("escapement").warning("%s", text)
