"""The trailer of a payload: data that follows its JSON value, written as whitespace.

JSON parsers skip it, so other languages and older releases read the same value. As part of
the payload, it is encrypted, copied and deleted with it. See workers.proto.
"""

import contextlib
import itertools
import json
import zlib
from typing import Any

_DIGITS = b" \t\n\r"  # in base 4
_END = b"\r\t\r\t"
_ENCODED = [bytes(digits) for digits in itertools.product(_DIGITS, repeat=4)]
_DECODED = {digits: byte for byte, digits in enumerate(_ENCODED)}
_MAX_SIZE = 64 << 20  # bytes after decompression


def encode(content: list[Any]) -> bytes:
    if not content:
        return _END
    packed = zlib.compress(json.dumps(content, separators=(",", ":")).encode())
    return b"".join(_ENCODED[byte] for byte in packed) + _END


def decode(payload: bytes) -> list[Any] | None:
    """Return the content of a payload's trailer, or None if it has only ordinary whitespace."""
    trailer = of(payload)
    if trailer == _END:
        return []
    digits = trailer.removesuffix(_END)
    with contextlib.suppress(KeyError, ValueError, zlib.error):
        packed = bytes(_DECODED[digits[i : i + 4]] for i in range(0, len(digits), 4))
        content = json.loads(zlib.decompressobj().decompress(packed, _MAX_SIZE))
        if isinstance(content, list):  # other values are reserved for later formats
            return content
    return None


def of(payload: bytes) -> bytes:
    """Return a payload's trailer, which may be empty."""
    return payload[len(strip(payload)) :]


def strip(payload: bytes) -> bytes:
    return payload.rstrip(_DIGITS) if payload.endswith(_END) else payload
