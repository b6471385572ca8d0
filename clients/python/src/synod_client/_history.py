"""Keeps the newest signed root, and refuses each root that is not consistent with it."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import NoReturn

from . import _parse
from ._attempt import Deadline, Refused, Unavailable
from ._process import PerProcess, new_lock
from ._proof_queue import ProofQueue
from ._runtime import Runtime
from ._state_file import StateFile
from .errors import ConnectError, HistoryError, ReceiptError, StateError
from .result import Result
from .roots import Fork, SignedRoot, parse_proof, verify_consistency
from .state import State, _seen_at

#: Gets a path, with headers, from one verified node.
Get = Callable[[str, Mapping[str, str]], Awaitable[Result]]

LINEARIZABLE = {"x-synod-consistency": "linearizable"}
_ALSO_MAX = 64  # further sizes in one request for proofs


class History:
    def __init__(self, runtime: Runtime, state: State | None, file: StateFile | None) -> None:
        self._lock = PerProcess(new_lock)  # for changes of the state; never held while waiting
        self._file_lock = PerProcess(new_lock)  # is held while the disk works, so an event loop must not take it
        self._runtime = runtime
        self._file = file
        self._covered = state  # a content of the file that our state is known to extend
        self._failure: HistoryError | None = None
        self._turn = runtime.semaphore(1)
        self._queue = PerProcess(ProofQueue)
        self.state = state

    @property
    def root(self) -> SignedRoot | None:
        return self.state.root if self.state else None

    @property
    def size(self) -> int:
        root = self.root
        return root.size if root else 0

    def refuse_if_failed(self) -> None:
        if failure := self._failure:
            raise HistoryError(str(failure), failure.kind, failure.known, failure.seen, failure.fork)

    async def sync(self, get: Get, identity: State, adopt: bool = False, floor: SignedRoot | None = None) -> SignedRoot:
        """Asks a node for its newest root. If that extends ours, it enters the state, and with `adopt` the identity too."""
        known = self.root
        if floor and floor.size > (known.size if known else 0):
            known = floor
        seen, proof = await self._at_least(get, known, identity)
        if floor:
            # The trust check had a connection of its own, so the host can lead this one to another copy of the service.
            await self._compare(get, floor, seen, proof if known is floor else None, of_receipt=False)
        await self._accept(get, seen, known.size if known else 0, proof, identity if adopt else None)
        await self._save(get)
        return seen

    async def _at_least(self, get: Get, known: SignedRoot | None, identity: State) -> tuple[SignedRoot, Sequence[bytes] | None]:
        """Returns a node's newest root, which must not be older than `known`, and the proof that came with it."""
        since = known.size if known else 0
        seen, proof = await _newest(get, since, identity, {})
        if known and seen.size < known.size:  # the node may only lag
            seen, proof = await _newest(get, since, identity, LINEARIZABLE)
            if seen.size < known.size:
                self._fail("rollback", f"it ends at {seen.transaction_id}, but had reached {known.transaction_id}", known, seen)
        return seen, proof

    async def add(self, get: Get, deadline: Deadline, seen: SignedRoot, since: int, proof: Sequence[bytes] | None) -> None:
        """Takes the verified root of a receipt. `proof` connects it with the size `since`.

        The call whose turn it is proves the roots of all that wait. A root that this leaves unproven gets a proof
        of its own, so its call meets any fork itself.
        """
        queue = self._queue.get()
        is_new = seen.size > (since or self.size)  # only the node's own proof for an old root shows that it still has ours
        if is_new and not queue.is_proven(seen):
            queue.add(seen)
            await self._take_turn(get, deadline, seen, since, proof)
        self.refuse_if_failed()
        if not (is_new and queue.is_proven(seen) and self.state and self.state.fingerprint == seen.signer):
            await self._accept(get, seen, since, proof, None, of_receipt=True)
        await self._save(get)

    async def _take_turn(self, get: Get, deadline: Deadline, seen: SignedRoot, since: int, proof: Sequence[bytes] | None) -> None:
        """Waits for the calls before this one. Unless one of them has taken its root, it proves that and others."""
        acquired = await self._turn.acquire(deadline.left())
        if not acquired:
            raise Unavailable("another call is still checking the history", routine=True)
        try:
            self.refuse_if_failed()
            needs_no_request = proof and since == self.size
            roots = self._queue.get().take(seen, 1 if needs_no_request else _ALSO_MAX)
            if len(roots) > 1:
                await self._prove_all(get, roots)
            elif roots:
                await self._accept(get, seen, since, proof, None, of_receipt=True)
                self._queue.get().set_proven(seen)
        finally:
            self._turn.release()

    async def _prove_all(self, get: Get, roots: Sequence[SignedRoot]) -> None:
        """Asks for the proofs from our root and from all others to the largest one."""
        known = self.root
        assert known is not None  # a sync comes first
        largest = max(known, *roots, key=lambda root: root.size)
        proofs = await _fetch_proofs(get, [root.size for root in (known, *roots) if root.size < largest.size], largest.size)
        if largest is not known:
            await self._accept(get, largest, known.size, proofs.get(known.size), None, of_receipt=True)
        for root in roots:
            with suppress(ReceiptError):
                verify_consistency(root, largest, proofs.get(root.size, ()))
                self._queue.get().set_proven(root)

    async def _accept(
        self, get: Get, seen: SignedRoot, since: int, proof: Sequence[bytes] | None, identity: State | None, of_receipt: bool = False
    ) -> None:
        while True:
            known = self.root
            if known:
                await self._compare(get, known, seen, proof if since == known.size else None, of_receipt)
            with self._lock.get():
                self.refuse_if_failed()
                # Whatever extends `known` also extends an older root. A newer one must be compared again.
                newer = known is None or seen.size > known.size or (seen.size == known.size and seen.signer != known.signer)
                if newer and self.root is not known:
                    continue
                base = identity or self.state
                assert base is not None  # a sync comes first
                root = seen if newer else self.root
                assert root is not None
                if {seen.signer, root.signer} != {base.fingerprint}:
                    raise Unavailable("the service's identity has changed during the request")
                self.state = replace(base, root=root)
                return

    async def _save(self, get: Get) -> None:
        """Brings the file up to date. What another process has saved is replaced only by a root that provably extends it."""
        while self._file:
            stored = await self._runtime.offload(self._replace_if_covered, self._file)
            if stored is None:
                return
            state = self.state
            assert state is not None  # a root was accepted
            _require_same_service(state, stored, self._file)
            if not await self._extends(get, state, stored):
                return
            self._covered = stored

    def _replace_if_covered(self, file: StateFile) -> State | None:
        """Saves our state, or else returns what another process has saved, which must first be compared with it."""
        with self._file_lock.get():
            while True:
                self.refuse_if_failed()
                covered = self._covered  # before the state, which then extends it even if another call moves both on
                state, stored = self.state, file.read()
                assert state is not None  # a root was accepted
                if stored not in (None, state, covered):
                    return stored
                if stored and stored.hardware:
                    state = replace(state, hardware=True)
                if stored and _seen_at(stored.members) > _seen_at(state.members):
                    state = replace(state, members=stored.members)
                if stored == state or file.swap(stored, state):
                    self._covered = state
                    return None

    async def _extends(self, get: Get, state: State, stored: State) -> bool:
        """Checks that our root is consistent with another process's, and reports whether ours is at least as new."""
        ours, theirs = state.root, stored.root
        assert ours is not None and theirs is not None
        if theirs.size > ours.size:
            await self._at_least(get, theirs, state)  # after a rollback, the node would only say that it has no proof yet
        await self._compare(get, theirs, ours, None, of_receipt=False)
        return ours.size >= theirs.size

    async def _compare(self, get: Get, known: SignedRoot, seen: SignedRoot, proof: Sequence[bytes] | None, of_receipt: bool) -> None:
        if not proof or known.size == seen.size:
            proof = await fetch_proof(get, known, seen)
        try:
            verify_consistency(known, seen, proof)
        except ReceiptError as error:
            if error.kind == "bad_proof":
                if of_receipt and self.state:
                    # A node on another branch has no proof for our root, but its newest root shows the fork.
                    await self.sync(get, self.state)
                self._fail("bad_proof", str(error), known, seen)
            if known.signer != seen.signer:
                self._fail("rollback", f"a recovery has lost transactions before {known.transaction_id}", known, seen)
            older, newer = (known, seen) if known.size <= seen.size else (seen, known)
            self._fail("fork", str(error), known, seen, Fork(older, newer, tuple(proof)))

    def _fail(self, kind: str, why: str, known: SignedRoot, seen: SignedRoot, fork: Fork | None = None) -> NoReturn:
        message = f"the service's history is not the known one ({kind}): {why}. Keep the state, and tell the service's members"
        with self._lock.get():
            self._failure = self._failure or HistoryError(message, kind, known, seen, fork)
        raise HistoryError(message, kind, known, seen, fork) from None


def _require_same_service(state: State, stored: State, file: StateFile) -> None:
    if stored.fingerprint in (state.fingerprint, *state.previous):
        return
    if state.fingerprint in stored.previous:
        raise Unavailable("another process has followed a recovery, but this node has the earlier identity")
    raise StateError(f"{file.path} now belongs to the service {stored.fingerprint}, not {state.fingerprint}: use another file", "state")


async def _newest(get: Get, since: int, identity: State, headers: Mapping[str, str]) -> tuple[SignedRoot, Sequence[bytes] | None]:
    result = await get(f"/node/root?since={since}" if since else "/node/root", headers)
    if result.status == 404:
        raise ConnectError(
            "the service has no /node/root, so its history cannot be verified: it is CCF, or its release of Synod is too old", "unsupported"
        )
    if result.status != 200:
        raise Refused(result)
    with _parse.malformed("the response of /node/root"):
        found = _parse.document(result.body)
    root = SignedRoot.from_dict(found.get("root"))
    root.verify(identity.service_certificate)
    return root, parse_proof(found["proof"]) if "proof" in found else None


async def fetch_proof(get: Get, a: SignedRoot, b: SignedRoot) -> Sequence[bytes]:
    """Returns a node's consistency proof. One that cannot be read is empty, and so fails like any other false proof."""
    if a.size == b.size:
        return ()
    older, newer = sorted((a.size, b.size))
    proofs = await _fetch_proofs(get, [older], newer)
    return proofs.get(older, ())


async def _fetch_proofs(get: Get, sizes: Sequence[int], to: int) -> dict[int, Sequence[bytes]]:
    """Returns the proofs from several sizes to a larger one, as far as they can be read."""
    proofs: dict[int, Sequence[bytes]] = {}
    if not sizes:
        return proofs
    also = ",".join(map(str, sizes[1:]))
    result = await get(f"/node/consistency?from={sizes[0]}&to={to}" + (f"&also={also}" if also else ""), {})
    if result.status != 200:
        raise Refused(result)
    with suppress(ValueError, ReceiptError):
        found = _parse.document(result.body)
        proofs[sizes[0]] = parse_proof(found.get("proof"))
        for size, proof in zip(sizes[1:], _parse.optional(found, "also", list) or ()):
            proofs[size] = parse_proof(proof)
    return proofs
