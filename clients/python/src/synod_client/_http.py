"""Single requests over TLS, with limits on time and size."""

import secrets
import ssl
import time
import weakref
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager

import httpx

from . import _tls, _x509
from ._process import PerProcess, in_openssl
from .auth import ClientCertificate
from .errors import ConnectError
from .result import Result
from .txid import TxID

BODY_MAX = 64 << 20
_ATTEMPT_SECONDS = 15.0  # a node waits 10 s for a commit
_CONNECT_SECONDS = 5.0
_REDIRECTS_MAX = 10


class Unavailable(Exception):
    """An attempt has failed, and another may succeed. `sent`: the request may have run."""

    def __init__(self, message: str, sent: bool = False) -> None:
        super().__init__(message)
        self.sent = sent


class Unverified(Unavailable):
    """The node's certificate was refused, before anything was sent."""


class TooLarge(Unavailable):
    """A response is above the limit. Another attempt would get the same."""


class Deadline:
    def __init__(self, seconds: float) -> None:
        self.seconds, self._end = seconds, time.monotonic() + seconds

    def left(self) -> float:
        return max(self._end - time.monotonic(), 0)


def _failure(url: httpx.URL, error: httpx.TransportError) -> Unavailable:
    cause: BaseException | None = error
    while cause is not None:
        if isinstance(cause, ssl.SSLCertVerificationError):
            return Unverified(f"{url.netloc.decode()}: {cause}")
        cause = cause.__cause__ or cause.__context__
    unsent = isinstance(error, (httpx.ConnectError, httpx.ConnectTimeout, httpx.PoolTimeout, httpx.ProxyError))
    return Unavailable(f"{url.netloc.decode()}: {type(error).__name__}: {error}", sent=not unsent)


class Connections:
    """A pool of connections that all pass one check. Each process has its own."""

    def __init__(self, context: ssl.SSLContext, redirects: bool) -> None:
        limits = httpx.Limits(max_connections=None, max_keepalive_connections=32, keepalive_expiry=30)
        self._client = PerProcess(lambda: httpx.Client(verify=context, limits=limits))
        self._separate = PerProcess(set[Connections])
        # A child keeps the context, because it may no longer be allowed to read the user's key.
        self._context, self._redirects = context, redirects
        # Nobody closes the copy of a client that a process pool unpickles for one task.
        weakref.finalize(self, _close, self._client).atexit = False

    @classmethod
    def to_service(cls, certificate: str, own: ClientCertificate | None) -> "Connections":
        """Reaches only nodes whose certificate the service has signed for the host in the URL."""
        service = _x509.service(certificate)
        context = _tls.new_context(lambda der: _x509.is_node_of(_x509.load(der), service))
        with in_openssl.get():
            context.load_verify_locations(cadata=certificate)
        if own:
            own.add_to(context)
        return cls(context, redirects=True)

    @classmethod
    def to_stranger(cls, seen: list[bytes]) -> "Connections":
        """Reaches any one node, without credentials. `seen` gets its certificate."""

        def same(der: bytes) -> bool:
            if not seen:
                seen.append(der)
            return seen[0] == der

        context = _tls.new_context(same)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        return cls(context, redirects=False)

    def close(self) -> None:
        _close(self._client)
        for pool in list(self._separate.get()):
            pool.close()

    @contextmanager
    def separate(self) -> Iterator["Connections"]:
        """Returns a pool with the same check that no other thread uses. It is closed with this one."""
        pools = self._separate.get()
        with closing(Connections(self._context, self._redirects)) as pool:
            pools.add(pool)
            try:
                yield pool
            finally:
                pools.discard(pool)

    @contextmanager
    def stream(
        self,
        method: str,
        url: httpx.URL,
        headers: Mapping[str, str],
        body: bytes | None,
        deadline: Deadline,
        silence: float | None = None,
        connected: Callable[[], None] | None = None,
    ) -> Iterator[httpx.Response]:
        """Sends a request and follows redirects.

        `silence` limits each wait for data, in place of the deadline. `connected` runs before the request uses a new connection.
        """
        headers = {"idempotency-key": secrets.token_hex(16), **headers}  # also for a read, so that its response can name it
        try:
            for _ in range(_REDIRECTS_MAX + 1):
                left = deadline.left()
                if not left:
                    raise Unavailable("the time is up")
                timeout = httpx.Timeout(silence or min(left, _ATTEMPT_SECONDS), connect=min(left, _CONNECT_SECONDS))
                extensions = {"timeout": timeout.as_dict(), "trace": connected and _on_new_connection(connected)}
                # A request of our own has no cookies, and asks for no compression.
                response = self._send(httpx.Request(method, url, headers=headers, content=body, extensions=extensions))
                try:
                    _check_request_key(response, headers["idempotency-key"])
                    if not self._redirects or response.status_code not in (307, 308) or not _redirects(response):
                        yield response
                        return
                finally:
                    response.close()
                url = url.join(response.headers["location"])
                if url.scheme != "https" or url.userinfo:
                    raise Unavailable(f"a node redirects to {str(url)[:200]!r}, which is not an https URL of a node")
        except httpx.LocalProtocolError:
            raise ValueError("the method or a header of the request is not valid in HTTP") from None
        except httpx.TransportError as error:
            raise _failure(url, error) from None
        except httpx.InvalidURL as error:
            raise Unavailable(f"a node redirects to an invalid URL: {error}") from None
        raise Unavailable(f"more than {_REDIRECTS_MAX} redirects")

    def _send(self, request: httpx.Request) -> httpx.Response:
        try:
            return self._client.get().send(request, stream=True)
        except RuntimeError:
            if self._client.get().is_closed:
                raise ConnectError("the client is closed", "closed") from None
            raise

    def send(
        self,
        method: str,
        url: httpx.URL,
        deadline: Deadline,
        headers: Mapping[str, str] | None = None,
        body: bytes | None = None,
        connected: Callable[[], None] | None = None,
    ) -> Result:
        with self.stream(method, url, headers or {}, body, deadline, connected=connected) as response:
            return read(response, deadline)


def _close(client: PerProcess[httpx.Client]) -> None:
    client.get().close()


def _on_new_connection(connected: Callable[[], None]) -> Callable[[str, object], None]:
    new = False

    def trace(event: str, _: object) -> None:
        nonlocal new
        if event.endswith(".start_tls.complete"):
            new = True
        elif new and event.endswith(".send_request_headers.started"):
            new = False
            connected()

    return trace


def _check_request_key(response: httpx.Response, key: str) -> None:
    """Refuses a response that names another request. Nodes of 0.3.0 and older name none.

    The body stays unread, so the pool drops the connection. The message shows no key, because a key can be enough to get a response again.
    """
    if response.headers.get("x-synod-request-key", key) != key:
        raise Unavailable("the response belongs to another request", sent=True)


def _redirects(response: httpx.Response) -> bool:
    """Whether the node passes the request on. A handler that has written can also respond 307."""
    return "location" in response.headers and ("x-synod-status" not in response.headers or "x-synod-wrote" in response.headers)


def read(response: httpx.Response, deadline: Deadline) -> Result:
    body = bytearray()
    for chunk in response.iter_raw():
        body += chunk
        if len(body) > BODY_MAX:
            raise TooLarge(f"the response has more than {BODY_MAX} bytes", sent=True)
        if not deadline.left():
            raise Unavailable("the response did not end in time", sent=True)
    try:
        tx = response.headers.get("x-ms-ccf-transaction-id")
        return Result(response.status_code, response.headers, bytes(body), TxID.parse(tx) if tx else None)
    except ValueError as error:
        raise Unavailable(f"the response is malformed: {error}", sent=True) from None


def describe(result: Result) -> str:
    code, message = result.error()
    return f"{result.status} {code}: {message[:200]}"


def is_behind(result: Result) -> bool:
    """Whether a node cannot serve a transaction yet."""
    return result.status in (202, 503, 504) or result.error()[0] in ("TransactionPendingOrUnknown", "SessionConsistencyLost")
