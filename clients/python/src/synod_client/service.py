"""The client for programs without asyncio. _client.py does the work."""

from __future__ import annotations

import math
import os
from collections.abc import Callable, Generator, Mapping, Sequence
from typing import Any, final

from . import _parse
from ._blocking import BlockingRuntime, complete
from ._client import Client
from ._follower import Follower
from ._query import Params
from .auth import Auth
from .errors import Error
from .feed import Event
from .receipts import Receipt
from .result import Result
from .roots import SignedRoot
from .state import State
from .txid import TxID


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
        service_certificate: The certificate to pin: the name of a file, or bytes. Of several certificates, the first counts.
        policy: A trust file, or another policy that the evidence must satisfy, likewise. One of the two is required.
        auth: How to authenticate; None for no authentication.
        state: The file in which the client keeps its state, or a state to begin with.
        timeout: The seconds that a call may take, with all its retries.
    """
    client = complete(Client.connect(BlockingRuntime(), urls, service_certificate, policy, auth, state, timeout))
    return Service(client)


@final
class Service:
    """A client that verifies. `connect` makes it. Threads may share it, and other processes may inherit or unpickle it."""

    def __init__(self, client: Client) -> None:
        self._client = client

    def __enter__(self) -> Service:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes all connections of this process."""
        complete(self._client.session.close())

    @property
    def state(self) -> State:
        """The trusted identity and the newest signed root."""
        return self._client.state

    @property
    def trusted(self) -> str | None:
        """The fingerprint of your key that the service has matched. None with a policy that names only code."""
        return self._client.session.trusted

    def sync(self, *, timeout: float | None = None) -> SignedRoot:
        """Checks that the service extends the known history, and returns the newest signed root."""
        return complete(self._client.sync(timeout))

    def write(
        self,
        path: str,
        json: Any = None,
        *,
        method: str = "POST",
        params: Params | None = None,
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
            path: Such as /app/log. It may have a query.
            params: Query parameters, which the client encodes. A list repeats its name, and None is left out.
            json: The body, to be encoded as JSON. `content` is a body of bytes.
            cose_headers: Further protected headers, if `auth` is a Signer.
            idempotency_key: By default a random one.
            resume: The error of the same call, to repeat it without a second write.
            claims: What the receipt must prove. `claims_digest` is its SHA-256.
        """
        call = self._client.prepare_write(
            path,
            json,
            method=method,
            params=params,
            content=content,
            headers=headers,
            cose_headers=cose_headers,
            idempotency_key=idempotency_key,
            resume=resume,
            claims=claims,
            claims_digest=claims_digest,
            timeout=timeout,
        )
        return complete(call.run())

    def read(
        self,
        path: str,
        *,
        params: Params | None = None,
        headers: Mapping[str, str] | None = None,
        linearizable: bool = False,
        timeout: float | None = None,
    ) -> Result:
        """Gets committed, current data from a path. Only nodes of 0.6.0 need `linearizable` for that."""
        return complete(self._client.read(path, params, headers, linearizable, timeout))

    def receipt(
        self, transaction_id: TxID | str, *, claims: bytes | None = None, claims_digest: bytes | None = None, timeout: float | None = None
    ) -> Receipt:
        """Fetches and verifies a receipt. It is COSE, or JSON if the transaction is from before a recovery."""
        return complete(self._client.receipt(transaction_id, claims, claims_digest, timeout))

    def follow(
        self,
        path: str,
        since: TxID | str | None = None,
        *,
        params: Params | None = None,
        timeout: float = math.inf,
        on_position: Callable[[TxID], object] | None = None,
    ) -> Generator[Event]:
        """Yields a feed's events after `since`, in order and once each. `timeout` limits each outage.

        With "start" it begins with the first transaction, and with None with the next. While no events come,
        `on_position` gets newer checkpoints.
        """
        return _events(self._client.follow(path, since, params, timeout, on_position))


def _events(follower: Follower) -> Generator[Event]:
    try:
        while True:
            complete(follower.wait())
            yield follower.take()
    finally:
        complete(follower.close())
