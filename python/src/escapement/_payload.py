"""Encoding of inputs, results and checkpoints."""

import base64
import dataclasses
import enum
import json
import uuid
from collections.abc import Callable
from datetime import date
from typing import Any, Protocol

from . import _pydantic
from ._errors import Error

# Marks codec output. JSON encoders never escape "$", so user data cannot match.
_SEALED = rb'"\u0024codec:'


class _Encoder(json.JSONEncoder):
    def __init__(self, dump_model: Callable[[Any], Any]) -> None:
        super().__init__(separators=(",", ":"), allow_nan=False, ensure_ascii=False)
        self._dump_model = dump_model

    def default(self, value: Any) -> Any:
        if _pydantic.is_model(type(value)):
            return self._dump_model(value)
        if dataclasses.is_dataclass(type(value)):
            return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
        if isinstance(value, date):
            return value.isoformat()
        if isinstance(value, uuid.UUID):
            return str(value)
        if isinstance(value, enum.Enum):
            return value.value
        return super().default(value)


_ENCODER, _INPUT_ENCODER = _Encoder(_pydantic.dump), _Encoder(_pydantic.dump_whole)


class Codec(Protocol):
    """Transforms payloads, typically to encrypt them.

    It must match the application's Go codec and be safe to call from any thread.
    """

    def encode(self, plain: bytes, /) -> bytes: ...

    def decode(self, data: bytes, /) -> bytes: ...


def dumps(value: object) -> bytes:
    """Return value as strict JSON, which has no NaN or infinity."""
    return _ENCODER.encode(value).encode()


def dumps_input(value: object) -> bytes:
    """Like dumps, but raise ValueError if a model loses data. For a result, it is too late."""
    return _INPUT_ENCODER.encode(value).encode()


def loads(plain: bytes) -> Any:
    """Decode JSON. An empty payload is None."""
    return json.loads(plain) if plain else None


def seal(codec: Codec | None, plain: bytes) -> bytes:
    """Return the stored form of a JSON payload."""
    if codec is None or not plain:
        return plain
    return _SEALED + base64.b64encode(codec.encode(plain)).rstrip(b"=") + b'"'


def unseal(codec: Codec | None, data: bytes) -> bytes:
    """Reverse seal. Payloads that no codec encoded are returned unchanged."""
    if not data.startswith(_SEALED):
        return data
    if codec is None:
        raise Error("payload is encoded, but this process has no codec: pass codec=", "codec")
    text = data[len(_SEALED) : -1]
    return codec.decode(base64.b64decode(text + b"=" * (-len(text) % 4), validate=True))


def raw_fields(data: bytes) -> dict[str, bytes]:
    """Split a compact JSON object into its undecoded values.

    Decoding would lose the escape that marks codec output.
    """
    text, decoder = data.decode(errors="replace"), json.JSONDecoder()
    fields, end = {}, 0
    while text[end] != "}" and text[end + 1] != "}":
        key, colon = decoder.raw_decode(text, end + 1)
        _, end = decoder.raw_decode(text, colon + 1)
        fields[key] = text[colon + 1 : end].encode()
    return fields
