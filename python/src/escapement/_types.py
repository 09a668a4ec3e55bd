"""Typed handlers, and the conversion of JSON values to annotated types."""

from __future__ import annotations

import dataclasses
import functools
import inspect
import logging
import types
import typing
import uuid
from collections.abc import Callable
from datetime import date, datetime
from typing import Any

from . import _ambiguity, _annotations, _payload, _pydantic
from ._shapes import ANY, Reading, Shape


class _TypedHandler(functools.partial[Any]):
    """A handler and its input's type. As a partial, it can be pickled and inspected."""

    annotation: Any
    warned = False


def bind(task: str, handler: Callable[[Any], Any], typed: bool | None) -> Callable[[Any], Any]:
    """Return the handler to register. If typed, argument will convert its inputs."""
    if typed:
        bound = _TypedHandler(handler)
        try:
            bound.annotation = _input_annotation(handler)
            shape = shape_of(bound.annotation)
        except (NameError, TypeError, ValueError) as error:
            raise TypeError(f"task {task!r} cannot have typed=True: {error}") from None
        for union in _ambiguity.ambiguous_unions(shape):
            logging.getLogger("escapement").warning(
                "task %r cannot decode an input without a type tag, such as one from HTTP or Go, "
                "that fits two classes of %s; give each class a field such as "
                'kind: Literal["refund"] = "refund"',
                task,
                union,
            )
        return bound
    if typed is None and _expects_conversion(handler):
        logging.getLogger("escapement").warning(
            "the handler of task %r receives plain JSON despite its annotation; "
            "pass typed=True to convert the input, or typed=False to silence this warning",
            task,
        )
    return handler


def argument(handler: Callable[[Any], Any], plain: bytes) -> Any:
    """Return what a registered handler is called with for a payload."""
    value = _payload.loads(plain)
    if not isinstance(handler, _TypedHandler):
        return value

    reading = Reading(_payload.tag_of(plain))
    converted = shape_of(handler.annotation).read(value, "input", reading)
    if reading.ignored and not handler.warned:
        handler.warned = True
        logging.getLogger("escapement").warning(
            "an input has keys that are not fields of %r", handler.annotation
        )
    return converted


def _input_annotation(handler: Callable[[Any], Any]) -> Any:
    parameter = next(iter(_annotations.signature(handler).parameters.values()), None)
    if parameter is None or parameter.annotation is parameter.empty:
        raise TypeError("the handler's argument has no annotation")
    function = inspect.unwrap(handler)
    while isinstance(function, functools.partial):
        function = inspect.unwrap(function.func)
    annotation = _annotations.resolve(parameter.annotation, function)
    # Metadata, such as a validator, may be impossible to hash or pickle.
    holder = types.SimpleNamespace(__annotations__={"input": annotation})
    return typing.get_type_hints(holder)["input"]


def _expects_conversion(handler: Callable[[Any], Any]) -> bool:
    if hasattr(handler, "__wrapped__"):  # such as pydantic.validate_call, which converts it
        return False
    try:
        annotation = _input_annotation(handler)
    except Exception:  # without typed, any annotation is allowed
        return False
    return (
        dataclasses.is_dataclass(annotation)
        or _pydantic.is_model(annotation)
        or annotation in (datetime, date, uuid.UUID)
    )


def read(shape: Shape, plain: bytes, where: str) -> Any:
    """Convert a payload, or raise ValueError. where names it in errors."""
    tag = None if shape is ANY else _payload.tag_of(plain)
    return shape.read(_payload.loads(plain), where, Reading(tag))


def shape_of(annotation: Any) -> Shape:
    """Return the shape of a type, or raise TypeError if the type is not supported."""
    # Unions that differ only in their order are equal, but read differently.
    return _cached_shape(annotation, repr(annotation))


@functools.lru_cache(maxsize=1024)
def _cached_shape(annotation: Any, _text: str) -> Shape:
    try:
        return _annotations.ShapeBuilder(shape_of).build(annotation)
    except RecursionError:
        raise TypeError(f"{annotation!r} expands without end") from None
