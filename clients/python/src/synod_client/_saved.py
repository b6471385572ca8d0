"""Finds the receipt in a file that any of Synod's programs has saved. Nothing here verifies a signature. Each function raises ValueError."""

import hmac
import json
from dataclasses import dataclass, replace
from hashlib import sha256
from typing import Any

from . import _parse

_PROTOCOL = "LedgerEntryV1"
_CCF_NAMES = {
    "claimsDigest": "claims_digest",
    "commitEvidence": "commit_evidence",
    "writeSetDigest": "write_set_digest",
    "nodeId": "node_id",
    "leafComponents": "leaf_components",
    "serviceEndorsements": "service_endorsements",
    "isSignatureTransaction": "is_signature_transaction",
}


@dataclass(frozen=True)
class Saved:
    """A receipt, and what its file says about it."""

    is_cose: bool
    data: bytes
    transaction_ids: tuple[object, ...] = ()
    claims_digest: bytes | None = None


def read(content: bytes | str) -> Saved:
    if isinstance(content, bytes) and b"\x80" <= content[:1] < b"\xe0":  # a COSE message begins so, and no text does
        return Saved(True, content)
    return unwrap(_parse.document(content, _parse.SAVED_MAX))


def unwrap(value: object) -> Saved:
    found = _parse.typed(value, dict, "the receipt")
    if "status" not in found:
        return _receipt(found)
    saved = _receipt(_parse.field(found, "receipt", dict))  # nobody has signed the rest of a call's result
    named = tuple(found[key] for key in ("transaction_id", "transactionId") if key in found)
    return replace(saved, transaction_ids=saved.transaction_ids + named)


def _receipt(found: dict[str, Any]) -> Saved:
    if "cose" in found:
        return Saved(True, _parse.from_base64(_parse.fields(found, ("cose",))["cose"]))
    if "applicationClaims" in found:
        return _entry(found)
    if "format" not in found:
        return Saved(False, _compact(found))
    # Up to 0.6.0, each client wrapped a receipt in its own way.
    if found["format"] not in ("cose", "json"):
        raise ValueError("its format is neither cose nor json")
    is_cose = found["format"] == "cose"
    if "bytes" in found:
        _parse.fields(found, ("format", "bytes", "claimsDigest"), ("transactionId", "root"))
        data = _parse.from_base64(found["bytes"]) if is_cose else _parse.field(found, "bytes", str).encode()
        return Saved(is_cose, data, (found.get("transactionId"),), _parse.digest(found["claimsDigest"]))
    _parse.fields(found, ("version", "format", "data", "transaction_id", "claims_digest"))
    return Saved(is_cose, _parse.from_base64(found["data"]), (found["transaction_id"],), _parse.digest(found["claims_digest"]))


def _compact(value: object) -> bytes:
    return json.dumps(value, separators=(",", ":")).encode()


def _with_ccf_names(value: object) -> dict[str, Any]:
    found: dict[str, Any] = _parse.typed(value, dict, "the receipt")
    renamed = {_CCF_NAMES.get(key, key): _with_ccf_names(item) if key == "leafComponents" else item for key, item in found.items()}
    if len(renamed) != len(found):
        raise ValueError("a field is repeated")
    return renamed


def _entry(found: dict[str, Any]) -> Saved:
    """The receipt of a ledger's entry has the entry too, from which its claims digest follows. See internal/ledgerapp/wire."""
    _parse.fields(found, ("applicationClaims", "receipt", "transactionId"), ("metadata", "state"))
    if found.get("state", "Ready") not in ("Ready", "Committed"):
        raise ValueError("its state is not that of a commit")
    match found["applicationClaims"]:
        case [{"kind": "LedgerEntry", "ledgerEntry": entry, **rest}] if not rest:
            digest = _entry_digest(entry, found.get("metadata"))
        case [{"kind": "ClaimDigest", "digest": hidden, **rest}] if not rest and "metadata" not in found:
            digest = _parse.digest(_claim(hidden, "value")["value"])
        case _:
            raise ValueError("its claims are not those of one entry")
    claims = sha256((1).to_bytes(4, "little") + sha256(_PROTOCOL.encode() + digest).digest()).digest()
    return Saved(False, _compact(_with_ccf_names(found["receipt"])), (found["transactionId"],), claims)


def _claim(value: object, *names: str) -> dict[str, Any]:
    claim = _parse.fields(value, ("protocol", *names))
    if claim["protocol"] != _PROTOCOL:
        raise ValueError(f"its claim's protocol is not {_PROTOCOL}")
    return claim


def _entry_digest(value: object, metadata: object) -> bytes:
    entry = _claim(value, "collectionId", "contents", "secretKey")
    key = _parse.from_base64(entry["secretKey"])
    if metadata is not None and _key_of(metadata) != key:
        raise ValueError("its writer, time or tags were changed")
    return sha256(
        b"".join(hmac.digest(key, _parse.field(entry, name, str).encode(), "sha256") for name in ("collectionId", "contents"))
    ).digest()


def _key_of(value: object) -> bytes:
    metadata = _parse.fields(value, ("salt", "time", "writer"), ("tags",))
    salt = _parse.from_base64(metadata["salt"])
    if len(salt) != 32:
        raise ValueError("the salt in its metadata does not have 32 bytes")
    texts = ["synod entry metadata v1", metadata["writer"], metadata["time"], *_parse.typed(metadata.get("tags", []), list, "the tags")]
    parts = [_parse.typed(text, str, "a value of the metadata").encode() for text in texts]
    return hmac.digest(salt, b"".join(len(part).to_bytes(8) + part for part in parts), "sha256")
