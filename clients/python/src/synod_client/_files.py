"""Writes whole files."""

import os
import tempfile
from pathlib import Path


def replace(file: Path, content: bytes) -> None:
    """Writes a file that only its owner can read. Nobody sees half of it, even after a crash."""
    descriptor, temporary = tempfile.mkstemp(dir=file.parent, prefix=f".{file.name}.")
    try:
        with open(descriptor, "wb") as opened:
            opened.write(content)
            opened.flush()
            os.fsync(descriptor)
        os.replace(temporary, file)
    except BaseException:
        Path(temporary).unlink(missing_ok=True)
        raise
