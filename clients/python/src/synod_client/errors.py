"""One error for each stage of a call."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, ClassVar

if TYPE_CHECKING:
    from .result import Result
    from .roots import Fork, SignedRoot


class Error(Exception):
    """The base of all errors. `kind` is a short code for the cause."""

    stage: ClassVar[str]

    def __init__(self, message: str, kind: str = "") -> None:
        super().__init__(message)
        self.kind = kind
        #: Set if a write failed. The same call with `resume=` this error does not write twice.
        self.idempotency_key: str | None = None
        #: The size of the newest root when a write that may have run was first sent.
        self.first_size: int | None = None

    def __reduce__(self) -> tuple[Any, ...]:
        # By default, pickle passes the message to the constructor. That fails for some subclasses, and a process pool then hangs.
        return _restore, (type(self), self.args), vars(self)


def _restore(cls: type[Error], args: tuple[object, ...]) -> Error:
    return cls.__new__(cls, *args)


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


class ReceiptError(Error):
    """A receipt, a signed root or a proof does not verify.

    `kind` is malformed, bad_signature, wrong_node, wrong_service, no_certificate, claims,
    transaction, bad_proof, fork or consistent.
    """

    stage = "receipt"


class HistoryError(Error):
    """The service does not extend the root `known`. `kind` is rollback, fork or bad_proof."""

    stage = "history"

    def __init__(self, message: str, kind: str, known: SignedRoot, seen: SignedRoot, fork: Fork | None = None) -> None:
        super().__init__(message, kind)
        self.known, self.seen, self.fork = known, seen, fork
