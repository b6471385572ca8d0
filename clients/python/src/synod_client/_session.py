"""Chooses a node, checks its identity and history when that is due, and repeats failed attempts."""

import random
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, TypeVar

import httpx

from ._history import Get, History
from ._http import Connections, Deadline, TooLarge, Unavailable, Unverified
from ._process import PerProcess, new_lock
from ._trust import Trust
from .auth import ClientCertificate
from .errors import ConnectError, EvidenceError, IdentityError, StateError
from .state import State
from .txid import TxID

TRUST_SECONDS = 600
SYNC_SECONDS = 60
_PAUSE_MIN, _PAUSE_MAX = 0.01, 1.0

T = TypeVar("T")


@dataclass(frozen=True)
class Node:
    """A node for one attempt."""

    url: httpx.URL
    connections: Connections
    identity: State
    deadline: Deadline

    @property
    def get(self) -> Get:
        return lambda path, headers: self.connections.send("GET", self.url.join(path), self.deadline, headers)


class Session:
    def __init__(self, urls: Sequence[httpx.URL], trust: Trust, own: ClientCertificate | None, history: History) -> None:
        self._urls, self._trust, self._own, self.history = urls, trust, own, history
        self._lock = PerProcess(new_lock)  # one thread checks, and the others wait for its verdict
        self._closed = False
        self._wake = PerProcess(threading.Event)  # ends pauses when the client is closed
        self._pools: dict[str, Connections] = {}  # by service certificate; other threads may still use an old one
        self._next = 0  # index of the URL to use
        self._trust_until = self._sync_until = 0.0  # by the wall clock, which also runs while the machine sleeps
        self._view = 0  # at the last check of trust

    def __getstate__(self) -> dict[str, Any]:
        return vars(self) | {"_pools": {}, "_sync_until": 0.0}

    def close(self) -> None:
        self._closed = True
        self._wake.get().set()
        for pool in list(self._pools.values()):
            pool.close()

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

    def reconnected(self, node: Node) -> None:
        """Syncs. The pool replaces a closed connection without an error, which would hide a restart from an old disk."""
        try:
            self._sync(node)
        except Unavailable as error:
            error.sent = False  # the caller's request is not
            raise
        if time.time() >= self._trust_until:
            raise Unavailable("the service must be checked again")

    def pause(self, seconds: float) -> None:
        self._wake.get().wait(seconds)

    def run(self, deadline: Deadline, attempt: Callable[[Node], T]) -> T:
        """Repeats `attempt` at one node after the other, until it does not raise Unavailable."""
        pause, failures, reason = _PAUSE_MIN, 0, ""
        refusal: IdentityError | EvidenceError | None = None
        while True:
            self.refuse_if_ended()
            index = self._next
            try:
                return attempt(self._prepare(self._urls[index], deadline))
            except StateError:
                raise
            except (IdentityError, EvidenceError) as error:
                refusal = refusal or error  # another node may pass: this one may still be joining
            except TooLarge as error:
                raise ConnectError(str(error), "too_large") from None
            except Unavailable as error:
                reason = str(error) if deadline.left() or not reason else reason
                if isinstance(error, Unverified):
                    self._trust_until = 0
            self.sync_next()
            self._next, failures = (index + 1) % len(self._urls), failures + 1
            if failures % len(self._urls) == 0:
                if refusal:
                    raise refusal
                self.pause(min(deadline.left(), pause * random.uniform(0.5, 1)))
                pause = min(2 * pause, _PAUSE_MAX)
            if not deadline.left():
                raise refusal or ConnectError(f"no node has served the request within {deadline.seconds:g} s: {reason}", "timeout")

    def _prepare(self, url: httpx.URL, deadline: Deadline) -> Node:
        lock = self._lock.get()
        if not lock.acquire(timeout=min(deadline.left(), threading.TIMEOUT_MAX)):
            raise Unavailable("another thread is still checking the service")
        try:
            if time.time() >= self._sync_until and time.time() < self._trust_until:
                self._sync(self._node(url, self._state(), deadline))
            if time.time() >= self._trust_until:
                self._check(url, deadline)
            return self._node(url, self._state(), deadline)
        finally:
            lock.release()

    def _check(self, url: httpx.URL, deadline: Deadline) -> None:
        began, view = time.time(), self._view
        node = self._node(url, self._trust.check(url, self.history.state, deadline), deadline)
        try:
            seen = self._sync(node, adopt=True)
        except Unverified as error:
            raise IdentityError(f"the service is trusted, but a node's certificate is not valid for its URL: {error}", "tls") from None
        if self._view <= max(view, seen.view):
            self._trust_until = began + TRUST_SECONDS

    def _sync(self, node: Node, adopt: bool = False) -> TxID:
        began = time.time()
        tx = self.history.sync(node.get, node.identity, adopt).transaction_id
        self._sync_until = began + SYNC_SECONDS
        self.saw(tx)
        return tx

    def _state(self) -> State:
        assert self.history.state is not None  # the first check has set it
        return self.history.state

    def _node(self, url: httpx.URL, identity: State, deadline: Deadline) -> Node:
        certificate = identity.service_certificate
        if certificate not in self._pools:
            self._pools[certificate] = Connections.to_service(certificate, self._own)
        return Node(url, self._pools[certificate], identity, deadline)
