"""The package as its users call it."""

from __future__ import annotations

import datetime as dt
import decimal
from pathlib import Path

import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

import rainsql


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "a.csv").write_text("n,s,day\n1,x,2026-01-01\n2,,2026-01-02\n")
    return tmp_path


def test_results() -> None:
    query = "FROM './a.csv' SELECT n, s, day, n / 4 AS q, 1.50::DECIMAL(8, 2) AS d, [n] AS l"
    want = [
        (1, "x", dt.date(2026, 1, 1), 0.25, decimal.Decimal("1.50"), [1]),
        (2, None, dt.date(2026, 1, 2), 0.5, decimal.Decimal("1.50"), [2]),
    ]
    assert rainsql.sql(query).fetchall() == want
    assert rainsql.sql(query).arrow().num_rows == 2
    assert rainsql.sql(query).df()["n"].tolist() == [1, 2]
    assert rainsql.sql(query).pl()["s"].to_list() == ["x", None]
    assert "2026-01-01" in repr(rainsql.sql(query))


def test_tables() -> None:
    kinds = {"n": [1, 2, 3], "t": ["a", None, "\u00e9"]}
    frame, polar, table = pd.DataFrame(kinds), pl.DataFrame(kinds), pa.table(kinds)
    for name in ("frame", "polar", "table"):
        assert rainsql.sql(f"SELECT sum(n) AS n, max(t) AS t FROM {name}").fetchall() == [(6, "\u00e9")], name
    assert rainsql.sql("FROM rows JOIN './a.csv' AS b USING (n) SELECT t", rows=frame).fetchall() == [("a",), (None,)]
    assert len(frame) == len(polar) == table.num_rows


def test_parameters_and_settings() -> None:
    assert rainsql.sql("FROM './a.csv' FILTER n = $least SELECT n", {"least": 2}).fetchall() == [(2,)]
    here = rainsql.connect(settings={"timezone": "Asia/Tokyo"}, data="store")
    assert here.sql("SELECT hour(TIMESTAMP '2026-01-01 00:00:00Z') AS h").fetchall() == [(9,)]


def test_writes(folder: Path, capfd: pytest.CaptureFixture[str]) -> None:
    written = rainsql.sql("FROM './a.csv' INTO './b.parquet'")
    assert written.fetchall() == [] and (folder / "b.parquet").exists()
    assert "wrote 2 rows" in capfd.readouterr().err


def test_errors() -> None:
    with pytest.raises(rainsql.Error, match=r"^query:1:23: column \"m\" does not exist"):
        rainsql.sql("FROM './a.csv' SELECT m")
    with pytest.raises(rainsql.Error, match=r"value 99999|by zero"):
        rainsql.sql("FROM range(100000) AS r SELECT 1 % (value - 99999) AS x").arrow()
    with pytest.raises(rainsql.Error, match="cluster"):
        rainsql.connect("127.0.0.1:1").sql("FROM t", t=pa.table({"n": [1]}))


def test_follow(folder: Path) -> None:
    with rainsql.sql("FROM './a.csv' FOLLOW SELECT n") as rows:
        batches = iter(rows)
        assert next(batches).to_pylist()[0] == {"n": 1}
        with (folder / "a.csv").open("a") as more:
            more.write("3,,\n")
        assert any(row == {"n": 3} for batch in batches for row in batch.to_pylist())
