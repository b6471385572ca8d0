"""TLS that checks the peer before anything is sent, and is safe to use while another thread forks."""

import math
import selectors
import ssl
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from . import _standby, _x509
from ._process import in_openssl
from .auth import ClientCertificate


class _Socket(ssl.SSLSocket, _standby.Wakes):
    """Waits for the network outside OpenSSL, so that a fork, which waits for `in_openssl`, never waits for a node."""

    def do_handshake(self, block: bool = False) -> None:
        self._complete(super().do_handshake)

    def read(self, *args: Any, **options: Any) -> Any:
        return self._complete(partial(super().read, *args, **options))

    def send(self, *args: Any, **options: Any) -> int:
        return self._complete(partial(super().send, *args, **options))

    def _complete[T](self, operation: Callable[[], T]) -> T:
        timeout, began = self.gettimeout(), time.monotonic()
        self.setblocking(False)
        try:
            while True:
                free = _standby.seconds_free()  # also if a node sends without end, so that nothing waits
                try:
                    with in_openssl.get():
                        return operation()
                except ssl.SSLWantReadError:
                    event = selectors.EVENT_READ
                except ssl.SSLWantWriteError:
                    event = selectors.EVENT_WRITE
                self._wait(event, math.inf if timeout is None else began + timeout - time.monotonic(), free)
        finally:
            self.settimeout(timeout)

    def _wait(self, event: int, seconds: float, free: float) -> None:
        """Fails after `seconds`, unless it has returned after `free`."""
        limit = min(seconds, free)
        # Not epoll: it needs a descriptor of its own, and falls silent when another thread closes the socket.
        with getattr(selectors, "PollSelector", selectors.SelectSelector)() as selector:
            selector.register(self, event)
            ready = selector.select(None if limit == math.inf else limit)
        if not ready and limit == seconds:
            raise TimeoutError("timed out")


class _Buffered(ssl.SSLObject):
    """Is used by asyncio, and through a proxy that itself uses TLS. Its methods never wait for the network."""

    def do_handshake(self) -> None:
        with in_openssl.get():
            super().do_handshake()

    def read(self, *args: Any, **options: Any) -> Any:
        with in_openssl.get():
            return super().read(*args, **options)

    def write(self, data: Any) -> int:
        with in_openssl.get():
            return super().write(data)


class _Context(ssl.SSLContext):
    def wrap_bio(self, *args: Any, **options: Any) -> ssl.SSLObject:
        with in_openssl.get():
            return super().wrap_bio(*args, **options)

    def wrap_socket(self, *args: Any, **options: Any) -> ssl.SSLSocket:
        options["do_handshake_on_connect"] = False
        with in_openssl.get():
            wrapped = super().wrap_socket(*args, **options)
        try:
            wrapped.do_handshake()
        except BaseException:
            wrapped.close()
            raise
        return wrapped


def to_service(certificate: str, own: ClientCertificate | None) -> ssl.SSLContext:
    """Reaches only nodes whose certificate the service has signed for the host in the URL."""
    service = _x509.service(certificate)
    context = _new_context(lambda der: _x509.is_node_of(_x509.load(der), service))
    with in_openssl.get():
        context.load_verify_locations(cadata=certificate)
    if own:
        own.add_to(context)
    return context


def to_stranger(seen: list[bytes]) -> ssl.SSLContext:
    """Reaches any one node, without credentials. `seen` gets its certificate."""

    def same(der: bytes) -> bool:
        if not seen:
            seen.append(der)
        return seen[0] == der

    context = _new_context(same)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def _new_context(check: Callable[[bytes], bool]) -> ssl.SSLContext:
    """Returns a context that also shows the peer's certificate to `check`, before a request can be sent."""

    def check_peer(der: bytes | None) -> None:
        try:
            if der and check(der):
                return
        except ValueError:
            pass
        raise ssl.SSLCertVerificationError("the certificate is not that of the expected node or service")

    class Socket(_Socket):
        def do_handshake(self, block: bool = False) -> None:
            super().do_handshake(block)
            check_peer(self.getpeercert(True))

    class Buffered(_Buffered):
        def do_handshake(self) -> None:
            super().do_handshake()
            check_peer(self.getpeercert(True))

    # Not create_default_context: it trusts the system's authorities, and its flags depend on Python's version.
    with in_openssl.get():
        context = _Context(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.sslsocket_class, context.sslobject_class = Socket, Buffered
    return context
