"""What a program saves as JSON comes back equal, and only if it still verifies."""

import json

from liar import Identity, Response
from test_service import Case, first, lost, says

import synod_client
from synod_client import CommitError, Event, Fork, HistoryError, Receipt, ReceiptError, RequestError, Result, State, TxID, parse_error


class Saved(Case):
    def test_values(self) -> None:
        service, pin = self.connect(), self.liar.identity.pem
        self.liar.lies["/app/read"] = says(Response(200, bytes(range(256)) * 8192))
        written = service.write("/app/write")
        for result in written, service.read("/app/read"):
            copy = Result.parse(result.to_json(), pin)
            self.assertEqual((copy, copy.headers["Content-Length"]), (result, str(len(result.body))))
        assert written.receipt
        self.assertEqual(Receipt.parse(written.receipt.to_json(), pin), written.receipt)
        self.assertEqual(State.from_dict(service.state.to_dict()), service.state)
        event = Event(TxID(2, 2**64 - 1), b"\xff")
        self.assertEqual(Event.parse(event.to_json()), event)
        self.assertEqual(service.receipt(json.loads(json.dumps(written.transaction_id))).transaction_id, written.transaction_id)
        for wrong in [], [2.5], [2, 5, 1], [True, 5], ["2", "5"], [2, -5]:
            self.assertRaises(ValueError, TxID.parse, wrong)

    def test_changes_are_refused(self) -> None:
        service, pin = self.connect(), self.liar.identity.pem
        saved, other = service.write("/app/write").to_dict(), service.write("/app/write").to_dict()
        self.fails(ReceiptError, "wrong_service", Result.from_dict, saved, Identity().pem)
        self.assertRaises(ValueError, Result.from_dict, saved, "")
        changes = [
            ("transaction", {"transaction_id": None}),
            ("transaction", {"receipt": other["receipt"]}),
            ("malformed", {"receipt": saved["receipt"] | {"transaction_id": "2.5"}}),
            ("malformed", {"receipt": {}}),
            ("malformed", {"version": 2}),
        ]
        for kind, change in changes:
            self.fails(ReceiptError, kind, Result.from_dict, saved | change, pin)

    def test_errors(self) -> None:
        service, pin = self.connect(), self.liar.identity.pem
        self.liar.lies["/app/write"] = first(lost)
        with self.expires_after("/app/write", 1):
            unknown = self.fails(CommitError, "timeout", service.write, "/app/write")
        result = self.connect().write("/app/write", resume=parse_error(unknown.to_json(), pin))
        self.assertTrue(result.replayed)
        root = service.sync()
        errors = [unknown, RequestError(result), HistoryError("why", "fork", root, root, Fork(root, root, ()))]
        for name in synod_client.__all__:
            if name.endswith("Error") and name not in ("RequestError", "HistoryError"):
                errors.append(getattr(synod_client, name)("why", "kind"))
        for error in errors:
            got = parse_error(error.to_json(), pin)
            self.assertEqual((type(got), str(got), vars(got)), (type(error), str(error), vars(error)))
