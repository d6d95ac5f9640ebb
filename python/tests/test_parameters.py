"""Parameters keep their values and types."""

from __future__ import annotations

import datetime as dt
from decimal import Decimal
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

from rainsql import Connection, Error

TRICKY = ["'; DROP TABLE t; --", "\\", "\\'", "a\0b\\'", "\r\n", "$1 ? /*", "\u00e9", ""]
VALUES = [
    *(None, True, -5, -(2**63), 0.1, 1e300, 5e-324, float("inf"), Decimal("-1.50"), Decimal("0.001"), Decimal(0)),
    *(b"\0'\xff", b"", dt.date(2026, 1, 31), dt.datetime(2026, 1, 31, 1, 2, 3, 4), [1, None], [], [[0.5]]),
    *({'a"b': 1, "c": [b"x"]}, *TRICKY, TRICKY, "'" * 200_000),
]


def test_round_trip(con: Connection) -> None:
    select = "SELECT " + ", ".join(f"? AS c{i}" for i in range(len(VALUES)))
    assert repr(con.execute(select, VALUES).fetchone()) == repr(tuple(VALUES))
    con.execute(f"CREATE TEMP VIEW v AS {select}", VALUES)
    assert repr(con.execute("FROM v").fetchone()) == repr(tuple(VALUES))


def test_other_types(con: Connection) -> None:
    noon = dt.datetime(2026, 1, 1, 12, tzinfo=dt.timezone(dt.timedelta(hours=2)))
    step = dt.timedelta(days=-2, microseconds=5)
    values = [noon, step, 2**70, np.int32(3), np.array([1.5]), pd.NA, np.datetime64("2026-01-01", "ns")]
    row = con.execute("SELECT ?, $1 + ?, ?, ?, ?, ?, ?", values).fetchone()
    assert row == (noon, noon + step, 2**70, 3, [1.5], None, dt.datetime(2026, 1, 1))


def test_positions(con: Connection) -> None:
    query = "SELECT value, '?', -? AS \"?\" /* ? */ FROM range(?) WHERE value = ANY(?) ORDER BY ?, 1 DESC LIMIT?"
    assert con.execute(query, [-1, 9, [2, 4, 6], 1, 2]).fetchall() == [(6, "?", 1), (4, "?", 1)]
    pattern = """FROM range(?) MATCH_RECOGNIZE (ORDER BY value MEASURES count(*) AS n
        PATTERN (a b?) DEFINE a AS value = 0, b AS value = ?)"""
    assert con.execute(pattern, [3, 1]).fetchall() == [(2,)]


def test_list_after_in(con: Connection) -> None:
    query = "SELECT -1 IN ? AS a, 'x' IN ? AS b, 1 IN ? AS c, 'x' NOT IN $3 AS d"
    assert con.execute(query, [[2, -1], ("y",), []]).fetchall() == [(True, False, False, True)]


def test_strings_take_their_type_from_the_context(con: Connection) -> None:
    Path("a.csv").write_text("n,day\n1,2026-01-01\n2,2026-01-02\n")
    params = {"path": Path("a.csv").resolve(), "n": "2", "day": "2026-01-02"}
    assert con.sql("SELECT n FROM $path WHERE n = $n AND day = $day LIMIT $n", params).fetchall() == [(2,)]


def test_number_compared_with_string(con: Connection) -> None:
    query = "SELECT $f * 2, $zip FROM (SELECT '10115' AS zip) WHERE zip = $zip AND $f > 2"
    assert con.sql(query, {"f": 2.5, "zip": 10115}).fetchall() == [(5.0, 10115)]
    con.sql(f"LET v = ({query})", {"f": 2.5, "zip": 10115})
    assert con.sql("FROM v").fetchall() == [(5.0, 10115)]


def test_column_names(con: Connection) -> None:
    assert con.sql("SELECT $s, $n + 1, $d", {"s": "a", "n": 1, "d": Decimal("1.5")}).columns == ["$s", "$n + 1", "$d"]
    assert con.sql("SELECT ?, ?", [None, None]).columns == ["$1", "$2"]


@pytest.mark.parametrize(
    ("query", "params", "message"),
    [
        ("SELECT ?, ?", [1], "needs 2, but got 1"),
        ("SELECT 1", [1], "needs 0, but got 1"),
        ("SELECT ?", {"a": 1}, "as a list"),
        ("SELECT $a", [1], "as a dict"),
        ("SELECT $a", {}, r"no value for parameter \$a"),
        ("SELECT ?", "a", "not str"),
    ],
)
def test_mismatch(con: Connection, query: str, params: list[object], message: str) -> None:
    with pytest.raises(Error, match=message):
        con.execute(query, params)


def test_executemany(con: Connection) -> None:
    con.execute("CREATE TABLE t (n INT, s STRING)")
    rows = [(n, None if n % 2 else "it's") for n in range(1000)]
    con.executemany("INSERT INTO t VALUES (?, ?);", iter(rows))
    con.executemany("INSERT INTO t SELECT max(n) + 1, $s FROM t", [{"s": "a"}, {"s": "b"}])
    con.executemany("INSERT INTO t VALUES (?, ?)", [])
    assert con.sql("FROM t SORT n").fetchall() == [*rows, (1000, "a"), (1001, "b")]
