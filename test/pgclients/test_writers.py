"""Runs tools that write tables against rainsql and against PostgreSQL, and compares the results."""

from __future__ import annotations

import datetime as dt
import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path
from typing import Any

import adbc_driver_postgresql.dbapi
import ibis
import pandas as pd
import psycopg
import pyarrow as pa
import pytest
import sqlalchemy

from conftest import TOKEN, Server

Compare = Callable[[Callable[[Server], object]], None]
MOMENT = dt.datetime(2026, 1, 31, 10, 0, 0, 500000)


@pytest.fixture
def compare(server: Server, postgres: Server) -> Compare:
    def check(work: Callable[[Server], object]) -> None:
        expected = work(postgres)
        assert expected
        assert work(server) == expected

    return check


def query(at: Server, text: str) -> list[tuple[Any, ...]]:
    with psycopg.connect(at.dialect_url, autocommit=True) as connection:
        cursor = connection.execute(text)
        return cursor.fetchall() if cursor.description else []


def contents(at: Server, table: str) -> tuple[list[tuple[str, int]], list[tuple[Any, ...]]]:
    """Return the names and types of a table's columns, and its rows."""
    varchar, text = 1043, 25  # rainsql has one string type
    with psycopg.connect(at.dialect_url) as connection:
        cursor = connection.execute(f"SELECT * FROM {table} ORDER BY 1, 2")
        columns = [(c.name, text if c.type_code == varchar else c.type_code) for c in cursor.description or []]
        return columns, cursor.fetchall()


def frame() -> pd.DataFrame:
    return pd.DataFrame(
        {
            "id": [1, 2, 3],
            "Ratio %": [0.1, float("nan"), -1e300],
            "count": pd.array([5, None, 2**62], dtype="Int64"),
            "note": ["it's", None, "é\n\\"],
            "yes": [True, False, True],
            "day": [dt.date(2026, 1, 31), None, dt.date(1999, 12, 31)],
            "clock": [MOMENT, pd.NaT, MOMENT],
            "moment": pd.to_datetime([MOMENT] * 3).tz_localize("Asia/Tokyo"),
        }
    )


def test_pandas_to_sql(compare: Compare) -> None:
    def work(at: Server) -> object:
        found = []
        for driver in ("psycopg", "psycopg2"):
            engine = sqlalchemy.create_engine(at.dialect_url.replace("postgresql:", f"postgresql+{driver}:"))
            frame().head(1).to_sql("frame", engine, index=False, if_exists="replace")
            frame().to_sql("frame", engine, index=False, if_exists="replace")
            frame().to_sql("frame", engine, index=False, if_exists="append", method="multi")
            with pytest.raises(ValueError, match="already exists"):
                frame().to_sql("frame", engine)
            frame().to_sql("indexed", engine, if_exists="replace")
            frame().tail(1).to_sql("indexed", engine, if_exists="delete_rows")
            found += [contents(at, "frame"), contents(at, "indexed"), pd.read_sql_table("indexed", engine).to_json()]
            engine.dispose()
        return found

    compare(work)


def test_sqlalchemy_reflects_constraints(compare: Compare) -> None:
    def work(at: Server) -> object:
        query(
            at,
            """CREATE SCHEMA shop;
            CREATE TABLE shop.items (id int4 PRIMARY KEY, code text NOT NULL UNIQUE, stock int4 DEFAULT 0)""",
        )
        engine = sqlalchemy.create_engine(at.dialect_url.replace("postgresql:", "postgresql+psycopg:"))
        inspector = sqlalchemy.inspect(engine)
        found = [
            inspector.get_table_names("shop"),
            "items" in inspector.get_table_names(),
            [(c["name"], str(c["type"]), c["nullable"], c["default"]) for c in inspector.get_columns("items", "shop")],
            inspector.get_pk_constraint("items", "shop")["constrained_columns"],
            [unique["column_names"] for unique in inspector.get_unique_constraints("items", "shop")],
        ]
        engine.dispose()
        return found

    compare(work)


def test_adbc_ingest(compare: Compare) -> None:
    table = pa.Table.from_pandas(frame()).append_column("raw", pa.array([b"\x00\xff", None, b""]))
    table = table.append_column("amount", pa.array([Decimal("1.50"), None, Decimal("-0.01")], pa.decimal128(10, 2)))

    def work(at: Server) -> object:
        with adbc_driver_postgresql.dbapi.connect(at.dialect_url) as connection, connection.cursor() as cursor:
            counts = [cursor.adbc_ingest("ingested", table, mode) for mode in ("create", "replace", "append")]
            counts.append(cursor.adbc_ingest("scratch", table, temporary=True))
            cursor.execute("INSERT INTO ingested SELECT * FROM scratch WHERE id = $1", [2])
            connection.commit()
        return counts, contents(at, "ingested")

    compare(work)


def test_ibis(compare: Compare) -> None:
    def work(at: Server) -> object:
        connection = ibis.connect(at.dialect_url.replace("postgresql:", "postgres:"))
        rows = ibis.memtable({"id": [1, 2, 3, 4], "kind": ["a", "b", "a", None], "kg": [0.5, 1.5, 2.0, None]})
        parcels = connection.create_table("parcels", rows)
        connection.insert("parcels", pd.DataFrame({"id": [5], "kind": ["b"], "kg": [4.0]}))
        totals = parcels.group_by("kind").aggregate(kg=parcels.kg.sum(), n=parcels.count())
        connection.create_table("totals", totals.head(1))
        connection.create_table("totals", totals, overwrite=True)
        connection.create_view("heavy", parcels.filter(parcels.kg > 1).mutate(half=parcels.id // 2))
        joined = parcels.join(rows, "id").order_by("id").execute().to_json()
        found = [joined, *(contents(at, name) for name in ("parcels", "totals", "heavy"))]
        connection.truncate_table("totals")
        connection.drop_view("heavy")
        found += [contents(at, "totals"), sorted({"parcels", "totals", "heavy"} & set(connection.list_tables()))]
        connection.disconnect()
        return found

    compare(work)


def test_postgres_fdw(compare: Compare, postgres: Server) -> None:
    if not query(postgres, "SELECT 1 FROM pg_available_extensions WHERE name = 'postgres_fdw'"):
        pytest.skip("postgres_fdw is not installed")

    def work(at: Server) -> object:
        query(
            at,
            """CREATE TABLE lines AS SELECT n::int4 AS id, (n * 7 % 30)::int4 AS qty, nullif(n % 3, 0)::text AS kind
            FROM generate_series(1, 300) AS g (n)""",
        )
        query(
            postgres,
            f"""CREATE EXTENSION IF NOT EXISTS postgres_fdw;
            DROP SERVER IF EXISTS remote CASCADE;
            CREATE SERVER remote FOREIGN DATA WRAPPER postgres_fdw
              OPTIONS (host '{at.host}', port '{at.port}', dbname 'rainsql_pg');
            CREATE USER MAPPING FOR me SERVER remote OPTIONS (user 'me', password '{TOKEN}');
            CREATE SCHEMA IF NOT EXISTS remote;
            IMPORT FOREIGN SCHEMA public LIMIT TO (lines) FROM SERVER remote INTO remote""",
        )
        results = [
            query(postgres, text)
            for text in (
                "SELECT count(*) FROM remote.lines WHERE qty / 10 = 1",
                "SELECT kind, sum(qty) FROM remote.lines GROUP BY kind ORDER BY kind DESC",
                "SELECT a.id FROM remote.lines a JOIN remote.lines b ON a.id = b.qty ORDER BY 1 LIMIT 20",
                "INSERT INTO remote.lines VALUES (301, 1, 'new') RETURNING id",
                "UPDATE remote.lines SET qty = qty / 2 WHERE kind = '1'",
                "DELETE FROM remote.lines WHERE id < 10",
            )
        ]
        return results, contents(at, "lines")

    compare(work)


def test_dbt(compare: Compare, tmp_path: Path) -> None:
    def work(at: Server) -> object:
        project = shutil.copytree(Path(__file__).parent / "dbt", tmp_path / str(at.port))

        def dbt(*arguments: str, status: int = 0) -> None:
            command = [str(Path(sys.executable).parent / "dbt"), *arguments]
            env = os.environ | {"DBT_PORT": str(at.port), "DO_NOT_TRACK": "1"}
            done = subprocess.run(command, cwd=project, env=env, capture_output=True, text=True, check=False)
            assert done.returncode == status, done.stdout + done.stderr

        dbt("build")  # seeds, models, snapshots and tests
        with (project / "seeds" / "orders.csv").open("a") as seed:
            seed.write("5,ann,7.25,2026-02-03\n6,cy,1.00,2026-02-04\n")
        dbt("build")
        names = ["orders", "paid", "by_customer", "daily", "latest", "merged", "biggest"]
        tables = [contents(at, f"analytics.{name}") for name in names]
        history = query(at, "SELECT customer, total, dbt_valid_to IS NULL FROM analytics.history ORDER BY 1, 2")
        query(at, "INSERT INTO analytics.by_customer SELECT * FROM analytics.by_customer")
        dbt("test", status=1)
        outcomes = json.loads((project / "target" / "run_results.json").read_text())["results"]
        dbt("docs", "generate")
        nodes = json.loads((project / "target" / "catalog.json").read_text())["nodes"]
        documented = {name: (node["metadata"]["type"], list(node["columns"])) for name, node in nodes.items()}
        return tables, history, sorted((r["unique_id"], r["status"], r["failures"]) for r in outcomes), documented

    compare(work)
