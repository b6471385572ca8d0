"""Compares the client's public names and parameters with their snapshot. `make tidy` rewrites the snapshot."""

import dataclasses
import inspect
import os
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import synod_client
from synod_client import Error, HistoryError, RequestError, Result, Service, SignedRoot, TxID

SNAPSHOT = Path(__file__).parents[3] / "internal/repocheck/testdata/interfaces/python.txt"
ADVICE = (
    f"{SNAPSHOT} differs from the code. If you meant this change, run make tidy. "
    "If users lose something, also add an upgrade step to CHANGELOG.md."
)


def describe_function(name: str, function: Callable[..., object]) -> Iterator[str]:
    parameters = [parameter for parameter in inspect.signature(function).parameters.values() if parameter.name != "self"]
    required = [parameter.name for parameter in parameters if parameter.default is parameter.empty]
    yield f"{name} requires: ({', '.join(required)})"
    for position, parameter in enumerate(parameters, 1):
        if parameter.kind in (parameter.POSITIONAL_ONLY, parameter.POSITIONAL_OR_KEYWORD):
            yield f"{name} argument {position}: {parameter.name}"
        if parameter.kind in (parameter.KEYWORD_ONLY, parameter.POSITIONAL_OR_KEYWORD):
            default = "" if parameter.default is parameter.empty else f"={parameter.default!r}"
            yield f"{name} keyword: {parameter.name}{default}"


def example_of(error: type[Error]) -> Error:
    """Only an instance shows the fields of an error."""
    if error is RequestError:
        return RequestError(Result(400, {}, b""))
    if error is HistoryError:
        root = SignedRoot(TxID(2, 1), b"", b"")
        return HistoryError("", "", root, root)
    return error("")


def describe_class(name: str, cls: Any) -> Iterator[str]:
    if cls not in (Service, synod_client.AsyncService):  # only connect and connect_async make these
        yield from describe_function(name, cls)
    for base in cls.__mro__[1:-1]:
        yield f"{name} extends: {base.__name__}"
    members = {member for base in cls.__mro__ if base.__module__.startswith("synod_client") for member in vars(base)}
    if issubclass(cls, Error):
        members.update(vars(example_of(cls)))
    if hasattr(cls, "stage"):
        yield f"{name} stage: {cls.stage}"
    if dataclasses.is_dataclass(cls):
        members.update(field.name for field in dataclasses.fields(cls))
    for member in members:
        if member.startswith("_") and member not in ("__enter__", "__exit__", "__aenter__", "__aexit__"):
            continue
        value = getattr(cls, member, None)
        if callable(value):
            yield from describe_function(f"{name}.{member}", value)
        else:
            yield f"{name}.{member}: attribute"


def offered() -> Iterator[str]:
    for name in synod_client.__all__:
        value = getattr(synod_client, name)
        yield f"{name} module: {value.__module__}"
        yield from describe_class(name, value) if inspect.isclass(value) else describe_function(name, value)


class Snapshot(unittest.TestCase):
    def test_the_interface_is_that_of_the_snapshot(self) -> None:
        now = set(offered())
        if os.environ.get("UPDATE_SNAPSHOT"):
            SNAPSHOT.write_text("".join(f"{line}\n" for line in sorted(now)))
        self.assertEqual(set(SNAPSHOT.read_text().splitlines()), now, ADVICE)
