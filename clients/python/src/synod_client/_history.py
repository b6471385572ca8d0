"""Keeps the newest signed root, and refuses each root that is not consistent with it."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import NoReturn

from . import _parse
from ._http import Unavailable, describe
from ._process import PerProcess, new_lock
from ._state_file import StateFile
from .errors import ConnectError, HistoryError, ReceiptError, StateError
from .result import Result
from .roots import Fork, SignedRoot, parse_proof, verify_consistency
from .state import State

#: Gets a path, with headers, from one verified node.
Get = Callable[[str, Mapping[str, str]], Result]

LINEARIZABLE = {"x-synod-consistency": "linearizable"}


class History:
    def __init__(self, state: State | None, file: StateFile | None) -> None:
        self._lock = PerProcess(new_lock)  # for changes of the state; never held during a request
        self._file = file
        self._covered = state  # a content of the file that our state is known to extend
        self._failure: HistoryError | None = None
        self.state = state

    @property
    def root(self) -> SignedRoot | None:
        return self.state.root if self.state else None

    def refuse_if_failed(self) -> None:
        if failure := self._failure:
            raise HistoryError(str(failure), failure.kind, failure.known, failure.seen, failure.fork)

    def sync(self, get: Get, identity: State, adopt: bool = False) -> SignedRoot:
        """Asks a node for its newest root. If that extends ours, it enters the state, and with `adopt` the identity too."""
        known = self.root
        seen, proof = self._at_least(get, known, identity)
        self._accept(get, seen, known.size if known else 0, proof, identity if adopt else None)
        self._save(get)
        return seen

    def _at_least(self, get: Get, known: SignedRoot | None, identity: State) -> tuple[SignedRoot, Sequence[bytes] | None]:
        """Returns a node's newest root, which must not be older than `known`, and the proof that came with it."""
        since = known.size if known else 0
        seen, proof = _newest(get, since, identity, {})
        if known and seen.size < known.size:  # the node may only lag
            seen, proof = _newest(get, since, identity, LINEARIZABLE)
            if seen.size < known.size:
                self._fail("rollback", f"it ends at {seen.transaction_id}, but had reached {known.transaction_id}", known, seen)
        return seen, proof

    def add(self, get: Get, seen: SignedRoot, since: int, proof: Sequence[bytes] | None) -> None:
        """Takes the verified root of a receipt. `proof` connects it with the size `since`."""
        self._accept(get, seen, since, proof, None, of_receipt=True)
        self._save(get)

    def _accept(
        self, get: Get, seen: SignedRoot, since: int, proof: Sequence[bytes] | None, identity: State | None, of_receipt: bool = False
    ) -> None:
        while True:
            known = self.root
            if known:
                if known.size == seen.size:
                    self._compare(get, known, seen, (), of_receipt)
                else:
                    self._compare(get, known, seen, proof if proof and since == known.size else _connect(get, known, seen), of_receipt)
            with self._lock.get():
                self.refuse_if_failed()
                # Whatever extends `known` also extends an older root. A newer one must be compared again.
                newer = known is None or seen.size > known.size
                if newer and self.root is not known:
                    continue
                base = identity or self.state
                assert base is not None  # a sync comes first
                if seen.signer != base.fingerprint:
                    raise Unavailable("the service's identity has changed during the request")
                self.state = replace(base, root=seen if newer else self.root)
                return

    def _save(self, get: Get) -> None:
        """Brings the file up to date. What another process has saved is replaced only by a root that provably extends it."""
        while self._file:
            with self._lock.get():
                self.refuse_if_failed()
                state, stored = self.state, self._file.read()
                assert state is not None  # a root was accepted
                if stored is None or stored in (state, self._covered):
                    if stored and stored.hardware:
                        state = replace(state, hardware=True)
                    if stored != state and not self._file.swap(stored, state):
                        continue
                    self._covered = state
                    return
            _require_same_service(state, stored, self._file)
            if not self._extends(get, state, stored):
                return
            self._covered = stored

    def _extends(self, get: Get, state: State, stored: State) -> bool:
        """Checks that our root is consistent with another process's, and reports whether ours is at least as new."""
        ours, theirs = state.root, stored.root
        assert ours is not None and theirs is not None
        if theirs.size > ours.size:
            self._at_least(get, theirs, state)  # after a rollback, the node would only say that it has no proof yet
        self._compare(get, theirs, ours, () if theirs.size == ours.size else _connect(get, theirs, ours), of_receipt=False)
        return ours.size >= theirs.size

    def _compare(self, get: Get, known: SignedRoot, seen: SignedRoot, proof: Sequence[bytes], of_receipt: bool) -> None:
        try:
            verify_consistency(known, seen, proof)
        except ReceiptError as error:
            if error.kind == "bad_proof":
                if of_receipt and self.state:
                    self.sync(get, self.state)  # a node on another branch has no proof for our root, but its newest root shows the fork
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


def _newest(get: Get, since: int, identity: State, headers: Mapping[str, str]) -> tuple[SignedRoot, Sequence[bytes] | None]:
    result = get(f"/node/root?since={since}" if since else "/node/root", headers)
    if result.status == 404:
        raise ConnectError(
            "the service has no /node/root, so its history cannot be verified: it is CCF, or Synod 0.2.0 or older", "unsupported"
        )
    if result.status != 200:
        raise Unavailable(f"/node/root: {describe(result)}")
    with _parse.malformed("the response of /node/root"):
        found = _parse.document(result.body)
    root = SignedRoot.from_dict(found.get("root"))
    root.verify(identity.service_certificate)
    return root, parse_proof(found["proof"]) if "proof" in found else None


def _connect(get: Get, a: SignedRoot, b: SignedRoot) -> Sequence[bytes]:
    result = get(f"/node/consistency?from={min(a.size, b.size)}&to={max(a.size, b.size)}", {})
    if result.status != 200:
        raise Unavailable(f"/node/consistency: {describe(result)}")
    with _parse.malformed("the response of /node/consistency"):
        return parse_proof(_parse.document(result.body).get("proof"))
