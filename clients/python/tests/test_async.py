"""What only the async client does: concurrency, cancellation, and leaving the event loop free."""

import asyncio
import inspect
import threading
import unittest
from collections.abc import Callable
from contextlib import ExitStack
from io import BytesIO
from typing import Any
from unittest import mock

from liar import Identity, Request, Response, refusal
from test_service import Case, Honest, first, says

from synod_client import (
    AsyncService,
    CommitError,
    ConnectError,
    HistoryError,
    IdentityError,
    Service,
    State,
    Token,
    _files,
    _parse,
    _trust,
    connect,
    connect_async,
)
from synod_client._asyncio import AsyncioRuntime

PATIENCE_SECONDS = 60


class Held:
    """Serves a request, and holds its response back."""

    def __init__(self) -> None:
        self.arrived, self.released = asyncio.Event(), threading.Event()
        self._loop = asyncio.get_running_loop()

    def __call__(self, _: Request, honest: Honest) -> Response:
        response = honest()
        self._loop.call_soon_threadsafe(self.arrived.set)
        self.released.wait(PATIENCE_SECONDS)
        return response


class Async(Case, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)  # it records a traceback for each callback

    async def open(self, **options: Any) -> AsyncService:
        service = await connect_async(self.liar.url, service_certificate=self.liar.identity.pem, state=self.file, **options)
        self.addAsyncCleanup(service.aclose)
        return service

    async def cancel_when_held(self, held: Held, call: Any) -> None:
        others = asyncio.all_tasks()
        task = asyncio.ensure_future(call)
        await asyncio.wait_for(held.arrived.wait(), PATIENCE_SECONDS)
        task.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await task
        self.assertLessEqual(asyncio.all_tasks(), others)  # nothing is left that could retry
        held.released.set()

    def test_both_clients_take_the_same_arguments(self) -> None:
        pairs = [(getattr(Service, name), getattr(AsyncService, name)) for name in vars(Service) if not name.startswith("_")]
        for blocking, other in [(connect, connect_async), *pairs]:
            if callable(blocking):
                self.assertEqual(inspect.signature(blocking).parameters, inspect.signature(other).parameters)

    async def test_the_ways_to_connect(self) -> None:
        url, pin = self.liar.url, self.liar.identity.pem
        async with connect_async(url, service_certificate=pin) as service:
            result = await service.write("/app/write")
        with self.assertRaisesRegex(ConnectError, "closed"):
            await service.read("/app/read")
        async with await asyncio.create_task(connect_async(url, service_certificate=pin)) as service:
            receipt = await service.receipt(str(result.transaction_id))
            self.assertEqual((receipt.transaction_id, service.trusted), (result.transaction_id, self.liar.identity.fingerprint))
            with self.assertRaisesRegex(RuntimeError, "another event loop"):
                await asyncio.to_thread(asyncio.run, service.sync())
        self.assertTrue(self.connect().write("/app/write").wrote)  # as in a notebook, whose loop is always running

    async def test_hundreds_of_calls(self) -> None:
        service = await self.open()
        await asyncio.gather(*(service.write("/app/write", number, claims=b"%d" % number) for number in range(200)))
        self.assertEqual(len(self.liar.keys), 200)
        self.assertEqual(State.parse(self.file.read_bytes()), service.state)
        self.assertEqual(service.state.root and service.state.root.size, len(self.liar.entries))
        self.assertLess(len(self.liar.seen("/node/consistency")), 6 * 200)  # not the square

    async def test_a_call_that_gets_no_turn(self) -> None:
        with mock.patch.object(AsyncioRuntime, "calls_max", 1):
            service = await self.open()
        self.liar.lies["/app/write"] = held = Held()
        running = asyncio.create_task(service.write("/app/write"))
        await held.arrived.wait()
        with self.assertRaisesRegex(ConnectError, "running calls"):
            await service.write("/app/write", timeout=0.01)
        await service.close()
        with self.assertRaises(CommitError):
            await running
        held.released.set()

    async def test_a_cancelled_write_can_be_repeated(self) -> None:
        service, held = await self.open(), Held()
        self.liar.lies["/app/write"] = first(held)
        await self.cancel_when_held(held, service.write("/app/write", 1, idempotency_key="one"))
        await service.write("/app/write", 2, claims=b"2")
        result = await service.write("/app/write", 1, idempotency_key="one", claims=b"1")
        self.assertEqual((result.replayed, len(self.liar.seen("/app/write"))), (True, 3))

    async def test_a_cancellation_at_each_step(self) -> None:
        with mock.patch.object(AsyncioRuntime, "calls_max", 1):
            service = await self.open()
        self.liar.lies["/app/busy"] = says(refusal(503, "PrimaryNotFound"))
        for steps in range(120):
            task = asyncio.create_task(service.write("/app/busy"))
            for _ in range(steps):
                await asyncio.sleep(0)
            task.cancel()
            with self.assertRaises(asyncio.CancelledError):
                await task
        with self.assertRaises(asyncio.TimeoutError):
            await asyncio.wait_for(service.write("/app/busy"), 0.05)
        await service.write("/app/write", 1, claims=b"1")
        self.assertEqual(State.parse(self.file.read_bytes()), service.state)

    async def test_a_cancellation_hides_no_rollback(self) -> None:
        service, held = await self.open(), Held()
        del self.liar.entries[3:]
        self.liar.lies["/node/root"] = first(held)
        await self.cancel_when_held(held, service.sync())
        with self.assertRaises(HistoryError):
            await service.write("/app/write")
        self.assertEqual(self.liar.keys, {})

    async def test_a_feed_goes_on_after_a_cancellation(self) -> None:
        service, held = await self.open(), Held()
        two, three = (says(Response(200, b"id: 2.%d\ndata: %d\n\n" % (n, n), {"content-type": "text/event-stream"})) for n in (2, 3))
        self.liar.lies["/app/feed"] = first(two, held, three)
        feed = service.follow("/app/feed", "2.1")
        self.assertEqual((await anext(feed)).json(), 2)
        await self.cancel_when_held(held, anext(feed))
        self.assertEqual((await anext(feed)).json(), 3)
        await feed.aclose()
        self.assertEqual([event async for event in feed], [])
        self.assertEqual([request.headers["last-event-id"] for request in self.liar.seen("/app/feed")], ["2.1", "2.2", "2.2"])

    async def test_a_quiet_feed_tells_its_position(self) -> None:
        service = await self.open()
        self.liar.lies["/app/feed"] = says(Response(200, b"id: 2.1\n\nid: 2.2\n\nid: 2.3\ndata: 3\n\n", {"content-type": "text/event-stream"}))
        positions: list[object] = []
        feed = service.follow("/app/feed", "2.1", on_position=positions.append)
        self.assertEqual((await anext(feed)).json(), 3)
        await feed.aclose()
        self.assertEqual([str(position) for position in positions], ["2.2"])

    async def test_slow_work_is_not_on_the_loop(self) -> None:
        threads: dict[str, set[int]] = {}

        def noted(name: str, function: Callable[..., Any]) -> Callable[..., Any]:
            def call(*args: Any) -> Any:
                threads.setdefault(name, set()).add(threading.get_ident())
                return function(*args)

            return call

        answer = {"trusted": {"service_certificate": self.liar.identity.pem.decode()}}
        slow: list[tuple[object, str, Callable[..., Any]]] = [
            (_files, "replace", _files.replace),
            (_parse, "read", _parse.read),
            (_trust, "load_verifier", lambda: None),
            (_trust, "run_verifier", lambda _: answer),
        ]
        with ExitStack() as stack:
            for owner, name, function in slow:
                stack.enter_context(mock.patch.object(owner, name, noted(name, function)))
            service = await self.open(policy=b"{}", auth=Token(noted("token", lambda: "secret")))
            content: Any = iter(noted("content", BytesIO(b"a").read), b"")
            await service.write("/app/write", content=content, claims=b"a")
        self.assertEqual(len(threads), len(slow) + 2)
        self.assertEqual([name for name in threads if threading.get_ident() in threads[name]], [])

    async def test_an_async_token(self) -> None:
        async def token() -> str:
            await asyncio.sleep(0)
            return "secret"

        service = await self.open(auth=Token(token))
        await service.read("/app/read")
        self.assertEqual(self.liar.requests[-1].headers["authorization"], "Bearer secret")
        self.assertRaisesRegex(TypeError, "connect_async", self.connect(auth=Token(token)).read, "/app/read")

    async def test_tls_reaches_only_nodes(self) -> None:
        service, other = await self.open(), self.another()
        earlier = Identity(self.liar.identity)  # as after a recovery
        for node, chain in (Identity(ca=False), b""), (earlier, b""), (Identity(earlier, ca=False), earlier.pem):
            other.present(node, chain)
            self.liar.lies["/app/read"] = first(says(Response(307, b"", {"location": other.url + "/app/read"})))
            await service.read("/app/read")
        self.assertEqual(other.requests, [])
        self.liar.present(Identity(self.liar.identity, ca=False, address="127.0.0.2"))
        with self.assertRaises(IdentityError):
            await self.open()
