"""The trailer of a payload: data that follows its JSON value, written as whitespace.

JSON parsers skip it, so other languages and older releases read the same value. As part of
the payload, it is encrypted, copied and deleted with it.

The format is permanent: JSON, compressed with zlib, then each byte as four digits of base 4
(space, TAB, LF, CR; most significant first), then CR TAB CR TAB.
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
_MAX_SIZE = 8 << 20  # bytes after decompression


def encode(content: list[Any]) -> bytes:
    packed = zlib.compress(json.dumps(content, separators=(",", ":")).encode())
    return b"".join(_ENCODED[byte] for byte in packed) + _END


def decode(payload: bytes) -> Any:
    """Return the content of a payload's trailer, or None if it is absent, damaged or too large."""
    digits = of(payload).removesuffix(_END)
    with contextlib.suppress(KeyError, ValueError, RecursionError, zlib.error):
        packed = bytes(_DECODED[digits[i : i + 4]] for i in range(0, len(digits), 4))
        stream = zlib.decompressobj()
        text = stream.decompress(packed, _MAX_SIZE)
        if stream.eof:  # the checksum was verified
            return json.loads(text)
    return None


def of(payload: bytes) -> bytes:
    """Return a payload's trailer, which may be empty."""
    return payload[len(strip(payload)) :]


def strip(payload: bytes) -> bytes:
    return payload.rstrip(_DIGITS) if payload.endswith(_END) else payload
