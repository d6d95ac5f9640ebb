"""Starts rainsql, with a table of every type and one of a million rows, and PostgreSQL for comparison."""

from __future__ import annotations

import os
import re
import secrets
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import psycopg
import pytest

TOKEN = secrets.token_hex(20)  # for clients that run as another user

TABLES = r"""
CREATE TABLE every AS
SELECT 1::int2 AS i2, 2::int4 AS i4, 3::int8 AS i8, true AS yes, 0.5::float4 AS f4, 0.25::float8 AS f8,
  1.50::numeric(10, 2) AS amount, 'a "b"' AS label, 'x\x00'::bytea AS raw, date '2026-01-31' AS day,
  timestamp '2026-01-31 10:00:00.5' AS clock, timestamptz '2026-01-31 10:00:00.5+00' AS moment,
  interval '1 day 02:00:00' AS span, '{"a": [1, null]}'::json AS doc, array[1, 2, NULL]::int8[] AS numbers,
  array['a', 'b c'] AS words
UNION ALL SELECT NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL;
CREATE TABLE big AS
SELECT value AS id, value * 1.25 AS price, 'note ' || value AS note,
  timestamptz '2026-01-01 00:00:00+00' + value * interval '1 minute' AS moment
FROM range(1000000)
"""


@dataclass
class Server:
    """The address of a server."""

    host: str
    port: int

    @property
    def url(self) -> str:
        return f"postgresql://me@{self.host}:{self.port}/rainsql"

    @property
    def dialect_url(self) -> str:
        """The URL of the database that selects the PostgreSQL dialect."""
        return f"{self.url}_pg"


@pytest.fixture(scope="session")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    folder = tmp_path_factory.mktemp("files")
    program = os.environ["RAINSQL_PROGRAM"]
    command = [program, "serve", "--listen", "127.0.0.1:0", "--data", str(folder / "store")]
    (folder / "token").write_text(TOKEN)
    command += ["--token-file", str(folder / "token")]
    with subprocess.Popen(command, cwd=folder, stderr=subprocess.PIPE, text=True) as process:
        try:
            assert process.stderr
            said = process.stderr.readline()
            found = re.search(r"([\d.]+):(\d+)", said)
            assert found, said
            at = Server(found[1], int(found[2]))
            with psycopg.connect(at.url, autocommit=True) as connection:
                connection.execute(TABLES)
            yield at
        finally:
            process.terminate()
            process.wait(timeout=60)


def postgres_directory() -> Path:
    """Return the directory of PostgreSQL's server programs, as test/services does."""
    if given := os.environ.get("RAINSQL_TEST_POSTGRES"):
        return Path(given)
    found = shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None)
    if not found:
        pytest.skip("PostgreSQL is not installed; set RAINSQL_TEST_POSTGRES to the directory of initdb")
    return Path(found).resolve().parent


@pytest.fixture(scope="session")
def postgres() -> Iterator[Server]:
    """A real PostgreSQL with an empty database rainsql_pg, so that only the port differs from rainsql's URL."""
    programs = postgres_directory()
    user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root
    with socket.create_server(("127.0.0.1", 0)) as probe:
        at = Server(*probe.getsockname())
    with tempfile.TemporaryDirectory(prefix="rainsql-postgres-") as folder:
        if user:
            shutil.chown(folder, user)

        def run(program: str, *arguments: str) -> None:
            command = [str(programs / program), *arguments]
            subprocess.run(command, check=True, user=user, cwd=folder, stdout=subprocess.DEVNULL)

        run("initdb", "-D", "data", "--username=me", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync")
        options = f"-h {at.host} -p {at.port} -k '' -c fsync=off -c timezone=UTC"
        run("pg_ctl", "-D", "data", "-l", "log", "-o", options, "--wait", "start")
        try:
            run("createdb", "-h", at.host, "-p", str(at.port), "-U", "me", "rainsql_pg")
            yield at
        finally:
            run("pg_ctl", "-D", "data", "-m", "immediate", "stop")
