"""The errors of offline verification. errors.py offers them, and adds those that carry results and roots."""

import json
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

    def to_dict(self) -> dict[str, Any]:
        """`parse_error` reads this. It includes the idempotency key, so keep it as private as the request."""
        return {
            "version": 1,
            "type": type(self).__name__,
            "message": str(self),
            "kind": self.kind,
            "idempotency_key": self.idempotency_key,
            "first_size": self.first_size,
        }

    def to_json(self) -> str:
        return json.dumps(self.to_dict())

    def __reduce__(self) -> tuple[Any, ...]:
        # By default, pickle passes the message to the constructor. That fails for some subclasses, and a process pool then hangs.
        return type(self).__new__, (type(self), *self.args), vars(self)


class ReceiptError(Error):
    """A receipt, a signed root or a proof does not verify.

    `kind` is malformed, bad_signature, wrong_node, wrong_service, no_certificate, claims,
    transaction, unavailable, bad_proof, fork or consistent.
    """

    __module__ = "synod_client.errors"
    stage = "receipt"
