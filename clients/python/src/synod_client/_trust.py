"""Decides whether to trust a node, and by which service certificate."""

import secrets
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any

import httpx
from cryptography import x509

from . import _parse, _x509
from ._http import Connections, Deadline, Unavailable, describe
from ._process import in_wasmtime
from .errors import EvidenceError, IdentityError
from .result import Result
from .state import State

_ROUNDS_MAX = 8
_BUSY_SECONDS = 5.0  # a node makes new evidence once a second


@dataclass(frozen=True)
class Trust:
    """What the user trusts: a pinned certificate, a policy, or both."""

    pinned: str | None  # PEM
    policy: bytes | None

    def prepare(self) -> None:
        """Compiles the verifier if it will be needed, so that this does not count toward a deadline."""
        if self.policy is not None:
            with in_wasmtime.get():
                from . import _verifier

            _verifier.load()

    def check(self, node: httpx.URL, state: State | None, deadline: Deadline) -> State:
        """Returns the identity to trust, without a root. Its connection is not yet verified, and carries no credential."""
        seen: list[bytes] = []
        fetched: dict[str, Result] = {}
        with closing(Connections.to_stranger(seen)) as connections:

            def get(path: str) -> Result:
                if path not in fetched:
                    fetched[path] = _get(connections, node.join(path), deadline)
                return fetched[path]

            get("/node/network")
            peer = _x509.load(seen[0])
            return self._pinned_and_virtual(peer, state, get) or self._ask_verifier(peer, state, get)

    def _pinned_and_virtual(self, peer: x509.Certificate, state: State | None, get: Callable[[str], Result]) -> State | None:
        """Decides the one case without evidence to verify. All others, and all refusals, are the verifier's."""
        if self.pinned is None or self.policy is not None:
            return None
        pin = _x509.fingerprint(_x509.load(self.pinned))
        if state and (state.hardware or state.fingerprint != pin):
            return None
        try:
            service = _x509.load(_parse.field(_parse.document(get("/node/network").body), "service_certificate", str))
            if _x509.fingerprint(service) != pin or not _x509.signed_by(service, service) or not _x509.is_node_of(peer, service):
                return None
            if _parse.document(get("/node/quotes/self").body).get("format") != "Insecure_Virtual":
                return None
        except ValueError:
            return None
        return State(_x509.pem(service), state.previous if state else ())

    def _ask_verifier(self, peer: x509.Certificate, state: State | None, get: Callable[[str], Result]) -> State:
        with in_wasmtime.get():  # a child would wait for ever for the end of this import
            from . import _verifier  # loads wasmtime

        now = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
        question: dict[str, Any] = {"time": now, "nonce": secrets.token_hex(32), "node_certificate": _x509.pem(peer), "responses": {}}
        if self.policy is not None:
            question["policy"] = _parse.to_base64(self.policy)
        if self.pinned is not None:
            question["pinned"] = self.pinned
        if state:
            question["state"] = _parse.document(state.to_json())
        for _ in range(_ROUNDS_MAX + 1):
            answer = _verifier.run(question)
            if error := answer.get("error"):
                if error["reason"] == "not_open":  # a recovery waits for its members
                    raise Unavailable(error["message"])
                raise (IdentityError if error["stage"] == "identity" else EvidenceError)(error["message"], error["reason"])
            if trusted := answer.get("trusted"):
                return State(trusted["service_certificate"], tuple(trusted.get("previous") or ()), trusted.get("hardware", False))
            for path in answer["need"]:
                result = get(path)
                question["responses"][path] = {"status": result.status, "body": _parse.to_base64(result.body)}
        raise EvidenceError(f"the verifier has no verdict after {_ROUNDS_MAX} rounds", "verifier")


def _get(connections: Connections, url: httpx.URL, deadline: Deadline) -> Result:
    patience = Deadline(min(deadline.left(), _BUSY_SECONDS))
    while (result := connections.send("GET", url, deadline)).status in (202, 503):
        if not patience.left():
            raise Unavailable(f"{url.path}: {describe(result)}")
        time.sleep(min(patience.left(), 0.1 + secrets.randbelow(300) / 1000))
    return result
