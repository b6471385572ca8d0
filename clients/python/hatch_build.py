"""Builds verifier.wasm for an installation from the sources. A release's tag already has it."""

import shutil
import subprocess
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class VerifierHook(BuildHookInterface):  # type: ignore[type-arg]
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        package = Path(self.root)
        if (package / "src" / "synod_client" / "verifier.wasm").exists():
            return
        go = shutil.which("go")
        if go is None:
            raise RuntimeError("these sources have no verifier.wasm, and building it needs Go: install Go, or a release of synod-client")
        subprocess.run([go, "run", "./tools/client-wasm"], cwd=package.parent.parent, check=True)
