"""The client in forked children, in process pools, and with a state file that others use too."""

import base64
import copy
import multiprocessing
import os
import pickle
import ssl
import threading
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from dataclasses import replace
from functools import partial
from hashlib import sha256
from typing import Any
from unittest import mock

from liar import Response, refusal
from test_service import Case, first, says
from test_vectors import cases

import synod_client
from synod_client import Fork, HistoryError, RequestError, State, StateError, _files, _parse, _trust, _verifier
from synod_client._blocking import complete

PATIENCE_SECONDS = 60


class Processes(Case):
    def in_children(self, *tasks: Callable[[], object]) -> None:
        """Runs each task in a forked child, all at once. None may fail or hang."""
        context = multiprocessing.get_context("fork")
        started = context.Barrier(len(tasks))

        def run(task: Callable[[], object]) -> None:
            started.wait()  # else the mock service, which is in the parent, could be inside OpenSSL at the next fork
            task()

        children = [context.Process(target=run, args=(task,)) for task in tasks]
        for child in children:
            child.start()
            self.addCleanup(child.kill)
        for child in children:
            child.join(PATIENCE_SECONDS)
            self.assertEqual(child.exitcode, 0)

    def test_each_child_has_its_own_connection_and_receipts(self) -> None:
        service = self.connect()
        parent = self.liar.requests[-1].port

        def work() -> None:
            with service:
                for number in range(5):
                    body = f"{os.getpid()} {number}".encode()
                    service.write("/app/write", content=body, claims=body)

        self.in_children(work, work, work, work)
        ports = [request.port for request in self.liar.seen("/app/write")]
        self.assertEqual((len(self.liar.keys), len(ports), parent in ports), (20, 20, False))
        saved = State.parse(self.file.read_bytes()).root
        self.assertEqual(saved and saved.size, 45)
        # The children have closed the client, and the parent's connection still works.
        service.write("/app/write")
        self.assertEqual(self.liar.requests[-1].port, parent)

    def test_locks_that_are_held_at_the_fork(self) -> None:
        service = self.connect()
        session = service._client.session
        self.assertTrue(complete(session._checking.acquire(1)))
        with session.history._lock.get(), session.history._file_lock.get():
            self.in_children(lambda: service.write("/app/write"))

    def test_a_fork_waits_for_openssl(self) -> None:
        service, inside, forking = self.connect(), threading.Event(), threading.Event()
        library_lock, send = threading.Lock(), ssl.SSLSocket.send
        os.register_at_fork(before=forking.set)  # runs before the client's hooks

        def locking_send(socket: ssl.SSLSocket, data: bytes) -> int:
            if not socket.server_side:
                with library_lock:
                    inside.set()
                    forking.wait(PATIENCE_SECONDS)
            return send(socket, data)

        with mock.patch.object(ssl.SSLSocket, "send", locking_send), ThreadPoolExecutor(1) as pool:
            writing = pool.submit(service.write, "/app/write")
            inside.wait(PATIENCE_SECONDS)
            self.in_children(lambda: self.assertFalse(library_lock.locked()))
            self.assertTrue(writing.result().wrote)

    def test_a_fork_does_not_wait_for_a_node(self) -> None:
        service, arrived, forked = self.connect(), threading.Event(), threading.Event()

        def late(_: object, honest: Callable[[], Response]) -> Response:
            arrived.set()
            forked.wait(PATIENCE_SECONDS)
            return honest()

        self.liar.lies["/app/write"] = late
        with ThreadPoolExecutor(1) as pool:
            writing = pool.submit(service.write, "/app/write")
            arrived.wait(PATIENCE_SECONDS)
            self.in_children(service.close)
            forked.set()
            self.assertFalse(writing.result().replayed)

    def test_the_verifier_runs_in_a_child_of_a_process_that_is_running_it(self) -> None:
        question = next(case["input"] for case in cases("internal/trust/testdata/vectors.json") if case["verdict"] == "ok")
        answer, running = _verifier.run(question), threading.Event()
        thread = threading.Thread(target=_verifier.run, args=(question,))
        loaded = _verifier._load()

        def load() -> object:
            running.set()
            return loaded

        with mock.patch.object(_verifier, "_load", load):
            thread.start()
            running.wait()
        self.in_children(lambda: self.assertEqual(_verifier.run(question), answer))
        thread.join()

    def test_a_child_resumes_a_feed_on_its_own_connection(self) -> None:
        feeds = [b"id: 2.2\ndata: 2\n\nid: 2.3\ndata: parent\n\n", b"id: 2.3\ndata: child\n\n"]
        self.liar.lies["/app/feed"] = first(*(says(Response(200, text, {"content-type": "text/event-stream"})) for text in feeds))
        events = self.connect().follow("/app/feed", "2.1")
        next(events)
        self.in_children(lambda: self.assertEqual(next(events).data, b"child"), events.close)
        self.assertEqual(next(events).data, b"parent")
        self.assertEqual([request.headers["last-event-id"] for request in self.liar.seen("/app/feed")], ["2.1", "2.2"])

    def test_pools_take_a_client_and_return_results_and_errors(self) -> None:
        service = self.connect()
        for method in "fork", "spawn", "forkserver":
            with self.subTest(method), multiprocessing.get_context(method).Pool(2) as pool:
                results = pool.map_async(partial(service.write, "/app/write"), range(4)).get(PATIENCE_SECONDS)
                digests = [result.receipt and result.receipt.claims_digest for result in results]
                self.assertEqual(digests, [sha256(b"%d" % number).digest() for number in range(4)])
                self.fails(RequestError, "ResourceNotFound", pool.apply_async(service.write, ["/app/other"]).get, PATIENCE_SECONDS)
        with ProcessPoolExecutor(1) as executor:
            self.fails(RequestError, "ResourceNotFound", executor.submit(service.write, "/app/other").result)
            self.assertTrue(executor.submit(service.write, "/app/write").result().wrote)

    def test_copies_have_all_fields(self) -> None:
        service = self.connect()
        root, result = service.sync(), service.write("/app/write")
        errors: list[synod_client.Error] = [RequestError(result), HistoryError("why", "fork", root, root, Fork(root, root, ()))]
        for name in synod_client.__all__:
            if name.endswith("Error") and name not in ("RequestError", "HistoryError"):
                errors.append(getattr(synod_client, name)("why", "kind"))
        ways: list[Callable[[Any], Any]] = [copy.copy, copy.deepcopy, lambda value: pickle.loads(pickle.dumps(value))]
        for duplicate in ways:
            for value in result, service.state, synod_client.Event(root.transaction_id, b"1"):
                self.assertEqual(duplicate(value), value)
            for error in errors:
                error.idempotency_key, error.first_size = "key", 5
                got = duplicate(error)
                self.assertEqual((type(got), str(got), vars(got)), (type(error), str(error), vars(error)))


def members_at(size: int) -> str:
    content = base64.b64encode(b'{"at": %d, "members": ["a"]}' % size).decode()
    return f"-----BEGIN SYNOD MEMBERS-----\n{content}\n-----END SYNOD MEMBERS-----\n"


class SharedStateFiles(Case):
    def test_an_older_root_does_not_replace_a_newer_one(self) -> None:
        slow, fast = self.connect(), self.connect()
        early, late = fast.write("/app/write"), fast.write("/app/write")
        slow.receipt(str(early.transaction_id))
        self.assertEqual(State.parse(self.file.read_bytes()).root, late.receipt and late.receipt.root)

    def test_the_loss_of_what_only_another_client_saw(self) -> None:
        for grown, kind in (0, "rollback"), (1, "rollback"), (2, "fork"), (9, "fork"):
            with self.subTest(grown=grown):
                self.liar, self.file = self.another(), self.directory / f"{grown}"
                idle = self.connect()
                self.liar.grow(2)
                self.connect()
                before = self.file.read_bytes()
                del self.liar.entries[5:]
                self.liar.grow(grown)
                self.fails(HistoryError, kind, idle.sync)
                self.assertEqual(self.file.read_bytes(), before)

    def test_another_services_state_is_not_replaced(self) -> None:
        service, other = self.connect(), self.another()
        self.file.unlink()
        state = self.connect(other.url, service_certificate=other.identity.pem).state
        self.fails(StateError, "state", service.sync)
        self.assertEqual(State.parse(self.file.read_bytes()), state)

    def test_hardware_that_another_client_saw_stays_in_the_file(self) -> None:
        service = self.connect()
        self.file.write_text(replace(service.state, hardware=True).to_json())
        service.write("/app/write")
        self.assertEqual(State.parse(self.file.read_bytes()), replace(service.state, hardware=True))

    def test_the_newest_members_stay_in_the_file(self) -> None:
        self.file.write_text(replace(self.connect().state, members=members_at(3)).to_json())
        service = self.connect()  # a pin needs no members, but may share the file with a trust file
        for saved, want in (2, 3), (4, 4):
            self.file.write_text(replace(service.state, members=members_at(saved)).to_json())
            service.write("/app/write")
            self.assertEqual(State.parse(self.file.read_bytes()).members, members_at(want))

    def test_members_stay_in_a_state_that_the_caller_has_built(self) -> None:
        known = self.connect().state
        built = replace(known, service_certificate=known.service_certificate + members_at(3))  # as the JSON has them
        self.assertEqual(self.connect(state=built).state.members, members_at(3))

    def test_members_go_from_the_verifier_to_the_file_and_back(self) -> None:
        certificate = self.liar.identity.pem.decode()
        trusted = {"service_certificate": certificate, "members": members_at(3)}
        with mock.patch.object(_verifier, "load"), mock.patch.object(_trust, "run_verifier", return_value={"trusted": trusted}) as verifier:
            self.connect(policy=b"{}")
            self.connect(policy=b"{}")
        state = verifier.call_args.args[0]["state"]
        self.assertEqual(state["service_certificate"], certificate + members_at(3))
        self.assertEqual(set(state), {"version", "service_certificate", "previous", "hardware", "root"})  # 0.6.0 refuses others

    def test_an_optional_request_is_not_repeated(self) -> None:
        self.liar.lies["/node/watch"] = lambda *_: refusal(503, "ServiceUnavailable")
        answers = [{"need": ["/node/watch?optional=true"]}, {"trusted": {"service_certificate": self.liar.identity.pem.decode()}}]
        with mock.patch.object(_verifier, "load"), mock.patch.object(_trust, "run_verifier", side_effect=answers):
            self.connect(policy=b"{}")
        self.assertEqual(len(self.liar.seen("/node/watch")), 1)

    def test_an_unreadable_file_is_replaced_only_if_it_is_unchanged(self) -> None:
        one, two = self.connect(), self.connect()
        with mock.patch.object(_parse, "read", side_effect=PermissionError()):
            one.write("/app/write")
            self.fails(StateError, "state", two.sync)

    def test_a_lock_that_is_not_released(self) -> None:
        service = self.connect()
        self.liar.grow(1)
        with _files.locked(self.file), mock.patch.object(_files, "_LOCK_SECONDS", 0.05):
            self.fails(StateError, "state", service.sync)
        self.assertEqual(service.sync(), State.parse(self.file.read_bytes()).root)

    def test_the_file_and_then_its_directory_are_synced(self) -> None:
        service = self.connect()
        synced: list[int] = []
        with mock.patch.object(os, "fsync", lambda descriptor: synced.append(os.fstat(descriptor).st_ino)):
            service.write("/app/write")
        self.assertEqual(synced, [self.file.stat().st_ino, self.file.parent.stat().st_ino])
