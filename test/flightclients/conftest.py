"""A server for all tests: the program that RAINSQL names, over the files of a folder."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest


@dataclass
class Server:
    """A server that runs."""

    uri: str
    folder: Path
    pid: int


@contextmanager
def serve(folder: Path) -> Iterator[Server]:
    """Run `rainsql serve` on a free port, over the files of a folder."""
    command = [os.environ["RAINSQL"], "serve", "--listen", "127.0.0.1:0", "--data", str(folder / "store")]
    with subprocess.Popen(command, cwd=folder, stderr=subprocess.PIPE, text=True) as process:
        assert process.stderr is not None
        begun = process.stderr.readline()
        found = re.search(r"http://([^/]+)", begun)
        assert found, begun
        yield Server("grpc://" + found[1], folder, process.pid)
        process.terminate()
        left = process.stderr.read()
    assert process.returncode == 0, left


@pytest.fixture(scope="session")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    """Run a server for all tests."""
    with serve(tmp_path_factory.mktemp("files")) as server:
        yield server
