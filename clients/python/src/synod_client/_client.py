"""What Service and AsyncService share: it checks their arguments, and starts the protocol."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

import httpx

from . import _body, _parse, _proof, _query, _x509
from ._attempt import Deadline
from ._call import Call
from ._follower import Follower
from ._history import LINEARIZABLE, History
from ._query import Params
from ._runtime import Runtime
from ._session import Node, Session
from ._state_file import StateFile
from ._trust import Trust
from .auth import Auth, ClientCertificate, Signer, Token
from .errors import Error, IdentityError, StateError
from .receipts import Receipt, expected_digest
from .result import Result
from .roots import SignedRoot
from .state import State
from .txid import TxID

_OWN_HEADERS = ("idempotency-key", "x-synod-wait", "x-synod-since", "x-synod-retry")


class Client:
    def __init__(self, session: Session, auth: Auth | None, timeout: float) -> None:
        self.session, self._auth, self._timeout = session, auth, timeout

    @classmethod
    async def connect(
        cls,
        runtime: Runtime,
        urls: str | Sequence[str],
        service_certificate: _parse.File | None,
        policy: _parse.File | None,
        auth: Auth | None,
        state: str | os.PathLike[str] | State | None,
        timeout: float,
    ) -> Client:
        nodes = [_node_url(url) for url in ([urls] if isinstance(urls, str) else urls)]
        if not nodes:
            raise ValueError("urls is empty: pass the URL of a node")
        if auth is not None and not isinstance(auth, Auth):
            raise TypeError("auth must be a ClientCertificate, a Token or a Signer")
        for name, value in ("service_certificate", service_certificate), ("policy", policy), ("state", state):
            if isinstance(value, (str, bytes)) and not value:
                raise ValueError(f"{name} is empty: pass the name of a file")
        trust = await runtime.offload(_read_trust, service_certificate, policy)
        known, file = await runtime.offload(_read_state, state)
        if known and known.root:
            # The caller may have built it. This verifies its root, and finds members that follow its certificate.
            known = State.parse(known.to_json())
        own = auth if isinstance(auth, ClientCertificate) else None
        client = cls(Session(runtime, nodes, trust, own, History(runtime, known, file)), auth, timeout)
        try:
            await client.sync(None)
        except BaseException as error:
            await client.session.close()
            if known and isinstance(error, IdentityError) and error.kind in ("other_service", "changed"):
                _refuse_foreign_state(known, trust)
            raise
        return client

    @property
    def state(self) -> State:
        assert self.session.history.state is not None  # connect has synced
        return self.session.history.state

    async def sync(self, timeout: float | None) -> SignedRoot:
        async def newest(_: Node) -> SignedRoot:
            assert self.state.root is not None
            return self.state.root

        self.session.sync_next()
        return await self.session.run(self._deadline(timeout), newest)

    def prepare_write(
        self,
        path: str,
        json: Any,
        *,
        method: str,
        params: Params | None,
        content: bytes | None,
        headers: Mapping[str, str] | None,
        cose_headers: Mapping[Any, Any] | None,
        idempotency_key: str | None,
        resume: Error | None,
        claims: bytes | None,
        claims_digest: bytes | None,
        timeout: float | None,
    ) -> Call:
        target = _query.target(path, params)
        if _query.is_built_in(target):
            raise ValueError(f"{path} is not the application's, so a retry could run it twice")
        key = _users_key(idempotency_key, resume)
        digest = expected_digest(claims, claims_digest)
        chosen = _headers(headers)
        if json is not None:
            if content is not None:
                raise ValueError("pass json or content, not both")
            content = _body.from_json(json)
            chosen.setdefault("content-type", "application/json")
        elif content is not None:
            content = _body.from_content(content, resumed=resume is not None)
        if isinstance(self._auth, Signer):
            content = self._auth.sign(content or b"", cose_headers)
            chosen["content-type"] = "application/cose"
        elif cose_headers is not None:
            raise ValueError("cose_headers needs auth=Signer(…)")
        call = Call(
            self.session,
            method.upper(),
            target,
            chosen,
            self._credentials,
            self._deadline(timeout),
            is_write=True,
            body=content,
            claims_digest=digest,
            users_key=key,
        )
        if resume is not None and resume.first_size is not None:
            call.first_size, call.may_have_run = resume.first_size, True
        return call

    async def read(
        self, path: str, params: Params | None, headers: Mapping[str, str] | None, linearizable: bool, timeout: float | None
    ) -> Result:
        chosen = _headers(headers) | (LINEARIZABLE if linearizable else {})
        return await Call(self.session, "GET", _query.target(path, params), chosen, self._credentials, self._deadline(timeout)).run()

    async def receipt(
        self, transaction_id: TxID | str, claims: bytes | None, claims_digest: bytes | None, timeout: float | None
    ) -> Receipt:
        tx, digest, deadline = TxID.parse(transaction_id), expected_digest(claims, claims_digest), self._deadline(timeout)

        async def prove(node: Node) -> Receipt:
            return await _proof.of_transaction(self.session.history, node, tx, digest)

        return await self.session.in_turn(deadline, lambda: self.session.run(deadline, prove))

    def follow(
        self, path: str, since: TxID | str | None, params: Params | None, timeout: float, on_position: Callable[[TxID], object] | None
    ) -> Follower:
        return Follower(self.session, _query.target(path, params), since, self._credentials, timeout, on_position)

    def _deadline(self, timeout: float | None) -> Deadline:
        return Deadline(self._timeout if timeout is None else timeout)

    async def _credentials(self) -> dict[str, str]:
        if isinstance(self._auth, Token):
            return {"authorization": await self._auth._header(self.session.runtime)}
        return {}


def _node_url(text: str) -> httpx.URL:
    try:
        url = httpx.URL(text)
    except httpx.InvalidURL as error:
        raise ValueError(f"a URL is invalid: {error}") from None
    if url.scheme != "https" or not url.host or url.userinfo or url.raw_path != b"/":
        raise ValueError(f"the URL {str(url.copy_with(userinfo=b''))!r} must be https://HOST or https://HOST:PORT, and nothing else")
    return url


def _read_trust(service_certificate: _parse.File | None, policy: _parse.File | None) -> Trust:
    if service_certificate is None and policy is None:
        raise ValueError("nothing says whom to trust: pass service_certificate or policy")
    pinned = None if service_certificate is None else _x509.pem(_x509.service(_parse.read(service_certificate)))
    rules = None if policy is None else _parse.read(policy)
    if rules == b"":
        raise ValueError("the policy is empty")
    return Trust(pinned, rules)


def _read_state(state: str | os.PathLike[str] | State | None) -> tuple[State | None, StateFile | None]:
    if state is None or isinstance(state, State):
        return state, None
    file = StateFile(Path(state).resolve())
    return file.read(), file


def _refuse_foreign_state(state: State, trust: Trust) -> None:
    """Names the cause of a refusal. It cannot come earlier, because a recovery may lead from the state to the pin."""
    if trust.pinned is None:
        return
    pin = _x509.fingerprint(_x509.load(trust.pinned))
    if pin not in (state.fingerprint, *state.previous):
        raise StateError(f"the state is that of the service {state.fingerprint}, not {pin}: use another file", "state")


def _users_key(key: str | None, resume: Error | None) -> str | None:
    if resume is not None:
        if not isinstance(resume, Error) or resume.idempotency_key is None or key is not None:
            raise ValueError("resume must be the error of a write, and replaces idempotency_key")
        key = resume.idempotency_key
    if key is not None and not re.fullmatch("[!-~]{1,255}", key):
        raise ValueError("idempotency_key must have 1 to 255 visible ASCII characters")
    return key


def _headers(headers: Mapping[str, str] | None) -> dict[str, str]:
    chosen = {name.lower(): value for name, value in (headers or {}).items()}
    for name in _OWN_HEADERS:
        if name in chosen:
            raise ValueError(f"the client sets the header {name}: leave it out, or use the argument idempotency_key")
    return chosen
