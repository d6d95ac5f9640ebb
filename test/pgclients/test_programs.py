"""psql, node-postgres and JDBC, where they are installed."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from conftest import Server

HERE = Path(__file__).parent
INSTALLED = Path(os.environ.get("PGCLIENTS", "."))  # where make clients has put what is not in Python


def run(*command: str | Path) -> str:
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, env={**os.environ, "TZ": "UTC"})
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.skipif(not shutil.which("psql"), reason="there is no psql")
def test_psql(server: Server) -> None:
    def psql(*args: str) -> str:
        return run("psql", "-X", "-v", "ON_ERROR_STOP=1", "-At", server.url, *args)

    assert psql("-c", "SELECT i2, words FROM every", "-c", "SELECT 1; SELECT 2") == '1|{a,"b c"}\n|\n1\n2\n'
    assert "big|table" in psql("-c", r"\d") and "words|text[]" in psql("-c", r"\d every")
    assert psql("-v", "FETCH_COUNT=1000", "-c", "SELECT id FROM big").count("\n") == 1_000_000
    assert psql("-c", r"\copy (SELECT id FROM big LIMIT 2) TO STDOUT csv header") == "id\n0\n1\n"


@pytest.mark.skipif(not (INSTALLED / "node_modules").exists(), reason="make clients has found no npm")
def test_node(server: Server) -> None:
    shutil.copy(HERE / "node_client.js", INSTALLED)
    assert run("node", INSTALLED / "node_client.js", server.url) == "ok\n"


@pytest.mark.skipif(not list(INSTALLED.glob("postgresql-*.jar")), reason="make clients has found no Maven")
def test_jdbc(server: Server) -> None:
    jar = next(INSTALLED.glob("postgresql-*.jar"))
    assert run("java", "-cp", jar, HERE / "JdbcClient.java", f"jdbc:{server.url.replace('me@', '')}?user=me") == "ok\n"
