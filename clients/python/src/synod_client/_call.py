"""One call: its attempts until it is committed, and then its receipt."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from . import _parse
from ._http import Deadline, Unavailable, describe, is_behind
from ._session import Node, Session
from ._signature import Signature
from .errors import CommitError, ConnectError, Error, ReceiptError, RequestError
from .receipts import Receipt, verify_cose_receipt, verify_json_receipt
from .result import Result
from .txid import TxID


@dataclass
class Call:
    session: Session
    method: str
    path: str
    headers: dict[str, str]
    body: bytes | None
    credentials: Callable[[], dict[str, str]]
    key: str | None  # None for a read
    claims_digest: bytes | None

    may_have_run: bool = False
    first_size: int = 0  # of the newest root, at the first attempt that may have run
    _since: int = 0  # the same at the last attempt

    def run(self, deadline: Deadline) -> Result:
        try:
            result = self.session.run(deadline, self._attempt)
            if self._wrote(result):
                self.may_have_run = True
                result = replace(result, receipt=self.session.run(deadline, lambda node: self._verify(node, result)))
            elif self.key and self.may_have_run and (result.status in (401, 429) or _expired(result)):
                # The node did not look for the key, or has forgotten it.
                raise CommitError(f"the outcome of an earlier attempt is unknown: {describe(result)}", result.error()[0])
            if result.status >= 400:
                raise RequestError(result)
            if self.claims_digest is not None and not result.wrote:
                raise ReceiptError("claims were expected, but the request wrote nothing", "claims")
            return result
        except Error as error:
            if self.key is None:
                raise
            if self.may_have_run and isinstance(error, ConnectError):
                error = CommitError(f"the outcome is unknown: {error}. Repeat the call with resume= this error", error.kind)
            error.idempotency_key, error.first_size = self.key, self.first_size if self.may_have_run else None
            raise error from None

    def _attempt(self, node: Node) -> Result:
        root = self.session.history.root
        self._since = root.size if root else 0
        headers = {**self.headers, **self.credentials(), "x-synod-wait": "committed", "x-synod-since": str(self._since)}
        if self.key:
            if not self.may_have_run:
                self.first_size = self._since
            # The first attempt too: a host could hold it back until the service has forgotten the key.
            headers["idempotency-key"], headers["x-synod-retry"] = self.key, str(self.first_size)
        try:
            url = node.url.join(self.path)
            result = node.connections.send(self.method, url, node.deadline, headers, self.body, lambda: self.session.reconnected(node))
            self.session.saw(result.transaction_id)
            _require_final(result)
            if _expired(result) and not self.may_have_run:  # our root is too old
                raise Unavailable(describe(result))
        except Unavailable as error:
            self.may_have_run |= error.sent
            raise
        return result

    def _wrote(self, result: Result) -> bool:
        if result.headers.get("x-synod-wrote") == "nothing":
            return False
        if "x-synod-status" in result.headers:
            return True
        if self.key and result.status < 400 and self.method not in ("GET", "HEAD"):
            raise ReceiptError("the service says neither that the write is committed nor that nothing was written", "malformed")
        return False

    def _verify(self, node: Node, result: Result) -> Receipt:
        if result.transaction_id is None:
            raise ReceiptError("the response to a write has no transaction ID", "malformed")
        with _parse.malformed("a header of the response"):
            data = _parse.from_base64(result.headers.get("x-synod-cose-receipt", ""))
            hashes = _parse.from_base64(result.headers.get("x-synod-consistency-proof", ""))
        proof = [hashes[i : i + 32] for i in range(0, len(hashes), 32)]
        try:
            return verified_receipt(self.session, node, result.transaction_id, self.claims_digest, data, self._since, proof)
        except RequestError as error:  # it is not the handler's
            raise ReceiptError(f"the service has no receipt for the write {result.transaction_id}: {error}", "transaction") from None


def _expired(result: Result) -> bool:
    return result.status == 410 and result.error()[0] == "IdempotencyKeyExpired"


def _require_final(result: Result) -> None:
    """Raises Unavailable if another attempt can change the outcome."""
    status, wrote = result.headers.get("x-synod-status"), result.headers.get("x-synod-wrote") != "nothing"
    if status == "Committed" and wrote:
        return
    if status not in (None, "Committed"):
        raise Unavailable(f"transaction {result.transaction_id} is {status}", sent=wrote and status != "Invalid")
    not_yet = result.status in (202, 503) and "retry-after" in result.headers  # the request had no effect
    if not_yet or result.status in (503, 504) or result.status >= 400 and result.error()[0] == "SessionConsistencyLost":
        raise Unavailable(describe(result), sent=wrote and not not_yet)


def verified_receipt(
    session: Session, node: Node, tx: TxID, digest: bytes | None, data: bytes = b"", since: int = 0, proof: list[bytes] | None = None
) -> Receipt:
    """Verifies a transaction's receipt, and its root against the history. It fetches what the caller lacks."""
    certificate = node.identity.service_certificate
    if not data:
        fetched = node.get(f"/node/receipt/cose?transaction_id={tx}", {})
        proof = None
        if fetched.status != 404 or fetched.error()[0] != "ResourceNotFound":  # CCF before 6 made no COSE signatures
            data = _found(fetched)
    if not data or _signer(data) != node.identity.fingerprint:
        # Only the JSON receipt includes the endorsements of an earlier identity. It has no signed root,
        # so it will do only for a transaction that the known root already covers.
        known = session.history.root
        if known is None or tx.seqno >= known.size:
            raise ReceiptError(f"the service has no COSE receipt of its present key for the new transaction {tx}", "wrong_service")
        data = _found(node.get(f"/node/receipt?transaction_id={tx}", {}))
        return verify_json_receipt(data, certificate, transaction_id=tx, claims_digest=digest)
    receipt = verify_cose_receipt(data, certificate, transaction_id=tx, claims_digest=digest)
    assert receipt.root is not None
    session.history.add(node.get, receipt.root, since, proof)
    return receipt


def _signer(receipt: bytes) -> str:
    with _parse.malformed("the receipt"):
        return Signature.parse(receipt).kid.decode(errors="replace")


def _found(result: Result) -> bytes:
    if result.status == 200:
        return result.body
    if is_behind(result):
        raise Unavailable(f"the receipt: {describe(result)}")
    raise RequestError(result)
