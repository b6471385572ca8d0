"""Gets a transaction's receipt, and connects it with the known history."""

from collections.abc import Sequence

from . import _parse
from ._attempt import Refused, code_of, is_behind
from ._history import History, fetch_proof
from ._session import Node
from ._signature import Signature
from .errors import ReceiptError, RequestError
from .receipts import Receipt, unverified_root, verify_cose_receipt, verify_json_receipt
from .result import Result
from .roots import SignedRoot, verify_consistency
from .txid import TxID


async def of_write(history: History, node: Node, result: Result, digest: bytes | None, since: int) -> Receipt:
    """Verifies the proofs in the response to a write, and fetches those that it lacks. The request has named the size `since`."""
    tx = result.transaction_id
    if tx is None:
        raise ReceiptError("the response to a write has no transaction ID", "malformed")
    with _parse.malformed("the header x-synod-cose-receipt"):
        data = _parse.from_base64(result.headers.get("x-synod-cose-receipt", ""))
    try:
        if not data:
            data = _found(await node.get(f"/node/receipt/cose?transaction_id={tx}", {}))
        return await _verify(history, node, tx, digest, data, since, _consistency_proof(result))
    except RequestError as error:  # it is not the handler's
        raise ReceiptError(f"the service has no receipt for the write {tx}: {error}", "transaction") from None


async def of_transaction(history: History, node: Node, tx: TxID, digest: bytes | None) -> Receipt:
    fetched = await node.get(f"/node/receipt/cose?transaction_id={tx}", {})
    if fetched.status == 404 and code_of(fetched) == "ResourceNotFound":  # CCF before 6 made no COSE signatures
        _root_after(history, tx)
        return await _json_receipt(node, tx, digest)
    return await _verify(history, node, tx, digest, _found(fetched), 0, ())


async def _verify(history: History, node: Node, tx: TxID, digest: bytes | None, data: bytes, since: int, proof: Sequence[bytes]) -> Receipt:
    with _parse.malformed("the receipt"):
        signature = Signature.parse(data)
    if signature.kid == node.identity.fingerprint.encode():
        receipt = verify_cose_receipt(data, node.identity.service_certificate, transaction_id=tx, claims_digest=digest)
        assert receipt.root is not None
        await history.add(node.get, node.deadline, receipt.root, since, proof)
        return receipt
    # Only the JSON receipt includes the endorsements of an earlier key. That key may also have signed
    # transactions that the recovery has lost, so the known root must include this one.
    known = _root_after(history, signature.transaction_id)
    receipt = await _json_receipt(node, tx, digest)
    root = unverified_root(data, receipt)
    try:
        verify_consistency(root, known, await fetch_proof(node.get, root, known))
    except ReceiptError as error:
        raise ReceiptError(
            f"an earlier key has signed {tx}, but the present ledger does not include it: {error}", "wrong_service"
        ) from None
    return receipt


def _root_after(history: History, tx: TxID) -> SignedRoot:
    """Returns the known root, and refuses a transaction that it does not cover."""
    known = history.root
    if known is None or tx.seqno >= known.size:
        raise ReceiptError(f"the service has no COSE receipt of its present key for the new transaction {tx}", "wrong_service")
    return known


async def _json_receipt(node: Node, tx: TxID, digest: bytes | None) -> Receipt:
    data = _found(await node.get(f"/node/receipt?transaction_id={tx}", {}))
    return verify_json_receipt(data, node.identity.service_certificate, transaction_id=tx, claims_digest=digest)


def _consistency_proof(result: Result) -> Sequence[bytes]:
    """The header only saves a request, so one that cannot be read counts as absent."""
    try:
        hashes = _parse.from_base64(result.headers.get("x-synod-consistency-proof", ""))
    except ValueError:
        return ()
    if len(hashes) % 32:
        return ()
    return [hashes[i : i + 32] for i in range(0, len(hashes), 32)]


def _found(result: Result) -> bytes:
    if result.status == 200:
        return result.body
    if is_behind(result):
        raise Refused(result)
    raise RequestError(result)
