"""Fetching, converting and showing results."""

from __future__ import annotations

import datetime as dt
from decimal import Decimal
from pathlib import Path

import polars as pl
import pyarrow as pa
import pytest

import rainsql
from rainsql import Connection, Error

FAILS_LATE = "SELECT 1 % (value - 299999) FROM range(300000)"


def test_cursor(con: Connection) -> None:
    con.execute("FROM range(?) SORT value", [5000])
    assert con.description == [("value", pa.int64(), None, None, None, None, None)]
    assert (con.fetchone(), con.fetchmany(2)) == ((0,), [(1,), (2,)])
    assert con.fetchall() == [(n,) for n in range(3, 5000)]
    assert (con.fetchone(), con.fetchall()) == (None, [])
    assert con.execute("SET parallelism = 1").description is None


def test_result_is_cached(con: Connection) -> None:
    result = con.sql("FROM range(3)")
    assert result.fetchall() == result.fetchall() == [(0,), (1,), (2,)]
    assert sum(map(len, result)) == 3
    assert (result.fetchone(), result.fetchall(), len(result.df())) == ((0,), [(1,), (2,)], 3)


def test_partly_read(con: Connection) -> None:
    result = con.sql("FROM range(300000)")
    first = next(iter(result))
    for read in (result.fetchall, result.fetchone, result.df):
        with pytest.raises(Error, match="already read"):
            read()
    assert len(first) + sum(map(len, result)) == 300000
    with pytest.raises(Error, match="already read"):
        list(result)


def test_failure_is_repeated(con: Connection) -> None:
    result = con.sql(FAILS_LATE)
    for read in (result.df, result.df, result.fetchall, lambda: list(result), lambda: pa.table(result)):
        with pytest.raises(Error, match="by zero"):
            read()
    con.execute("SELECT 1")
    with pytest.raises(Error, match="by zero"):
        con.execute(FAILS_LATE)
    with pytest.raises(Error, match="no result"):
        con.fetchall()


def test_continuous(con: Connection) -> None:
    Path("a.csv").write_text("n\n1\n2\n")
    con.execute("LET live = (FROM './a.csv' FOLLOW)")
    assert con.execute("FROM live").fetchmany(2) == [(1,), (2,)]
    with con.sql("FROM './a.csv' FOLLOW") as rows:
        assert pa.RecordBatchReader.from_stream(rows).read_next_batch()["n"][0].as_py() == 1
        with pytest.raises(Error, match="continuous"):
            con.sql("FROM t", t=rows)


def test_pandas_types(con: Connection) -> None:
    """The expected types are from DuckDB."""
    frame = con.sql("""
        SELECT value, t.* FROM range(2) LEFT JOIN (
            SELECT 9007199254740993, 1::INT32, true, 1.1, DATE '2026-01-02', INTERVAL '1 month 2 days'
        ) t(a, b, c, d, e, f) ON value = 0 ORDER BY value""").df(date_as_object=False)
    types = ["int64", "Int64", "Int32", "boolean", "object", "datetime64[us]", "timedelta64[us]"]
    assert list(map(str, frame.dtypes)) == types
    first = [0, 9007199254740993, 1, True, Decimal("1.1"), dt.datetime(2026, 1, 2), dt.timedelta(days=32)]
    assert [frame[name][0] for name in frame] == first
    assert frame.iloc[1].isna().sum() == 6
    assert con.sql("SELECT DATE '2026-01-02' AS d").df()["d"][0] == dt.date(2026, 1, 2)
    assert con.sql("SELECT 1 AS a, 2 AS b LIMIT 0").df().shape == (0, 2)


def test_export(con: Connection) -> None:
    result = con.sql("SELECT 1 AS a")
    assert pa.table(result).to_pylist() == pl.DataFrame(result).to_dicts() == [{"a": 1}]
    assert con.sql("SELECT INTERVAL '1 day'").pl().item() == dt.timedelta(days=1)


def test_display(con: Connection, capsys: pytest.CaptureFixture[str]) -> None:
    con.sql("SELECT value * 10 AS n, NULL AS s FROM range(1000)").show(max_rows=2)
    assert capsys.readouterr().out == " n  s\n--  ----\n 0  NULL\n10  NULL\n... first 2 of 1,000 rows\n"
    page = con.sql("SELECT '<b>' AS s FROM range(21)")._repr_html_()
    assert "&lt;b&gt;" in page and "first 20 of 21 rows" in page


def test_explain(con: Connection) -> None:
    plan = con.sql("EXPLAIN SELECT 1")
    assert plan.columns == ["explain_key", "explain_value"]
    assert plan.fetchall()[0][1].startswith("-- logical plan\n") and repr(plan).startswith("-- logical plan\n")
    assert con.sql("EXPLAIN SELECT 1; SELECT 2").fetchall() == [(2,)]


def test_version() -> None:
    assert rainsql.__version__.count(".") == 2


def test_duplicate_column_names(con: rainsql.Connection) -> None:
    frame = con.sql("SELECT * FROM (SELECT 1 AS id) a, (SELECT 2 AS id) b").df()
    assert frame.to_dict("records") == [{"id": 1, "id_1": 2}]
