"""Add the binary to the wheel. It is taken from RAINSQL_PROGRAM, or else compiled from this clone."""

from __future__ import annotations

import os
import platform
import subprocess
import sys
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

MACHINES = {"x86_64": "x86_64", "amd64": "x86_64", "aarch64": "aarch64", "arm64": "aarch64"}


def wheel_platform() -> str:
    """Return the wheel's platform tag. The Linux binary is static, so it works with any libc."""
    machine = MACHINES[platform.machine().lower()]
    if sys.platform == "linux":
        return f"manylinux2014_{machine}.musllinux_1_1_{machine}"
    if sys.platform == "darwin":
        return "macosx_12_0_arm64" if machine == "aarch64" else "macosx_12_0_x86_64"
    return "win_arm64" if machine == "aarch64" else "win_amd64"


class ProgramHook(BuildHookInterface[Any]):
    """Compiles the binary before the wheel is built."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Compile the binary and register it with hatchling."""
        name = "rainsql.exe" if sys.platform == "win32" else "rainsql"
        program = os.environ.get("RAINSQL_PROGRAM") or self.compile(name)
        build_data["force_include"][program] = f"rainsql/bin/{name}"
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-{wheel_platform()}"

    def compile(self, name: str) -> str:
        """Compile the binary from the enclosing clone."""
        clone, program = Path(self.root).parent, Path(self.root) / "build" / name
        if not (clone / "go.mod").exists():
            raise RuntimeError("rainsql must be built from a clone of its repository: pip install ./python")
        flags = ["-trimpath", "-ldflags", "-s -w", "-tags", "grpcnotrace"]
        command = ["go", "build", *flags, "-o", str(program), "./cmd/rainsql"]
        subprocess.run(command, cwd=clone, env=os.environ | {"CGO_ENABLED": "0"}, check=True)
        return str(program)
