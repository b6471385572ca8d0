"""The result of a call."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from .receipts import Receipt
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
