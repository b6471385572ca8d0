"""Strict readers of text and JSON. Each raises ValueError."""

import base64
import codecs
import json
import os
import re
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from ._base_errors import ReceiptError

SIZE_MAX = 1 << 20
SAVED_MAX = 128 << 20  # of JSON that includes the largest response in base64

#: The name of a file, or its content as bytes.
File = str | os.PathLike[str] | bytes


@contextmanager
def malformed(what: str) -> Iterator[None]:
    """Turns the failure of a reader into the verdict malformed."""
    try:
        yield
    except ValueError as error:
        raise ReceiptError(f"{what} is malformed: {error}", "malformed") from None


def read(file: File) -> bytes:
    if isinstance(file, bytes):
        return file
    if "-----BEGIN" in os.fspath(file):  # an OSError would show it, and it may be a private key
        raise ValueError("a str names a file: pass PEM text as bytes")
    with open(file, "rb") as opened:
        return bounded(opened.read(SIZE_MAX + 1))


def bounded(data: bytes, most: int = SIZE_MAX) -> bytes:
    if len(data) > most:
        raise ValueError(f"it has more than {most} bytes")
    return data


def text(data: bytes | str, most: int = SIZE_MAX) -> str:
    """Decodes a file as editors and PowerShell save it."""
    if isinstance(data, str):
        data = data.encode()
    encoding = "utf-16" if data[:2] in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE) else "utf-8"
    try:
        decoded = bounded(data, most).decode(encoding)
    except UnicodeError:
        raise ValueError("it is not text in UTF-8 or UTF-16") from None
    if "\0" in decoded[:2]:  # only the start counts, because a PEM file from a program in C can end with a NUL
        raise ValueError("it is binary, UTF-32, or UTF-16 without a byte-order mark: save it as UTF-8")
    return decoded.lstrip("\ufeff")


def _unique(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    value = dict(pairs)
    if len(value) != len(pairs):
        raise ValueError("a field is repeated")
    return value


def document(data: bytes | str, most: int = SIZE_MAX) -> dict[str, Any]:
    """Reads a JSON object without repeated fields."""
    try:
        return typed(json.loads(text(data, most), object_pairs_hook=_unique), dict, "the JSON")
    except RecursionError:
        raise ValueError("the JSON is nested too deeply") from None


def typed[T](value: object, kind: type[T], what: str) -> T:
    if not isinstance(value, kind) or type(value) is not kind:  # True is no int
        raise ValueError(f"{what} is {'missing' if value is None else 'of type ' + type(value).__name__}, want {kind.__name__}")
    return value


def field[T](of: Mapping[Any, Any], key: str | int, kind: type[T]) -> T:
    return typed(of.get(key), kind, f"field {key}")


def optional[T](of: Mapping[Any, Any], key: str, kind: type[T]) -> T | None:
    return None if of.get(key) is None else field(of, key, kind)


def fields(value: object, required: Collection[str], optional: Collection[str] = ()) -> dict[str, Any]:
    """Checks that an object has the required fields, and no unknown ones."""
    found = typed(value, dict, "an object")
    if "version" in required and field(found, "version", int) != 1:
        raise ValueError(f"it has version {found['version']}, but this release reads version 1")
    for key in required:
        if key not in found:
            raise ValueError(f"field {key} is missing")
    for key in found:
        if key not in required and key not in optional:
            raise ValueError(f"field {key[:40]!r} is unknown")
    return found


def array(value: object, most: int, what: str) -> list[Any]:
    items = typed(value, list, what)
    if len(items) > most:
        raise ValueError(f"{what} has {len(items)} items, more than {most}")
    return items


def digest(value: object) -> bytes:
    if not isinstance(value, str) or not re.fullmatch("[0-9a-f]{64}", value):
        raise ValueError("a hash is not 64 lower-case hex characters")
    return bytes.fromhex(value)


def from_base64(value: object) -> bytes:
    data = base64.b64decode(typed(value, str, "base64"))
    if to_base64(data) != value:
        raise ValueError("a value is not base64 in its usual form")
    return data


def to_base64(data: bytes) -> str:
    return base64.b64encode(data).decode()
