"""The events of a change feed."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import Any

from . import _parse
from .txid import TxID


@dataclass(frozen=True)
class Event:
    """The changes of one transaction. Save `id` as the checkpoint."""

    id: TxID
    data: bytes = field(repr=False)

    def json(self) -> Any:
        """Decodes the data."""
        return json.loads(self.data)

    @classmethod
    def parse(cls, text: bytes | str) -> Event:
        """Reads what `to_json` has written, or raises ValueError. An event has no signature."""
        return cls.from_dict(_parse.document(text, _parse.SAVED_MAX))

    @classmethod
    def from_dict(cls, value: object) -> Event:
        """Is `parse` for decoded JSON."""
        found = _parse.fields(value, ("version", "id", "data"))
        return cls(TxID.parse(_parse.field(found, "id", str)), _parse.from_base64(found["data"]))

    def to_dict(self) -> dict[str, Any]:
        return {"version": 1, "id": str(self.id), "data": _parse.to_base64(self.data)}

    def to_json(self) -> str:
        return json.dumps(self.to_dict())
