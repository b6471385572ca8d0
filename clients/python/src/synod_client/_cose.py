"""COSE_Sign1 (RFC 9052), in the subset of CBOR that has one encoding for each value."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

import cbor2
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils

from ._parse import bounded, field, typed
from ._process import in_openssl

ALG, CRIT, KID, CWT, VDS, VDP = 1, 2, 4, 15, 395, 396

_TAG = b"\xd2"
_HEADER_MAX = 64 << 10
_DEPTH_MAX = 16
_UINT, _NINT, _BYTES, _TEXT, _ARRAY, _MAP, _TAGGED, _SIMPLE = range(8)


@dataclass(frozen=True)
class _Algorithm:
    ids: tuple[int, int]  # of RFC 9053 and RFC 9864
    hash: hashes.HashAlgorithm
    size: int  # of r and of s


_ALGORITHMS = {
    "secp256r1": _Algorithm((-7, -9), hashes.SHA256(), 32),
    "secp384r1": _Algorithm((-35, -51), hashes.SHA384(), 48),
    "secp521r1": _Algorithm((-36, -52), hashes.SHA512(), 66),
}


def _head(data: bytes, at: int) -> tuple[int, int, int]:
    """Returns an item's major type, its argument, and the offset after them."""
    if at >= len(data):
        raise ValueError("the CBOR ends early")
    major, low = divmod(data[at], 32)
    if low < 24:
        return major, low, at + 1
    if low > 27 or major == _SIMPLE:
        raise ValueError("the CBOR has an indefinite length, a float or a reserved byte")
    end = at + 1 + (1 << low - 24)
    argument = int.from_bytes(data[at + 1 : end], "big")
    if end > len(data) or argument < (24, 1 << 8, 1 << 16, 1 << 32)[low - 24]:
        raise ValueError("a number in the CBOR is cut off, or not in its shortest form")
    return major, argument, end


def _skip(data: bytes, at: int, depth: int) -> int:
    """Checks that an item is in the subset, and returns the offset after it.

    cbor2 alone accepts other encodings and repeated keys, and interprets many tags.
    """
    major, argument, at = _head(data, at)
    if depth > _DEPTH_MAX:
        raise ValueError(f"the CBOR is nested deeper than {_DEPTH_MAX}")
    if major in (_BYTES, _TEXT):
        return at + argument
    if major == _ARRAY:
        for _ in range(argument):
            at = _skip(data, at, depth + 1)
    elif major == _MAP:
        keys = set()
        for _ in range(argument):
            kind, number, _ = _head(data, at)
            end = _skip(data, at, depth + 1)
            if kind not in (_UINT, _NINT, _TEXT) or number >= 2**63 or data[at:end] in keys:
                raise ValueError("a key in the CBOR is repeated, or neither an integer nor text")
            keys.add(data[at:end])
            at = _skip(data, end, depth + 1)
    elif major == _TAGGED and argument == 1 and _head(data, at)[0] in (_UINT, _NINT):  # a date
        return _skip(data, at, depth + 1)
    elif major == _TAGGED or major == _SIMPLE and argument not in (20, 21, 22) or major == _NINT and argument >= 2**63:
        raise ValueError("the CBOR has an unsupported tag or value")
    return at


def decode(data: bytes, depth: int = 0) -> Any:
    """Reads exactly one item, or raises ValueError."""
    if _skip(data, 0, depth) != len(data):
        raise ValueError("the CBOR ends early, or bytes follow it")
    try:
        return cbor2.loads(data)
    except cbor2.CBORError as error:
        raise ValueError(str(error)) from None


def _to_be_signed(protected: bytes, payload: bytes) -> bytes:
    return cbor2.dumps(["Signature1", protected, b"", payload])


@dataclass(frozen=True)
class Message:
    protected: bytes  # as received
    header: dict[Any, Any]
    unprotected: dict[Any, Any]
    payload: bytes | None
    signature: bytes

    @classmethod
    def parse(cls, data: bytes) -> Message:
        """Reads a tagged message that names its algorithm, or raises ValueError."""
        if bounded(data)[:2] != _TAG + b"\x84":
            raise ValueError("it is not a tagged COSE_Sign1 message")
        protected, unprotected, payload, signature = decode(data[1:], depth=-1)
        header = typed(decode(bounded(typed(protected, bytes, "the protected header"), _HEADER_MAX)), dict, "the protected header")
        start = _skip(data, 2, 0)
        bounded(data[start : _skip(data, start, 0)], _HEADER_MAX)
        if CRIT in header or CRIT in typed(unprotected, dict, "the unprotected header") or header.keys() & unprotected.keys():
            raise ValueError("it has critical headers, or a label in both headers")
        field(header, ALG, int)
        if KID in header:
            field(header, KID, bytes)
        if payload is not None:
            typed(payload, bytes, "the payload")
        return cls(protected, header, unprotected, payload, typed(signature, bytes, "the signature"))

    def verifies(self, spki: bytes, payload: bytes) -> bool:
        return _verifies(spki, self.header[ALG], _to_be_signed(self.protected, payload), self.signature)

    def without_unprotected(self) -> bytes:
        return _TAG + cbor2.dumps([self.protected, {}, self.payload, self.signature])


def public_key(spki: bytes) -> ec.EllipticCurvePublicKey:
    try:
        key = serialization.load_der_public_key(spki)
    except UnsupportedAlgorithm:
        key = None
    if not isinstance(key, ec.EllipticCurvePublicKey):
        raise ValueError("the key is not an elliptic curve key")  # noqa: TRY004 (the data is wrong, not an argument)
    return key


@lru_cache(maxsize=16)  # concurrent writes share a signature
def _verifies(spki: bytes, alg: int, signed: bytes, signature: bytes) -> bool:
    key = public_key(spki)
    algorithm = _ALGORITHMS.get(key.curve.name)
    if algorithm is None or alg not in algorithm.ids or len(signature) != 2 * algorithm.size:
        return False
    r, s = int.from_bytes(signature[: algorithm.size], "big"), int.from_bytes(signature[algorithm.size :], "big")
    try:
        with in_openssl.get():
            key.verify(utils.encode_dss_signature(r, s), signed, ec.ECDSA(algorithm.hash))
    except InvalidSignature:
        return False
    return True


def supports(key: ec.EllipticCurvePrivateKey) -> bool:
    return key.curve.name in _ALGORITHMS


def sign(key: ec.EllipticCurvePrivateKey, headers: Mapping[Any, Any], payload: bytes) -> bytes:
    algorithm = _ALGORITHMS[key.curve.name]
    protected = cbor2.dumps({ALG: algorithm.ids[0], **headers})
    with in_openssl.get():
        pair = utils.decode_dss_signature(key.sign(_to_be_signed(protected, payload), ec.ECDSA(algorithm.hash)))
    return _TAG + cbor2.dumps([protected, {}, payload, b"".join(n.to_bytes(algorithm.size, "big") for n in pair)])
