"""The result of a call."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import httpx

from . import _parse
from ._base_errors import ReceiptError
from .receipts import Receipt
from .trust_file import TrustedService
from .txid import TxID


@dataclass(frozen=True)
class Result:
    """A response of the service. What it wrote or read is committed."""

    status: int
    #: Names are not case-sensitive.
    headers: Mapping[str, str] = field(repr=False)
    body: bytes = field(repr=False)
    transaction_id: TxID | None = None
    #: Verified. None if the request wrote nothing.
    receipt: Receipt | None = field(default=None, repr=False)

    @property
    def wrote(self) -> bool:
        return self.receipt is not None

    @property
    def replayed(self) -> bool:
        """Whether this is the stored response to an earlier request with the same idempotency key."""
        return self.headers.get("x-synod-replayed") == "true"

    def json(self) -> Any:
        """Decodes the body."""
        return json.loads(self.body)

    def error(self) -> tuple[str, str]:
        """Returns the code and the message of an error response."""
        try:
            error = self.json()["error"]
            return str(error["code"]), str(error.get("message", ""))
        except (ValueError, KeyError, TypeError, RecursionError):
            return f"HTTP {self.status}", self.body[:200].decode(errors="replace")

    @classmethod
    def parse(cls, text: bytes | str, service_certificate: TrustedService, *, endorsements: Sequence[bytes] = ()) -> Result:
        """Reads what `to_json` has written, and verifies its receipt again. The service has not signed the status, headers and body."""
        with _parse.malformed("the saved result"):
            value = _parse.document(text, _parse.SAVED_MAX)
        return cls.from_dict(value, service_certificate, endorsements=endorsements)

    @classmethod
    def from_dict(cls, value: object, service_certificate: TrustedService, *, endorsements: Sequence[bytes] = ()) -> Result:
        """Is `parse` for decoded JSON."""
        with _parse.malformed("the saved result"):
            found = _parse.fields(value, ("version", "status", "headers", "body", "transaction_id", "receipt"))
            status, body = _parse.field(found, "status", int), _parse.from_base64(found["body"])
            headers = httpx.Headers([_header(item) for item in _parse.field(found, "headers", list)], encoding="utf-8")
            named = _parse.optional(found, "transaction_id", str)
            tx = None if named is None else TxID.parse(named)
        if found["receipt"] is None:
            return cls(status, headers, body, tx)
        receipt = Receipt.from_dict(found["receipt"], service_certificate, endorsements=endorsements)
        if tx is None or receipt.transaction_id != tx:
            raise ReceiptError(f"the receipt is for transaction {receipt.transaction_id}, but the result names {tx}", "transaction")
        return cls(status, headers, body, tx, receipt)

    def to_dict(self) -> dict[str, Any]:
        headers = self.headers.multi_items() if isinstance(self.headers, httpx.Headers) else self.headers.items()
        return {
            "version": 1,
            "status": self.status,
            "headers": [[name, value] for name, value in headers],
            "body": _parse.to_base64(self.body),
            "transaction_id": str(self.transaction_id) if self.transaction_id else None,
            "receipt": self.receipt.to_dict() if self.receipt else None,
        }

    def to_json(self) -> str:
        return json.dumps(self.to_dict())


def _header(item: object) -> tuple[str, str]:
    match item:
        case [str(name), str(value)]:
            return name, value
    raise ValueError("a header is not a name and a value")
