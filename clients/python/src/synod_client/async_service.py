"""The client for asyncio. _client.py does the work."""

from __future__ import annotations

import asyncio
import importlib
import math
import os
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator, Mapping, Sequence
from typing import Any, final

from . import _body, _parse
from ._asyncio import AsyncioRuntime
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


def connect_async(
    urls: str | Sequence[str],
    *,
    service_certificate: _parse.File | None = None,
    policy: _parse.File | None = None,
    auth: Auth | None = None,
    state: str | os.PathLike[str] | State | None = None,
    timeout: float = 60,
) -> Connecting:
    """Is `connect` for asyncio, with the same arguments. Use it with `await` or with `async with`."""

    async def connect() -> AsyncService:
        runtime = AsyncioRuntime()
        await runtime.offload(importlib.import_module, "httpcore")  # httpx would import it on the event loop
        client = await runtime.complete(Client.connect, runtime, urls, service_certificate, policy, auth, state, timeout)
        return AsyncService(client, runtime)

    return Connecting(connect())


class Connecting(Coroutine[Any, Any, "AsyncService"]):
    """A coroutine, so that asyncio.create_task takes it, which also works with `async with`."""

    def __init__(self, connect: Coroutine[Any, Any, AsyncService]) -> None:
        self._connect = connect

    def __await__(self) -> Generator[Any, None, AsyncService]:
        return self._connect.__await__()

    def send(self, value: Any) -> Any:
        return self._connect.send(value)

    def throw(self, *exception: Any) -> Any:
        return self._connect.throw(*exception)

    def close(self) -> None:
        self._connect.close()

    async def __aenter__(self) -> AsyncService:
        self._service = await self._connect
        return self._service

    async def __aexit__(self, *exception: object) -> None:
        await self._service.close()


@final
class AsyncService:
    """A client that verifies. `connect_async` makes it. The tasks of one event loop may share it."""

    def __init__(self, client: Client, runtime: AsyncioRuntime) -> None:
        self._client, self._runtime = client, runtime

    async def __aenter__(self) -> AsyncService:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Closes all connections. Calls and feeds that are still running fail."""
        await self._runtime.complete(self._client.session.close)

    aclose = close  # the name in httpx, and for contextlib.aclosing

    @property
    def state(self) -> State:
        """The trusted identity and the newest signed root."""
        return self._client.state

    @property
    def trusted(self) -> str | None:
        """The fingerprint of your key that the service has matched. None with a policy that names only code."""
        return self._client.session.trusted

    async def sync(self, *, timeout: float | None = None) -> SignedRoot:
        """Checks that the service extends the known history, and returns the newest signed root."""
        return await self._runtime.complete(self._client.sync, timeout)

    async def write(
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
        """Is `Service.write`. A cancelled write may have run: to repeat it safely, give both calls the same `idempotency_key`."""
        if content is not None and not isinstance(content, (bytes, str)):  # it may be a file
            content = await self._runtime.offload(_body.from_content, content, resume is not None)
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
        return await self._runtime.complete(call.run)

    async def read(
        self,
        path: str,
        *,
        params: Params | None = None,
        headers: Mapping[str, str] | None = None,
        linearizable: bool = False,
        timeout: float | None = None,
    ) -> Result:
        """Gets committed, current data from a path. Only nodes of 0.6.0 need `linearizable` for that."""
        return await self._runtime.complete(self._client.read, path, params, headers, linearizable, timeout)

    async def receipt(
        self, transaction_id: TxID | str, *, claims: bytes | None = None, claims_digest: bytes | None = None, timeout: float | None = None
    ) -> Receipt:
        """Fetches and verifies a receipt. It is COSE, or JSON if the transaction is from before a recovery."""
        return await self._runtime.complete(self._client.receipt, transaction_id, claims, claims_digest, timeout)

    def follow(
        self,
        path: str,
        since: TxID | str | None = None,
        *,
        params: Params | None = None,
        timeout: float = math.inf,
        on_position: Callable[[TxID], object] | None = None,
    ) -> AsyncFeed:
        """Yields a feed's events after `since`, in order and once each. `timeout` limits each outage.

        With "start" it begins with the first transaction, and with None with the next. While no events come,
        `on_position` gets newer checkpoints.
        """
        return AsyncFeed(self._runtime, self._client.follow(path, since, params, timeout, on_position))


class AsyncFeed:
    """The events of a feed, for `async for`. After a cancellation, such as a timeout, it goes on where it was."""

    def __init__(self, runtime: AsyncioRuntime, follower: Follower) -> None:
        self._runtime, self._follower = runtime, follower
        self._events = _events(runtime, follower)  # a generator, so that asyncio closes the connection of an abandoned feed

    def __aiter__(self) -> AsyncFeed:
        return self

    async def __anext__(self) -> Event:
        try:
            return await anext(self._events)
        except asyncio.CancelledError:
            self._events = _events(self._runtime, self._follower)  # the old one would now report the end of the feed
            raise

    async def aclose(self) -> None:
        await self._events.aclose()


async def _events(runtime: AsyncioRuntime, follower: Follower) -> AsyncGenerator[Event]:
    try:
        while True:
            await runtime.complete(follower.wait)
            yield follower.take()
    finally:
        await follower.close()
