"""A server over a new folder, with a table of every type and one of a million rows."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass

import psycopg
import pytest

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
    """Where the server answers."""

    host: str
    port: int

    @property
    def url(self) -> str:
        return f"postgresql://me@{self.host}:{self.port}/rainsql"


@pytest.fixture(scope="session")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    folder = tmp_path_factory.mktemp("files")
    program = os.environ["RAINSQL_PROGRAM"]
    command = [program, "serve", "--listen", "127.0.0.1:0", "--data", str(folder / "store")]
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
