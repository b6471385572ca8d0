"""One error for each stage of a call."""

from typing import Any

from . import _parse
from ._base_errors import Error, ReceiptError
from .result import Result
from .roots import Fork, SignedRoot
from .trust_file import TrustedService

__all__ = [
    "CommitError",
    "ConnectError",
    "Error",
    "EvidenceError",
    "HistoryError",
    "IdentityError",
    "ReceiptError",
    "ReceiptUnavailableError",
    "RequestError",
    "StateError",
    "parse_error",
]


class ConnectError(Error):
    """No node served the request. Nothing was written."""

    stage = "connection"


class IdentityError(Error):
    """The service is not the trusted one."""

    stage = "identity"


class StateError(IdentityError):
    """The state is damaged, is another service's, or cannot be saved."""


class EvidenceError(Error):
    """The node's evidence is invalid, or the policy refuses it."""

    stage = "evidence"


class RequestError(Error):
    """The service responded with an error. `result` has a receipt if the handler wrote all the same."""

    stage = "request"

    def __init__(self, result: Result) -> None:
        self.result, self.status = result, result.status
        self.code, self.message = result.error()
        super().__init__(f"{self.status} {self.code}: {self.message}", self.code)

    def to_dict(self) -> dict[str, Any]:
        return super().to_dict() | {"result": self.result.to_dict()}


class CommitError(Error):
    """The outcome of a write is unknown. Repeat the call with `resume=` this error."""

    stage = "commit"


class ReceiptUnavailableError(ReceiptError, CommitError):
    """The service reports a commit, and has sent no receipt in time.

    It is a CommitError too, because nothing proves the outcome, and programs resume a write in their handler for that class.
    """


class HistoryError(Error):
    """The service does not extend the root `known`. `kind` is rollback, fork or bad_proof."""

    stage = "history"

    def __init__(self, message: str, kind: str, known: SignedRoot, seen: SignedRoot, fork: Fork | None = None) -> None:
        super().__init__(message, kind)
        self.known, self.seen, self.fork = known, seen, fork

    def to_dict(self) -> dict[str, Any]:
        fork = self.fork.to_dict() if self.fork else None
        return super().to_dict() | {"known": self.known.to_dict(), "seen": self.seen.to_dict(), "fork": fork}


_PLAIN = {
    cls.__name__: cls
    for cls in (Error, ConnectError, IdentityError, StateError, EvidenceError, CommitError, ReceiptError, ReceiptUnavailableError)
}


def parse_error(saved: bytes | str | dict[str, Any], service_certificate: TrustedService) -> Error:
    """Reads an error from its `to_json` or `to_dict`, for example for `resume=`. It verifies the receipt of a RequestError again."""
    with _parse.malformed("the saved error"):
        value = saved if isinstance(saved, dict) else _parse.document(saved, _parse.SAVED_MAX)
        found = _parse.fields(
            value, ("version", "type", "message", "kind", "idempotency_key", "first_size"), ("result", "known", "seen", "fork")
        )
        name, message, kind = (_parse.field(found, key, str) for key in ("type", "message", "kind"))
        error: Error
        if name == "RequestError":
            error = RequestError(Result.from_dict(found.get("result"), service_certificate))
        elif name == "HistoryError":
            fork = None if found.get("fork") is None else Fork.from_dict(found["fork"])
            error = HistoryError(message, kind, SignedRoot.from_dict(found.get("known")), SignedRoot.from_dict(found.get("seen")), fork)
        elif name in _PLAIN:
            error = _PLAIN[name](message, kind)
        else:
            raise ValueError(f"its type {name[:40]!r} is unknown")
        error.idempotency_key = _parse.optional(found, "idempotency_key", str)
        error.first_size = _parse.optional(found, "first_size", int)
    return error
