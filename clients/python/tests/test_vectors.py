"""The vectors that hold the clients of all languages to the same verdicts."""

import base64
import json
import tempfile
import unittest
from datetime import datetime
from pathlib import Path
from typing import Any
from unittest import mock

import wasmtime

import synod_client
from synod_client import _trust, _verifier, _x509
from synod_client._blocking import complete
from synod_client.roots import parse_proof

REPOSITORY = Path(__file__).parents[3]


def cases(file: str) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = json.loads((REPOSITORY / file).read_bytes())["cases"]
    assert len(found) > 20
    return found


def verify(case: dict[str, Any]) -> None:
    certificate, endorsements = case.get("service_certificate", ""), [base64.b64decode(e) for e in case.get("endorsements", [])]
    expected: dict[str, Any] = {"transaction_id": case.get("transaction_id")}
    if "claims_digest" in case:
        expected["claims_digest"] = bytes.fromhex(case["claims_digest"])

    def root(name: str) -> synod_client.SignedRoot:
        return synod_client.SignedRoot.parse(json.dumps(case[name]))

    match case["kind"]:
        case "cose_receipt":
            synod_client.verify_cose_receipt(base64.b64decode(case.get("receipt", "")), certificate, endorsements=endorsements, **expected)
        case "json_receipt":
            synod_client.verify_json_receipt(case.get("receipt", ""), certificate, **expected)
        case "root":
            root("root").verify(certificate, endorsements)
        case "consistency":
            synod_client.verify_consistency(root("older"), root("newer"), parse_proof(case["proof"]))
        case "fork":
            synod_client.Fork.parse(json.dumps(case["fork"])).verify(certificate, endorsements)
        case kind:
            raise AssertionError(kind)


def verdict(case: dict[str, Any]) -> str:
    try:
        verify(case)
    except synod_client.ReceiptError as error:
        return error.kind
    return "ok"


def verdict_of_pin(question: dict[str, Any]) -> str | None:
    async def get(path: str) -> synod_client.Result:
        response = question["responses"].get(path, {"status": 404})
        return synod_client.Result(response["status"], {}, base64.b64decode(response.get("body") or ""))

    known = question.get("state")
    state = synod_client.State(known["service_certificate"], tuple(known.get("previous") or ()), known.get("hardware")) if known else None
    try:
        return "ok" if complete(_trust.check_pin(question["pinned"], _x509.load(question["node_certificate"]), state, get)) else None
    except synod_client.Error as error:
        return f"{error.stage}/{error.kind}"


def verdict_of_trust_file(texts: dict[str, str]) -> _trust.Verdict | None:
    async def get(path: str) -> synod_client.Result:
        return synod_client.Result(200 if texts.get(path) else 404, {}, texts.get(path, "").encode())

    known, state = json.loads(texts["state"]), None
    if known:
        certificate, begin, rest = known["service_certificate"].partition("-----BEGIN SYNOD")
        state = synod_client.State(certificate, tuple(known["previous"]), known["hardware"], members=begin + rest)
    peer, now = _x509.load(texts["node_certificate"]), datetime.strptime(texts["time"], "%Y-%m-%dT%H:%M:%S%z")
    return complete(_trust.check_trust_file(texts["policy"].encode(), peer, state, texts["linked"] == "true", now, get))


class Vectors(unittest.TestCase):
    def test_receipts_and_roots(self) -> None:
        for case in cases("receipt/testdata/clients/vectors.json"):
            with self.subTest(case["name"]):
                self.assertEqual(verdict(case), case["verdict"])

    def test_no_changed_or_cut_receipt_verifies(self) -> None:
        case = next(c for c in cases("receipt/testdata/clients/vectors.json") if c["kind"] == "cose_receipt" and c["verdict"] == "ok")
        good = base64.b64decode(case["receipt"])
        for at in range(len(good)):
            for bad in good[:at], good[:at] + bytes([good[at] ^ 1 << at % 8]) + good[at + 1 :]:
                self.assertNotEqual(verdict(case | {"receipt": base64.b64encode(bad)}), "ok", at)

    def test_trust(self) -> None:
        for case in cases("internal/trust/testdata/vectors.json"):
            with self.subTest(case["name"]):
                answer = _verifier.run(case["input"])
                self.assertEqual("ok" if answer.get("trusted") else "{stage}/{reason}".format(**answer["error"]), case["verdict"])

    def test_a_pin_is_decided_as_by_the_verifier(self) -> None:
        # TLS checks the dates. Anybody can make virtual evidence for any key, so its content is not read.
        not_checked = ("identity/expired", "evidence/node_key")
        verdicts = set()
        for case in cases("internal/trust/testdata/vectors.json"):
            question = case["input"]
            applies = all(question.get(name) for name in ("pinned", "node_certificate", "responses")) and not question.get("policy")
            if applies and case["verdict"] not in not_checked:
                got = verdict_of_pin(question)
                verdicts.add(got)
                self.assertIn(got, (case["verdict"], None), case["name"])
        self.assertLessEqual({None, "ok", "identity/changed", "identity/certificate", "identity/malformed", "evidence/downgrade"}, verdicts)

    def test_a_trust_file_needs_the_verifier_unless_all_is_unchanged(self) -> None:
        file = json.loads((REPOSITORY / "internal/trust/testdata/unchanged.json").read_bytes())
        for case in file["cases"]:
            texts = dict(file["texts"])
            for name, old, new in case["edits"]:
                texts[name] = texts[name].replace(old, new, 1) if old else new
            with self.subTest(case["name"]):
                verdict = verdict_of_trust_file(texts)
                self.assertEqual(verdict is not None, case["verdict"] == "unchanged")
                if verdict:
                    self.assertEqual(verdict.floor is None, texts["linked"] == "true")
                    self.assertEqual(list(verdict.identity.previous), (json.loads(texts["state"]) or {"previous": []})["previous"])


class Cache(unittest.TestCase):
    def test_only_private_and_whole_files_are_loaded(self) -> None:
        with tempfile.TemporaryDirectory() as home, mock.patch.dict("os.environ", XDG_CACHE_HOME=home):
            directory = Path(home, "synod-client")

            def loaded() -> bool:
                with mock.patch.object(wasmtime.Module, "deserialize", wraps=wasmtime.Module.deserialize) as deserialize:
                    _verifier.compile_cached(wasmtime.Engine(), b"\0asm\1\0\0\0")
                return deserialize.called

            self.assertEqual([loaded(), loaded()], [False, True])
            (file,) = directory.iterdir()
            file.write_bytes(file.read_bytes() + b"!")
            self.assertEqual([loaded(), loaded()], [False, True])
            file.chmod(0o666)
            self.assertEqual([loaded(), loaded()], [False, True])
            directory.chmod(0o777)
            self.assertEqual([loaded(), loaded()], [False, False])
