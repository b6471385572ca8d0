"""Runs a WASI command that has only a standard input and output.

Wasmtime's own functions for files and timers wait for a pool of threads. A forked child does not have those threads,
and would wait for ever. So this module replaces those functions.
"""

import struct
from collections.abc import Callable, Iterator
from io import BytesIO

import wasmtime

_MEMORY_MAX = 1 << 30
_STDIN, _STDOUT = 0, 1
_SUCCESS, _BAD_DESCRIPTOR = 0, 8


class _Memory:
    """The memory of the command that has called."""

    def __init__(self, caller: wasmtime.Caller) -> None:
        memory = caller["memory"]
        assert isinstance(memory, wasmtime.Memory)
        self._caller, self._memory = caller, memory

    def read(self, address: int, size: int) -> bytearray:
        return self._memory.read(self._caller, address, address + size)

    def write(self, address: int, data: bytes) -> None:
        self._memory.write(self._caller, data, address)

    def write_count(self, address: int, count: int) -> None:
        self.write(address, struct.pack("<I", count))

    def buffers(self, address: int, count: int) -> Iterator[tuple[int, int]]:
        """Yields the address and the size of each buffer in an array of iovec."""
        return struct.iter_unpack("<II", self.read(address, 8 * count))


class _Streams:
    def __init__(self, stdin: bytes) -> None:
        self.stdin, self.stdout = BytesIO(stdin), BytesIO()

    def fd_read(self, caller: wasmtime.Caller, descriptor: int, buffers: int, count: int, result: int) -> int:
        if descriptor != _STDIN:
            return _BAD_DESCRIPTOR
        memory, start = _Memory(caller), self.stdin.tell()
        for address, size in memory.buffers(buffers, count):
            memory.write(address, self.stdin.read(size))
        memory.write_count(result, self.stdin.tell() - start)
        return _SUCCESS

    def fd_write(self, caller: wasmtime.Caller, descriptor: int, buffers: int, count: int, result: int) -> int:
        memory = _Memory(caller)
        data = b"".join(memory.read(address, size) for address, size in memory.buffers(buffers, count))
        if descriptor == _STDOUT:
            self.stdout.write(data)
        memory.write_count(result, len(data))
        return _SUCCESS


def _poll_oneoff(caller: wasmtime.Caller, subscriptions: int, events: int, count: int, result: int) -> int:
    """Reports no event. Go's scheduler then reads the clock, and asks again if it must."""
    _Memory(caller).write_count(result, 0)
    return _SUCCESS


def _no_such_file(*_: object) -> int:
    return _BAD_DESCRIPTOR


def run(engine: wasmtime.Engine, module: wasmtime.Module, name: str, stdin: bytes) -> bytes:
    """Returns the command's output. If it fails, this raises wasmtime.Trap or wasmtime.WasmtimeError."""
    streams = _Streams(stdin)
    own: dict[str, Callable[..., int]] = {"fd_read": streams.fd_read, "fd_write": streams.fd_write, "poll_oneoff": _poll_oneoff}
    with wasmtime.Store(engine) as store, wasmtime.Linker(engine) as linker:
        config = wasmtime.WasiConfig()
        config.argv = [name]
        store.set_wasi(config)
        store.set_limits(memory_size=_MEMORY_MAX)
        linker.define_wasi()
        linker.allow_shadowing = True
        for wanted in module.imports:
            if wanted.name and wanted.name.startswith(("fd_", "path_", "poll_")) and isinstance(wanted.type, wasmtime.FuncType):
                linker.define_func(wanted.module, wanted.name, wanted.type, own.get(wanted.name, _no_such_file), access_caller=True)
        start = linker.instantiate(store, module).exports(store)["_start"]
        assert isinstance(start, wasmtime.Func)
        try:
            start(store)
        except wasmtime.ExitTrap as end:
            if end.code:
                raise
    return streams.stdout.getvalue()
