"""Each line of promised-api.txt is something that a released client offers. `make promises` adds lines, and removes none."""

import dataclasses
import inspect
import json
import os
import unittest
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import synod_client
from synod_client import (
    CommitError,
    Error,
    Event,
    HistoryError,
    Receipt,
    RequestError,
    Result,
    Service,
    SignedRoot,
    State,
    TxID,
    parse_error,
)

RECORD = Path(__file__).with_name("promised-api.txt")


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


class Promises(unittest.TestCase):
    def test_the_names_of_earlier_releases_are_still_there(self) -> None:
        promised, now = set(RECORD.read_text().splitlines()), set(offered())
        self.assertEqual(promised - now, set(), "an earlier release promised these (docs/compatibility.md)")
        if os.environ.get("RECORD_PROMISES"):
            RECORD.write_text("".join(f"{line}\n" for line in sorted(now)))
        else:
            self.assertTrue(promised)

    def test_what_0_4_0_saved_still_verifies(self) -> None:
        self.verify_saved("0.4.0")

    def test_what_0_5_0_saved_still_verifies(self) -> None:
        self.verify_saved("0.5.0")

    def verify_saved(self, version: str) -> None:
        saved = json.loads((RECORD.parent / f"testdata/release-{version}/saved.json").read_text())
        result = Result.from_dict(saved["result"], saved["pin"])
        receipt = Receipt.from_dict(saved["receipt"], saved["pin"])
        self.assertEqual((result.json(), result.transaction_id, result.receipt), (6, TxID(2, 6), receipt))
        self.assertEqual(State.from_dict(saved["state"]).root, receipt.root)
        self.assertEqual(Event.from_dict(saved["event"]), Event(TxID(2, 6), b"\xff"))
        error = parse_error(json.dumps(saved["error"]), saved["pin"])
        self.assertIsInstance(error, CommitError)
        self.assertEqual(error.to_dict() | saved["error"], error.to_dict())
