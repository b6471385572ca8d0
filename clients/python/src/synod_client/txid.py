"""Transaction IDs."""

from __future__ import annotations

import re
from typing import NamedTuple


class TxID(NamedTuple):
    """The ID of a transaction. Its text is VIEW.SEQNO."""

    view: int
    seqno: int

    @classmethod
    def parse(cls, text: str | TxID | list[int]) -> TxID:
        """Reads VIEW.SEQNO, or the list that json.dumps makes of a TxID. Raises ValueError."""
        if isinstance(text, TxID):
            return text
        if isinstance(text, list):
            text = ".".join(repr(part) for part in text) if len(text) == 2 else repr(text)
        match = re.fullmatch(r"0*([1-9][0-9]{0,19})\.0*([1-9][0-9]{0,19})", text)
        if not match or max(int(match[1]), int(match[2])) >= 2**64:
            raise ValueError(f"{text[:60]!r} is not a transaction ID: want <view>.<seqno>")
        return cls(int(match[1]), int(match[2]))

    def __str__(self) -> str:
        return f"{self.view}.{self.seqno}"
