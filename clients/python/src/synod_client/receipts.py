"""Verifies COSE and JSON receipts. Nothing here uses the network."""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from itertools import pairwise
from typing import Any

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, utils

from . import _cose, _parse, _saved, _x509
from ._base_errors import ReceiptError
from ._process import in_openssl
from ._signature import Signature, in_epoch
from .roots import SignedRoot
from .trust_file import EarlierKey, TrustedService, keys_of
from .txid import TxID

_STEPS_MAX = 64
_ENDORSEMENTS_MAX = 1000
_EVIDENCE_MAX = 1024
_INCLUSION_PROOFS, _CONSISTENCY_PROOFS = -1, -2
_NO_CLAIMS = bytes(32)

_Path = list[tuple[bool, bytes]]  # whether the sibling is on the left, and its hash


@dataclass(frozen=True)
class Receipt:
    """What a verified receipt proves."""

    #: The receipt as it was received. Saving it as JSON may change its spaces.
    data: bytes = field(compare=False)
    #: None only for JSON receipts of signatures, and those of CCF before 2.0.
    transaction_id: TxID | None
    #: Zeros if the application made no claims.
    claims_digest: bytes
    #: None for JSON receipts, which a node signs.
    root: SignedRoot | None

    @classmethod
    def parse(cls, text: bytes | str, service_certificate: TrustedService, *, endorsements: Sequence[bytes] = ()) -> Receipt:
        """Verifies a receipt that any of Synod's programs has saved, with the service's certificate in PEM. Raises ReceiptError."""
        with _parse.malformed("the saved receipt"):
            saved = _saved.read(text)
        return _verify_saved(saved, service_certificate, endorsements)

    @classmethod
    def from_dict(cls, value: object, service_certificate: TrustedService, *, endorsements: Sequence[bytes] = ()) -> Receipt:
        """Is `parse` for decoded JSON."""
        with _parse.malformed("the saved receipt"):
            saved = _saved.unwrap(value)
        return _verify_saved(saved, service_certificate, endorsements)

    def to_dict(self) -> dict[str, Any]:
        return {"cose": _parse.to_base64(self.data)} if self.root else _parse.document(self.data)

    def to_json(self) -> str:
        return json.dumps(self.to_dict())


def _verify_saved(saved: _saved.Saved, service: TrustedService, endorsements: Sequence[bytes]) -> Receipt:
    if saved.is_cose:
        receipt = verify_cose_receipt(saved.data, service, endorsements=endorsements, claims_digest=saved.claims_digest)
    else:
        receipt = verify_json_receipt(saved.data, service, claims_digest=saved.claims_digest)
    proved = str(receipt.transaction_id) if receipt.transaction_id else None
    if any(named != proved for named in saved.transaction_ids):
        raise ReceiptError(f"the receipt is for transaction {proved}, but was saved with another ID", "transaction")
    return receipt


@dataclass(frozen=True)
class _Proof:
    transaction_id: TxID | None
    claims_digest: bytes
    leaf: bytes
    root: bytes


def _climb(node: bytes, path: _Path) -> bytes:
    for left, sibling in path:
        node = sha256(sibling + node if left else node + sibling).digest()
    return node


def _proof(write_set: bytes, evidence: str, claims: bytes | None, path: _Path) -> _Proof:
    match = re.match("ce:([^:]*):", evidence)
    if not match or len(evidence.encode()) > _EVIDENCE_MAX:
        raise ValueError("the commit evidence is not ce:<view>.<seqno>:<hex>")
    leaf = sha256(write_set + sha256(evidence.encode()).digest() + (claims or b"")).digest()
    return _Proof(TxID.parse(match[1]), claims or _NO_CLAIMS, leaf, _climb(leaf, path))


def expected_digest(claims: bytes | None, claims_digest: bytes | None) -> bytes | None:
    """Returns the digest that one of the two arguments stands for."""
    if claims is not None and claims_digest is not None:
        raise ValueError("pass claims or claims_digest, not both")
    if claims_digest is not None and len(claims_digest) != 32:
        raise ValueError(f"claims_digest has {len(claims_digest)} bytes, want the 32 of SHA-256")
    return claims_digest if claims is None else sha256(claims).digest()


def _expect(proofs: Sequence[_Proof], transaction_id: TxID | str | None, digest: bytes | None) -> None:
    if digest is not None and any(proof.claims_digest != digest for proof in proofs):
        raise ReceiptError("the receipt's claims differ from the expected ones", "claims")
    if transaction_id is not None and proofs[0].transaction_id != TxID.parse(transaction_id):
        raise ReceiptError(f"the receipt is for transaction {proofs[0].transaction_id}, not {transaction_id}", "transaction")


def _cose_path(steps: list[Any]) -> _Path:
    path: _Path = []
    for step in _parse.array(steps, _STEPS_MAX, "the path"):
        match step:
            case [bool(left), bytes(sibling)] if len(sibling) == 32:
                path.append((left, sibling))
    if not path or len(path) != len(steps):
        raise ValueError("a path is not a list of sides and hashes")
    return path


def _cose_proof(data: object) -> _Proof:
    match _cose.decode(_parse.typed(data, bytes, "an inclusion proof")):
        case {1: [bytes(write_set), str(evidence), bytes(claims)], 2: list(steps)} as whole if list(whole) == [1, 2]:
            if len(write_set) == len(claims) == 32:
                return _proof(write_set, evidence, claims, _cose_path(steps))
    raise ValueError("an inclusion proof is not a leaf and a path")


def _newer_root(data: object) -> bytes:
    """Returns the root to which a consistency proof leads."""
    match _cose.decode(_parse.typed(data, bytes, "a consistency proof")):
        case {1: bytes(anchor), 2: [[False, _], *_] as steps} as whole if list(whole) == [1, 2] and len(anchor) == 32:
            return _climb(anchor, _cose_path(list(steps)))
    raise ValueError("a consistency proof is not an anchor and a path that begins on the right")


def _parse_cose(receipt: bytes) -> tuple[Signature, list[_Proof]]:
    with _parse.malformed("the receipt"):
        signature = Signature.parse(receipt)
        by_type = _parse.field(signature.message.unprotected, _cose.VDP, dict)
        if by_type.keys() - {_INCLUSION_PROOFS, _CONSISTENCY_PROOFS}:
            raise ValueError("it has proofs of an unknown type, which cannot be checked")
        if [] in by_type.values():
            raise ValueError("it has an empty list of proofs")
        proofs = [_cose_proof(item) for item in _parse.field(by_type, _INCLUSION_PROOFS, list)]
        # Nobody has signed this header, so anybody could have added a false proof.
        for item in _parse.typed(by_type.get(_CONSISTENCY_PROOFS, []), list, "the list of consistency proofs"):
            if _newer_root(item) != proofs[0].root:
                raise ValueError("a consistency proof does not lead to the root of the inclusion proof")
    return signature, proofs


def unverified_root(cose_receipt: bytes, verified: Receipt) -> SignedRoot:
    """Returns the root to which a COSE receipt leads from the leaf of a verified JSON receipt. Its signature is not checked."""
    signature, proofs = _parse_cose(cose_receipt)
    if proofs[0].leaf != _json_proof(_parse.document(verified.data)).leaf:
        raise ReceiptError(f"the COSE receipt and the JSON receipt of {verified.transaction_id} are for different entries", "transaction")
    return SignedRoot(signature.transaction_id, proofs[0].root, signature.message.without_unprotected())


def verify_cose_receipt(
    receipt: bytes,
    service_certificate: TrustedService,
    *,
    endorsements: Sequence[bytes] = (),
    transaction_id: TxID | str | None = None,
    claims: bytes | None = None,
    claims_digest: bytes | None = None,
) -> Receipt:
    """Verifies a COSE receipt with the service's certificate in PEM or a TrustFile, or raises ReceiptError.

    With a certificate, a receipt from before a recovery needs `endorsements`, newest first. The other arguments are expected values.
    """
    digest = expected_digest(claims, claims_digest)
    signature, proofs = _parse_cose(receipt)
    covered = [proof.transaction_id for proof in proofs if proof.transaction_id]
    signature.verify([proof.root for proof in proofs], covered, service_certificate, endorsements)
    _expect(proofs, transaction_id, digest)
    root = SignedRoot(signature.transaction_id, proofs[0].root, signature.message.without_unprotected())
    return Receipt(receipt, proofs[0].transaction_id, proofs[0].claims_digest, root)


def _json_proof(found: dict[str, Any]) -> _Proof:
    path: _Path = []
    for step in _parse.array(found["proof"], _STEPS_MAX, "the proof"):
        if len(_parse.fields(step, (), ("left", "right"))) != 1:
            raise ValueError("a step must have either left or right")
        path.extend((side == "left", _parse.digest(sibling)) for side, sibling in step.items())
    if ("leaf" in found) == ("leaf_components" in found):
        raise ValueError("it must have either leaf or leaf_components")
    if _parse.typed(found.get("is_signature_transaction", False), bool, "is_signature_transaction") and (path or "leaf" not in found):
        raise ValueError("a receipt for a signature transaction cannot have a proof")
    if "leaf" in found:
        bare = _parse.digest(found["leaf"])
        return _Proof(None, _NO_CLAIMS, bare, _climb(bare, path))
    leaf = _parse.fields(found["leaf_components"], ("write_set_digest", "commit_evidence"), ("claims_digest",))
    claims = _parse.digest(leaf["claims_digest"]) if "claims_digest" in leaf else None
    return _proof(_parse.digest(leaf["write_set_digest"]), _parse.field(leaf, "commit_evidence", str), claims, path)


def _certificate(value: object) -> x509.Certificate:
    cert = _x509.load(_parse.typed(value, str, "a certificate"))
    if _x509.pem(cert) != value:
        raise ValueError("a certificate is not the PEM text of one certificate")
    return cert


def _check_epoch(cert: x509.Certificate, tx: TxID | None) -> None:
    """The endorsement of an earlier key names the transactions that this key may sign."""
    for names in (e.value for e in cert.extensions if isinstance(e.value, x509.SubjectAlternativeName)):
        for uri in names.get_values_for_type(x509.UniformResourceIdentifier):
            if not uri.lower().startswith("synod:epoch:"):
                continue
            epoch = re.fullmatch("(?i:synod):epoch:([0-9]{1,20})-([0-9]{1,20})", uri)
            if not epoch or max(int(epoch[1]), int(epoch[2])) >= 2**64:
                raise ReceiptError(f"the epoch of an endorsement is {uri[:60]!r}, not <first>-<last>", "malformed")
            if tx is None or not int(epoch[1]) <= tx.seqno <= int(epoch[2]):
                raise ReceiptError(f"transaction {tx} is outside the epoch of the signing key, {epoch[1]} to {epoch[2]}", "wrong_service")


def _earlier_chain(node: x509.Certificate, tx: TxID | None, earlier: Sequence[EarlierKey]) -> list[x509.Certificate] | None:
    """An earlier key of a trust file counts only if it has issued the node's certificate itself."""
    for key in earlier:
        issuer = _x509.load(key.certificate)
        if tx and in_epoch(tx, key.epoch) and _x509.signed_by(node, issuer):
            return [node, issuer]
    return None


def verify_json_receipt(
    receipt: bytes | str,
    service_certificate: TrustedService,
    *,
    node_certificate: bytes | str | None = None,
    transaction_id: TxID | str | None = None,
    claims: bytes | None = None,
    claims_digest: bytes | None = None,
) -> Receipt:
    """Verifies a JSON receipt with the service's certificate in PEM or a TrustFile, or raises ReceiptError.

    `node_certificate` is for receipts that include none. The other arguments are expected values.
    """
    digest = expected_digest(claims, claims_digest)
    trusted, earlier = keys_of(service_certificate)
    with _parse.malformed("the receipt"):
        optional = ("cert", "leaf", "leaf_components", "service_endorsements", "is_signature_transaction")
        found = _parse.fields(_parse.document(receipt), ("signature", "node_id", "proof"), optional)
        proof, signature, node_id = _json_proof(found), _parse.from_base64(found["signature"]), _parse.digest(found["node_id"])
        endorsements = [_certificate(c) for c in _parse.array(found.get("service_endorsements", []), _ENDORSEMENTS_MAX, "the endorsements")]
        if found.get("cert", "") != "":
            node = _certificate(found["cert"])
        elif node_certificate:
            node = _x509.load(node_certificate)
        else:
            raise ReceiptError("the receipt has no certificate of its node: pass node_certificate", "no_certificate")
        key = _x509.key(node)
    try:
        with in_openssl.get():
            key.verify(signature, proof.root, ec.ECDSA(utils.Prehashed(hashes.SHA256())))
    except InvalidSignature:
        raise ReceiptError("the signature does not match the root", "bad_signature") from None
    if _x509.fingerprint(node) != node_id.hex():
        raise ReceiptError("the certificate does not belong to the node that signed", "wrong_node")
    chain = _earlier_chain(node, proof.transaction_id, earlier) or [node, *endorsements, trusted]
    for cert, issuer in pairwise(chain):
        if not _x509.may_endorse(issuer) or not _x509.signed_by(cert, issuer):
            raise ReceiptError("the receipt is not signed on behalf of the trusted service", "wrong_service")
        if "leaf" not in found or found["proof"]:  # the receipt of a signature proves no transaction
            _check_epoch(cert, proof.transaction_id)
    _expect([proof], transaction_id, digest)
    return Receipt(receipt.encode() if isinstance(receipt, str) else receipt, proof.transaction_id, proof.claims_digest, None)
