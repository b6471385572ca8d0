"""TLS that checks the peer before anything is sent, and is safe to use while another thread forks."""

import selectors
import ssl
import time
from collections.abc import Callable
from functools import partial
from typing import Any, TypeVar

from ._process import in_openssl

T = TypeVar("T")


class _Socket(ssl.SSLSocket):
    """Waits for the network outside OpenSSL, so that a fork, which waits for `in_openssl`, never waits for a node."""

    def do_handshake(self, block: bool = False) -> None:
        self._complete(super().do_handshake)

    def read(self, *args: Any, **options: Any) -> Any:
        return self._complete(partial(super().read, *args, **options))

    def send(self, *args: Any, **options: Any) -> int:
        return self._complete(partial(super().send, *args, **options))

    def _complete(self, operation: Callable[[], T]) -> T:
        timeout, began = self.gettimeout(), time.monotonic()
        self.setblocking(False)
        try:
            while True:
                try:
                    with in_openssl.get():
                        return operation()
                except ssl.SSLWantReadError:
                    event = selectors.EVENT_READ
                except ssl.SSLWantWriteError:
                    event = selectors.EVENT_WRITE
                self._wait(event, None if timeout is None else began + timeout - time.monotonic())
        finally:
            self.settimeout(timeout)

    def _wait(self, event: int, seconds: float | None) -> None:
        # Not epoll: it needs a descriptor of its own, and falls silent when another thread closes the socket.
        with getattr(selectors, "PollSelector", selectors.SelectSelector)() as selector:
            selector.register(self, event)
            if not selector.select(seconds):
                raise TimeoutError("timed out")


class _Context(ssl.SSLContext):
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


def new_context(check: Callable[[bytes], bool]) -> ssl.SSLContext:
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

    class Tunnelled(ssl.SSLObject):  # through a proxy that itself uses TLS
        def do_handshake(self) -> None:
            with in_openssl.get():
                super().do_handshake()
            check_peer(self.getpeercert(True))

    # Not create_default_context: it trusts the system's authorities, and its flags depend on Python's version.
    with in_openssl.get():
        context = _Context(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    context.sslsocket_class, context.sslobject_class = Socket, Tunnelled
    return context
