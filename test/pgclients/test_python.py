"""Python's clients read the same values, each in its own way."""

from __future__ import annotations

import asyncio
import datetime as dt
import threading
from decimal import Decimal
from typing import Any, Literal

import adbc_driver_postgresql.dbapi as adbc
import asyncpg
import connectorx
import pandas as pd
import polars as pl
import psycopg
import psycopg2
import pytest
import sqlalchemy as sa

from conftest import Server

UTC = dt.timezone.utc
EVERY: dict[str, Any] = {
    "i2": 1,
    "i4": 2,
    "i8": 3,
    "yes": True,
    "f4": 0.5,
    "f8": 0.25,
    "amount": Decimal("1.50"),
    "label": 'a "b"',
    "raw": b"x\x00",
    "day": dt.date(2026, 1, 31),
    "clock": dt.datetime(2026, 1, 31, 10, 0, 0, 500_000),
    "moment": dt.datetime(2026, 1, 31, 10, 0, 0, 500_000, UTC),
    "span": dt.timedelta(days=1, hours=2),
    "doc": {"a": [1, None]},
    "numbers": [1, 2, None],
    "words": ["a", "b c"],
}
ROWS = [tuple(EVERY.values()), (None,) * len(EVERY)]
LAST = (999_999, Decimal("1249998.75"), "note 999999", dt.datetime(2027, 11, 26, 10, 39, tzinfo=UTC))


@pytest.mark.parametrize("binary", [False, True])
def test_psycopg(server: Server, binary: bool) -> None:
    with psycopg.connect(server.url) as connection, connection.cursor(binary=binary) as cursor:
        assert cursor.execute("SELECT * FROM every").fetchall() == ROWS
        for n in range(8):  # from the sixth run on the statement is prepared
            cursor.execute("SELECT id FROM big WHERE id = %s AND moment > %s", (n, dt.datetime(2025, 1, 1, tzinfo=UTC)))
            assert cursor.fetchall() == [(n,)]
        cursor.execute("SELECT count(*) FROM big WHERE note = ANY(%s) OR id = ANY(%s)", (["note 1"], [1, 2]))
        assert cursor.fetchone() == (2,)
        with connection.cursor("all_of_it", binary=binary) as rows:
            rows.execute("SELECT * FROM big WHERE id >= %s", (0,))
            rows.itersize = 50_000
            read = list(rows)
            assert (len(read), read[-1]) == (1_000_000, LAST)


def test_psycopg2(server: Server) -> None:
    connection = psycopg2.connect(server.url)
    with connection, connection.cursor() as cursor:
        cursor.execute("SELECT * FROM every")
        (first, second) = cursor.fetchall()
        assert [bytes(v) if isinstance(v, memoryview) else v for v in first] == list(ROWS[0])
        assert second == ROWS[1]
    with connection, connection.cursor("some") as cursor:
        cursor.execute("SELECT id FROM big")
        assert cursor.fetchmany(3) == [(0,), (1,), (2,)]
    connection.close()


@pytest.mark.parametrize("driver", ["psycopg", "psycopg2"])
def test_pandas(server: Server, driver: str) -> None:
    engine = sa.create_engine(server.url.replace("postgresql", "postgresql+" + driver))
    assert sa.inspect(engine).get_table_names() == ["big", "every"]
    assert [c["name"] for c in sa.inspect(engine).get_columns("every")] == list(EVERY)
    by_rest = pd.read_sql("SELECT mod(id, 2) AS rest, sum(price) AS price FROM big GROUP BY rest ORDER BY rest", engine)
    assert by_rest["price"].tolist() == [312499375000.0, 312500000000.0]
    assert pd.read_sql("big", engine, columns=["id"]).shape == (1_000_000, 1)
    engine.dispose()


def test_asyncpg(server: Server) -> None:
    async def read() -> None:
        connection = await asyncpg.connect(server.url)
        first, second = await connection.fetch("SELECT * FROM every WHERE i4 = $1 OR $1 = $2", 2, 2)
        assert {**first, "doc": None} == {**EVERY, "doc": None} and set(second.values()) == {None}
        assert await connection.fetchval("SELECT count(*) FROM big WHERE id = ANY($1)", [1, 2]) == 2
        async with connection.transaction():
            assert len([row async for row in connection.cursor("SELECT * FROM big WHERE id < 1000")]) == 1000
        assert tuple((await connection.fetch("SELECT * FROM big"))[-1]) == LAST
        await connection.close()

    asyncio.run(read())


@pytest.mark.parametrize("protocol", ["binary", "cursor"])
def test_connectorx(server: Server, protocol: Literal["binary", "cursor"]) -> None:
    table = connectorx.read_sql(server.url, "SELECT * FROM big", protocol=protocol, return_type="arrow")
    assert table.num_rows == 1_000_000 and table["id"][-1].as_py() == LAST[0]
    halves = connectorx.read_sql(server.url, "SELECT id, note FROM big", partition_on="id", partition_num=2)
    assert halves["id"].sum() == 499_999_500_000


def test_polars(server: Server) -> None:
    engines: list[Any] = ["connectorx", "adbc"]
    for engine in engines:
        frame = pl.read_database_uri("SELECT id, note, moment FROM big", server.url, engine=engine)
        assert frame.row(-1) == (LAST[0], *LAST[2:])


def test_adbc(server: Server) -> None:
    with adbc.connect(server.url) as connection, connection.cursor() as cursor:
        cursor.execute("SELECT * FROM every")
        first, second = cursor.fetch_arrow_table().to_pylist()
        own = ("amount", "span", "doc")  # as texts, or in types of Arrow alone
        same = [name for name in EVERY if name not in own]
        assert {n: first[n] for n in same} == {n: EVERY[n] for n in same}
        assert str(first["amount"]) == "1.50" and set(second.values()) == {None}


def test_writes(server: Server) -> None:
    frame = pd.DataFrame({"n": [1, 2], "label": ["x", None]})
    engine = sa.create_engine(server.url.replace("postgresql", "postgresql+psycopg"))
    frame.to_sql("from_pandas", engine, index=False)
    frame.to_sql("from_pandas", engine, index=False, if_exists="append")
    assert pd.read_sql("SELECT sum(n) AS n, count(label) AS labels FROM from_pandas", engine).values.tolist() == [
        [6, 2]
    ]
    engine.dispose()

    pl.DataFrame({"n": [1, 2]}).write_database("from_polars", server.url, engine="adbc")

    async def copy() -> None:
        connection = await asyncpg.connect(server.url)
        await connection.copy_records_to_table("from_polars", records=[(3,)], columns=["n"])
        assert await connection.fetchval("SELECT sum(n) FROM from_polars") == 6
        await connection.execute("DROP TABLE from_polars; DROP TABLE from_pandas")
        await connection.close()

    asyncio.run(copy())


def test_cancel(server: Server) -> None:
    with psycopg.connect(server.url) as connection:
        timer = threading.Timer(0.2, connection.cancel_safe)
        timer.start()
        with pytest.raises(psycopg.errors.QueryCanceled):
            connection.execute("SELECT max(value) FROM range(1000000000000)")
        connection.rollback()
        assert connection.execute("SELECT 1").fetchone() == (1,)
