"""The client against a service that fails and lies. What all clients share is in e2e/clients/testdata/protocol.json."""

import json
import logging
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from io import BytesIO
from itertools import islice
from pathlib import Path
from typing import Any
from unittest import mock

import httpx
from liar import Identity, Liar, Lie, Request, Response, refusal

import synod_client
from synod_client import CommitError, ConnectError, HistoryError, IdentityError, ReceiptError, RequestError, StateError, _cose, _http, _x509
from synod_client._attempt import Deadline
from synod_client._trust import Verdict

Honest = Callable[[], Response]

logging.getLogger("synod_client").addHandler(logging.NullHandler())  # most tests make a node fail


def first(*lies: Lie) -> Lie:
    """Tells each lie once, and then the truth."""
    left = list(lies)
    return lambda request, honest: left.pop(0)(request, honest) if left else honest()


def lost(_: Request, honest: Honest) -> None:
    honest()


def says(response: Response) -> Lie:
    return lambda _, honest: response


class Case(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = Path(directory.name)
        self.file = self.directory / "state.json"
        self.liar = self.another()

    def another(self) -> Liar:
        liar = Liar(self.directory)
        self.addCleanup(liar.close)
        return liar

    def connect(self, *urls: str, **options: Any) -> synod_client.Service:
        service = synod_client.connect(
            urls or self.liar.url, **{"service_certificate": self.liar.identity.pem, "state": self.file, **options}
        )
        self.addCleanup(service.close)
        return service

    def fails[E: synod_client.Error](self, error: type[E], kind: str, call: Callable[..., object], *args: Any, **options: Any) -> E:
        with self.assertRaises(error) as caught:
            call(*args, **options)
        self.assertEqual(caught.exception.kind, kind, caught.exception)
        return caught.exception

    def expires_after(self, path: str, requests: int) -> Any:
        """Ends the deadline by a count of requests, however slow the machine is."""
        return mock.patch.object(Deadline, "left", lambda _: 60 if len(self.liar.seen(path)) < requests else 0)


class Writes(Case):
    def test_only_the_first_write_needs_a_second_request(self) -> None:
        service = self.connect()
        self.liar.requests.clear()
        result = service.write("/app/write", [1], claims=b"[1]")
        assert result.receipt
        self.assertEqual((result.json(), str(result.transaction_id), result.wrote, result.replayed), (6, "2.6", True, False))
        self.assertEqual(synod_client.State.parse(self.file.read_bytes()).root, result.receipt.root)
        service.write("/app/write")
        self.assertEqual([request.path for request in self.liar.requests], ["/node/version", "/app/write", "/app/write"])
        self.assertEqual(service.receipt("2.6").claims_digest, result.receipt.claims_digest)

    def test_a_commit_without_a_receipt_is_still_a_commit_error(self) -> None:
        def without_receipt(_: Request, honest: Honest) -> Response:
            response = honest()
            del response.headers["x-synod-cose-receipt"]
            return response

        service = self.connect()
        self.liar.lies["/app/write"] = first(without_receipt)
        self.liar.lies["/node/receipt/cose"] = lost
        with self.expires_after("/node/receipt/cose", 1):
            unproven = self.fails(CommitError, "unavailable", service.write, "/app/write")
        self.assertEqual(unproven.stage, "receipt")
        self.assertTrue(service.write("/app/write", resume=unproven).replayed)

    def test_an_unknown_outcome_can_be_resumed(self) -> None:
        service = self.connect()
        self.liar.lies["/app/write"] = first(lost, lost)
        with self.expires_after("/app/write", 2):
            error = self.fails(CommitError, "timeout", service.write, "/app/write")
        self.assertTrue(service.write("/app/write", resume=error).replayed)
        self.assertEqual((list(self.liar.keys), self.liar.requests[-1].headers["x-synod-retry"]), ([error.idempotency_key], "5"))

    def test_a_retry_sends_the_same_content(self) -> None:
        service = self.connect()
        contents: list[Any] = ["a\nb", bytearray(b"a\nb"), memoryview(b"a\nb"), BytesIO(b"a\nb"), iter([b"a\n", b"b"])]
        for content in contents:
            self.liar.lies["/app/write"] = first(says(refusal(503, "PrimaryNotFound")))
            service.write("/app/write", content=content)
        self.assertEqual([request.body for request in self.liar.seen("/app/write")], [b"a\nb"] * 10)

    def test_a_body_that_would_lose_content_is_not_sent(self) -> None:
        service, file = self.connect(), BytesIO(b"a")
        error = self.fails(RequestError, "ResourceNotFound", service.write, "/app/other", content=file)
        self.assertRaises(ValueError, service.write, "/app/write", content=file, resume=error)
        for content in {b"a": b"b"}, 5, ["a"]:
            self.assertRaises(TypeError, service.write, "/app/write", content=content)
        for value in {1: "a", "1": "b"}, {None: 1, "null": 2}, {True: 1, "true": 2}, {-1.5e30: 1, "-1.5e+30": 2}, float("nan"), {1}, b"a":
            self.assertRaises((TypeError, ValueError), service.write, "/app/write", [value])
        self.assertEqual(self.liar.seen("/app/write"), [])

    def test_a_body_that_is_larger_than_the_buffers(self) -> None:
        body = bytes(range(256)) * (1 << 16)
        self.assertTrue(self.connect().write("/app/write", content=body, claims=body).wrote)

    def test_a_silent_node(self) -> None:
        service = self.connect()
        with self.liar.lock:
            self.fails(ConnectError, "timeout", service.read, "/app/read", timeout=0.1)

    def test_no_node(self) -> None:
        self.liar.close()
        self.fails(ConnectError, "timeout", self.connect, timeout=0.1)

    def test_the_next_url_serves(self) -> None:
        dead, stranger = self.another(), self.another()
        dead.close()
        self.assertTrue(self.connect(dead.url, stranger.url, self.liar.url).write("/app/write").wrote)

    def test_errors_and_reads_have_no_receipt(self) -> None:
        service = self.connect()
        self.assertEqual(self.fails(RequestError, "ResourceNotFound", service.write, "/app/other").status, 404)
        self.assertFalse(service.write("/app/read").wrote)
        self.assertEqual(service.read("/app/read").json(), 5)
        self.fails(ReceiptError, "claims", service.write, "/app/read", claims=b"")

    def test_threads_share_a_client(self) -> None:
        service = self.connect()
        with ThreadPoolExecutor(8) as pool:
            seqnos = list(pool.map(lambda _: service.write("/app/write").json(), range(48)))
        self.assertEqual(sorted(seqnos), list(range(6, 101, 2)))
        self.assertEqual(synod_client.State.parse(self.file.read_bytes()), service.state)
        self.assertEqual(service.state.root and service.state.root.size, 101)

    def test_a_waiting_thread_holds_no_other_up(self) -> None:
        other = self.another()
        services = [self.connect(), self.connect(other.url, service_certificate=other.identity.pem, state=None)]

        def after_a_whole_call(_: Request, honest: Honest) -> Response:
            services[1].write("/app/write")
            return honest()

        self.liar.lies["/app/write"] = first(after_a_whole_call)
        self.assertFalse(services[0].write("/app/write").replayed)
        self.assertEqual(len(other.keys), 1)

    def test_a_large_response_is_refused_once(self) -> None:
        service = self.connect()
        self.liar.lies["/app/read"] = says(Response(200, bytes(10_000)))
        with mock.patch.object(_http, "BODY_MAX", 5000):
            self.fails(ConnectError, "too_large", service.read, "/app/read")
        self.assertEqual(len(self.liar.seen("/app/read")), 1)

    def test_wrong_arguments_send_nothing(self) -> None:
        service = self.connect()
        self.liar.requests.clear()
        for path in "app/write", "//127.0.0.1/app/write", "/gov/x", "/app/../node/x", "/app/x\n":
            self.assertRaises(ValueError, service.write, path)
        self.assertRaises(ValueError, service.write, "/app/write", idempotency_key="a b")
        self.assertRaises(ValueError, service.write, "/app/write", headers={"X-Synod-Wait": "receipt"})
        self.assertRaises(ValueError, self.connect, self.liar.url.replace("https", "http"))
        self.assertRaises(ValueError, self.connect, service_certificate=None)
        service.close()
        self.fails(ConnectError, "closed", service.read, "/app/read")
        self.assertEqual(self.liar.requests, [])


class Histories(Case):
    def caught(self, kind: str, service: synod_client.Service, call: Callable[..., object], *args: Any) -> HistoryError:
        before = self.file.read_bytes()
        error = self.fails(HistoryError, kind, call, *args)
        self.liar.requests.clear()
        self.fails(HistoryError, kind, service.write, "/app/write")
        self.assertEqual((self.file.read_bytes(), self.liar.requests), (before, []))
        return error

    def test_rollback(self) -> None:
        service = self.connect()
        del self.liar.entries[3:]
        self.caught("rollback", service, service.sync)
        self.fails(HistoryError, "rollback", self.connect)

    def test_a_write_finds_a_rollback(self) -> None:
        service = self.connect()
        del self.liar.entries[2:]
        self.caught("rollback", service, service.write, "/app/write")

    def test_nothing_is_written_after_a_quiet_restart(self) -> None:
        service = self.connect()
        self.liar.lies["/app/read"] = lambda _, honest: replace(honest(), close=True)
        service.read("/app/read")
        del self.liar.entries[3:]
        self.caught("rollback", service, service.write, "/app/write")
        self.assertEqual(self.liar.keys, {})

    def test_forks_are_evidence(self) -> None:
        for grown, call in (2, "sync"), (9, "sync"), (9, "write"), (1, "write"):
            with self.subTest(grown=grown, call=call):
                self.liar, self.file = self.another(), self.directory / f"{grown}{call}"
                service = self.connect()
                del self.liar.entries[3:]
                self.liar.grow(grown)
                fork = self.caught("fork", service, getattr(service, call), *["/app/write"] * (call == "write")).fork
                assert fork
                synod_client.Fork.parse(fork.to_json()).verify(self.liar.identity.pem)

    def test_bad_proof(self) -> None:
        service = self.connect()
        self.liar.grow(3)
        self.liar.lies["/node/root"] = says(Response(200, {"root": self.liar.root(8), "proof": ["00" * 32] * 4}))
        self.caught("bad_proof", service, service.sync)

    def test_a_forged_root_is_no_alarm(self) -> None:
        service = self.connect()
        self.liar.lies["/node/root"] = first(says(Response(200, {"root": self.liar.root(5) | {"root": "00" * 32}})))
        self.fails(ReceiptError, "bad_signature", service.sync)
        self.assertEqual(service.sync().size, 5)

    def test_a_lagging_node_is_no_alarm(self) -> None:
        service, old = self.connect(), Response(200, {"root": self.liar.root(3)})
        self.liar.requests.clear()
        self.liar.lies["/node/root"] = lambda request, _: (
            refusal(503, "PrimaryNotFound") if "x-synod-consistency" in request.headers else old
        )
        with self.expires_after("/node/root", 4):
            self.fails(ConnectError, "timeout", service.sync)
        self.liar.lies["/node/root"] = lambda request, honest: honest() if "x-synod-consistency" in request.headers else old
        self.assertEqual(service.sync().size, 5)

    def test_an_older_release(self) -> None:
        self.liar.lies["/node/root"] = says(refusal(404, "ResourceNotFound"))
        self.fails(ConnectError, "unsupported", self.connect)

    def test_checks_come_again(self) -> None:
        service, began = self.connect(), time.time()

        def checks_of_a_write(seconds: float) -> tuple[int, int]:
            self.liar.requests.clear()
            with mock.patch("synod_client._session.time") as clock:
                clock.time.return_value = began + seconds
                service.write("/app/write")
            return len(self.liar.seen("/node/network")), min(len(self.liar.seen("/node/root")), 1)

        self.assertEqual(checks_of_a_write(61), (0, 1))
        self.assertEqual(checks_of_a_write(601), (1, 1))
        self.assertEqual(checks_of_a_write(601), (0, 0))
        self.liar.view += 1
        self.assertEqual(checks_of_a_write(601), (1, 1))

    def test_a_recovery_must_extend_the_history(self) -> None:
        self.connect()
        old, self.liar.identity, self.liar.view = self.liar.identity, Identity(), 4
        self.liar.present(Identity(self.liar.identity, ca=False))
        trusted = synod_client.State(self.liar.identity.pem.decode(), (old.fingerprint,))
        whole, before = list(self.liar.entries), self.file.read_bytes()
        with mock.patch("synod_client._trust.Trust.check", return_value=Verdict(trusted, old.fingerprint)):
            del self.liar.entries[4:]
            self.liar.grow(3)
            self.assertIsNone(self.fails(HistoryError, "rollback", self.connect, service_certificate=old.pem).fork)
            self.assertEqual(self.file.read_bytes(), before)
            self.liar.entries = whole
            self.liar.grow(3)
            self.assertEqual(self.connect(service_certificate=old.pem).state.fingerprint, self.liar.identity.fingerprint)

    def test_a_receipt_that_the_recovery_has_lost(self) -> None:
        new = Identity()
        saved = {seqno: (self.liar.receipt(seqno), self.liar.json_receipt(seqno, endorser=new)) for seqno in (2, 4)}
        del self.liar.entries[4:]
        self.liar.identity, self.liar.view = new, 4
        self.liar.present(Identity(new, ca=False))
        self.liar.grow(5)
        service = self.connect()

        def fetch(seqno: int, cose_of: int) -> synod_client.Receipt:
            self.liar.lies["/node/receipt/cose"] = says(Response(200, saved[cose_of][0]))
            self.liar.lies["/node/receipt"] = says(Response(200, saved[seqno][1]))
            return service.receipt(f"2.{seqno}")

        self.assertIn("does not include", str(self.fails(ReceiptError, "wrong_service", fetch, 4, cose_of=4)))
        self.fails(ReceiptError, "transaction", fetch, 4, cose_of=2)
        kept = fetch(2, cose_of=2)
        self.assertEqual(synod_client.Receipt.parse(kept.to_json(), new.pem), kept)

    def test_an_old_node_gets_reads_and_writes_only_after_its_upgrade(self) -> None:
        service = self.connect()
        busy = says(refusal(503, "NodeBusy", {"retry-after": "0"}))
        old = says(Response(200, {"ccf_version": "synod-0.5.0"}))
        new = says(Response(200, {"ccf_version": "synod-0.10.0"}))
        self.liar.lies["/node/version"] = first(lost, busy, old, new)
        error = self.fails(ConnectError, "unsupported", service.write, "/app/write")
        self.assertRegex(str(error), '"synod-0.5.0".* upgrade the service to 0.6.0 first')
        service.read("/app/read")
        self.assertEqual(self.liar.seen("/app/write"), [])
        with ThreadPoolExecutor() as pool:
            list(pool.map(service.write, ["/app/write"] * 2))
        self.assertEqual(len(self.liar.seen("/app/write")), 2)
        self.assertEqual(len(self.liar.seen("/node/version")), 4)

    def test_state_files(self) -> None:
        self.connect()
        good = self.file.read_text()
        for encoding in "utf-8-sig", "utf-16":
            self.file.write_text(good.replace("\n", "\r\n"), encoding)
            self.connect()
        self.fails(StateError, "state", self.connect, service_certificate=Identity().pem)
        for encoding in "utf-16-le", "utf-16-be", "utf-32":
            self.file.write_text(good, encoding)
            self.assertIn("without a byte-order mark", str(self.fails(StateError, "state", self.connect)))
        state = json.loads(good)
        for bad in "", good[:-9], json.dumps(state | {"version": 2}), json.dumps(state | {"root": state["root"] | {"root": "00" * 32}}):
            self.file.write_text(bad)
            self.fails(StateError, "state", self.connect)
            self.assertEqual(self.file.read_text(), bad)
        self.fails(StateError, "state", self.connect, state=self.directory / "missing" / "state.json")


class Identities(Case):
    def test_another_service_gets_no_credential(self) -> None:
        with self.assertRaises(IdentityError):
            self.connect(service_certificate=Identity().pem, auth=synod_client.Token("secret"))
        self.assertFalse(any("authorization" in request.headers for request in self.liar.requests))
        self.assertFalse(self.file.exists())

    def test_a_node_needs_a_certificate_for_its_address(self) -> None:
        self.liar.present(Identity(self.liar.identity, ca=False, address="127.0.0.2"))
        self.fails(IdentityError, "tls", self.connect)

    def test_redirects_reach_only_nodes(self) -> None:
        service, other = self.connect(auth=synod_client.Token(lambda: "secret")), self.another()
        earlier = Identity(self.liar.identity)  # as after a recovery
        for node, chain in (Identity(ca=False), b""), (earlier, b""), (Identity(earlier, ca=False), earlier.pem):
            other.present(node, chain)
            for url in other.url, other.url.replace("https", "http"):
                self.liar.lies["/app/read"] = first(says(Response(307, b"", {"location": url + "/app/read"})))
                service.read("/app/read")
        self.assertEqual(other.requests, [])
        other.present(Identity(self.liar.identity, ca=False))
        self.liar.lies["/app/read"] = says(Response(307, b"", {"location": other.url + "/app/read"}))
        service.read("/app/read")
        self.assertEqual(other.requests[0].headers["authorization"], "Bearer secret")

    def test_hardware_is_not_forgotten(self) -> None:
        state = replace(self.connect().state, hardware=True)
        with self.assertRaises((IdentityError, synod_client.EvidenceError)):
            self.connect(state=state)

    def test_a_pin_needs_no_webassembly(self) -> None:
        (self.directory / "service.pem").write_text(self.liar.identity.pem.decode(), "utf-16", newline="\r\n")
        (self.directory / "wrong.pem").write_bytes(Identity().pem)
        program = """if True:
            import sys, synod_client
            synod_client.connect(sys.argv[1], service_certificate=sys.argv[2] + "/service.pem")
            try:
                synod_client.connect(sys.argv[1], service_certificate=sys.argv[2] + "/wrong.pem")
            except synod_client.IdentityError as error:
                print(error.kind, "wasmtime" in sys.modules)
        """
        self.assertEqual(subprocess.check_output([sys.executable, "-c", program, self.liar.url, self.directory]), b"changed False\n")

    def test_the_compilation_does_not_count_toward_the_timeout(self) -> None:
        monotonic = time.monotonic
        compiling: list[int] = []
        answer = {"trusted": {"service_certificate": self.liar.identity.pem.decode()}}
        with (
            mock.patch("synod_client._attempt.time", monotonic=lambda: monotonic() + sum(compiling)),
            mock.patch("synod_client._trust.load_verifier", lambda: compiling.append(3600)),
            mock.patch("synod_client._trust.run_verifier", return_value=answer),
        ):
            self.connect(policy=b"{}")
        self.assertEqual(compiling, [3600])

    def test_a_state_adds_nothing_to_the_pin(self) -> None:
        pinned = Identity()
        forged = replace(self.connect().state, previous=(pinned.fingerprint,))
        self.file.write_text(forged.to_json())
        self.liar.requests.clear()
        for state in forged, self.file:
            self.fails(IdentityError, "other_service", self.connect, service_certificate=pinned.pem, state=state)
        self.assertEqual({request.path for request in self.liar.requests}, {"/node/network"})

    def test_a_state_with_the_root_of_another_key(self) -> None:
        other = self.another()
        forged = replace(
            self.connect().state, previous=(other.identity.fingerprint,), root=synod_client.SignedRoot.from_dict(other.root(5))
        )
        self.file.write_text(forged.to_json())
        for state in forged, self.file:
            self.fails(StateError, "state", self.connect, state=state)

    def test_an_empty_value_switches_no_check_off(self) -> None:
        empty = self.directory / "empty"
        empty.touch()
        for value in "", b"", empty:
            self.assertRaises(ValueError, self.connect, service_certificate=value, policy=b"{}")
            self.assertRaises(ValueError, self.connect, policy=value)
        self.assertRaises(ValueError, self.connect, state="")
        self.assertEqual(self.liar.requests, [])
        service = self.connect()
        for name in "claims_digest", "idempotency_key", "resume":
            self.assertRaises(ValueError, service.write, "/app/write", **{name: ""})
        self.assertRaises(ValueError, service.follow, "/app/feed", "")
        self.assertEqual(self.liar.keys, {})
        self.fails(ReceiptError, "claims", service.write, "/app/write", 1, claims=b"")
        verify, receipt = synod_client.verify_cose_receipt, self.liar.receipt(3)
        self.assertRaises(ValueError, verify, receipt, b"")
        self.assertRaises(ValueError, verify, receipt, self.liar.identity.pem, transaction_id="")

    def test_signed_bodies(self) -> None:
        user = Identity()
        self.connect(auth=synod_client.Signer(user.pem, user.key_pem, headers={"a": 1})).write("/app/write", [], cose_headers={"b": "2"})
        message = _cose.Message.parse(self.liar.seen("/app/write")[0].body)
        self.assertEqual((message.header["a"], message.header["b"], message.payload), (1, "2", b"[]"))
        self.assertTrue(message.verifies(_x509.spki(_x509.load(user.pem)), b"[]"))
        self.assertRaisesRegex(ValueError, "does not belong", synod_client.Signer, user.pem, Identity().key_pem)

    def test_errors_show_no_secret(self) -> None:
        user = Identity()
        for call in lambda: synod_client.Signer(user.pem, user.key_pem.decode()), synod_client.Token("PRIVATE\nKEY").header:
            with self.assertRaises(ValueError) as caught:
                call()
            self.assertNotIn("PRIVATE", str(caught.exception))


class Params(Case):
    def test_values(self) -> None:
        service = self.connect()
        cases: list[tuple[str, Any, str]] = [
            ("", {"a": "x&b=1#+ %41/é\n", "k=": ""}, "?a=x%26b%3D1%23%2B%20%2541%2F%C3%A9%0A&k%3D="),
            ("", {"a": [1, None, 2.5], "b": None, "c": True, "d": False, "e": 0, "f": []}, "?a=1&a=2.5&c=true&d=false&e=0"),
            ("", {"tx": synod_client.TxID(2, 5), "raw": b"\xff"}, "?tx=2.5&raw=%FF"),
            ("?a=%2f+&flag", [("a", 1), ("a", 2)], "?a=%2f+&flag&a=1&a=2"),
            ("?", httpx.QueryParams("a=1&a=2"), "?a=1&a=2"),
            ("?a=1", "b=%20", "?a=1&b=%20"),
            ("?a=1", {}, "?a=1"),
        ]
        for query, params, want in cases:
            service.read("/app/read" + query, params=params)
            service.write("/app/read" + query, params=params)
            self.assertEqual([request.target for request in self.liar.seen("/app/read")[-2:]], ["/app/read" + want] * 2)
        for value in {"b": 1}, [[1]], object():
            self.assertRaises(TypeError, service.read, "/app/read", params={"a": value})
        self.assertRaises(ValueError, service.read, "/app/read", params={"a": "x" * 100_000})

    def test_a_feed_keeps_them_when_it_reconnects(self) -> None:
        self.liar.lies["/app/feed"] = first(says(Response(200, b"id: 2.4\n\n", {"content-type": "text/event-stream"})))
        self.fails(RequestError, "ResourceNotFound", next, self.connect().follow("/app/feed", "start", params={"a": "b c"}))
        self.assertEqual(
            [request.target for request in self.liar.seen("/app/feed")], ["/app/feed?a=b%20c&since=start", "/app/feed?a=b%20c"]
        )


class Feeds(Case):
    def test_each_event_comes_once(self) -> None:
        def stream(text: bytes) -> Lie:
            return says(Response(200, text, {"content-type": "text/event-stream"}))

        self.liar.lies["/app/feed"] = first(
            stream(b"id: 2.2\ndata: 2\n\n: comment\nid: 2.3\n\nid: 2.4\ndata: cut"),
            says(refusal(404, "TransactionPendingOrUnknown")),
            stream(b"id: 2.2\ndata: 2\n\nid: 2.4\r\ndata: [4,\r\ndata: 5]\r\n\r\n"),
            says(refusal(403, "Forbidden")),
        )
        events = self.connect().follow("/app/feed", "2.1")
        self.assertEqual([(str(event.id), event.json()) for event in islice(events, 2)], [("2.2", 2), ("2.4", [4, 5])])
        self.fails(RequestError, "Forbidden", next, events)
        self.assertEqual([request.headers["last-event-id"] for request in self.liar.seen("/app/feed")], ["2.1", "2.3", "2.3", "2.4"])

    def test_a_reconnect_finds_a_rollback(self) -> None:
        self.liar.lies["/app/feed"] = says(Response(200, b"id: 2.4\ndata: 4\n\n", {"content-type": "text/event-stream"}))
        events = self.connect().follow("/app/feed", "start")
        next(events)
        del self.liar.entries[3:]
        self.fails(HistoryError, "rollback", next, events)
        self.assertEqual([request.query for request in self.liar.seen("/app/feed")], [{"since": "start"}])
