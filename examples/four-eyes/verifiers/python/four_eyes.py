"""Verifies an approval of the four-eyes application, without a network.

A library and a command. It needs the package synod-client.
Exit codes: 0 allowed, 1 failed, 2 wrong usage, 3 refused.
"""

import argparse
import hashlib
import json
import os
import re
import sys
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import synod_client
from cryptography import x509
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
    trusted: str = ""  # the fingerprint of the certificate that matched: the SHA-256 of its public key


def trust(file: bytes) -> list[bytes]:
    """Reads a PEM file with the service's certificate, or with several: each recovery makes a new one."""
    try:
        return [cert.public_bytes(Encoding.PEM) for cert in x509.load_pem_x509_certificates(_text(file).encode())]
    except ValueError:
        raise ValueError("the service's certificate is damaged, or not in PEM format") from None


def verify(service: list[bytes], file: bytes, system: str, change: str, now: datetime) -> Statement:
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


def _open(service: list[bytes], file: bytes) -> Statement:
    if len(file) > SIZE_MAX:
        raise Refusal("malformed", f"the file has more than {SIZE_MAX} bytes")
    try:
        parts = json.loads(_text(file))
        text, receipt = parts["statement"], parts["receipt"]
        _need(isinstance(text, str) and isinstance(receipt, dict))
    except (ValueError, TypeError, KeyError, RecursionError):
        raise Refusal("malformed", "the file is not JSON with a statement and a receipt") from None
    trusted = _prove(service, text, receipt)
    try:
        s = json.loads(text)
        _need(s["type"] == "four-eyes/approval/1" and re.fullmatch("[0-9a-f]{32}", s["id"]))
        start, end = (datetime.strptime(s[k], _TIME).replace(tzinfo=UTC) for k in ("not_before", "not_after"))
        return Statement(s["id"], s["system"], s["change"], start, end, s["organisations"], trusted)
    except (ValueError, TypeError, KeyError):
        raise Refusal("malformed", "the statement is not of the type four-eyes/approval/1") from None


def _prove(service: list[bytes], statement: str, receipt: dict[str, Any]) -> str:
    """Returns the fingerprint of the certificate with which the receipt proves the statement."""
    for cert in service:
        try:
            synod_client.verify_json_receipt(json.dumps(receipt), cert, claims=statement.encode(errors="surrogatepass"))
            key = x509.load_pem_x509_certificate(cert).public_key()
            return hashlib.sha256(key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).hexdigest()
        except synod_client.ReceiptError as error:
            if error.kind != "wrong_service":
                raise Refusal("untrusted", "the receipt is for another statement" if error.kind == "claims" else str(error)) from None
    advice = "After a recovery, get the new certificate from the members and download the approval again"
    raise Refusal("untrusted", f"the receipt is not signed on behalf of the trusted service. {advice}")


def _need(condition: object) -> None:
    if not condition:
        raise ValueError("wrong form")


def _text(file: bytes) -> str:
    """Decodes a text file as editors and PowerShell save it."""
    return file.decode("utf-16" if file.startswith(b"\xff\xfe") else "utf-8-sig", "replace")


class _Once(argparse.Action):
    """Refuses a second value, which would switch the check of the first one off."""

    def __call__(
        self, parser: argparse.ArgumentParser, namespace: argparse.Namespace, values: Any, option_string: str | None = None
    ) -> None:
        if getattr(namespace, self.dest) not in (None, values):
            parser.error(f"{option_string} has two values")
        setattr(namespace, self.dest, values)


def main() -> int:
    parser = argparse.ArgumentParser(description="Says whether an approval allows a change.", allow_abbrev=False)
    parser.add_argument("--service-cert", action=_Once, required=True, help="file with the service's certificate, or with several")
    parser.add_argument("--system", action=_Once, required=True, help="name of this system")
    parser.add_argument("--change", action=_Once, required=True, help="the change that you are about to make, as one line")
    parser.add_argument("--used", action=_Once, help="directory that records used approvals, so that each works once")
    parser.add_argument("approval", help="the approval's file")
    args = parser.parse_args()
    if "" in vars(args).values():  # An empty variable in a script must not switch --used off.
        parser.error("an argument is empty")
    try:
        service = trust(Path(args.service_cert).read_bytes())
        with open(args.approval, "rb") as file:
            statement = verify(service, file.read(SIZE_MAX + 1), args.system, args.change, datetime.now(UTC))
        if args.used:
            use(statement, args.used)
    except (Refusal, OSError, ValueError) as error:
        print(error, file=sys.stderr)
        return 3 if isinstance(error, Refusal) else 1
    print(f"approved by {', '.join(statement.organisations)} until {statement.not_after:{_TIME}}")
    if len(service) > 1:
        print(f"trusted key {statement.trusted}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
