"""Concurrent writes, which share a request for their proofs, against a service that lies."""

import asyncio
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

from liar import Request, Response
from test_service import Case, Honest

import synod_client
from synod_client import HistoryError
from synod_client._proof_queue import ProofQueue

WRITES = 6


class Threads(Case):
    def write_all(self) -> Sequence[object]:
        service = self.connect(state=None)
        with ThreadPoolExecutor(WRITES) as pool:
            futures = [pool.submit(service.write, "/app/write") for _ in range(WRITES)]
        return [future.exception() or future.result() for future in futures]

    def together(self, serve: Callable[[int, Honest], Response], proofs: Callable[[Request, Honest], Response]) -> Sequence[object]:
        """Holds the first request for a proof until all writes wait, so that the others share the next one."""
        self.liar, arrived, add = self.another(), threading.Condition(), ProofQueue.add
        roots: list[object] = []
        sent = threading.Barrier(WRITES, timeout=60)  # a new connection syncs, which would move the root

        def count(queue: ProofQueue, root: Any) -> None:
            add(queue, root)
            with arrived:
                roots.append(root)
                arrived.notify_all()

        def write(_: Request, honest: Honest) -> Response:
            self.liar.lock.release()
            sent.wait()
            self.liar.lock.acquire()
            response = serve(len(self.liar.keys), honest)
            response.headers.pop("x-synod-consistency-proof", None)
            return response

        def held(request: Request, honest: Honest) -> Response:
            self.liar.lock.release()
            with arrived:
                arrived.wait_for(lambda: len(roots) >= WRITES, 60)
            self.liar.lock.acquire()
            return proofs(request, honest)

        self.liar.lies |= {"/app/write": write, "/node/consistency": held}
        with mock.patch.object(ProofQueue, "add", count):
            return self.write_all()

    def test_writes_share_a_request(self) -> None:
        results = self.together(lambda _, honest: honest(), lambda _, honest: honest())
        self.assertEqual({type(result) for result in results}, {synod_client.Result})
        self.assertLessEqual(len(self.liar.seen("/node/consistency")), 2)

    def test_a_node_of_release_0_4_0(self) -> None:
        results = self.together(lambda _, honest: honest(), lambda _, honest: Response(200, {"proof": honest().body["proof"]}))
        self.assertEqual({type(result) for result in results}, {synod_client.Result})

    def test_a_write_on_a_branch_is_not_verified(self) -> None:
        for odd in 0, 2, WRITES - 2:

            def serve(number: int, honest: Honest, odd: int = odd) -> Response:
                entries = list(self.liar.entries)
                response = honest()
                if number == odd:
                    self.liar.entries, response.body = entries, b"branch"
                return response

            with self.subTest(odd=odd):
                results = self.together(serve, lambda _, honest: honest())
                verified = {result.body == b"branch" for result in results if isinstance(result, synod_client.Result)}
                errors = [result for result in results if not isinstance(result, synod_client.Result)]
                self.assertLess(len(verified), 2, "writes of both branches are verified")
                self.assertEqual({type(error) for error in errors}, {HistoryError})


class Tasks(Threads):
    def write_all(self) -> Sequence[object]:
        async def run() -> Sequence[object]:
            async with synod_client.connect_async(self.liar.url, service_certificate=self.liar.identity.pem) as service:
                return await asyncio.gather(*(service.write("/app/write") for _ in range(WRITES)), return_exceptions=True)

        return asyncio.run(run())


class Replays(Case):
    def test_a_proven_root_hides_no_rollback(self) -> None:
        service = self.connect()
        service.write("/app/write", idempotency_key="once")
        size = len(self.liar.entries)
        service.write("/app/write")
        del self.liar.entries[size:]
        self.fails(HistoryError, "rollback", service.write, "/app/write", idempotency_key="once")
