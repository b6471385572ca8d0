"""The errors of offline verification. errors.py offers them, and adds those that carry results and roots."""

from typing import Any, ClassVar


class Error(Exception):
    """The base of all errors. `kind` is a short code for the cause."""

    __module__ = "synod_client.errors"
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
        return type(self).__new__, (type(self), *self.args), vars(self)


class ReceiptError(Error):
    """A receipt, a signed root or a proof does not verify.

    `kind` is malformed, bad_signature, wrong_node, wrong_service, no_certificate, claims,
    transaction, bad_proof, fork or consistent.
    """

    __module__ = "synod_client.errors"
    stage = "receipt"
