"""Writes the TPC-DS tables at scale factor 1, and then the 99 queries, to the given directory."""

import sys
from pathlib import Path

import duckdb
import duckdb_ext


def main() -> None:
    directory = Path(sys.argv[1])
    staging = directory / "queries.new"
    staging.mkdir(parents=True, exist_ok=True)
    db = duckdb.connect(config={"allow_unsigned_extensions": "true", "autoinstall_known_extensions": "false"})
    extension = next(Path(duckdb_ext.__path__[0]).rglob("tpcds.duckdb_extension"))
    db.execute(f"LOAD '{extension}'; CALL dsdgen(sf = 1)")
    for (table,) in db.execute("SHOW TABLES").fetchall():
        db.execute(f"COPY {table} TO '{directory / table}.parquet'")
    for number, text in db.execute("FROM tpcds_queries()").fetchall():
        (staging / f"{number}.sql").write_text(text)
    staging.rename(directory / "queries")


if __name__ == "__main__":
    main()
