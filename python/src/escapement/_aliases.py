"""Reads the JSON of pydantic models that write a field under one key and expect another."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

_RECORDS = ("model-fields", "dataclass-args", "typed-dict")


class Renamer:
    """Replaces written keys with expected ones, following a model's core schema."""

    def __init__(self, schema: Any) -> None:
        nodes = list(_nodes(schema))
        self._schema = schema
        self._definitions = {node["ref"]: node for node in nodes if "ref" in node}
        self._needed = any(
            written != _expected_key(written, name, field, {})
            for node in nodes
            if node["type"] in _RECORDS
            for written, (name, field) in _written_fields(node).items()
        )
        self.renames_in_union = self._needed and any("choices" in node for node in nodes)

    def rename(self, value: Any) -> Any:
        return self._rename(self._schema, value, {}) if self._needed else value

    def _rename(self, schema: Any, value: Any, config: Any) -> Any:
        config = schema.get("config", config)
        match schema, value:
            case _, None | str() | int() | float():
                return value
            case {"schema_ref": ref}, _:
                return self._rename(self._definitions[ref], value, config)
            case {"schema": inner} | {"json_schema": inner} | {"lax_schema": inner}, _:
                return self._rename(inner, value, config)
            case {"choices": choices}, _:
                members = choices.values() if isinstance(choices, dict) else choices
                results = (self._rename(next(_nodes(m), {}), value, config) for m in members)
                return next((result for result in results if result != value), value)
            case {"items_schema": items}, list() if items:
                items = items if isinstance(items, list) else [items]
                return [self._rename(items[i % len(items)], v, config) for i, v in enumerate(value)]
            case {"values_schema": item}, dict():
                return {key: self._rename(item, v, config) for key, v in value.items()}
            case {"type": kind}, dict() if kind in _RECORDS:
                return self._rename_fields(schema, value, config)
        return value

    def _rename_fields(self, schema: Any, value: dict[str, Any], config: Any) -> Any:
        renamed = dict(value)
        fields = _written_fields(schema)
        whole = fields.keys() <= value.keys()  # otherwise, another producer wrote it
        for written, (name, field) in fields.items():
            if written not in value:
                continue
            renamed[written] = self._rename(field["schema"], value[written], config)
            expected = _expected_key(written, name, field, config)
            if whole and expected not in value:
                renamed[expected] = renamed.pop(written)
        return renamed


def _nodes(part: Any) -> Iterator[Any]:
    """Yield the schemas in a part of a schema, outermost first."""
    if isinstance(part, dict) and isinstance(part.get("type"), str):
        yield part
        yield from _nodes([v for key, v in part.items() if key not in ("default", "metadata")])
    elif isinstance(part, dict | list | tuple):
        for child in part.values() if isinstance(part, dict) else part:
            yield from _nodes(child)


def _written_fields(schema: Any) -> dict[str, tuple[str, Any]]:
    """Return the name and schema of each field, by the key under which it is written."""
    fields = schema["fields"]
    named = fields.items() if isinstance(fields, dict) else ((f["name"], f) for f in fields)
    return {
        field.get("serialization_alias") or name: (name, field)
        for name, field in named
        if not field.get("serialization_exclude")
    }


def _expected_key(written: str, name: str, field: Any, config: Any) -> str:
    alias = field.get("validation_alias") or name  # a key, a path, or a list of paths
    if config.get("validate_by_alias") is False:
        alias = name
    paths = [[alias]] if isinstance(alias, str) else alias
    keys = [path[0] for path in paths if isinstance(path, list) and len(path) == 1]
    if config.get("validate_by_name") or config.get("populate_by_name"):
        keys.append(name)
    return written if written in keys or not keys else keys[0]
