"""A state file that other processes may change too."""

from pathlib import Path
from typing import NamedTuple

from . import _files, _parse
from .errors import StateError
from .state import State

_Version = tuple[int, int, int]


class _Seen(NamedTuple):
    version: _Version
    content: bytes
    state: State


class StateFile:
    def __init__(self, path: Path) -> None:
        self.path = path
        self._last: _Seen | None = None

    def read(self) -> State | None:
        """Returns None only if there is no such file."""
        try:
            return self._read()
        except FileNotFoundError:
            return None
        except (OSError, ValueError, StateError) as error:
            raise StateError(f"{self.path}: {error}. Restore the file: without it, a rollback goes unnoticed", "state") from None

    def _read(self) -> State:
        last, version = self._last, self._version()
        try:
            content = _parse.read(self.path)
        except PermissionError:
            # A server's workers may run as another user than their parent, whose file they can replace but not read.
            if last and last.version == version:
                return last.state
            raise
        state = last.state if last and last.content == content else State.parse(content)  # parsing verifies a signature
        self._last = _Seen(version, content, state)
        return state

    def swap(self, old: State | None, new: State) -> bool:
        """Saves `new` if the file still has `old`, and reports whether it did."""
        try:
            with _files.locked(self.path):
                if self.read() != old:
                    return False
                content = new.to_json().encode() + b"\n"
                _files.replace(self.path, content)
                self._last = _Seen(self._version(), content, new)
                return True
        except OSError as error:
            raise StateError(f"the state cannot be saved in {self.path}: {error}", "state") from None

    def _version(self) -> _Version:
        status = self.path.stat()
        return status.st_ino, status.st_mtime_ns, status.st_size
