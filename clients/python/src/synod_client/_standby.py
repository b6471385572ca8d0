"""Starts the threads that watch a blocking request only when they may have work.

Nearly all requests end long before that, and a thread costs more CPU time than the check of a receipt.
So whoever blocks during a request must either wake after `seconds_free`, or call `start_all` first.
"""

import math
import threading
import time
from contextlib import suppress


class Standby(threading.Thread):
    """A thread whose work begins after `seconds`. It is on standby during a `with` block."""

    def __init__(self, seconds: float) -> None:
        super().__init__(daemon=True)
        self._due = time.monotonic() + seconds

    def left(self) -> float:
        return max(self._due - time.monotonic(), 0)

    def __enter__(self) -> None:
        _own.waiting.add(self)

    def __exit__(self, *exception: object) -> None:
        _own.waiting.discard(self)


class Wakes:
    """Marks a socket that never blocks for longer than `seconds_free`."""


class _Own(threading.local):
    def __init__(self) -> None:
        self.waiting: set[Standby] = set()


_own = _Own()


def start_all() -> None:
    """Starts the threads that watch the requests of the calling thread."""
    while _own.waiting:
        with suppress(RuntimeError):  # no thread can start while Python exits
            _own.waiting.pop().start()


def seconds_free() -> float:
    """Starts the threads if one is due. Returns how long the caller may block before it asks again."""
    seconds = min((thread.left() for thread in _own.waiting), default=math.inf)
    if seconds:
        return seconds
    start_all()
    return math.inf
