"""The events of a change feed."""

import json
from dataclasses import dataclass, field
from typing import Any

from .txid import TxID


@dataclass(frozen=True)
class Event:
    """The changes of one transaction. Save `id` as the checkpoint."""

    id: TxID
    data: bytes = field(repr=False)

    def json(self) -> Any:
        """Decodes the data."""
        return json.loads(self.data)
