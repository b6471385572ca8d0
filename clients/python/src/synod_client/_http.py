"""Single requests over TLS, with limits on time and size."""

import os
import secrets
import ssl
from collections.abc import Awaitable, Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import dataclass, field

import httpx

from . import _probe
from ._attempt import Deadline, TooLarge, Unavailable, Unverified
from ._log import OutageLog, PrivateURL
from ._pool import Pool
from ._probe import Prober, Watch
from ._runtime import Channel, Runtime, Trace
from .errors import ConnectError
from .result import Result
from .txid import TxID

BODY_MAX = 64 << 20
TRANSACTION_ID = "x-ms-ccf-transaction-id"
_CONNECT_SECONDS = 5.0
_READ_SECONDS_MAX = 2_000_000  # sockets take no infinite limit, and poll counts milliseconds in 31 bits
_WARN_SECONDS = 3.0
_REDIRECTS_MAX = 10


@dataclass(frozen=True)
class Request:
    method: str
    url: httpx.URL
    deadline: Deadline
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes | None = None
    #: Runs before the request uses a new connection.
    connected: Callable[[], Awaitable[None]] | None = None
    #: Limits each wait for data, in place of the deadline.
    silence: float | None = None
    #: With it, the request waits for its response as long as the node passes probes.
    prober: Prober | None = None


class Stream:
    """A response whose body is still to come. Whoever gets one must close it."""

    def __init__(self, head: httpx.Response, channel: Channel, pool: Pool) -> None:
        self.status, self.headers = head.status_code, head.headers
        self._channel, self._pool = channel, pool
        self._ended = False

    async def receive(self) -> bytes | None:
        with _transport_errors():
            chunk = await self._channel.receive()
        self._ended = chunk is None
        return chunk

    async def read(self, deadline: Deadline) -> Result:
        body = bytearray()
        while (chunk := await self.receive()) is not None:
            body += chunk
            if len(body) > BODY_MAX:
                raise TooLarge(f"the response has more than {BODY_MAX} bytes", sent=True)
            if not deadline.left():
                raise Unavailable("the response did not end in time", sent=True)
        tx = None
        with suppress(ValueError):  # _call.py judges a missing or malformed one
            tx = TxID.parse(self.headers.get(TRANSACTION_ID, ""))
        return Result(self.status, self.headers, bytes(body), tx)

    async def close(self) -> None:
        await self._pool.give_back(self._channel, reusable=self._ended)


class Connections:
    """Sends requests over connections that all pass the check of one TLS context."""

    def __init__(self, runtime: Runtime, log: OutageLog, context: ssl.SSLContext, redirects: bool) -> None:
        self._runtime, self._log, self._redirects = runtime, log, redirects
        self._pool = Pool(runtime, context)

    async def close(self) -> None:
        await self._pool.close()

    def warn_if_silent(self, url: httpx.URL, usual_seconds: float = 0) -> AbstractContextManager[None]:
        """Logs a node that hangs, long before the attempt fails."""
        seconds = usual_seconds + _WARN_SECONDS
        return self._runtime.alarm(seconds, lambda: self._log.failed(url, f"no response for {seconds:g} s"))

    async def send(self, request: Request) -> Result:
        channel = self._pool.take()  # the first one loads libraries, and that time is not the node's silence
        with self.warn_if_silent(request.url):
            stream = await self._open_on(channel, request)
            try:
                return await stream.read(request.deadline)
            finally:
                await stream.close()

    async def probe(self, url: httpx.URL, deadline: Deadline) -> str | None:
        """Returns the key of the node that responds at an address, or None.

        The read is linearizable, so a node that is cut off from the quorum, or whose consensus hangs, does not pass.
        """
        request = Request("GET", url.join("/node/root"), deadline, {"x-synod-consistency": "linearizable"})
        with suppress(Unavailable, ConnectError):
            channel = self._pool.take()
            try:
                head = await self._exchange(channel, request, request.url)
                return _probe.key_of(channel.wire(url)) if head.status_code < 500 else None
            finally:
                await self._pool.give_back(channel, reusable=False)  # a load balancer must get the chance to choose another node
        return None

    async def open(self, request: Request) -> Stream:
        """Sends a request and follows redirects."""
        return await self._open_on(self._pool.take(), request)

    async def _open_on(self, channel: Channel, request: Request) -> Stream:
        try:
            url = request.url
            for _ in range(_REDIRECTS_MAX + 1):
                head = await self._exchange(channel, request, url)
                stream = Stream(head, channel, self._pool)
                if not self._redirects or head.status_code not in (307, 308) or not _redirects(head):
                    return stream
                await stream.read(request.deadline)
                url = _location(url, head)
            raise Unavailable(f"more than {_REDIRECTS_MAX} redirects")
        except BaseException:
            await self._pool.give_back(channel, reusable=False)
            raise

    async def _exchange(self, channel: Channel, request: Request, url: httpx.URL) -> httpx.Response:
        left = request.deadline.left()
        if not left:
            raise Unavailable("the time is up")
        headers = {"idempotency-key": secrets.token_hex(16), **request.headers}  # always, so that the response can name its request
        timeout = httpx.Timeout(request.silence or min(left, _probe.ATTEMPT_SECONDS), connect=min(left, _CONNECT_SECONDS))
        # A request of our own has no cookies, and asks for no compression.
        message = httpx.Request(request.method, url, headers=headers, content=request.body, extensions={"timeout": timeout.as_dict()})
        message.url = PrivateURL(url)
        try:
            with _transport_errors("" if url.netloc == request.url.netloc else f"it redirects to {url.netloc.decode()}: "):
                head = await _send(channel, message, request)
        except RuntimeError:  # httpx's error if another thread has just closed the client
            self._pool.refuse_if_closed()
            raise
        _check_request_key(head, headers["idempotency-key"])
        return head


async def _send(channel: Channel, message: httpx.Request, request: Request) -> httpx.Response:
    trace = _on_new_connection(request.connected)
    if request.prober is None:
        return await channel.send(message, trace)
    watch = Watch(request.prober, channel, message.url)

    async def on_step(event: str) -> None:
        await trace(event)
        watch.note(event)

    # httpx looks this limit up once for the head, and again for the body, whose parts must keep coming.
    limits = message.extensions["timeout"]
    for_body = limits["read"]
    limits["read"] = min(max(request.deadline.left(), for_body), _READ_SECONDS_MAX)
    head = await channel.send_checked(message, on_step, _probe.AFTER_SECONDS, watch.check)
    limits["read"] = for_body
    return head


@contextmanager
def _transport_errors(prefix: str = "") -> Iterator[None]:
    try:
        yield
    except httpx.LocalProtocolError:
        raise ValueError("the method or a header of the request is not valid in HTTP") from None
    except (httpx.TransportError, httpx.InvalidURL, ssl.SSLError) as error:  # under asyncio, httpx lets TLS alerts through
        cause = _system_error(error)
        if isinstance(cause, ssl.SSLCertVerificationError):
            raise Unverified(f"{prefix}{cause}") from None
        sent = not isinstance(error, (httpx.ConnectError, httpx.ConnectTimeout, httpx.ProxyError))
        name = prefix + type(error).__name__
        if cause is None:
            raise Unavailable(name, sent, detail=str(error)) from None  # a parser's message quotes the response
        # asyncio replaces "Connection refused" with "Connect call failed".
        text = os.strerror(cause.errno) if isinstance(cause, ConnectionError) and cause.errno else str(cause)
        raise Unavailable(f"{name}: {text or 'timed out'}", sent) from None


def _system_error(error: BaseException | None) -> OSError | None:
    """Finds the error of the socket or of TLS that the libraries have wrapped."""
    while error is not None:
        if isinstance(error, (ssl.SSLError, TimeoutError)) or (isinstance(error, OSError) and error.errno):
            return error
        # Not __context__: it can lead to an unrelated error that the caller is handling.
        wrapped = [error.__cause__, *error.args, *getattr(error, "exceptions", ())]
        error = next((item for item in wrapped if isinstance(item, BaseException)), None)
    return None


def _on_new_connection(connected: Callable[[], Awaitable[None]] | None) -> Trace:
    new = False

    async def trace(event: str) -> None:
        nonlocal new
        if event.endswith(".start_tls.complete"):
            new = True
        elif new and connected and event.endswith(".send_request_headers.started"):
            new = False
            await connected()

    return trace


def _check_request_key(response: httpx.Response, key: str) -> None:
    """Refuses a response that names another request. A gateway's own response names none.

    The body stays unread, so the pool drops the connection. The message shows no key, because a key can be enough to get a response again.
    """
    if response.headers.get("x-synod-request-key", "") not in ("", key):
        raise Unavailable("the response belongs to another request", sent=True)


def _redirects(response: httpx.Response) -> bool:
    """Whether the node passes the request on. A handler that has written can also respond 307."""
    return "location" in response.headers and ("x-synod-status" not in response.headers or "x-synod-wrote" in response.headers)


def _location(url: httpx.URL, redirect: httpx.Response) -> httpx.URL:
    try:
        url = url.join(redirect.headers["location"])
    except httpx.InvalidURL as error:
        raise Unavailable("it redirects to an invalid URL", detail=str(error)) from None
    if url.scheme != "https" or url.userinfo:
        raise Unavailable("it redirects to something else than the https URL of a node", detail=repr(str(url)[:200]))
    return url
