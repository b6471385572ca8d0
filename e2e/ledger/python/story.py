"""The operations that the stable and the preview SDK both have. See ../doc.go."""

import hashlib
import json
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from azure.confidentialledger import ConfidentialLedgerCertificateCredential, ConfidentialLedgerClient
from azure.confidentialledger.certificate import ConfidentialLedgerCertificateClient
from azure.confidentialledger.receipt import verify_receipt
from azure.core.credentials import AccessToken
from azure.core.exceptions import HttpResponseError
from azure.core.rest import HttpRequest

POLL = 0.02  # seconds
TEXT = 'Grüße 🌍 <&> "quoted" \\ \n\0\u2028'


class TokenFile:
    def __init__(self, name: str) -> None:
        self.token = Path(name).read_text()

    def get_token(self, *scopes: str, **_: Any) -> AccessToken:
        assert scopes == ("https://confidential-ledger.azure.com/.default",), scopes
        return AccessToken(self.token, int(time.time()) + 3600)


def fetch_certificate(server: str) -> None:
    identities = ConfidentialLedgerCertificateClient(certificate_endpoint=server, connection_verify="ca.pem")
    Path("service_cert.pem").write_text(identities.get_ledger_identity("audit")["ledgerTlsCertificate"])


def connect(url: str, file: str) -> ConfidentialLedgerClient:
    assert Path("service_cert.pem").is_file(), "without this file, the SDK would ask Azure"
    if file.endswith(".token"):
        return ConfidentialLedgerClient(url, TokenFile(file), ledger_certificate_path="service_cert.pem")
    credential = ConfidentialLedgerCertificateCredential(file)
    ledger = ConfidentialLedgerClient(url, credential, ledger_certificate_path="service_cert.pem")
    return ledger


def equal(got: object, want: object) -> None:
    assert got == want, f"got {got!r:.2000}, want {want!r:.2000}"


@contextmanager
def refused(status: int, code: str = "", naming: str = "") -> Iterator[None]:
    try:
        yield
    except HttpResponseError as e:
        assert e.error and e.error.code and e.error.message, f"not Azure's form of errors: {e}"
        assert e.status_code == status and code in ("", e.error.code) and naming in e.error.message, f"{e.status_code} {e}"
    else:
        raise AssertionError(f"succeeded, want status {status}")


def new_name() -> str:
    """Returns a name with all that could break a link to the next page."""
    return f"{uuid.uuid4()}/a:b &tag=c+d#e%41{{f}}?é;"


def append(ledger: ConfidentialLedgerClient, contents: str, collection: str) -> str:
    """Writes an entry, and waits until this node has committed it, and so all earlier writes."""
    poller = ledger.begin_create_ledger_entry({"contents": contents}, collection_id=collection, polling_interval=POLL)
    return str(poller.result()["transactionId"])


def settle(ledger: ConfidentialLedgerClient) -> None:
    append(ledger, "", "settled")


def first_entry(ledger: ConfidentialLedgerClient) -> None:
    written = ledger.begin_create_ledger_entry({"contents": "Hello"}).result()
    proof = ledger.begin_get_receipt(written["transactionId"]).result()
    proof = json.loads(json.dumps(proof, default=dict))  # the verifier refuses the models of 2.0.0b2
    claims = proof["applicationClaims"]
    verify_receipt(proof["receipt"], Path("service_cert.pem").read_text(), application_claims=claims)
    assert claims[0]["ledgerEntry"]["contents"] == "Hello"
    equal(written["collectionId"], "subledger:0")


def prove(ledger: ConfidentialLedgerClient, transaction: str, collection: str, contents: str) -> None:
    """Wants the SDK's verifier to accept the entry's receipt, but not for other data or another service."""
    equal(ledger.begin_get_receipt(transaction, polling_interval=POLL).result()["transactionId"], transaction)
    text = json.dumps(ledger.get_receipt(transaction), default=dict)

    def verifies(certificate: str, **changes: str) -> bool:
        proof = json.loads(text)  # anew, because the verifier changes it
        (claim,) = proof["applicationClaims"]
        entry = claim["ledgerEntry"]
        equal((entry["collectionId"], entry["contents"]), (collection, contents))
        entry.update(changes)
        try:
            verify_receipt(proof["receipt"], Path(certificate).read_text(), application_claims=[claim])
        except ValueError:
            return False
        return True

    assert verifies("service_cert.pem")
    assert not verifies("service_cert.pem", contents=contents + ".")
    assert not verifies("service_cert.pem", collectionId="other")
    assert not verifies("guest.pem")


def entries(ledger: ConfidentialLedgerClient) -> None:
    name = new_name()
    written = ledger.create_ledger_entry({"contents": TEXT}, collection_id=name)
    first = written["transactionId"]
    equal(written["collectionId"], name)
    prove(ledger, first, name, TEXT)  # without waiting for the commit
    equal(ledger.begin_wait_for_commit(first).result()["state"], "Committed")
    equal(dict(ledger.get_transaction_status(first)), {"state": "Committed", "transactionId": first})
    elsewhere = append(ledger, "elsewhere", "other")
    append(ledger, "second", name)
    equal(ledger.get_current_ledger_entry(collection_id=name)["contents"], "second")
    for at in first, elsewhere:
        found = ledger.begin_get_ledger_entry(at, collection_id=name, polling_interval=POLL).result()
        equal(dict(found["entry"]), {"collectionId": name, "contents": TEXT, "transactionId": at})
    equal(ledger.get_ledger_entry(first, collection_id=name)["state"], "Ready")


def lists(ledger: ConfidentialLedgerClient) -> None:
    name = new_name()
    ids = [ledger.create_ledger_entry({"contents": str(i)}, collection_id=name)["transactionId"] for i in range(104)]
    settle(ledger)
    want = [(transaction, str(i)) for i, transaction in enumerate(ids)]
    pages = [list(page) for page in ledger.list_ledger_entries(collection_id=name).by_page()]
    assert sum(1 for page in pages if page) > 1, "one page only"
    equal([(e["transactionId"], e["contents"]) for page in pages for e in page], want)
    part = ledger.list_ledger_entries(collection_id=name, from_transaction_id=ids[1], to_transaction_id=ids[-2])
    equal([e["transactionId"] for e in part], ids[1:-1])
    equal(list(ledger.list_ledger_entries(collection_id=new_name())), [])
    names = [c["collectionId"] for c in ledger.list_collections()]
    equal(len(names), len(set(names)))
    equal({name, *Path("collections.txt").read_text("utf-8").splitlines()} - set(names), set())


def batches(ledger: ConfidentialLedgerClient) -> None:
    """Sends a batch as a log shipper does. The SDK has no operation for that, but reads and verifies its entries."""
    name, lines = str(uuid.uuid4()), ['{"n": 1}', '"Grüße"', "[3]"]
    response = ledger.send_request(HttpRequest("POST", f"/app/batches?collectionId={name}", content="\n".join(lines).encode()))
    equal(response.status_code, 200)
    prove(ledger, response.json()["firstTransactionId"], name, lines[0])
    settle(ledger)
    equal([e["contents"] for e in ledger.list_ledger_entries(collection_id=name)], lines)


def errors(ledger: ConfidentialLedgerClient) -> None:
    name, largest = new_name(), "x" * 2**20
    with refused(400, "EntrySizeCapacityExceeded"):
        append(ledger, largest + "x", name)
    with refused(400, "CollectionIdTooLong"):
        append(ledger, "x", "c" * 1025)
    with refused(400, naming="contents"):
        ledger.create_ledger_entry({"contents": 7}, collection_id=name)
    with refused(400):
        ledger.get_transaction_status("seven")
    with refused(404, "InvalidTransactionId"):
        ledger.begin_wait_for_commit("1.1").result()
    settle(ledger)
    with refused(404):
        ledger.get_current_ledger_entry(collection_id=name)
    append(ledger, largest, name)
    equal([e["contents"] for e in ledger.list_ledger_entries(collection_id=name)], [largest])


def service(ledger: ConfidentialLedgerClient) -> None:
    constitution = ledger.get_constitution()
    assert "set_ledger_user" in constitution["script"]
    equal(constitution["digest"], hashlib.sha256(constitution["script"].encode()).hexdigest())
    members = list(ledger.list_consortium_members())
    assert members and all(m["id"] and "BEGIN CERTIFICATE" in m["certificate"] for m in members), members
    nodes = ledger.get_enclave_quotes()
    quotes = nodes["enclaveQuotes"]
    assert len(quotes) == 3 and nodes["currentNodeId"] in quotes, nodes
    assert all(q["nodeId"] == node and q["raw"] and q["quoteVersion"] for node, q in quotes.items()), quotes


def users(ledger: ConfidentialLedgerClient, guest: ConfidentialLedgerClient, user: str) -> None:
    def assign(role: str) -> None:
        want = {"userId": user, "assignedRole": role}
        equal(dict(ledger.create_or_update_user(user, {"assignedRole": role})), want)
        settle(ledger)
        equal(dict(ledger.get_user(user)), want)

    name = new_name()
    with refused(400, naming="Owner"):
        assign("Owner")
    assign("Contributor")
    append(guest, "by the guest", name)
    with refused(403):
        guest.create_or_update_user(user, {"assignedRole": "Administrator"})
    assign("Reader")
    with refused(403):
        append(guest, "by a reader", name)
    equal(guest.get_current_ledger_entry(collection_id=name)["contents"], "by the guest")
    ledger.delete_user(user)
    settle(ledger)
    with refused(404):
        ledger.get_user(user)
    with refused(401):
        guest.get_current_ledger_entry(collection_id=name)


def run(*more: Callable[[ConfidentialLedgerClient, ConfidentialLedgerClient, str], None]) -> None:
    fetch_certificate(sys.argv[1])
    for url in sys.argv[2:]:
        for kind in "pem", "token":
            print(url, kind, flush=True)
            ledger, guest = connect(url, f"admin.{kind}"), connect(url, f"guest.{kind}")
            for alone in first_entry, entries, lists, batches, errors, service:
                alone(ledger)
            for with_guest in (users, *more):
                with_guest(ledger, guest, Path(f"guest.{kind}.id").read_text())


if __name__ == "__main__":
    run()
