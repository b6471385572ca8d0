"""The roots of concurrent calls, which share one request for their consistency proofs."""

import threading

from .roots import SignedRoot

_PROVEN_MAX = 256


class ProofQueue:
    """All its roots have verified signatures."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._waiting: dict[SignedRoot, str] = {}  # with the signer, in the order of arrival
        self._proven: dict[SignedRoot, None] = {}  # oldest first. The known root extends these, and so will each later one

    def add(self, root: SignedRoot) -> None:
        signer = root.signer
        with self._lock:
            if root not in self._proven:
                self._waiting[root] = signer

    def take(self, own: SignedRoot, count: int) -> list[SignedRoot]:
        """Removes up to `count` roots of one signer, beginning with `own`. Returns none if `own` no longer waits."""
        with self._lock:
            signer = self._waiting.pop(own, None)
            if signer is None:
                return []
            # A call from before a recovery checks its root alone.
            roots = [own, *(root for root, other in self._waiting.items() if other == signer)]
            self._waiting = dict.fromkeys(roots[count:], signer)
            return roots[:count]

    def set_proven(self, root: SignedRoot) -> None:
        with self._lock:
            self._waiting.pop(root, None)
            self._proven[root] = None
            if len(self._proven) > _PROVEN_MAX:
                del self._proven[next(iter(self._proven))]

    def is_proven(self, root: SignedRoot) -> bool:
        with self._lock:
            return root in self._proven
