"""A client for Synod services that verifies evidence, receipts and history.

Reading order: service.py and async_service.py (the API), _runtime.py (how both share one protocol), _call.py (what a
response means), _session.py (checks before a request, and retries), _trust.py (whom to trust), _history.py (the newest root),
receipts.py, roots.py and successions.py (offline verification).
"""

from .async_service import AsyncService, connect_async
from .auth import ClientCertificate, Signer, Token
from .errors import (
    CommitError,
    ConnectError,
    Error,
    EvidenceError,
    HistoryError,
    IdentityError,
    ReceiptError,
    ReceiptUnavailableError,
    RequestError,
    StateError,
    parse_error,
)
from .feed import Event
from .receipts import Receipt, verify_cose_receipt, verify_json_receipt
from .result import Result
from .roots import Fork, SignedRoot, verify_consistency
from .service import Service, connect
from .state import State
from .successions import parse_trust_file
from .trust_file import TrustFile
from .txid import TxID

__all__ = [
    "AsyncService",
    "ClientCertificate",
    "CommitError",
    "ConnectError",
    "Error",
    "Event",
    "EvidenceError",
    "Fork",
    "HistoryError",
    "IdentityError",
    "Receipt",
    "ReceiptError",
    "ReceiptUnavailableError",
    "RequestError",
    "Result",
    "Service",
    "SignedRoot",
    "Signer",
    "State",
    "StateError",
    "Token",
    "TrustFile",
    "TxID",
    "connect",
    "connect_async",
    "parse_error",
    "parse_trust_file",
    "verify_consistency",
    "verify_cose_receipt",
    "verify_json_receipt",
]
