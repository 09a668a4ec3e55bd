"""Encoding of inputs, results and checkpoints."""

import base64
import dataclasses
import enum
import json
import logging
import uuid
from datetime import date
from typing import Any, Protocol

from . import _pydantic, _tags, _trailer
from ._errors import Error

_logger = logging.getLogger("escapement")

# Marks codec output. JSON encoders never escape "$", so user data cannot match.
_SEALED = rb'"\u0024codec:'


def _to_json(value: Any) -> Any:
    if _pydantic.is_model(type(value)):
        return _pydantic.dump(value)
    if dataclasses.is_dataclass(type(value)):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, uuid.UUID):
        return str(value)
    if isinstance(value, enum.Enum):
        return value.value
    raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable")


_ENCODER = json.JSONEncoder(
    separators=(",", ":"), allow_nan=False, ensure_ascii=False, default=_to_json
)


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
    """Return value as JSON with any type tag. Raise ValueError if a model loses data."""
    return _dumps_tagged(value, _tags.INPUT)


def dumps_result(value: object) -> bytes:
    """Like dumps_input. The work is already done, so a loss is an error only for typed readers."""
    return _dumps_tagged(value, _tags.RESULT)


def _dumps_tagged(value: object, tagger: _tags.Tagger) -> bytes:
    data = dumps(value)
    if _tags.is_plain(value):
        return data

    try:
        tag = tagger.tag(value)
        return data + _trailer.encode(tag) if tag else data
    except _tags.DataLoss:
        raise
    except Exception as error:  # the value is too deep, or its own code failed
        _logger.warning("sending a value without its type tag: %s", type(error).__name__)
        return data


def tag_of(plain: bytes) -> _tags.Tag | None:
    """Return a payload's type tag, if it has a valid one."""
    if not _trailer.of(plain):
        return None

    tag: _tags.Tag = _trailer.decode(plain)
    if not _tags.is_valid(tag):
        _logger.warning("ignoring an unreadable type tag")
        return None
    return tag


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
