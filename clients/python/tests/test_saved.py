"""Each program verifies the receipts that the others save."""

import json
import unittest
from pathlib import Path

from synod_client import Receipt, ReceiptError, Result, TxID

SAVED = Path(__file__).parents[3] / "receipt/testdata/saved"
CERTIFICATE = (SAVED / "service_cert.pem").read_bytes()


class Files(unittest.TestCase):
    def test_all_verify_unless_they_are_changed(self) -> None:
        files = [*SAVED.glob("*.json"), SAVED / "receipt.cose"]
        self.assertGreater(len(files), 12)
        for file in files:
            with self.subTest(file.name):
                content = file.read_bytes()
                receipt = Receipt.parse(content, CERTIFICATE)
                self.assertEqual(receipt.transaction_id, TxID(2, 11))
                self.assertEqual(receipt.to_dict(), json.loads((SAVED / ("cose.json" if receipt.root else "receipt.json")).read_bytes()))
                for old, new in ('"2.11"', '"2.12"'), (receipt.claims_digest.hex(), "11" * 32), ("café", "cafe"), ('["a"]', '["b"]'):
                    if old.encode() in content:
                        self.assertRaises(ReceiptError, Receipt.parse, content.replace(old.encode(), new.encode(), 1), CERTIFICATE)

    def test_a_result_has_the_same_format(self) -> None:
        result = Result.parse((SAVED / "python-0.6.0-result.json").read_bytes(), CERTIFICATE)
        self.assertEqual(result.to_dict(), json.loads((SAVED / "python-result.json").read_bytes()))
