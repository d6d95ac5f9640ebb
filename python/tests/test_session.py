"""What a connection keeps between calls."""

from __future__ import annotations

import gc
import tempfile
from pathlib import Path

import pandas as pd
import pytest

import rainsql
from rainsql import Connection, Error

HOUR = "SELECT hour(TIMESTAMP '2024-01-01 00:00:00Z')"


def test_definitions_last(con: Connection) -> None:
    con.sql("SET timezone = $zone", {"zone": "Asia/Tokyo"})
    con.execute("CREATE FUNCTION twice(x INT) = x * ?; -- a comment; with a semicolon", [2])
    con.sql("create or replace temp view a as SELECT twice($n) AS n, ';' AS s", {"n": 4})
    assert con.sql("LET b = (FROM a SELECT n + 1 AS n); FROM b").fetchall() == [(9,)]
    assert con.sql("SELECT n, $n FROM B", {"n": 0}).fetchall() == [(9, 0)]
    assert con.sql(HOUR).fetchall() == [(9,)]
    assert rainsql.connect().sql(HOUR).fetchall() == [(0,)]


def test_redefine_and_drop(con: Connection) -> None:
    con.execute("CREATE TABLE a AS SELECT 100 AS n")
    con.execute("LET a = (SELECT 1 AS n)").execute("LET b = (FROM a)").execute("LET a = (SELECT n + 1 AS n FROM a)")
    both = "SELECT a.n, b.n AS m FROM a, b"
    assert con.sql(both).fetchall() == [(2, 1)]
    con.execute("DROP VIEW a")
    assert con.sql(both).fetchall() == [(100, 1)]
    con.execute("CREATE FUNCTION f(x INT) = x + 1").execute("CREATE FUNCTION g(x INT) = f(x)")
    assert con.execute("DROP FUNCTION f").sql("SELECT g(1)").fetchall() == [(2,)]
    with pytest.raises(Error, match='function "f" does not exist'):
        con.sql("SELECT g(1), f(1)")


def test_failed_script_changes_nothing(con: Connection) -> None:
    with pytest.raises(Error):
        con.sql("SET timezone = 'Asia/Tokyo'; SELECT missing")
    assert con.sql(HOUR).fetchall() == [(0,)]


def test_broken_view_affects_only_its_readers(con: Connection) -> None:
    Path("x.csv").write_text("n\n1\n")
    con.sql("LET v = (FROM './x.csv')")
    Path("x.csv").unlink()
    assert con.sql("SELECT 1 AS v").fetchall() == [(1,)]
    with pytest.raises(Error, match=r"x\.csv"):
        con.sql("FROM v")
    con.sql("DROP VIEW v")


def test_view_keeps_its_frame_until_close(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (scratch := tmp_path / "scratch").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(scratch))
    with rainsql.connect() as con:
        con.sql("CREATE TEMP VIEW v AS FROM t", t=pd.DataFrame({"n": [1]}))
        assert con.sql("FROM v UNION ALL (FROM t) SORT n", t=pd.DataFrame({"n": [2]})).fetchall() == [(1,), (2,)]
    gc.collect()
    assert not list(scratch.iterdir())


def test_connections_share_a_store(con: Connection) -> None:
    other = rainsql.connect()
    con.execute("CREATE TABLE t AS FROM range(100000)").execute("FROM t").fetchone()
    other.execute("INSERT INTO t VALUES (-1)")
    assert con.execute("SELECT count(*) FROM t").fetchone() == (100001,)


def test_default_connection() -> None:
    assert rainsql.sql(f"SET timezone = 'Asia/Tokyo'; {HOUR}").fetchall() == [(9,)]
    assert rainsql.sql(HOUR).fetchall() == [(0,)]
    rainsql.sql("SET timezone = 'Asia/Tokyo'")
    with rainsql.execute(HOUR) as default:
        assert default.fetchone() == (9,)
    assert rainsql.sql(HOUR).fetchall() == [(0,)]


def test_close() -> None:
    with rainsql.connect() as con:
        running = con.sql("FROM range(10000000)")
    con.close()
    for call in (running.fetchall, con.fetchall, lambda: con.sql("SELECT 1")):
        with pytest.raises(Error, match="closed"):
            call()


def test_temporary_tables(tmp_path: Path) -> None:
    with rainsql.connect() as con, rainsql.connect() as other:
        con.execute("CREATE TEMP TABLE scratch (n INT)").execute("INSERT INTO scratch VALUES (?)", [1])
        assert con.sql("FROM scratch").fetchall() == [(1,)]
        with pytest.raises(Error, match="scratch"):
            other.sql("FROM scratch")
    assert rainsql.sql("SHOW FILES").fetchall() == []


def test_frames_are_sources_of_changes(con: Connection) -> None:
    con.execute("CREATE TABLE stock AS FROM (VALUES (1, 10), (2, 20), (3, 30)) AS v (id, n)")
    stock = pd.DataFrame({"id": [2, 4], "n": [5, 7]})
    con.register("delivery", stock)
    con.execute(
        """MERGE INTO stock USING delivery d ON stock.id = d.id
        WHEN MATCHED THEN UPDATE SET n = stock.n + d.n WHEN NOT MATCHED THEN INSERT VALUES (d.id, d.n)"""
    )
    con.execute("DELETE FROM stock USING delivery d WHERE stock.id = d.id - 1")
    del stock
    assert con.sql("FROM stock ORDER BY id").fetchall() == [(2, 25), (4, 7)]
