"""Keeps apart what processes must not share.

A forked child inherits its parent's sockets, and would read responses that are meant for the parent or a sibling.
It also inherits locks that other threads held at that moment, and nothing would ever release them.
"""

import os
import threading
from collections.abc import Callable
from typing import Any

_forks = 0


def current() -> tuple[int, int]:
    """Identifies this process. An ancestor's process ID can be used again, and a server in C can fork without Python's hooks."""
    return os.getpid(), _forks


class PerProcess[T]:
    """A value that each process makes for itself, at its first use."""

    def __init__(self, make: Callable[[], T]) -> None:
        self._make = make
        # Inherited values stay here untouched: closing one could wait for its lock for ever.
        self._values: dict[tuple[int, int], T] = {}

    def get(self) -> T:
        process = current()
        if process not in self._values:
            self._values.setdefault(process, self._make())  # if threads race, the first value counts
        return self._values[process]

    def __reduce__(self) -> tuple[Any, ...]:
        return PerProcess, (self._make,)


def new_lock() -> threading.Lock:
    """Is threading.Lock as a function that pickle can name in every version of Python."""
    return threading.Lock()


# These libraries have locks of their own, which a child cannot replace. A thread holds ours during each call, and a fork waits for them.
in_wasmtime = PerProcess(threading.RLock)
in_openssl = PerProcess(threading.RLock)


def _hold_during_forks(lock: PerProcess[threading.RLock]) -> None:
    os.register_at_fork(before=lambda: lock.get().acquire(), after_in_parent=lambda: lock.get().release())


def _count_fork() -> None:
    global _forks
    _forks += 1


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_count_fork)
    _hold_during_forks(in_openssl)
    _hold_during_forks(in_wasmtime)  # is taken first, so that requests go on while a fork waits for the verifier
