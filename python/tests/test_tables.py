"""In-memory tables in queries."""

from __future__ import annotations

import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

import rainsql
from rainsql import Connection, Error

ROWS = {"n": [1, 2]}


class Subclass(pd.DataFrame):
    pass


class Stream:
    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        return pa.table(ROWS).__arrow_c_stream__(requested_schema)


def test_kinds(con: Connection) -> None:
    for rows in (Subclass(ROWS), pl.LazyFrame(ROWS), Stream(), pa.record_batch(ROWS), con.sql("FROM range(1, 3)")):
        assert con.sql("FROM rows").fetchall() == con.sql("FROM t", t=rows).fetchall() == [(1,), (2,)]


def test_register(con: Connection) -> None:
    con.register("my t", pa.table(ROWS).to_reader())
    assert con.sql('FROM "my t"').fetchall() == con.sql('FROM "MY T"').fetchall() == [(1,), (2,)]
    con.register("my t", pd.DataFrame({"n": [3]}))
    assert con.sql('FROM "my t"').fetchall() == [(3,)]
    with pytest.raises(Error, match="does not exist"):
        con.unregister("my t").sql('FROM "my t"')
    with pytest.raises(Error, match="not int"):
        con.register("t", 1)


def test_consumed_reader(con: Connection) -> None:
    reader = pa.table(ROWS).to_reader()
    assert con.sql("FROM t", t=reader).fetchall() == [(1,), (2,)]
    with pytest.raises(Error, match="consumed"):
        con.sql("FROM t", t=reader)


@pytest.mark.parametrize(
    "query",
    [
        "SELECT 'bad' AS bad, 1 /* FROM bad */ FROM range(1) bad ORDER BY 2, bad",
        "SELECT extract(year FROM bad), bad IS DISTINCT FROM bad FROM (SELECT DATE '2026-01-01' AS bad)",
        "WITH bad AS (SELECT 1) SELECT * FROM bad",
        "LET bad = (SELECT 1); FROM bad",
    ],
)
def test_unread_frames_are_not_converted(con: Connection, query: str) -> None:
    bad = pd.DataFrame({"m": [1, "a"]})
    assert len(con.sql(query).fetchall()) == len(con.sql(query, bad=bad).fetchall()) == 1
    with pytest.raises(Error, match="bad: cannot convert"):
        rainsql.sql("FROM bad")


@pytest.mark.parametrize(
    "query",
    [
        "SELECT n FROM range(1) a JOIN range(1) b ON a.value = b.value, t",
        "SELECT n FROM (t CROSS JOIN range(1))",
        "WITH t AS (SELECT * FROM t) SELECT * FROM t",
        "FROM range(0) UNION ALL (FROM range(0)), (FROM t)",
        "SELECT value FROM range(5) WHERE value IN (TABLE t) ORDER BY 1",
        "COPY t TO './t2.csv'; FROM './t2.csv'",
    ],
)
def test_table_positions(con: Connection, query: str) -> None:
    assert con.sql(query, t=pa.table(ROWS)).fetchall() == [(1,), (2,)]


def test_result_variable_does_not_hide_a_stored_table(con: Connection) -> None:
    con.execute("CREATE TABLE t AS FROM range(3)")
    t = con.sql("FROM t LIMIT 1")
    assert (len(t.fetchall()), len(con.sql("FROM t").fetchall())) == (1, 3)
