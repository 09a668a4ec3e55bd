"""Models and dataclasses of pydantic 2, which is imported only once one is used."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import importlib
import json
import logging
import typing
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ._aliases import Renamer

_SELECTORS = ("Discriminator", "BeforeValidator", "PlainValidator", "WrapValidator")


def is_model(annotation: Any) -> bool:
    return hasattr(typing.get_origin(annotation) or annotation, "__pydantic_validator__")


def origin(cls: Any) -> Any:
    """Return a class without its type arguments."""
    generic = getattr(cls, "__pydantic_generic_metadata__", {})
    return generic.get("origin") or typing.get_origin(cls) or cls


def fields(cls: Any) -> Mapping[str, Any]:
    """Return the FieldInfo of each field, by name."""
    cls = typing.get_origin(cls) or cls
    return getattr(cls, "__pydantic_fields__", None) or getattr(cls, "model_fields", {})


def written_keys(cls: Any) -> dict[str, str]:
    """Return the JSON key of each field that is written, by name."""
    return {name: f.serialization_alias or name for name, f in fields(cls).items() if not f.exclude}


def accepted_keys(cls: Any) -> dict[Any, str]:
    """Return the name of the field that each JSON key may be read into."""
    names = {key: name for name, key in written_keys(cls).items()}
    for name, field in fields(cls).items():
        aliases = getattr(field.validation_alias, "choices", [field.validation_alias])
        names |= {getattr(alias, "path", [alias])[0]: name for alias in (name, *aliases)}
    return names


def guides(cls: Any, name: str) -> bool:
    """Report whether a model's own code or settings may select a field's union member."""
    decorators, field = origin(cls).__pydantic_decorators__, fields(cls)[name]
    validators = [v for v in decorators.field_validators.values() if name in v.info.fields]
    validators += decorators.model_validators.values()
    if any(validator.info.mode != "after" for validator in validators):
        return True

    pending = [field, field.annotation]
    for item in pending:
        if type(item).__name__ in _SELECTORS or getattr(item, "union_mode", "") == "left_to_right":
            return True
        is_field = type(item).__name__ == "FieldInfo"
        pending += [item.discriminator, *item.metadata] if is_field else typing.get_args(item)
    return False


def validation_error() -> Any:
    return importlib.import_module("pydantic").ValidationError


@functools.lru_cache(maxsize=1024)
def adapter(cls: Any) -> Any:
    return importlib.import_module("pydantic").TypeAdapter(cls)


def dump(model: Any) -> Any:
    cls: Any = type(model)
    return adapter(cls).dump_python(model, mode="json", by_alias=True, round_trip=True)


def validate(cls: Any, value: Any) -> Any:
    if renamer(cls).renames_in_union:  # the keys may be those of a member without aliases
        with contextlib.suppress(TypeError, ValueError):
            unrenamed = adapter(cls).validate_json(json.dumps(value))
            if writes(unrenamed, value):
                return unrenamed

    # Strict models parse only JSON text.
    return adapter(cls).validate_json(json.dumps(renamer(cls).rename(value)))


def read_back(model: Any, *, warn: bool) -> tuple[Any, str]:
    """Read a model from its own JSON.

    Return the copy if it differs, and the path of a secret that the JSON lacks.
    Other changes are warnings. The model asks for them, as with an excluded field or a
    serializer, and its reader may be a handler in Go.
    """
    cls: Any = type(model)
    try:
        written = dump(model)
        copy = validate(cls, written)
    except Exception:  # it may suit a handler in Go, and a typed one reports the error
        if warn:
            _warn_once(f"pydantic cannot read a {cls.__name__} back from its JSON")
        return None, ""
    if equal(model, copy):
        return None, ""

    for path, unintended in _changes(model, copy, cls.__name__):
        if unintended and writes(copy, written):
            return copy, path
        if warn:
            _warn_once(f"{path} changes when pydantic reads it back from its JSON")
    return copy, ""


def written_bases(model: Any) -> dict[int, type]:
    """Return the base classes as which a model writes instances of subclasses, by their id."""
    bases = {}
    for path, instance, base in _truncated(model, dump(model), type(model).__name__):
        _warn_once(f"{path} is sent as a {base.__name__}, without the fields of its subclass")
        bases[id(instance)] = base
    return bases


def equal(a: Any, b: Any) -> bool:
    with contextlib.suppress(Exception):  # arrays, for one, cannot be compared
        return bool(a == b)
    return False


def writes(model: Any, value: Any) -> bool:
    """Report whether value is the JSON of a model, in any order."""
    return _canonical(dump(model)) == _canonical(value)


def _truncated(value: Any, form: Any, where: str) -> Iterator[tuple[str, Any, type]]:
    """Yield the instances that were written with only a base's fields: path, instance, base."""
    if getattr(value, "__pydantic_root_model__", False):
        yield from _truncated(value.root, form, where)
    elif isinstance(value, Mapping) and isinstance(form, dict):
        yield from _truncated(list(value.values()), list(form.values()), where)
    elif isinstance(value, Collection) and isinstance(form, list):
        for item, written in zip(value, form, strict=False):
            yield from _truncated(item, written, f"{where}[...]")
    elif isinstance(form, dict) and is_record(type(value)):
        keys, lineage = record_keys(type(value)), filter(is_record, type(value).__mro__)
        bases = [base for base in lineage if len(record_keys(base)) == len(form)]
        bases.sort(key=lambda base: set(record_keys(base).values()) != form.keys())
        if len(form) < len(keys) and bases:
            on_purpose = is_model(type(value)) and len(dump(value)) == len(form)
            if not on_purpose:
                yield where, value, bases[0]
        for name, key in keys.items():
            yield from _truncated(getattr(value, name, None), form.get(key), f"{where}.{name}")


def is_record(cls: Any) -> bool:
    return is_model(cls) or dataclasses.is_dataclass(cls)


def record_keys(cls: Any) -> dict[str, str]:
    return written_keys(cls) if is_model(cls) else {name: name for name in _field_names(cls)}


def ignored_keys(model: Any, value: Any, where: str) -> Iterator[str]:
    """Yield the paths of the keys in value that did not reach the model read from it."""
    if isinstance(model, list | tuple) and isinstance(value, list):
        for i, (item, form) in enumerate(zip(model, value, strict=False)):
            yield from ignored_keys(item, form, f"{where}.{i}")
    elif is_model(type(model)) and isinstance(value, dict):
        if getattr(model, "__pydantic_root_model__", False):
            return
        names = accepted_keys(type(model))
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
def renamer(cls: Any) -> Renamer:
    return Renamer(dict(adapter(cls).core_schema))  # dict completes a deferred schema


def _changes(sent: Any, read: Any, where: str) -> Iterator[tuple[str, bool]]:
    """Yield the paths at which a value differs from its copy, with True for a secret."""
    if equal(sent, read):
        return

    if is_record(type(read)):
        if not isinstance(sent, origin(type(read))):  # another member of a union; see _tags
            return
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
    for name in _field_names(read):
        excluded = name in declared and declared[name].exclude
        if excluded and name not in getattr(sent, "model_fields_set", ()):
            continue
        original, copy = getattr(sent, name, None), getattr(read, name, None)
        for path, unintended in _changes(original, copy, f"{where}.{name}"):
            yield path, unintended and not excluded


def _field_names(record: Any) -> list[str]:
    if dataclasses.is_dataclass(record):
        return [field.name for field in dataclasses.fields(record)]
    return list(fields(type(record)))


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
