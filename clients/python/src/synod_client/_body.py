"""Turns the body of a call into bytes, once, so that each attempt sends the same."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

# Two keys can collide only if one was a number, a bool or None. Other bodies need not be parsed again.
_CONVERTED_KEY = re.compile(r'"(?:[-0-9][-+.e0-9]*|true|false|null)":')


def from_json(value: object) -> bytes:
    text = json.dumps(value, allow_nan=False, separators=(",", ":"))
    if _CONVERTED_KEY.search(text):
        json.loads(text, object_pairs_hook=_require_distinct)
    return text.encode()


def _require_distinct(fields: list[tuple[str, Any]]) -> None:
    if len(dict(fields)) < len(fields):
        raise ValueError('json has two keys that become the same text, like 1 and "1", so one value would be lost: use only str keys')


def from_content(content: object, resumed: bool) -> bytes:
    """Reads a file or an iterator to its end. A retry would find it empty."""
    if isinstance(content, str):
        return content.encode()
    if isinstance(content, (bytes, bytearray, memoryview)):
        return bytes(content)
    if isinstance(content, Mapping) or not isinstance(content, Iterable):
        raise TypeError(f"content is a {type(content).__name__}: pass bytes, or use the argument json")
    try:
        data = b"".join(content)
    except TypeError as error:
        raise TypeError(f"content must yield bytes, as a file in binary mode does: {error}") from error
    if resumed and not data and isinstance(content, Iterator):
        raise ValueError("content is at its end, because the first call has read it: open it again, or pass bytes")
    return data
