"""The runtime of AsyncService, which waits by suspending the task. It uses anyio because httpx does."""

import asyncio
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import contextmanager
from typing import Any

import anyio
import anyio.to_thread
import httpx

from ._runtime import LIMITS, Channel, Check, Semaphore, Trace, Wire, Wires, WithoutCookies

_THREADS_MAX = 16


class _Client(WithoutCookies, httpx.AsyncClient):
    pass


class _Channel:
    _body: AsyncIterator[bytes]

    def __init__(self, context: ssl.SSLContext) -> None:
        self._client = _Client(verify=context, limits=LIMITS)
        self._newest_socket: Any = None  # httpx leaves it open if its handshake is cancelled
        self._wires = Wires()

    async def send(self, request: httpx.Request, trace: Trace) -> httpx.Response:
        async def on_step(event: str, details: dict[str, Any]) -> None:
            if event.endswith(".connect_tcp.complete"):
                self._newest_socket = details["return_value"]
            self._wires.note(request.url, event, details)
            await trace(event)

        request.extensions["trace"] = on_step
        response = await self._client.send(request, stream=True)
        self._body = response.aiter_raw()
        return response

    async def send_checked(self, request: httpx.Request, trace: Trace, seconds: float, check: Check) -> httpx.Response:
        async def run_checks(pause: float) -> None:
            while pause:
                await anyio.sleep(pause)
                pause = await check()
            group.cancel_scope.cancel()

        outcome: httpx.Response | Exception = httpx.ReadTimeout("timed out")
        async with anyio.create_task_group() as group:
            group.start_soon(run_checks, seconds)
            try:
                outcome = await self.send(request, trace)
            except Exception as error:  # noqa: BLE001 - raised below, so that it is not wrapped in an ExceptionGroup
                outcome = error
            group.cancel_scope.cancel()
        if isinstance(outcome, Exception):
            raise outcome
        return outcome

    def wire(self, url: httpx.URL) -> Wire | None:
        return self._wires.get(url.netloc)

    async def receive(self) -> bytes | None:
        return await anext(self._body, None)

    async def close(self) -> None:
        with anyio.CancelScope(shield=True):
            await self._client.aclose()
            if self._newest_socket:
                await self._newest_socket.aclose()


class _Semaphore:
    def __init__(self, size: int) -> None:
        # Unlike asyncio's, this one yields to the loop even when it is free. So a burst of calls passes
        # the session's check one by one, and does not verify all its signatures in one turn of the loop.
        self._semaphore = anyio.Semaphore(size)

    async def acquire(self, seconds: float) -> bool:
        with anyio.move_on_after(seconds):
            await self._semaphore.acquire()
            return True
        return False

    def release(self) -> None:
        self._semaphore.release()


class AsyncioRuntime:
    calls_max = 100  # as in httpx and aiohttp. Each call needs a socket, and a process may have only 256 or 1024

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._ended = asyncio.Event()
        # Not anyio's default limiter: a slow disk would take the threads of a web framework's handlers.
        self._threads = anyio.CapacityLimiter(_THREADS_MAX)

    async def complete[T](self, work: Callable[..., Awaitable[T]], *args: Any) -> T:
        """Runs a part of the protocol in a task of its own.

        asyncio delivers a cancellation only once. If it coincides with one of httpx's own, it can get lost, and the call would
        go on retrying. A task group repeats the cancellation until the work has ended, and lets it close its connection.
        """
        if asyncio.get_running_loop() is not self._loop:
            raise RuntimeError("this client belongs to another event loop: call connect_async in the loop that uses it")
        results: list[T] = []
        errors: list[Exception] = []

        async def run() -> None:
            try:
                results.append(await work(*args))
            except Exception as error:  # noqa: BLE001 - raised below, so that it is not wrapped in an ExceptionGroup
                errors.append(error)

        async with anyio.create_task_group() as group:
            group.start_soon(run)
        if errors:
            raise errors.pop()
        if not results:  # somebody has cancelled the inner task alone
            raise asyncio.CancelledError
        return results[0]

    def channel(self, context: ssl.SSLContext) -> Channel:
        return _Channel(context)

    def semaphore(self, size: int) -> Semaphore:
        return _Semaphore(size)

    @contextmanager
    def alarm(self, seconds: float, ring: Callable[[], None]) -> Iterator[None]:
        timer = self._loop.call_later(seconds, ring)
        try:
            yield
        finally:
            timer.cancel()

    async def offload[T](self, function: Callable[..., T], *args: Any) -> T:
        return await anyio.to_thread.run_sync(function, *args, abandon_on_cancel=True, limiter=self._threads)

    async def resolve[T](self, value: Awaitable[T]) -> T:
        return await value

    async def pause(self, seconds: float) -> None:
        with anyio.move_on_after(seconds):
            await self._ended.wait()

    def end_pauses(self) -> None:
        self._ended.set()
