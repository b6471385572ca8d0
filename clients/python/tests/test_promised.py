"""What the client of each release has saved as JSON still opens."""

import json
import unittest
from pathlib import Path

from synod_client import CommitError, Event, Receipt, Result, State, TxID, parse_error


class Promises(unittest.TestCase):
    def test_what_0_4_0_saved_still_verifies(self) -> None:
        self.verify_saved("0.4.0")

    def test_what_0_5_0_saved_still_verifies(self) -> None:
        self.verify_saved("0.5.0")

    def test_what_0_6_0_saved_still_verifies(self) -> None:
        self.verify_saved("0.6.0")

    def verify_saved(self, version: str) -> None:
        saved = json.loads((Path(__file__).parent / f"testdata/release-{version}/saved.json").read_text())
        result = Result.from_dict(saved["result"], saved["pin"])
        receipt = Receipt.from_dict(saved["receipt"], saved["pin"])
        self.assertEqual((result.json(), result.transaction_id, result.receipt), (6, TxID(2, 6), receipt))
        self.assertEqual(State.from_dict(saved["state"]).root, receipt.root)
        self.assertEqual(Event.from_dict(saved["event"]), Event(TxID(2, 6), b"\xff"))
        error = parse_error(json.dumps(saved["error"]), saved["pin"])
        self.assertIsInstance(error, CommitError)
        self.assertEqual(error.to_dict() | saved["error"], error.to_dict())
