"""Runs verifier.wasm, the one implementation of the check of identity and evidence."""

import json
import os
import platform
import threading
from concurrent.futures import Future
from contextlib import suppress
from functools import cache
from hashlib import sha256
from importlib import metadata, resources
from pathlib import Path
from typing import Any

import wasmtime

from . import _files, _wasi
from ._process import in_wasmtime
from .errors import EvidenceError


def _is_private(status: os.stat_result) -> bool:
    return status.st_uid == os.geteuid() and not status.st_mode & 0o022


def _cache_file(wasm: bytes) -> Path | None:
    """Returns the place for the compiled code, or None if others could write there."""
    if os.name != "posix":
        return None
    try:
        directory = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "synod-client")
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        if not directory.is_absolute() or not _is_private(directory.lstat()):
            return None
        return directory / sha256(wasm + f"{metadata.version('wasmtime')} {platform.machine()}".encode()).hexdigest()
    except (OSError, RuntimeError, metadata.PackageNotFoundError):
        return None


def compile_cached(engine: wasmtime.Engine, wasm: bytes) -> wasmtime.Module:
    """Compiles a module, which takes seconds, or loads it from the user's cache.

    Compiled code runs outside the sandbox, so the file must be the user's own, and undamaged.
    """
    file = _cache_file(wasm)
    if file is None:
        return wasmtime.Module(engine, wasm)
    with suppress(OSError, wasmtime.WasmtimeError), open(os.open(file, os.O_RDONLY | os.O_NOFOLLOW), "rb") as opened:
        if _is_private(os.fstat(opened.fileno())):
            checksum, code = opened.read(32), opened.read()
            if sha256(file.name.encode() + code).digest() == checksum:
                return wasmtime.Module.deserialize(engine, code)
    module = wasmtime.Module(engine, wasm)
    code = bytes(module.serialize())
    with suppress(OSError):
        _files.replace(file, sha256(file.name.encode() + code).digest() + code)
    return module


@cache
def _load() -> tuple[wasmtime.Engine, wasmtime.Module]:
    config = wasmtime.Config()
    config.cranelift_opt_level = "none"  # optimising takes longer than it saves
    engine = wasmtime.Engine(config)
    return engine, compile_cached(engine, (resources.files("synod_client") / "verifier.wasm").read_bytes())


def load() -> None:
    """Compiles the verifier now, if this process has not yet."""
    with in_wasmtime.get():
        _load()


def run(question: dict[str, Any]) -> dict[str, Any]:
    """Runs the verifier once. It gets no file, no network and no environment."""
    output: Future[bytes] = Future()

    def work() -> None:
        try:
            with in_wasmtime.get():
                output.set_result(_wasi.run(*_load(), "verifier", json.dumps(question).encode()))
        except Exception as error:  # noqa: BLE001 - the caller raises it
            output.set_exception(error)

    # The main thread would raise KeyboardInterrupt inside a callback of wasmtime, which cannot pass it on.
    worker = threading.Thread(target=work, name="synod-verifier")
    try:
        worker.start()
    except RuntimeError:  # no thread can start while Python exits
        work()
    else:
        worker.join()
    try:
        answer: dict[str, Any] = json.loads(output.result())
    except (wasmtime.Trap, wasmtime.WasmtimeError) as error:
        raise EvidenceError(f"the verifier has failed: {error}", "verifier") from None
    return answer
