"""The service's signature over its ledger, and the endorsements of its earlier keys."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache
from hashlib import sha256

from . import _cose, _x509
from ._base_errors import ReceiptError
from ._parse import field, malformed
from .trust_file import TrustedService, keys_of
from .txid import TxID

_CCF = "ccf.v1"
_CCF_LEDGER = 2
_ISSUER, _SUBJECT, _ISSUED_AT = 1, 2, 6
_ML_DSA = (-48, -49, -50)
_SIGNATURE_LABELS = {7, 9, 11, 12, 394}  # the headers of countersignatures (RFC 8152, RFC 9338) and of receipts (RFC 9942)


@dataclass(frozen=True)
class Signature:
    message: _cose.Message
    transaction_id: TxID
    kid: bytes  # the fingerprint of the key

    @classmethod
    @lru_cache(maxsize=16)  # a write asks several times who has signed its receipt and its root
    def parse(cls, data: bytes) -> Signature:
        """Reads a signature or a COSE receipt, or raises ValueError. Callers share the result, so none may change it."""
        message = _cose.Message.parse(data)
        header = message.header
        if message.payload is not None or field(header, _cose.VDS, int) != _CCF_LEDGER:
            raise ValueError("it is not a signature over the root of a ledger")
        if header[_cose.ALG] in _ML_DSA:
            raise ValueError("it is signed with ML-DSA, which cannot be checked: ask the service without identity_type=PQ")
        if message.unprotected.keys() & _SIGNATURE_LABELS:
            raise ValueError("a header has a further signature, which cannot be checked")
        for claim, kind in (_ISSUER, str), (_SUBJECT, str), (_ISSUED_AT, int):
            field(field(header, _cose.CWT, dict), claim, kind)
        return cls(message, TxID.parse(field(field(header, _CCF, dict), "txid", str)), field(header, _cose.KID, bytes))

    def verify(self, roots: Sequence[bytes], covered: Sequence[TxID], service: TrustedService, endorsements: Sequence[bytes]) -> None:
        """Checks that the service has signed each root, with a key from the time of the covered transactions."""
        spki, epoch = _signer(service, self.kid, endorsements)
        if sha256(spki).hexdigest().encode() != self.kid:
            raise ReceiptError(f"signed with the key {self.kid[:64]!r}, not {sha256(spki).hexdigest()}", "wrong_service")
        if epoch:
            first, last = epoch
            for tx in self.transaction_id, *covered:
                if not in_epoch(tx, epoch):
                    raise ReceiptError(f"transaction {tx} is outside the time of the endorsed key, {first} to {last}", "wrong_service")
        if not all(self.message.verifies(spki, root) for root in roots):
            raise ReceiptError("the signature does not match the root", "bad_signature")


def in_epoch(tx: TxID, epoch: tuple[TxID, TxID]) -> bool:
    first, last = epoch
    return first.view <= tx.view <= last.view and first.seqno <= tx.seqno <= last.seqno


def _signer(service: TrustedService, kid: bytes, endorsements: Sequence[bytes]) -> tuple[bytes, tuple[TxID, TxID] | None]:
    """Returns an earlier key of a trust file, or else the key to which the endorsements lead."""
    present, earlier = keys_of(service)
    for key in earlier:
        certificate = _x509.load(key.certificate)
        if _x509.fingerprint(certificate).encode() == kid:
            return _x509.spki(certificate), key.epoch
    return _follow(_x509.spki(present), endorsements)


def _follow(spki: bytes, endorsements: Sequence[bytes]) -> tuple[bytes, tuple[TxID, TxID] | None]:
    """Follows endorsements into the past. Returns the last key, and its first and last transaction."""
    epoch = None
    for i, data in enumerate(endorsements):
        with malformed(f"endorsement {i}"):
            message = _cose.Message.parse(data)
            if not message.payload:
                raise ValueError("it has no key")
            field(field(message.header, _cose.CWT, dict), _ISSUED_AT, int)
            ccf = field(message.header, _CCF, dict)
            first = TxID.parse(field(ccf, "epoch.start.txid", str))
            last = TxID.parse(field(ccf, "epoch.end.txid", str)) if "epoch.end.txid" in ccf else None
            if "epoch.end.merkle.root" in ccf and len(field(ccf, "epoch.end.merkle.root", bytes)) != 32:
                raise ValueError("its root is not 32 bytes")
            if not message.verifies(spki, message.payload) or last is None:
                raise ReceiptError(f"endorsement {i} is not the service's endorsement of an earlier key", "wrong_service")
            # A recovered service begins two views and one seqno later. Whoever has an old key can sign
            # further endorsements, so they must lead into the past.
            if epoch and (last != (epoch[0].view - 2, epoch[0].seqno - 1) or last.view >= epoch[1].view or last.seqno >= epoch[1].seqno):
                raise ReceiptError(f"endorsement {i} does not end where the next identity begins", "wrong_service")
            spki, epoch = message.payload, (first, last)
            _cose.public_key(spki)
    return spki, epoch
