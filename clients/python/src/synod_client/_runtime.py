"""The ways in which the protocol waits.

The protocol is written once, as coroutines that wait only through a Runtime. In _asyncio.py, waiting suspends the task.
In _blocking.py it blocks the thread, so a coroutine runs to its end in one step, without an event loop.

The protocol must have no asynchronous generator: an event loop that happens to run in a blocking caller's thread would adopt it.
"""

import socket
import ssl
from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import Any, Protocol

import httpx

#: Gets the name of each step of a request, as in httpx's extension "trace".
Trace = Callable[[str], Awaitable[None]]

LIMITS = httpx.Limits(keepalive_expiry=30)

#: Returns the seconds until it is to be called again, or 0 to end the request.
Check = Callable[[], Awaitable[float]]


class _NoCookies(httpx.Cookies):
    def extract_cookies(self, response: httpx.Response) -> None:
        pass


class WithoutCookies:
    """Keeps a client of httpx from searching each response for cookies, and from storing them. No request would send them."""

    cookies: httpx.Cookies = _NoCookies()


@dataclass(frozen=True)
class Wire:
    """A connection of a channel."""

    socket: socket.socket
    certificate: bytes | None  # of the other side, in DER; None before the handshake


class Wires(dict[bytes, Wire]):
    """The newest connection to each address. httpx shows a connection only while it opens it."""

    def note(self, url: httpx.URL, event: str, details: dict[str, Any]) -> None:
        if not event.endswith((".connect_tcp.complete", ".start_tls.complete")):
            return
        stream = details["return_value"]
        tls = stream.get_extra_info("ssl_object")
        self[url.netloc] = Wire(stream.get_extra_info("socket"), tls.getpeercert(True) if tls else None)


class Channel(Protocol):
    """An HTTP client for one request at a time. It keeps one connection to each node that it has reached."""

    async def send(self, request: httpx.Request, trace: Trace) -> httpx.Response:
        """Returns the response without its body."""

    async def send_checked(self, request: httpx.Request, trace: Trace, seconds: float, check: Check) -> httpx.Response:
        """Is `send`, but calls `check` beside it after `seconds`. If that ends the request, it raises httpx.ReadTimeout."""

    def wire(self, url: httpx.URL) -> Wire | None: ...

    async def receive(self) -> bytes | None:
        """Returns the next part of the body, or None at its end."""

    async def close(self) -> None: ...


class Semaphore(Protocol):
    async def acquire(self, seconds: float) -> bool: ...

    def release(self) -> None: ...


class Runtime(Protocol):
    """Each client has its own."""

    #: How many calls may run at once.
    calls_max: int

    def channel(self, context: ssl.SSLContext) -> Channel: ...

    def semaphore(self, size: int) -> Semaphore: ...

    def alarm(self, seconds: float, ring: Callable[[], None]) -> AbstractContextManager[None]:
        """Calls `ring` if the block takes longer than `seconds`. The block goes on."""

    async def offload[T](self, function: Callable[..., T], *args: Any) -> T:
        """Runs a function that uses files or computes for long. After a cancellation, it still runs to its end."""

    async def resolve[T](self, value: Awaitable[T]) -> T:
        """Waits for the result of a user's async function."""

    async def pause(self, seconds: float) -> None: ...

    def end_pauses(self) -> None:
        """Ends the present pauses and all later ones."""
