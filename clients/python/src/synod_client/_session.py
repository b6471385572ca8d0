"""Chooses a node, checks its identity and history when that is due, and repeats failed attempts."""

import random
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

import httpx

from . import _release, _tls
from ._attempt import Deadline, TooLarge, Unavailable, Unproven, Unverified
from ._history import History
from ._http import Connections, Request
from ._log import OutageLog
from ._probe import Prober
from ._runtime import Runtime
from ._trust import Trust, Verdict
from .auth import ClientCertificate
from .errors import ConnectError, EvidenceError, IdentityError, StateError
from .result import Result
from .state import State
from .txid import TxID

TRUST_SECONDS = 600
SYNC_SECONDS = 60
_QUIET_SECONDS = 1.0  # a failure that a quick retry mends is no outage, and gets no warning
_PAUSE_MIN, _PAUSE_MAX = 0.01, 1.0


@dataclass(frozen=True)
class Node:
    """A node for one attempt."""

    url: httpx.URL
    connections: Connections
    identity: State
    deadline: Deadline
    prober: Prober

    async def get(self, path: str, headers: Mapping[str, str]) -> Result:
        return await self.connections.send(Request("GET", self.url.join(path), self.deadline, headers))


class Session:
    def __init__(self, runtime: Runtime, urls: Sequence[httpx.URL], trust: Trust, own: ClientCertificate | None, history: History) -> None:
        self._urls, self._trust, self._own, self.history = urls, trust, own, history
        self.runtime, self.log = runtime, OutageLog()
        self.trusted: str | None = None  # the fingerprint of the user's key that the last check has matched
        self._checking = runtime.semaphore(1)  # one call checks, and the others wait for its verdict
        self._calls = runtime.semaphore(runtime.calls_max)
        self._closed = False
        self._new_enough = False  # a refusal is not remembered, because the node may be upgraded
        self._pools: dict[str, Connections] = {}  # by service certificate; other calls may still use an old one
        self._probers: dict[str, Prober] = {}  # the same
        self._next = 0  # index of the URL to use
        self._trust_until = self._sync_until = 0.0  # by the wall clock, which also runs while the machine sleeps
        self._view = 0  # at the last check of trust
        self._unproven: tuple[str, str] | None = None  # message and kind, until a node passes that check

    def __getstate__(self) -> dict[str, Any]:
        return vars(self) | {"_pools": {}, "_probers": {}, "_sync_until": 0.0}

    async def close(self) -> None:
        self._closed = True
        self.runtime.end_pauses()
        for pool in list(self._pools.values()):
            await pool.close()

    def refuse_if_ended(self) -> None:
        self.history.refuse_if_failed()
        if self._closed:
            raise ConnectError("the client is closed", "closed")

    def saw(self, tx: TxID | None) -> None:
        """Notes a transaction. A code update changes the view."""
        if tx and tx.view > self._view:
            self._view, self._trust_until = tx.view, 0

    def sync_next(self) -> None:
        self._sync_until = 0

    async def reconnected(self, node: Node) -> None:
        """Syncs. The pool replaces a closed connection without an error, which would hide a restart from an old disk."""
        try:
            await self._sync(node)
        except Unavailable as error:
            error.sent = False  # the caller's request is not
            raise
        if time.time() >= self._trust_until:
            raise Unavailable("the service must be checked again", routine=True)

    async def check_release(self, node: Node) -> None:
        """Comes before each write, and refuses a node whose release is too old. Concurrent calls share one request."""
        if self._new_enough:
            return
        acquired = await self._checking.acquire(node.deadline.left())
        if not acquired:
            raise Unavailable("another call is still checking the service", routine=True)
        try:
            if not self._new_enough:
                request = Request("GET", node.url.join("/node/version"), node.deadline, connected=lambda: self.reconnected(node))
                _release.refuse_if_old(await node.connections.send(request))
                self._new_enough = True
        except Unavailable as error:
            error.sent = False  # the caller's request is not
            raise
        finally:
            self._checking.release()

    async def in_turn[T](self, deadline: Deadline, call: Callable[[], Awaitable[T]]) -> T:
        """Runs a call as soon as fewer than the runtime's maximum are running."""
        acquired = await self._calls.acquire(deadline.left())
        if not acquired:
            raise ConnectError(f"the call has waited {deadline.seconds:g} s behind {self.runtime.calls_max} running calls", "timeout")
        try:
            return await call()
        finally:
            self._calls.release()

    async def run[T](self, deadline: Deadline, attempt: Callable[[Node], Awaitable[T]]) -> T:
        """Repeats `attempt` at one node after the other, until it does not raise Unavailable."""
        pause, failures, reason = _PAUSE_MIN, 0, ""
        asked = 0  # the longest pause that a busy node has asked for in this round
        quiet = Deadline(min(_QUIET_SECONDS, deadline.seconds / 2))
        refusal: IdentityError | EvidenceError | None = None
        while True:
            self.refuse_if_ended()
            index = self._next
            url = self._urls[index]
            try:
                node = await self._prepare(url, deadline)
                outcome = await attempt(node)
            except StateError:
                raise
            except (IdentityError, EvidenceError) as error:
                refusal = refusal or error  # another node may pass: this one may still be joining
            except TooLarge as error:
                raise ConnectError(str(error), "too_large") from None
            except Unavailable as error:
                self.refuse_if_ended()
                self.log.failed(url, error.cause, routine=error.routine or quiet.left() > 0)
                if deadline.left() or not reason:
                    reason = f"{url.netloc.decode()}: {error}"
                asked = max(asked, error.pause)
                if isinstance(error, Unverified):
                    self._trust_until = 0
            except BaseException as error:
                if not isinstance(error, Exception):
                    self.sync_next()  # a cancellation may have interrupted a check that was about to find a rollback
                raise
            else:
                self.log.served(url)
                return outcome
            self.sync_next()
            self._next, failures = (index + 1) % len(self._urls), failures + 1
            if failures % len(self._urls) == 0:
                if refusal:
                    raise refusal
                await self.runtime.pause(min(deadline.left(), max(asked, pause * random.uniform(0.5, 1))))
                asked = 0
                pause = min(2 * pause, _PAUSE_MAX)
            if not deadline.left():
                raise refusal or self._timeout(deadline, reason)

    def _timeout(self, deadline: Deadline, reason: str) -> IdentityError | ConnectError:
        """Prefers what the trust file lacks. The last failure may be that of a lost node, or a wait for another call's check."""
        if unproven := self._unproven:
            return IdentityError(*unproven)
        return ConnectError(f"no node has served the request within {deadline.seconds:g} s: {reason}", "timeout")

    async def _prepare(self, url: httpx.URL, deadline: Deadline) -> Node:
        acquired = await self._checking.acquire(deadline.left())
        if not acquired:
            raise Unavailable("another call is still checking the service", routine=True)
        try:
            self.refuse_if_ended()  # the call before this one may have found a rollback
            if time.time() >= self._sync_until and time.time() < self._trust_until:
                await self._sync(await self._node(url, self._state(), deadline))
            if time.time() >= self._trust_until:
                await self._check(url, deadline)
            return await self._node(url, self._state(), deadline)
        finally:
            self._checking.release()

    async def _check(self, url: httpx.URL, deadline: Deadline) -> None:
        began, view = time.time(), self._view
        try:
            verdict = await self._trust.check(self.runtime, self.log, url, self.history.state, self.trusted is not None, deadline)
        except Unproven as error:
            self._unproven = str(error), error.kind
            raise
        self._unproven = None
        node = await self._node(url, verdict.identity, deadline)
        try:
            seen = await self._sync(node, verdict)
        except Unverified as error:
            raise IdentityError(f"the service is trusted, but a node's certificate is not valid for {url}: {error}", "tls") from None
        self.trusted = verdict.matched
        for warning in verdict.warnings:
            self.log.once(warning)
        if self._view <= max(view, seen.view):
            self._trust_until = began + TRUST_SECONDS

    async def _sync(self, node: Node, verdict: Verdict | None = None) -> TxID:
        began = time.time()
        root = await self.history.sync(node.get, node.identity, adopt=verdict is not None, floor=verdict.floor if verdict else None)
        self._sync_until = began + SYNC_SECONDS
        self.saw(root.transaction_id)
        return root.transaction_id

    def _state(self) -> State:
        assert self.history.state is not None  # the first check has set it
        return self.history.state

    async def _node(self, url: httpx.URL, identity: State, deadline: Deadline) -> Node:
        certificate = identity.service_certificate
        if certificate not in self._pools:
            context = await self.runtime.offload(_tls.to_service, certificate, self._own)
            self.refuse_if_ended()
            self._probers[certificate] = Prober(self.runtime, partial(self._probe, certificate))
            self._pools[certificate] = Connections(self.runtime, self.log, context, redirects=True)
        return Node(url, self._pools[certificate], identity, deadline, self._probers[certificate])

    async def _probe(self, certificate: str, url: httpx.URL, deadline: Deadline) -> str | None:
        """Accepts only a node of the service, and shows it no credential."""
        context = await self.runtime.offload(_tls.to_service, certificate, None)
        return await Connections(self.runtime, self.log, context, redirects=False).probe(url, deadline)
