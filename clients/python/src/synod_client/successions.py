"""Follows saved successions from a trust file. The rules are in verifier.wasm."""

from . import _parse
from ._trust import run_verifier
from .errors import EvidenceError
from .trust_file import EarlierKey, TrustFile
from .txid import TxID


def parse_trust_file(content: bytes | str, successions: bytes | str | None = None) -> TrustFile:
    """Returns the keys for verifying receipts offline, or raises EvidenceError. It can block for seconds, so keep the result.

    Args:
        content: The text of a trust file.
        successions: The text that `synod trust successions` has saved. It is needed after a recovery, and may be from anybody.
    """
    question = {"policy": _encoded(content), "successions": None if successions is None else _encoded(successions)}
    keys = run_verifier({"offline": question})
    if error := keys.get("error"):
        raise EvidenceError(error["message"], error["reason"])
    earlier = (EarlierKey(key["certificate"], (TxID.parse(key["first"]), TxID.parse(key["last"]))) for key in keys.get("earlier", ()))
    return TrustFile(keys["service_certificate"], tuple(earlier))


def _encoded(text: bytes | str) -> str:
    return _parse.to_base64(text.encode() if isinstance(text, str) else text)
