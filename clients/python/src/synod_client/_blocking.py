"""The runtime of Service, which waits by blocking the caller's thread."""

import socket
import ssl
import sys
import threading
import weakref
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from typing import Any, cast

import httpx

from . import _process, _standby
from ._process import PerProcess
from ._runtime import LIMITS, Channel, Check, Semaphore, Trace, Wire, Wires, WithoutCookies


def complete[T](work: Awaitable[T]) -> T:
    """Runs a coroutine that waits only through this runtime."""
    try:
        next(work.__await__())
    except StopIteration as end:
        return cast(T, end.value)
    raise AssertionError("the protocol has waited for something else than its runtime")


class _Client(WithoutCookies, httpx.Client):
    pass


class _Channel:
    _url: httpx.URL  # of the last response

    def __init__(self, context: ssl.SSLContext) -> None:
        self._client = _Client(verify=context, limits=LIMITS)
        self._body: Iterator[bytes] = iter(())
        self._wires = Wires()
        # Nobody closes the copy of a client that a process pool unpickles for one task.
        weakref.finalize(self, _close_if_own, self._client, _process.current()).atexit = False

    async def send(self, request: httpx.Request, trace: Trace) -> httpx.Response:
        def on_step(event: str, details: dict[str, Any]) -> None:
            if event.endswith(".connect_tcp.started"):  # the system blocks while it resolves and connects
                _standby.start_all()
            self._wires.note(request.url, event, details)
            complete(trace(event))

        request.extensions["trace"] = on_step
        self._prepare_to_block(request.url)
        response = self._client.send(request, stream=True)
        self._url = request.url
        self._body = response.iter_raw()
        return response

    async def send_checked(self, request: httpx.Request, trace: Trace, seconds: float, check: Check) -> httpx.Response:
        checker = _Checker(seconds, check, lambda: _shut_down(self.wire(request.url)))
        try:
            with checker:
                return await self.send(request, trace)
        except httpx.TransportError:
            if checker.interrupted:
                raise httpx.ReadTimeout("timed out") from None
            raise
        finally:
            checker.stop()

    def wire(self, url: httpx.URL) -> Wire | None:
        return self._wires.get(url.netloc)

    async def receive(self) -> bytes | None:
        self._prepare_to_block(self._url)
        return next(self._body, None)

    def _prepare_to_block(self, url: httpx.URL) -> None:
        wire = self.wire(url)
        if wire is None or not isinstance(wire.socket, _standby.Wakes):  # a proxy that uses TLS has another socket
            _standby.start_all()

    async def close(self) -> None:
        self._client.close()


class _Alarm(_standby.Standby):
    def __init__(self, seconds: float, ring: Callable[[], None]) -> None:
        super().__init__(seconds)
        self._ring = ring
        self._done = threading.Event()

    def run(self) -> None:
        if not self._done.wait(self.left()):
            self._ring()

    def stop(self) -> None:
        self._done.set()
        if self.is_alive():
            self.join()  # Python warns a program that forks while it has a second thread


class _Checker(_standby.Standby):
    """Runs the checks of a request while the caller's thread waits for the response."""

    def __init__(self, seconds: float, check: Check, interrupt: Callable[[], None]) -> None:
        super().__init__(seconds)
        self._check, self._interrupt = check, interrupt
        self._done, self._lock = threading.Event(), threading.Lock()
        self._checking = self.interrupted = False

    def run(self) -> None:
        seconds = self.left()
        while True:
            self._done.wait(seconds)
            with self._lock:
                if self._done.is_set():
                    return
                self._checking = True
            seconds = complete(self._check())
            self._checking = False
            if not seconds:
                break
        with self._lock:
            if not self._done.is_set():  # otherwise another request may have the connection by now
                self.interrupted = True
                self._interrupt()

    def stop(self) -> None:
        """Does not wait for a probe, which can take seconds."""
        with self._lock:
            self._done.set()
            idle = not self._checking
        if idle and self.is_alive():
            self.join()  # Python warns a program that forks while it has a second thread


def _shut_down(wire: Wire | None) -> None:
    """Wakes the thread that reads. SSLSocket's own method would also turn TLS off below that thread."""
    if wire:
        with suppress(OSError):  # it has ended already
            socket.socket.shutdown(wire.socket, socket.SHUT_RDWR)


def _close_if_own(client: httpx.Client, process: tuple[int, int]) -> None:
    if process == _process.current():
        client.close()


class _Semaphore:
    def __init__(self, size: int) -> None:
        self._semaphore = PerProcess(partial(threading.Semaphore, size))

    async def acquire(self, seconds: float) -> bool:
        return self._semaphore.get().acquire(timeout=min(seconds, threading.TIMEOUT_MAX))

    def release(self) -> None:
        self._semaphore.get().release()


class BlockingRuntime:
    calls_max = sys.maxsize  # the caller's threads are the limit

    def __init__(self) -> None:
        self._ended = PerProcess(threading.Event)

    def channel(self, context: ssl.SSLContext) -> Channel:
        return _Channel(context)

    def semaphore(self, size: int) -> Semaphore:
        return _Semaphore(size)

    @contextmanager
    def alarm(self, seconds: float, ring: Callable[[], None]) -> Iterator[None]:
        alarm = _Alarm(seconds, ring)
        try:
            with alarm:
                yield
        finally:
            alarm.stop()

    async def offload[T](self, function: Callable[..., T], *args: Any) -> T:
        return function(*args)

    async def resolve[T](self, value: Awaitable[T]) -> T:
        if isinstance(value, Coroutine):
            value.close()
        raise TypeError("the token's function is async: use connect_async, or a plain function")

    async def pause(self, seconds: float) -> None:
        self._ended.get().wait(seconds)

    def end_pauses(self) -> None:
        self._ended.get().set()
