"""Decides whether to trust a node, and by which service certificate."""

import secrets
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any

import httpx
from cryptography import x509

from . import _parse, _tls, _x509
from ._attempt import Deadline, Refused, Unavailable, Unproven, code_of, is_behind
from ._http import Connections, Request
from ._log import OutageLog
from ._process import in_wasmtime
from ._runtime import Runtime
from ._unchanged import unchanged
from .errors import EvidenceError, IdentityError
from .result import Result
from .roots import SignedRoot
from .state import State

_ROUNDS_MAX = 10
_BUSY_SECONDS = 5.0  # a node makes new evidence once a second
_GOVERNANCE = "/gov/service/constitution?api-version=2024-07-01"  # a node refuses it while it starts
_NO_RECOVERY = (
    "only a trust file follows a recovery, and members write one with synod trust write. "
    "If members confirm the new fingerprint, pin the new certificate"
)
# A node that lacks an old ledger file would refuse these for ever. The verifier says what that means.
_PROOFS = ("/node/root", "/node/consistency")
_OPTIONAL = b"optional=true"  # ends the query of a request that an interface may refuse for ever

_Get = Callable[[str], Awaitable[Result]]


@dataclass(frozen=True)
class Verdict:
    identity: State  # without a root
    matched: str | None  # the fingerprint of the user's key; None if the user has named only code
    floor: SignedRoot | None = None  # extends a trust file's floor; each accepted root must be of the same history
    warnings: tuple[str, ...] = ()


@dataclass(frozen=True)
class Trust:
    """What the user trusts: a pinned certificate, a policy, or both."""

    pinned: str | None  # PEM
    policy: bytes | None

    async def check(
        self, runtime: Runtime, log: OutageLog, node: httpx.URL, state: State | None, linked: bool, deadline: Deadline
    ) -> Verdict:
        """Returns the identity to trust. Its connection is not yet verified, and carries no credential.

        `linked` says that this client has checked the state, and has not just loaded it.
        """
        seen: list[bytes] = []
        fetched: dict[str, Result] = {}
        connections = Connections(runtime, log, _tls.to_stranger(seen), redirects=False)

        async def get(path: str) -> Result:
            if path not in fetched:
                fetched[path] = await _get(runtime, log, connections, Request("GET", node.join(path), deadline))
            return fetched[path]

        try:
            await get("/node/network")
            peer = _x509.load(seen[0])
            verdict = None
            if self.pinned is not None and self.policy is None:
                verdict = await check_pin(self.pinned, peer, state, get)
            if self.policy is not None and self.pinned is None:
                verdict = await check_trust_file(self.policy, peer, state, linked, datetime.now(UTC), get)
            if verdict:
                return verdict
            with deadline.stopped():  # the compilation can take longer than the caller's whole timeout
                await runtime.offload(load_verifier)
            return await self._ask_verifier(runtime, peer, state, linked, get, fetched)
        finally:
            await connections.close()

    async def _ask_verifier(
        self, runtime: Runtime, peer: x509.Certificate, state: State | None, linked: bool, get: _Get, fetched: Mapping[str, Result]
    ) -> Verdict:
        """`get` adds to `fetched`. The verifier gets all of those responses, because each round repeats the work of the last."""
        now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        question: dict[str, Any] = {"time": now, "nonce": secrets.token_hex(32), "node_certificate": _x509.pem(peer)}
        if self.policy is not None:
            question["policy"] = _parse.to_base64(self.policy)
        if self.pinned is not None:
            question["pinned"] = self.pinned
        if state:
            question["state"] = state.to_dict()
            question["linked"] = linked
        for _ in range(_ROUNDS_MAX + 1):
            question["responses"] = {path: {"status": got.status, "body": _parse.to_base64(got.body)} for path, got in fetched.items()}
            answer = await runtime.offload(run_verifier, question)
            if error := answer.get("error"):
                raise _refusal(error["stage"], error["reason"], error["message"])
            if trusted := answer.get("trusted"):
                return _verdict(trusted)
            for path in answer["need"]:
                await get(path)
        raise EvidenceError(f"the verifier has no verdict after {_ROUNDS_MAX} rounds", "verifier")


def _refusal(stage: str, reason: str, message: str) -> Exception:
    if reason == "not_open":  # a recovery waits for its members
        return Unavailable(message)
    if reason in Unproven.KINDS:
        return Unproven(message, reason)
    return (IdentityError if stage == "identity" else EvidenceError)(message, reason)


def _verdict(trusted: dict[str, Any]) -> Verdict:
    previous = tuple(trusted.get("previous") or ())
    identity = State(trusted["service_certificate"], previous, trusted.get("hardware", False), members=trusted.get("members", ""))
    floor = SignedRoot.from_dict(trusted["root"]) if "root" in trusted else None
    return Verdict(identity, trusted.get("matched") or None, floor, tuple(trusted.get("warnings", ())))


def load_verifier() -> None:
    with in_wasmtime.get():
        from . import _verifier

    _verifier.load()


def run_verifier(question: dict[str, Any]) -> dict[str, Any]:
    with in_wasmtime.get():  # a child would wait for ever for the end of this import
        from . import _verifier  # loads wasmtime

    return _verifier.run(question)


async def check_trust_file(
    policy: bytes, peer: x509.Certificate, state: State | None, linked: bool, now: datetime, get: _Get
) -> Verdict | None:
    """Accepts a service that is as its trust file says. Returns None if that needs the verifier."""
    found = await unchanged(policy, peer, state, linked, now, get)
    return Verdict(replace(found, root=None), found.fingerprint, found.root) if found else None


async def check_pin(pinned: str, peer: x509.Certificate, state: State | None, get: _Get) -> Verdict | None:
    """Decides for a pin without a policy. Returns None if that needs the verifier: for hardware, and for a pin newer than the state."""
    pin = _x509.fingerprint(_x509.load(pinned))
    service = _shown_certificate(await get("/node/network"))
    if state and _x509.fingerprint(service) == pin and pin not in (state.fingerprint, *state.previous):
        return None
    _require_key(_x509.fingerprint(service), pin, state)
    is_node = _x509.is_node_of(peer, service)
    evidence = await _evidence_format(get) if is_node else None
    if evidence is None:
        governance = await get(_GOVERNANCE)
        if code_of(governance) == "FrontendNotOpen":
            raise Unavailable(f"this node of the service {pin} is still starting")
        if not is_node:
            raise IdentityError(f"the service {pin} has not signed this node's certificate", "certificate")
        raise EvidenceError("the node shows no evidence", "malformed")
    if evidence != "Insecure_Virtual":
        return None
    if state and state.hardware:
        raise EvidenceError("hardware has proven this service before, but now its node is virtual", "downgrade")
    return Verdict(State(_x509.pem(service), state.previous if state else (), members=state.members if state else ""), pin)


def _shown_certificate(network: Result) -> x509.Certificate:
    try:
        service = _x509.load(_parse.field(_parse.document(network.body), "service_certificate", str))
    except ValueError as error:
        raise IdentityError(f"this is not a node of a service: /node/network has status {network.status}: {error}", "malformed") from None
    if not _x509.signed_by(service, service):  # anybody can put the right key into a certificate with other dates
        raise IdentityError(f"the certificate of the service {_x509.fingerprint(service)} is not signed by its own key", "certificate")
    return service


def _require_key(shown: str, pin: str, state: State | None) -> None:
    """Nobody has signed the state, so it can only add refusals."""
    remembered = state.fingerprint if state else pin
    if shown == pin == remembered:
        return
    if shown == remembered:
        problem = f"the state is of the service {shown}, but nothing proves that it follows from the trusted key {pin}"
        raise IdentityError(f"{problem}: {_NO_RECOVERY}, and keep the state", "other_service")
    if shown == pin:
        raise IdentityError(f"by the state, a recovery has replaced the key {pin} with {remembered}: check the address", "changed")
    problem = f"the service at this address is {shown}, not {pin}"
    raise IdentityError(f"{problem}: {_NO_RECOVERY}", "changed")


async def _evidence_format(get: _Get) -> str | None:
    for path in "/node/quotes/self", "/node/attestations/self":
        result = await get(path)
        with suppress(ValueError):
            return _parse.field(_parse.document(result.body), "format", str)
    return None


async def _get(runtime: Runtime, log: OutageLog, connections: Connections, request: Request) -> Result:
    patience = Deadline(_BUSY_SECONDS)
    while True:
        result = await connections.send(request)
        if not is_behind(result) or request.url.path in _PROOFS or request.url.query.endswith(_OPTIONAL):
            return result
        refusal = Refused(result)
        log.failed(request.url, refusal.cause, routine=patience.left() > _BUSY_SECONDS / 2)
        await runtime.pause(min(request.deadline.left(), 0.1 + secrets.randbelow(300) / 1000))
        if not patience.left() or not request.deadline.left():
            raise refusal
