"""Gives each test its own working directory and file store."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

import rainsql


@pytest.fixture(autouse=True)
def isolate(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "data"))
    monkeypatch.delenv("RAINSQL_CONNECT", raising=False)


@pytest.fixture
def con() -> Iterator[rainsql.Connection]:
    with rainsql.connect() as connection:
        yield connection
