"""One error for each stage of a call."""

from ._base_errors import Error, ReceiptError
from .result import Result
from .roots import Fork, SignedRoot

__all__ = [
    "CommitError",
    "ConnectError",
    "Error",
    "EvidenceError",
    "HistoryError",
    "IdentityError",
    "ReceiptError",
    "RequestError",
    "StateError",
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


class CommitError(Error):
    """The outcome of a write is unknown. Repeat the call with `resume=` this error."""

    stage = "commit"


class HistoryError(Error):
    """The service does not extend the root `known`. `kind` is rollback, fork or bad_proof."""

    stage = "history"

    def __init__(self, message: str, kind: str, known: SignedRoot, seen: SignedRoot, fork: Fork | None = None) -> None:
        super().__init__(message, kind)
        self.known, self.seen, self.fork = known, seen, fork
