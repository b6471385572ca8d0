"""Signed roots, consistency proofs and forks. Nothing here uses the network."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from hashlib import sha256
from typing import Any

from . import _cose, _parse
from ._base_errors import ReceiptError
from ._signature import Signature
from .trust_file import TrustedService
from .txid import TxID

_PROOF_MAX = 65


@dataclass(frozen=True)
class SignedRoot:
    """A Merkle root with the service's signature. It stands for all transactions before `transaction_id`."""

    transaction_id: TxID
    root: bytes
    signature: bytes

    @property
    def size(self) -> int:
        """The number of leaves below the root."""
        return self.transaction_id.seqno

    @property
    def signer(self) -> str:
        """The fingerprint of the key that the signature names."""
        return self._parsed().kid.decode(errors="replace")

    @classmethod
    def parse(cls, text: bytes | str) -> SignedRoot:
        """Reads JSON. It does not verify the signature."""
        with _parse.malformed("the signed root"):
            return cls.from_dict(_parse.document(text))

    @classmethod
    def from_dict(cls, value: object) -> SignedRoot:
        """Is `parse` for decoded JSON."""
        with _parse.malformed("the signed root"):
            found = _parse.fields(value, ("version", "transaction_id", "root", "signature"))
            tx = TxID.parse(_parse.field(found, "transaction_id", str))
            root = cls(tx, _parse.digest(found["root"]), _parse.from_base64(found["signature"]))
        root._parsed()
        return root

    def to_dict(self) -> dict[str, Any]:
        signature = _parse.to_base64(self.signature)
        return {"version": 1, "transaction_id": str(self.transaction_id), "root": self.root.hex(), "signature": signature}

    def to_json(self) -> str:
        return json.dumps(self.to_dict())

    def verify(self, service_certificate: TrustedService, endorsements: Sequence[bytes] = ()) -> None:
        """Checks that the service has signed the root, or with endorsements an earlier identity. Raises ReceiptError."""
        self._parsed().verify([self.root], [], service_certificate, endorsements)

    def _parsed(self) -> Signature:
        with _parse.malformed("the signed root"):
            signature = Signature.parse(self.signature)
            if _cose.VDP in signature.message.unprotected:
                raise ValueError("its signature has proofs: verify it as a receipt")
            if signature.transaction_id != self.transaction_id:  # the size decides what a proof means
                raise ValueError(f"it names transaction {self.transaction_id}, but its signature is for {signature.transaction_id}")
        return signature


def parse_proof(value: object) -> tuple[bytes, ...]:
    """Reads a consistency proof from a list of hex."""
    with _parse.malformed("the consistency proof"):
        return tuple(_parse.digest(item) for item in _parse.array(value, _PROOF_MAX, "it"))


def _roots(proof: Sequence[bytes], m: int, n: int) -> tuple[bytes, bytes] | None:
    """Returns the roots for the sizes m < n. This is RFC 9162, 2.1.4.2, with CCF's hashing and no omitted hash."""
    level = (m & -m).bit_length() - 1  # of the largest complete subtree that ends the older tree
    index, last, on_left = (m >> level) - 1, (n - 1) >> level, []
    while last:
        if index ^ 1 <= last:
            on_left.append(index & 1)
        index, last = index >> 1, last >> 1
    if len(proof) != 1 + len(on_left) or any(len(item) != 32 for item in proof):
        return None
    older = newer = proof[0]
    for left, sibling in zip(on_left, proof[1:]):
        if left:
            older, newer = sha256(sibling + older).digest(), sha256(sibling + newer).digest()
        else:
            newer = sha256(newer + sibling).digest()
    return older, newer


def verify_consistency(a: SignedRoot, b: SignedRoot, proof: Sequence[bytes]) -> None:
    """Checks that the longer history extends the shorter one. Verify both roots first.

    Raises ReceiptError: fork if the proof shows two histories, bad_proof if it shows nothing.
    """
    older, newer = (a, b) if a.size <= b.size else (b, a)
    if older.size == newer.size:
        found = None if proof else (newer.root, newer.root)
    else:
        found = _roots(proof, older.size, newer.size)
    if found is None or found[1] != newer.root:
        raise ReceiptError(f"the proof does not lead from {older.transaction_id} to the root of {newer.transaction_id}", "bad_proof")
    if found[0] != older.root:
        raise ReceiptError(f"the root of {newer.transaction_id} does not extend the root of {older.transaction_id}", "fork")


@dataclass(frozen=True)
class Fork:
    """The evidence that one service key has signed two histories."""

    older: SignedRoot
    newer: SignedRoot
    proof: tuple[bytes, ...]

    @classmethod
    def parse(cls, text: bytes | str) -> Fork:
        """Reads a fork file. It verifies nothing."""
        with _parse.malformed("the fork file"):
            return cls.from_dict(_parse.document(text))

    @classmethod
    def from_dict(cls, value: object) -> Fork:
        """Is `parse` for decoded JSON."""
        with _parse.malformed("the fork file"):
            found = _parse.fields(value, ("version", "older", "newer", "proof"))
        return cls(SignedRoot.from_dict(found["older"]), SignedRoot.from_dict(found["newer"]), parse_proof(found["proof"]))

    def to_dict(self) -> dict[str, Any]:
        return {"version": 1, "older": self.older.to_dict(), "newer": self.newer.to_dict(), "proof": [item.hex() for item in self.proof]}

    def to_json(self) -> str:
        """Returns the fork file."""
        return json.dumps(self.to_dict())

    def verify(self, service_certificate: TrustedService, endorsements: Sequence[bytes] = ()) -> None:
        """Returns if this proves a fork. Otherwise it raises ReceiptError."""
        self.older.verify(service_certificate, endorsements)
        self.newer.verify(service_certificate, endorsements)
        try:
            verify_consistency(self.older, self.newer, self.proof)
        except ReceiptError as error:
            if error.kind == "fork":
                return
            raise
        raise ReceiptError("this is no fork: the newer root extends the older one", "consistent")
