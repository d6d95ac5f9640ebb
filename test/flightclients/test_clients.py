"""Clients of Arrow Flight SQL read tables and send values."""

from __future__ import annotations

import datetime as dt
import decimal
import os
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import adbc_driver_flightsql.dbapi as flight
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from adbc_driver_manager import OperationalError, ProgrammingError

from conftest import Server

MILLION = 1_000_000
MOMENTS = [dt.datetime(2026, 1, 2, 3, 4, 5, 678901), None, dt.datetime(1900, 1, 1)]
DECIMALS = [decimal.Decimal("-1.50"), None, decimal.Decimal("99999999999999999999.99")]

TYPES = pa.table(
    {
        "bool": [True, None, False],
        "int8": pa.array([-128, None, 127], pa.int8()),
        "int16": pa.array([-32768, None, 32767], pa.int16()),
        "int32": pa.array([-(2**31), None, 2**31 - 1], pa.int32()),
        "int64": pa.array([-(2**63), None, 2**63 - 1], pa.int64()),
        "float": pa.array([1.5, None, float("inf")], pa.float32()),
        "double": pa.array([0.1, None, -1e300], pa.float64()),
        "decimal": pa.array(DECIMALS, pa.decimal128(22, 2)),
        "text": ["", None, "Zoë's 🐟, longer than a view holds"],
        "bytes": pa.array([b"", None, b"\x00\xff"], pa.binary()),
        "date": [dt.date(1, 1, 1), None, dt.date(9999, 12, 31)],
        "instant": pa.array(MOMENTS, pa.timestamp("us", "UTC")),
        "local": pa.array(MOMENTS, pa.timestamp("us")),
        "list": [[1, None], None, []],
        "struct": [{"a": 1, "b": ["x"]}, None, {"a": None, "b": None}],
        "kind": pa.array(["red", None, "red"]).dictionary_encode(),
    }
)


@pytest.fixture(scope="module", autouse=True)
def files(server: Server) -> None:
    pq.write_table(TYPES, server.folder / "types.parquet")
    numbers = pa.array(range(MILLION))
    names = pa.array([f"name {i * 7919 % MILLION}" for i in range(MILLION)])
    pq.write_table(pa.table({"id": numbers, "name": names}), server.folder / "million.parquet")


@pytest.fixture
def connection(server: Server) -> Iterator[flight.Connection]:
    with flight.connect(server.uri) as connection:
        yield connection


def test_every_type(connection: flight.Connection) -> None:
    with connection.cursor() as cursor:
        cursor.execute("FROM types")
        got = cursor.fetch_arrow_table()
    assert got.column_names == TYPES.column_names
    assert got.to_pylist() == TYPES.to_pylist()
    for field in TYPES.schema:
        want = pa.string() if field.name == "kind" else field.type  # not every client reads dictionaries that change
        assert got.schema.field(field.name).type == want, field


def test_a_million_rows(connection: flight.Connection, server: Server) -> None:
    with connection.cursor() as cursor:
        cursor.execute("FROM million")
        assert cursor.fetch_arrow_table().equals(pq.read_table(server.folder / "million.parquet"))


def test_data_frames(connection: flight.Connection) -> None:
    assert pl.read_database("FROM million", connection)["id"].sum() == MILLION * (MILLION - 1) // 2
    assert pd.read_sql("SELECT max(id) AS m FROM million", connection)["m"].tolist() == [MILLION - 1]


def test_parameters(connection: flight.Connection) -> None:
    moment = dt.datetime(2026, 1, 2, 3, 4, 5, 6)
    instant = moment.replace(tzinfo=dt.timezone.utc)
    values = (-1, 0.5, "it's ?", True, None, b"\x00", decimal.Decimal("1.50"), moment.date(), moment, instant)
    with connection.cursor() as cursor:
        cursor.execute("SELECT " + ", ".join(f"? AS c{i}" for i in range(len(values))), values)
        assert cursor.fetchall() == [values]
        cursor.execute("SELECT id FROM million WHERE id >= ? ORDER BY id LIMIT ?", (10, 2))
        assert cursor.fetchall() == [(10,), (11,)]


def test_writes(connection: flight.Connection) -> None:
    with connection.cursor() as cursor:
        cursor.execute("CREATE TABLE written (n INT, t VARCHAR)")
        cursor.executemany("INSERT INTO written VALUES (?, ?)", [(1, "a"), (2, None)])
        cursor.execute("SELECT * FROM written ORDER BY n")
        assert cursor.fetchall() == [(1, "a"), (2, None)]
    connection.commit()
    assert connection.adbc_get_table_schema("written").names == ["n", "t"]


def test_ingests(connection: flight.Connection) -> None:
    with connection.cursor() as cursor:
        assert cursor.adbc_ingest("taken", TYPES, mode="create") == 3
        cursor.execute("FROM taken")
        assert cursor.fetch_arrow_table().to_pylist() == TYPES.to_pylist()
        rows = pa.table({"n": range(MILLION)})
        assert cursor.adbc_ingest("taken", rows, mode="replace") == MILLION
        assert cursor.adbc_ingest("taken", rows.slice(0, 10), mode="append") == 10
        with pytest.raises(ProgrammingError, match="already"):
            cursor.adbc_ingest("taken", rows, mode="create")
    pl.DataFrame({"n": [1, 2]}).write_database("framed", connection, engine="adbc")
    assert pl.read_database("SELECT sum(n) AS n FROM framed", connection)["n"].to_list() == [3]
    assert pl.read_database("SELECT count(*) AS n FROM taken", connection)["n"].to_list() == [MILLION + 10]


def test_errors(connection: flight.Connection) -> None:
    message = r"(?s)column .* does not exist.*available columns: id, name"
    with connection.cursor() as cursor, pytest.raises(ProgrammingError, match=message):
        cursor.execute("SELECT m FROM million")


def test_documentation(server: Server, capsys: pytest.CaptureFixture[str]) -> None:
    (server.folder / "visits.csv").write_text("page,ms\n/home,120\n/shop,80\n")
    page = (Path(__file__).parents[2] / "docs" / "CLIENTS.md").read_text()
    example = page.split("```python\n")[1].split("```")[0]
    exec(example.replace("grpc://localhost:7480", server.uri), {})
    assert "/home" in capsys.readouterr().out


def memory_of(pid: int) -> int:
    """Return the bytes of memory that a process has."""
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def processor_time(pid: int) -> float:
    """Return the seconds for which a process has run."""
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def test_bounded_memory(connection: flight.Connection, server: Server) -> None:
    """A result of gigabytes passes through, and a client that reads slowly does not make it pile up."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT a.id, a.name, b.name AS other FROM million AS a CROSS JOIN (FROM million LIMIT 50) AS b")
        reader, rows, most = cursor.fetch_record_batch(), 0, 0
        for batch in reader:
            rows += batch.num_rows
            most = max(most, memory_of(server.pid))
    assert rows == 50 * MILLION
    assert most < 1 << 30


def test_cancel(connection: flight.Connection, server: Server) -> None:
    with connection.cursor() as cursor:
        cursor.execute("SELECT a.id FROM million AS a CROSS JOIN million AS b")
        reader = cursor.fetch_record_batch()
        reader.read_next_batch()
        threading.Timer(0.1, cursor.adbc_cancel).start()
        with pytest.raises((OperationalError, OSError, pa.ArrowException)):
            for _ in reader:
                pass
    for _ in range(100):  # until the work has ended
        before = processor_time(server.pid)
        time.sleep(0.2)
        if processor_time(server.pid) - before < 0.05:
            return
    pytest.fail("the server still works for a query that was cancelled")


def test_jdbc(server: Server) -> None:
    driver = os.environ.get("FLIGHT_JDBC_DRIVER")
    if not driver:
        pytest.skip("there is no JDBC driver")
    program = Path(__file__).with_name("JdbcClient.java")
    java = ["java", "--add-opens=java.base/java.nio=ALL-UNNAMED", "-cp", driver]
    done = subprocess.run(
        [*java, str(program), server.uri.removeprefix("grpc://")], capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
