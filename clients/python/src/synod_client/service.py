"""A connection to a service."""

from __future__ import annotations

import math
import os
import re
import secrets
from collections.abc import Generator, Mapping, Sequence
from pathlib import Path
from typing import Any, final

import httpx

from . import _body, _parse, _x509, feed
from ._call import Call, verified_receipt
from ._history import LINEARIZABLE, History
from ._http import Deadline
from ._session import Session
from ._state_file import StateFile
from ._trust import Trust
from .auth import Auth, ClientCertificate, Signer, Token
from .errors import Error, StateError
from .receipts import Receipt, expected_digest
from .result import Result
from .roots import SignedRoot
from .state import State
from .txid import TxID

_OWN_HEADERS = ("idempotency-key", "x-synod-wait", "x-synod-since", "x-synod-retry")


def connect(
    urls: str | Sequence[str],
    *,
    service_certificate: _parse.File | None = None,
    policy: _parse.File | None = None,
    auth: Auth | None = None,
    state: str | os.PathLike[str] | State | None = None,
    timeout: float = 60,
) -> Service:
    """Checks a service's identity, evidence and history, and returns a client for it.

    Args:
        urls: The https URL of one node, or of several.
        service_certificate: The certificate to pin: the name of a file, or bytes.
        policy: The policy that the evidence must satisfy, likewise. One of the two is required.
        auth: How to authenticate; None for no authentication.
        state: The file in which the client keeps its state, or a state to begin with.
        timeout: The seconds that a call may take, with all its retries.
    """
    nodes = [_node_url(url) for url in ([urls] if isinstance(urls, str) else urls)]
    if not nodes:
        raise ValueError("urls is empty: pass the URL of a node")
    if service_certificate is None and policy is None:
        raise ValueError("nothing says whom to trust: pass service_certificate or policy")
    if auth is not None and not isinstance(auth, Auth):
        raise TypeError("auth must be a ClientCertificate, a Token or a Signer")
    pinned = None if service_certificate is None else _x509.service(_parse.read(service_certificate))
    trust = Trust(_x509.pem(pinned) if pinned else None, None if policy is None else _parse.read(policy))
    if trust.policy == b"":
        raise ValueError("the policy is empty")
    file = None if state is None or isinstance(state, State) else StateFile(Path(state).resolve())
    known = state if isinstance(state, State) else file.read() if file else None
    if known and pinned and _x509.fingerprint(pinned) not in (known.fingerprint, *known.previous):
        raise StateError(
            f"the state is that of the service {known.fingerprint}, not {_x509.fingerprint(pinned)}: use another file", "state"
        )
    trust.prepare()
    service = Service(Session(nodes, trust, auth if isinstance(auth, ClientCertificate) else None, History(known, file)), auth, timeout)
    try:
        service.sync()
    except BaseException:
        service.close()
        raise
    return service


def _node_url(text: str) -> httpx.URL:
    try:
        url = httpx.URL(text)
    except httpx.InvalidURL as error:
        raise ValueError(f"a URL is invalid: {error}") from None
    if url.scheme != "https" or not url.host or url.userinfo or url.raw_path != b"/":
        raise ValueError(f"the URL {str(url.copy_with(userinfo=b''))!r} must be https://HOST or https://HOST:PORT, and nothing else")
    return url


def _check_path(path: str) -> str:
    if not re.fullmatch(r"/(?!/)[^\x00-\x1f\x7f#]*", path):
        raise ValueError(f"the path {path[:200]!r} must begin with one slash, like /app/log, and have no # or control character")
    return path


@final
class Service:
    """A client that verifies. `connect` makes it. Threads may share it, and other processes may inherit or unpickle it."""

    def __init__(self, session: Session, auth: Auth | None, timeout: float) -> None:
        self._session, self._auth, self._timeout = session, auth, timeout

    def __enter__(self) -> Service:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes all connections of this process."""
        self._session.close()

    @property
    def state(self) -> State:
        """The trusted identity and the newest signed root."""
        assert self._session.history.state is not None  # connect has synced
        return self._session.history.state

    def sync(self, *, timeout: float | None = None) -> SignedRoot:
        """Checks that the service extends the known history, and returns the newest signed root."""
        self._session.sync_next()
        self._session.run(self._deadline(timeout), lambda node: None)
        assert self.state.root is not None
        return self.state.root

    def write(
        self,
        path: str,
        json: Any = None,
        *,
        method: str = "POST",
        content: bytes | None = None,
        headers: Mapping[str, str] | None = None,
        cose_headers: Mapping[Any, Any] | None = None,
        idempotency_key: str | None = None,
        resume: Error | None = None,
        claims: bytes | None = None,
        claims_digest: bytes | None = None,
        timeout: float | None = None,
    ) -> Result:
        """Calls the application once, whatever fails on the way. Waits for the commit, and verifies the receipt.

        Args:
            path: With its query, such as /app/log?id=1.
            json: The body, to be encoded as JSON. `content` is a body of bytes.
            cose_headers: Further protected headers, if `auth` is a Signer.
            idempotency_key: By default a random one.
            resume: The error of the same call, to repeat it without a second write.
            claims: What the receipt must prove. `claims_digest` is its SHA-256.
        """
        if re.match("/(gov|node)(/|$)", httpx.URL("https://node").join(_check_path(path)).path):
            raise ValueError(f"{path} is not the application's, so a retry could run it twice")
        if resume and (resume.idempotency_key is None or idempotency_key is not None):
            raise ValueError("resume must be the error of a write, and replaces idempotency_key")
        key = resume.idempotency_key if resume else idempotency_key
        if key is None:
            key = secrets.token_hex(16)
        if not re.fullmatch("[!-~]{1,255}", key):
            raise ValueError("idempotency_key must have 1 to 255 visible ASCII characters")
        chosen = self._headers(headers)
        if json is not None:
            if content is not None:
                raise ValueError("pass json or content, not both")
            content = _body.from_json(json)
            chosen.setdefault("content-type", "application/json")
        elif content is not None:
            content = _body.from_content(content, resumed=resume is not None)
        if isinstance(self._auth, Signer):
            content, chosen["content-type"] = self._auth.sign(content or b"", cose_headers), "application/cose"
        elif cose_headers is not None:
            raise ValueError("cose_headers needs auth=Signer(…)")
        call = Call(self._session, method.upper(), path, chosen, content, self._credentials, key, expected_digest(claims, claims_digest))
        if resume and resume.first_size is not None:
            call.first_size, call.may_have_run = resume.first_size, True
        return call.run(self._deadline(timeout))

    def read(
        self, path: str, *, headers: Mapping[str, str] | None = None, linearizable: bool = False, timeout: float | None = None
    ) -> Result:
        """Gets a path, and waits until what was read is committed. Without `linearizable`, a follower may lag."""
        chosen = self._headers(headers) | (LINEARIZABLE if linearizable else {})
        return Call(self._session, "GET", _check_path(path), chosen, None, self._credentials, None, None).run(self._deadline(timeout))

    def receipt(
        self, transaction_id: TxID | str, *, claims: bytes | None = None, claims_digest: bytes | None = None, timeout: float | None = None
    ) -> Receipt:
        """Fetches and verifies a receipt. It is COSE, or JSON if the transaction is from before a recovery."""
        tx, digest = TxID.parse(transaction_id), expected_digest(claims, claims_digest)
        return self._session.run(self._deadline(timeout), lambda node: verified_receipt(self._session, node, tx, digest))

    def follow(self, path: str, since: TxID | str | None = None, *, timeout: float = math.inf) -> Generator[feed.Event, None, None]:
        """Yields a feed's events after `since`, in order and once each. `timeout` limits each outage.

        With "start" it begins with the first transaction, and with None with the next.
        """
        checkpoint = None if since is None or since == "start" else TxID.parse(since)
        return feed.follow(self._session, _check_path(path), checkpoint, since == "start", self._credentials, timeout)

    def _deadline(self, timeout: float | None) -> Deadline:
        seconds = self._timeout if timeout is None else timeout
        if not seconds > 0:
            raise ValueError(f"timeout is {seconds}: want more than 0 seconds")
        return Deadline(seconds)

    def _credentials(self) -> dict[str, str]:
        return {"authorization": self._auth.header()} if isinstance(self._auth, Token) else {}

    @staticmethod
    def _headers(headers: Mapping[str, str] | None) -> dict[str, str]:
        chosen = {name.lower(): value for name, value in (headers or {}).items()}
        for name in _OWN_HEADERS:
            if name in chosen:
                raise ValueError(f"the client sets the header {name}: leave it out, or use the argument idempotency_key")
        return chosen
