"""Verifies an approval of the four-eyes application, without a network.

A library and a command. It needs the package cryptography.
Exit codes: 0 allowed, 1 failed, 2 wrong usage, 3 refused.
"""

import argparse
import base64
import json
import os
import re
import sys
from dataclasses import dataclass
from datetime import datetime, timezone
from hashlib import sha256
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric import ec, utils
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

SIZE_MAX = 1 << 20
_TIME = "%Y-%m-%dT%H:%M:%SZ"


class Refusal(Exception):
    """The approval does not allow the change.

    The reason is malformed, untrusted, system, change, early, expired or used.
    """

    def __init__(self, reason: str, message: str):
        super().__init__(f"refused ({reason}): {message}")
        self.reason = reason


@dataclass(frozen=True)
class Statement:
    """What the organisations have approved."""

    id: str
    system: str
    change: str
    not_before: datetime
    not_after: datetime
    organisations: list[str]


def trust(file: bytes) -> list[x509.Certificate]:
    """Reads a PEM file with the service's certificate, or with several: each recovery makes a new one."""
    try:
        return x509.load_pem_x509_certificates(_text(file).encode())
    except ValueError:
        raise ValueError("the service's certificate is damaged, or not in PEM format") from None


def verify(service: list[x509.Certificate], file: bytes, system: str, change: str, now: datetime) -> Statement:
    """Checks that the approval in file allows this change to this system at this time, or raises Refusal."""
    statement = _open(service, file)
    if statement.system != system:
        raise Refusal("system", f"the approval is for the system {statement.system!r}, not {system!r}")
    if statement.change != change:
        raise Refusal("change", f"the approval is for the change {statement.change!r}, not {change!r}")
    if now < statement.not_before:
        raise Refusal("early", f"the window starts at {statement.not_before:{_TIME}}")
    if now >= statement.not_after:
        raise Refusal("expired", f"the window ended at {statement.not_after:{_TIME}}. Ask for a new approval")
    return statement


def use(statement: Statement, directory: str) -> None:
    """Records the approval in a directory that exists, and refuses one that is already there."""
    try:
        with open(Path(directory, statement.id), "x") as record:
            os.fsync(record.fileno())
    except FileExistsError:
        raise Refusal("used", f"the approval {statement.id} was used before. Ask for a new one") from None


def _open(service: list[x509.Certificate], file: bytes) -> Statement:
    if len(file) > SIZE_MAX:
        raise Refusal("malformed", f"the file has more than {SIZE_MAX} bytes")
    try:
        parts = json.loads(_text(file))
        text, receipt = parts["statement"], parts["receipt"]
        _need(isinstance(text, str) and isinstance(receipt, dict))
    except (ValueError, TypeError, KeyError, RecursionError):
        raise Refusal("malformed", "the file is not JSON with a statement and a receipt") from None
    try:
        fault = _fault(service, text, receipt)
    except Exception:  # Whatever is wrong with a receipt, it proves nothing.
        fault = "the receipt is damaged"
    if fault:
        raise Refusal("untrusted", fault)
    try:
        s = json.loads(text)
        _need(s["type"] == "four-eyes/approval/1" and re.fullmatch("[0-9a-f]{32}", s["id"]))
        start, end = (datetime.strptime(s[k], _TIME).replace(tzinfo=timezone.utc) for k in ("not_before", "not_after"))
        return Statement(s["id"], s["system"], s["change"], start, end, s["organisations"])
    except (ValueError, TypeError, KeyError):
        raise Refusal("malformed", "the statement is not of the type four-eyes/approval/1") from None


def _fault(service: list[x509.Certificate], statement: str, receipt: dict[str, Any]) -> str | None:
    """Why the receipt does not prove the statement, or None if it does."""
    leaf, endorsements = receipt["leaf_components"], receipt.get("service_endorsements", [])
    known = {"cert", "leaf_components", "node_id", "proof", "signature", "service_endorsements"}
    _need(receipt.keys() <= known | {"is_signature_transaction"} and len(leaf) == 3)
    _need(receipt.get("is_signature_transaction", False) is False)
    _need(isinstance(receipt["proof"], list) and isinstance(endorsements, list) and len(endorsements) <= 1000)
    claims = _digest(leaf["claims_digest"])
    if claims != sha256(statement.encode()).digest():
        return "the receipt is for another statement"

    evidence = sha256(leaf["commit_evidence"].encode()).digest()
    root = sha256(_digest(leaf["write_set_digest"]) + evidence + claims).digest()
    for step in receipt["proof"]:
        _need(len(step) == 1)
        root = sha256(_digest(step["left"]) + root if "left" in step else root + _digest(step["right"])).digest()

    chain = [_certificate(pem) for pem in [receipt["cert"], *endorsements]]
    signature = base64.b64decode(receipt["signature"])
    _need(base64.b64encode(signature).decode() == receipt["signature"])
    node_key = chain[0].public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    _need(_digest(receipt["node_id"]) == sha256(node_key).digest())
    if not _signed(chain[0], signature, root, utils.Prehashed(SHA256())):
        return "the signature does not match the receipt"
    if not all(map(_endorsed, chain, chain[1:])) or not any(_endorsed(chain[-1], cert) for cert in service):
        advice = "After a recovery, get the new certificate from the members and download the approval again"
        return f"the receipt is not signed on behalf of the trusted service. {advice}"
    if not all(_in_epoch(cert, leaf["commit_evidence"]) for cert in chain):
        return "the receipt is signed with an earlier key of the service, for a transaction outside that key's epoch"
    return None


def _in_epoch(cert: x509.Certificate, commit_evidence: str) -> bool:
    # The endorsement of an earlier key names the first and the last transaction that this key may sign.
    names = [e.value for e in cert.extensions if isinstance(e.value, x509.SubjectAlternativeName)]
    for uri in (uri for name in names for uri in name.get_values_for_type(x509.UniformResourceIdentifier)):
        if uri.startswith("synod:epoch:"):
            first, last = map(int, uri.removeprefix("synod:epoch:").split("-"))
            seqno = re.match("ce:[0-9]+[.]([0-9]+):", commit_evidence)
            if not seqno or not first <= int(seqno[1]) <= last:
                return False
    return True


def _endorsed(cert: x509.Certificate, by: x509.Certificate) -> bool:
    # Only a service is a CA, so a node cannot endorse. Dates do not matter: receipts outlive certificates.
    is_ca = any(isinstance(e.value, x509.BasicConstraints) and e.value.ca for e in by.extensions)
    return is_ca and _signed(by, cert.signature, cert.tbs_certificate_bytes, cert.signature_hash_algorithm)


def _signed(by: x509.Certificate, signature: bytes, data: bytes, algorithm: Any) -> bool:
    key = by.public_key()
    if not isinstance(key, ec.EllipticCurvePublicKey):
        return False
    try:
        key.verify(signature, data, ec.ECDSA(algorithm))
    except InvalidSignature:
        return False
    return True


def _certificate(pem: str) -> x509.Certificate:
    cert = x509.load_pem_x509_certificate(pem.encode())
    _need(cert.public_bytes(Encoding.PEM).decode() == pem)
    return cert


def _digest(text: str) -> bytes:
    _need(re.fullmatch("[0-9a-f]{64}", text))
    return bytes.fromhex(text)


def _need(condition: object) -> None:
    if not condition:
        raise ValueError("wrong form")


def _text(file: bytes) -> str:
    """Decodes a text file as editors and PowerShell save it."""
    return file.decode("utf-16" if file.startswith(b"\xff\xfe") else "utf-8-sig", "replace")


def main() -> int:
    parser = argparse.ArgumentParser(description="Says whether an approval allows a change.", allow_abbrev=False)
    parser.add_argument("--service-cert", required=True, help="file with the service's certificate, or with several")
    parser.add_argument("--system", required=True, help="name of this system")
    parser.add_argument("--change", required=True, help="the change that you are about to make, as one line")
    parser.add_argument("--used", help="directory that records used approvals, so that each works once")
    parser.add_argument("approval", help="the approval's file")
    args = parser.parse_args()
    if "" in vars(args).values():  # An empty variable in a script must not switch --used off.
        parser.error("an argument is empty")
    try:
        service = trust(Path(args.service_cert).read_bytes())
        with open(args.approval, "rb") as file:
            statement = verify(service, file.read(SIZE_MAX + 1), args.system, args.change, datetime.now(timezone.utc))
        if args.used:
            use(statement, args.used)
    except (Refusal, OSError, ValueError) as error:
        print(error, file=sys.stderr)
        return 3 if isinstance(error, Refusal) else 1
    print(f"approved by {', '.join(statement.organisations)} until {statement.not_after:{_TIME}}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
