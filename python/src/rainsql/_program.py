"""The rainsql binary that is bundled in the wheel."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path


def program() -> str:
    """Return the path of the binary."""
    name = "rainsql.exe" if sys.platform == "win32" else "rainsql"
    return os.environ.get("RAINSQL_PROGRAM") or str(Path(__file__).parent / "bin" / name)


def main() -> None:
    """Replace this process with the binary. This implements the rainsql command."""
    path = program()
    if sys.platform == "win32":
        sys.exit(subprocess.run([path, *sys.argv[1:]], check=False).returncode)
    os.execv(path, [path, *sys.argv[1:]])
