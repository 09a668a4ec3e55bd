"""Conversion between JSON values and dataclasses, pydantic models, datetimes and UUIDs."""

from __future__ import annotations

import collections.abc
import dataclasses
import enum
import functools
import importlib
import inspect
import json
import logging
import re
import sys
import types
import typing
import uuid
from collections.abc import Callable
from datetime import date, datetime
from typing import Any

Reader = Callable[[Any, str], Any]
"""Converts a JSON value, or raises ValueError. The string locates the value in errors.

Errors never quote a value, because a codec does not encrypt them.
"""

_LISTS = (list, collections.abc.Sequence, collections.abc.Iterable, collections.abc.Collection)
_DICTS = (dict, collections.abc.Mapping, collections.abc.MutableMapping)
_JSON_NAMES = {
    type(None): "null",
    bool: "a boolean",
    int: "an integer",
    float: "a number",
    str: "a string",
    list: "an array",
    dict: "an object",
}


def to_json(value: Any) -> Any:
    """Convert a value that the json module cannot encode, for its default argument."""
    cls: Any = type(value)
    if _is_pydantic(cls):
        return _adapter(cls).dump_python(value, mode="json", by_alias=True, round_trip=True)
    if dataclasses.is_dataclass(cls):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, uuid.UUID):
        return str(value)
    if isinstance(value, enum.Enum):
        return value.value
    raise TypeError(f"Object of type {cls.__name__} is not JSON serializable")


class _TypedHandler(functools.partial[Any]):
    """A handler and its input's type. As a partial, it can be pickled and inspected."""

    annotation: Any


def bind(task: str, handler: Callable[[Any], Any], typed: bool | None) -> Callable[[Any], Any]:
    """Return the handler to register. If typed, argument will convert its inputs."""
    if typed:
        bound = _TypedHandler(handler)
        try:
            bound.annotation = _input_annotation(handler)
            reader(bound.annotation)
        except (NameError, TypeError, ValueError) as error:
            raise TypeError(f"task {task!r} cannot have typed=True: {error}") from None
        return bound
    if typed is None and _expects_conversion(handler):
        logging.getLogger("escapement").warning(
            "the handler of task %r receives plain JSON despite its annotation; "
            "pass typed=True to convert the input, or typed=False to silence this warning",
            task,
        )
    return handler


def argument(handler: Callable[[Any], Any], value: Any) -> Any:
    """Return what a registered handler is called with for a JSON value."""
    if isinstance(handler, _TypedHandler):
        return reader(handler.annotation)(value, "input")
    return value


def _input_annotation(handler: Callable[[Any], Any]) -> Any:
    """Resolve only the input's annotation: the others may exist only for type checkers."""
    parameter = next(iter(inspect.signature(handler).parameters.values()), None)
    if parameter is None or parameter.annotation is parameter.empty:
        raise TypeError("the handler's argument has no annotation")
    function = inspect.unwrap(handler)
    while isinstance(function, functools.partial):
        function = inspect.unwrap(function.func)
    module = sys.modules.get(function.__module__)
    names = getattr(function, "__globals__", vars(module) if module else {})
    holder = types.SimpleNamespace(__annotations__={"input": parameter.annotation})
    return typing.get_type_hints(holder, names)["input"]


def _expects_conversion(handler: Callable[[Any], Any]) -> bool:
    if hasattr(handler, "__wrapped__"):  # such as pydantic.validate_call, which converts it
        return False
    try:
        annotation = _input_annotation(handler)
    except Exception:  # without typed, any annotation is allowed
        return False
    return (
        dataclasses.is_dataclass(annotation)
        or _is_pydantic(annotation)
        or annotation in (datetime, date, uuid.UUID)
    )


def reader(annotation: Any) -> Reader:
    """Return the Reader of a type, or raise TypeError if the type is not supported."""
    # Unions that differ only in their order are equal, but read differently.
    return _cached_reader(annotation, repr(annotation))


@functools.lru_cache(maxsize=1024)
def _cached_reader(annotation: Any, _text: str) -> Reader:
    return _build(annotation, {})


def _build(annotation: Any, building: dict[Any, Reader]) -> Reader:
    """Make a Reader. building holds those of the enclosing dataclasses, which may recur."""
    kind, args = typing.get_origin(annotation) or annotation, typing.get_args(annotation)
    if kind is Any or kind is object or typing.is_typeddict(kind):
        return lambda value, _: value
    if kind is typing.Annotated:
        return _build(args[0], building)
    if isinstance(kind, typing.NewType):
        return _build(kind.__supertype__, building)
    if kind is typing.Union or kind is types.UnionType:
        return _union([_build(arg, building) for arg in args], type(None) in args)
    if kind is typing.Literal:
        return _choice(args)
    if kind in _LISTS:
        return _list(_build(args[0] if args else Any, building))
    if kind is tuple:
        return _tuple(args or (Any, ...), building)
    if kind in _DICTS and (not args or args[0] in (str, Any)):
        return _dict(_build(args[1] if args else Any, building))
    if kind is None or kind in (type(None), bool, int, float, str):
        return functools.partial(_expect, kind or type(None))
    if kind is datetime:
        return _text(_parse_datetime, "an ISO 8601 time")
    if kind is date:
        return _text(date.fromisoformat, "an ISO 8601 date")
    if kind is uuid.UUID:
        return _text(uuid.UUID, "a UUID")
    if isinstance(kind, enum.EnumMeta):
        return _choice(tuple(kind))
    if _is_pydantic(kind):
        return _model(annotation)
    if dataclasses.is_dataclass(kind):
        return building.get(kind) or _dataclass(kind, building)
    raise TypeError(f"cannot convert JSON to {annotation!r}")


def _expect(kind: type, value: Any, where: str) -> Any:
    if kind is float and type(value) is int:  # Go writes 2.0 as 2
        return value
    if type(value) is not kind:
        raise ValueError(f"{where} must be {_JSON_NAMES[kind]}, got {_JSON_NAMES[type(value)]}")
    return value


def _text(parse: Callable[[str], Any], what: str) -> Reader:
    def read(value: Any, where: str) -> Any:
        try:
            return parse(_expect(str, value, where))
        except ValueError:
            raise ValueError(f"{where} must be {what}") from None

    return read


def _parse_datetime(text: str) -> datetime:
    """Also accept Go's "Z" and nanoseconds, which Python 3.10 does not."""
    text = re.sub(r"\.(\d+)", lambda digits: f".{digits[1]:0<6.6}", text)
    return datetime.fromisoformat(re.sub("Z$", "+00:00", text))


def _choice(choices: tuple[Any, ...]) -> Reader:
    values = [c.value if isinstance(c, enum.Enum) else c for c in choices]

    def read(value: Any, where: str) -> Any:
        if value not in values:
            raise ValueError(f"{where} must be one of {values}")
        return choices[values.index(value)]

    return read


def _union(readers: list[Reader], optional: bool) -> Reader:
    def read(value: Any, where: str) -> Any:
        if value is None and optional:  # a list or dict would take it for empty
            return None
        errors = []
        for member in readers:
            try:
                return member(value, where)
            except ValueError as error:
                errors.append(str(error))
        raise ValueError("; or ".join(errors))

    return read


def _list(item: Reader) -> Reader:
    def read(value: Any, where: str) -> Any:
        items = [] if value is None else _expect(list, value, where)  # Go's nil slice is null
        return [item(v, f"{where}[{i}]") for i, v in enumerate(items)]

    return read


def _tuple(args: tuple[Any, ...], building: dict[Any, Reader]) -> Reader:
    if args[-1] is ...:
        as_list = _list(_build(args[0], building))
        return lambda value, where: tuple(as_list(value, where))
    items = [_build(arg, building) for arg in args]

    def read(value: Any, where: str) -> Any:
        if len(_expect(list, value, where)) != len(items):
            raise ValueError(f"{where} must have {len(items)} items, got {len(value)}")
        return tuple(item(value[i], f"{where}[{i}]") for i, item in enumerate(items))

    return read


def _dict(item: Reader) -> Reader:
    def read(value: Any, where: str) -> Any:
        items = {} if value is None else _expect(dict, value, where)  # Go's nil map is null
        return {key: item(v, f"{where}[...]") for key, v in items.items()}

    return read


def _dataclass(cls: Any, building: dict[Any, Reader]) -> Reader:
    fields = [field for field in dataclasses.fields(cls) if field.init]
    readers: dict[str, Reader] = {}

    def read(value: Any, where: str) -> Any:
        _expect(dict, value, where)
        found = {}
        for field in fields:  # other keys are ignored, so that a producer can add a field first
            if field.name in value:
                found[field.name] = readers[field.name](value[field.name], f"{where}.{field.name}")
            elif field.default is field.default_factory is dataclasses.MISSING:
                raise ValueError(f"{where}.{field.name} is missing")
        return cls(**found)

    building[cls] = read
    hints = typing.get_type_hints(cls)
    readers.update({field.name: _build(hints[field.name], building) for field in fields})
    return read


def _is_pydantic(cls: Any) -> bool:
    """Report whether cls is a model or dataclass of pydantic 2, without importing it."""
    return hasattr(cls, "__pydantic_validator__")


@functools.lru_cache(maxsize=1024)
def _adapter(cls: Any) -> Any:
    return importlib.import_module("pydantic").TypeAdapter(cls)


def _model(cls: Any) -> Reader:
    adapter, invalid = _adapter(cls), importlib.import_module("pydantic").ValidationError

    def read(value: Any, where: str) -> Any:
        try:
            return adapter.validate_json(json.dumps(value))  # strict models parse only JSON text
        except invalid as error:
            problems = (
                f"{'.'.join(map(str, (where, *e['loc'])))}: {e['msg']}" for e in error.errors()
            )
            raise ValueError("; ".join(problems)) from None

    return read
