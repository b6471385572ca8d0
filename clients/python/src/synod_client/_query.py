"""Checks a call's path, and adds its query parameters."""

import re
from collections.abc import Iterable, Mapping
from datetime import date
from decimal import Decimal
from enum import Enum
from functools import lru_cache
from typing import Any
from urllib.parse import quote
from uuid import UUID

import httpx

from .txid import TxID

#: Names with values, or a query that is already encoded.
Params = Mapping[str, Any] | Iterable[tuple[str, Any]] | str

_ANY_NODE = httpx.URL("https://node")


def target(path: str, params: Params | None) -> str:
    """Returns the path with the parameters behind its own query, which stays as it is."""
    if not path.startswith("/") or path.startswith("//"):
        raise ValueError(f"the path {path[:200]!r} must begin with one slash, like /app/log")
    query = "" if params is None else _encode(params)
    if query:
        path, _, own = path.partition("?")
        path = f"{path}?{own}&{query}" if own else f"{path}?{query}"
    if re.search(r"[\x00-\x1f\x7f#]", path):
        raise ValueError(f"the path {path[:200]!r} has a # or a control character: pass such values as params={{name: value}}")
    try:
        url_at(_ANY_NODE, path)
    except httpx.InvalidURL as error:
        raise ValueError(f"the path with its query is invalid: {error}") from None
    return path


@lru_cache(maxsize=64)  # httpx parses slowly, and each call needs its URL several times
def url_at(node: httpx.URL, path: str) -> httpx.URL:
    return node.join(path)


def without(path: str, name: str) -> str:
    """Removes one parameter, and leaves the encoding of the others alone."""
    path, _, query = path.partition("?")
    return path + "?" + "&".join(field for field in query.split("&") if field.partition("=")[0] != name)


def is_built_in(path: str) -> bool:
    """Whether the node itself serves a path. It then ignores idempotency keys."""
    return re.match("/(gov|node)(/|$)", url_at(_ANY_NODE, path).path) is not None


def _encode(params: Params) -> str:
    if isinstance(params, str):
        return params
    if isinstance(params, httpx.QueryParams):
        params = params.multi_items()
    fields = []
    for name, value in params.items() if isinstance(params, Mapping) else params:
        several = isinstance(value, (list, tuple, set, frozenset, range)) and not isinstance(value, TxID)
        for item in value if several else [value]:
            if item is not None:
                fields.append(f"{_escape(name)}={_escape(item)}")
    return "&".join(fields)


def _escape(value: object) -> str:
    match value:
        case Enum():
            return _escape(value.value)
        case bool():
            return "true" if value else "false"
        case str() | bytes():
            return quote(value, safe="")
        case date():
            return _escape(value.isoformat())
        case int() | float() | Decimal() | UUID() | TxID():
            return _escape(str(value))
    raise TypeError(f"params has a {type(value).__name__}, which has no form in a query: convert it to str")
