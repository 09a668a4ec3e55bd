"""Resolves annotations, and selects their shapes."""

from __future__ import annotations

import collections.abc
import contextlib
import dataclasses
import enum
import inspect
import sys
import types
import typing
from collections.abc import Callable, Mapping
from typing import Any

from . import _pydantic, _shapes
from ._shapes import ANY, Shape

_LISTS = (list, collections.abc.Sequence, collections.abc.Iterable, collections.abc.Collection)
_DICTS = (dict, collections.abc.Mapping, collections.abc.MutableMapping)

_Bindings = Mapping[Any, Any]
"""The type that each type variable stands for."""


def signature(function: Callable[..., Any], *, follow_wrapped: bool = True) -> inspect.Signature:
    """Like inspect.signature, but an annotation may name something that is not defined."""
    options: dict[str, Any] = {"follow_wrapped": follow_wrapped}
    if sys.version_info >= (3, 14):
        import annotationlib

        options["annotation_format"] = annotationlib.Format.FORWARDREF
    return inspect.signature(function, **options)


def resolve(annotation: Any, owner: Any) -> Any:
    """Evaluate the forward references in one annotation of a function, class or alias.

    The owner's other annotations may exist only for type checkers.
    """
    module = sys.modules.get(owner.__module__)
    names = getattr(owner, "__globals__", vars(module) if module else {})
    if isinstance(owner, type):
        names = {**vars(owner), owner.__name__: owner, **names}
    parameters = {p.__name__: p for p in getattr(owner, "__type_params__", ())}
    holder = types.SimpleNamespace(__annotations__={"value": annotation})
    return typing.get_type_hints(holder, names, parameters, include_extras=True)["value"]


class ShapeBuilder:
    """Builds the shape of an annotation."""

    def __init__(self, shape_of: Callable[[Any], Shape]) -> None:
        self._shape_of = shape_of  # for subclasses, which may be defined later
        self._in_model = False
        self._named: list[tuple[Any, Shape]] = []
        """The shapes of classes and aliases, which may recur. Annotations may be unhashable."""

    def build(self, annotation: Any) -> Shape:
        """Return a type's shape. Raise TypeError or NameError if it is not supported."""
        kind, args = typing.get_origin(annotation) or annotation, typing.get_args(annotation)
        if kind in _shapes.SIMPLE:
            return _shapes.SIMPLE[kind]
        if kind is typing.Annotated or _qualifier(annotation):
            return self.build(args[0])
        if isinstance(kind, typing.NewType):
            return self.build(kind.__supertype__)
        if isinstance(kind, typing.TypeVar):
            return self._union(annotation, kind.__constraints__ or (kind.__bound__ or Any,))
        if kind is typing.Union or kind is types.UnionType:
            return self._union(annotation, args)
        if kind is typing.Literal:
            return _shapes.Choice(args)
        if kind in _LISTS:
            return _shapes.Array(kind, [self.build(args[0] if args else Any)])
        if kind is tuple and (not args or args[-1] is ...):
            return _shapes.Array(tuple, [self.build(args[0] if args else Any)])
        if kind is tuple:
            return _shapes.Array(tuple, [self.build(arg) for arg in args], fixed=True)
        if kind in _DICTS and (not args or self.build(args[0]) in (ANY, _shapes.SIMPLE[str])):
            return _shapes.Dictionary(self.build(args[1] if args else Any))
        if isinstance(kind, type) and issubclass(kind, enum.Flag):
            return _shapes.Flags(kind)
        if isinstance(kind, enum.EnumMeta):
            return _shapes.Choice(kind)
        return self._build_named(annotation, kind)

    def _build_named(self, annotation: Any, kind: Any) -> Shape:
        for known, shape in self._named:
            if known == annotation:
                return shape
        if type(kind).__name__ == "TypeAliasType":  # of typing or typing_extensions
            return self._alias(annotation, kind)
        if _pydantic.is_model(kind):
            return self._model(annotation, kind)
        if dataclasses.is_dataclass(kind):
            return self._dataclass(annotation, kind)
        if hasattr(kind, "__required_keys__"):
            return self._typed_dict(annotation, kind)
        if self._in_model:
            return _shapes.Delegated(
                annotation, self._collection(kind, typing.get_args(annotation))
            )
        raise TypeError(f"cannot convert JSON to {annotation!r}")

    def _collection(self, kind: Any, args: tuple[Any, ...]) -> Shape:
        if not args or not isinstance(kind, type):
            return ANY
        if issubclass(kind, collections.abc.Mapping):
            return _shapes.Dictionary(self.build(args[-1]))
        if issubclass(kind, collections.abc.Collection):
            return _shapes.Array(list, [self.build(args[0])])
        return ANY

    def _try_build(self, annotation: Any, owner: Any, bindings: _Bindings) -> Shape | None:
        """Return the shape of a field whose type need not be supported."""
        named = len(self._named)
        try:
            return self.build(_substitute(resolve(annotation, owner), bindings))
        except (AttributeError, NameError, TypeError):
            del self._named[named:]  # they may be incomplete
            return None

    def _union(self, annotation: Any, members: tuple[Any, ...]) -> Shape:
        shape = _shapes.Union(repr(annotation))
        shape.members = [self.build(member) for member in members]
        return shape

    def _alias(self, annotation: Any, alias: Any) -> Shape:
        shape = _shapes.Union(repr(annotation))
        self._named.append((annotation, shape))
        value = _substitute(resolve(alias.__value__, alias), _bindings(annotation)[alias])
        shape.members = [self.build(value)]
        return shape.members[0]

    def _dataclass(self, annotation: Any, cls: Any) -> Shape:
        shape = _shapes.Dataclass(cls, self._shape_of)
        self._named.append((annotation, shape))
        try:
            signature(cls).bind(**{f.name: None for f in dataclasses.fields(cls) if f.init})
        except TypeError as error:  # such as an InitVar, which is not stored
            raise TypeError(f"cannot create {cls.__name__} from its fields: {error}") from None

        fields, bindings = {}, _bindings(annotation)
        for field in dataclasses.fields(cls):
            owner = _declaring_class(cls, field)
            if field.init:
                hint = _substitute(resolve(field.type, owner), bindings[owner])
                fields[field.name] = self.build(hint)
            elif built := self._try_build(field.type, owner, bindings[owner]):
                fields[field.name] = built
        shape.set_fields(fields)
        return shape

    def _typed_dict(self, annotation: Any, cls: Any) -> Shape:
        shape = _shapes.TypedDictionary(cls)
        self._named.append((annotation, shape))
        bindings = collections.ChainMap(*_bindings(annotation).values())
        fields = dict.fromkeys(cls.__required_keys__ | cls.__optional_keys__, ANY)
        shape.always_written = set(cls.__required_keys__)
        with contextlib.suppress(AttributeError, NameError, TypeError):
            for name, hint in cls.__annotations__.items():
                fields[name] = self._try_build(hint, cls, bindings) or ANY
            for name, hint in cls.__annotations__.items():
                if _qualifier(resolve(hint, cls)) == "NotRequired":  # missed in a string
                    shape.always_written.discard(name)
        shape.set_fields(fields)
        return shape

    def _model(self, annotation: Any, cls: Any) -> Shape:
        _pydantic.adapter(annotation)  # raises if pydantic cannot read it
        shape = _shapes.Model(annotation, self._shape_of)
        self._named.append((annotation, shape))

        bindings, outer = _bindings(annotation)[cls], self._in_model
        self._in_model = True
        for name, key in _pydantic.written_keys(cls).items():
            built = self._try_build(_pydantic.fields(cls)[name].annotation, cls, bindings)
            shape.fields[key] = built or ANY
        self._in_model = outer
        shape.always_written = set(shape.fields)
        return shape


def _qualifier(annotation: Any) -> str | None:
    """Return the name of a qualifier from typing or typing_extensions, if annotation has one."""
    name = getattr(typing.get_origin(annotation), "_name", None)
    return name if name in ("Required", "NotRequired", "ReadOnly") else None


def _declaring_class(cls: type, field: dataclasses.Field[Any]) -> type:
    return next(
        base
        for base in reversed(cls.__mro__)
        if field in getattr(base, "__dataclass_fields__", {}).values()
    )


def _bindings(annotation: Any) -> dict[Any, dict[Any, Any]]:
    """Return the type arguments of a class or alias, and of each of its base classes."""
    kind = typing.get_origin(annotation) or annotation
    own = dict(zip(getattr(kind, "__parameters__", ()), typing.get_args(annotation), strict=False))
    found = {kind: own}
    if isinstance(kind, type):
        for base in (*vars(kind).get("__orig_bases__", ()), *kind.__bases__):
            if typing.get_origin(base) not in (typing.Generic, typing.Protocol):
                found = _bindings(_substitute(base, own)) | found
    return found


def _substitute(annotation: Any, bindings: _Bindings) -> Any:
    if isinstance(annotation, typing.TypeVar):
        return bindings.get(annotation, annotation)
    kind, args = typing.get_origin(annotation), typing.get_args(annotation)
    generic = getattr(annotation, "__pydantic_generic_metadata__", None)
    if generic and kind is None:
        kind, args = annotation, generic["parameters"]
    replaced = tuple(_substitute(arg, bindings) for arg in args)
    if replaced == args:
        return annotation
    constructor: Any = typing.Union if kind is types.UnionType else kind
    return constructor[replaced if len(replaced) > 1 else replaced[0]]
