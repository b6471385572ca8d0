"""What saves CPU time must change no verdict, and hide no silent node."""

import base64
import threading
from dataclasses import replace
from unittest import mock

import httpx
from liar import Identity, Request, Response
from test_service import Case, Honest, first

from synod_client import ReceiptError, TxID, _http, _log, _probe, _proof_queue, _query, _standby, verify_cose_receipt

PATIENCE_SECONDS = 60


def flipped(data: bytes, at: int) -> bytes:
    changed = bytearray(data)
    changed[at] ^= 1
    return bytes(changed)


class Caches(Case):
    def test_a_verified_receipt_vouches_for_nothing_else(self) -> None:
        receipt = self.connect().write("/app/write", content=b"a").receipt
        assert receipt and receipt.root
        pem = self.liar.identity.pem
        self.assertEqual(verify_cose_receipt(receipt.data, pem), receipt)
        self.fails(ReceiptError, "wrong_service", verify_cose_receipt, receipt.data, Identity().pem)
        self.fails(ReceiptError, "claims", verify_cose_receipt, receipt.data, pem, claims=b"b")
        for at in receipt.data.index(receipt.claims_digest), receipt.data.index(str(receipt.root.transaction_id).encode()), -1:
            self.fails(ReceiptError, "bad_signature", verify_cose_receipt, flipped(receipt.data, at), pem)
        self.fails(ReceiptError, "bad_signature", replace(receipt.root, root=bytes(32)).verify, pem)
        self.fails(ReceiptError, "malformed", replace(receipt.root, transaction_id=TxID(2, 99)).verify, pem)

    def test_a_changed_receipt_of_a_repeated_write_is_refused(self) -> None:
        service = self.connect()
        receipt = service.write("/app/write", idempotency_key="same").receipt
        assert receipt

        def changed(_: Request, honest: Honest) -> Response:
            response = honest()
            response.headers["x-synod-cose-receipt"] = base64.b64encode(flipped(receipt.data, -1)).decode()
            return response

        self.liar.lies["/app/write"] = changed
        self.fails(ReceiptError, "bad_signature", service.write, "/app/write", idempotency_key="same")

    def test_only_the_newest_proven_roots_are_kept(self) -> None:
        service = self.connect()
        old = service.sync()
        self.liar.grow(1)
        new = service.sync()
        queue = _proof_queue.ProofQueue()
        with mock.patch.object(_proof_queue, "_PROVEN_MAX", 1):
            queue.set_proven(old)
            queue.set_proven(new)
        self.assertTrue(queue.is_proven(new))
        self.assertFalse(queue.is_proven(old))
        self.assertFalse(queue.is_proven(replace(new, root=bytes(32))))

    def test_a_url_depends_on_the_node_and_the_path(self) -> None:
        for node in "https://a.invalid", "https://a.invalid:8000", "https://b.invalid":
            for path in "/app/a", "/app/a?b=1":
                self.assertEqual(str(_query.url_at(httpx.URL(node), path)), node + path)

    def test_no_cookie_is_stored(self) -> None:
        def with_cookie(_: Request, honest: Honest) -> Response:
            response = honest()
            response.headers["set-cookie"] = "a=b"
            return response

        self.liar.lies["/app/write"] = with_cookie
        with mock.patch("http.cookiejar.CookieJar.set_cookie") as stored:
            self.connect().write("/app/write")
        stored.assert_not_called()


class Standby(Case):
    def test_a_quick_write_starts_no_thread(self) -> None:
        service = self.connect()
        with (
            mock.patch.object(_http, "_WARN_SECONDS", PATIENCE_SECONDS),
            mock.patch.object(_probe, "AFTER_SECONDS", PATIENCE_SECONDS),
            mock.patch.object(_standby.Standby, "start") as start,
        ):
            service.write("/app/write")
        start.assert_not_called()
        self.assertEqual(_standby._own.waiting, set())

    def test_silence_on_an_open_connection_is_logged(self) -> None:
        logged = threading.Event()

        def hold(_: Request, honest: Honest) -> Response:
            logged.wait(PATIENCE_SECONDS)
            return honest()

        service = self.connect()
        service.write("/app/write")
        self.liar.lies["/app/write"] = first(hold)
        with (
            mock.patch.object(_http, "_WARN_SECONDS", 0.05),
            mock.patch.object(_log._logger, "log", side_effect=lambda *_: logged.set()) as log,
        ):
            self.assertFalse(service.write("/app/write").replayed)
        self.assertEqual(log.call_args_list[0].args[-1], "no response for 0.05 s")
        self.assertEqual(len({request.port for request in self.liar.seen("/app/write")}), 1)

    def test_threads_start_at_once_on_a_socket_that_would_not_start_them(self) -> None:
        service = self.connect()
        service.write("/app/write")
        with mock.patch.object(_standby, "Wakes", type("Other", (), {})), mock.patch.object(_standby.Standby, "start") as start:
            service.write("/app/write")
        self.assertEqual(start.call_count, 2)
