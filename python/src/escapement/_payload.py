"""Encoding of inputs, results and checkpoints."""

import base64
import json
from typing import Any, Protocol

from ._errors import Error
from ._types import to_json

# Marks codec output. JSON encoders never escape "$", so user data cannot match.
_SEALED = rb'"\u0024codec:'

_ENCODER = json.JSONEncoder(
    separators=(",", ":"), allow_nan=False, ensure_ascii=False, default=to_json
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
