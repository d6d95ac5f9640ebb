"""Compare a million rows through Arrow Flight SQL with reading their Parquet file."""

from __future__ import annotations

import statistics
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import adbc_driver_flightsql.dbapi as flight
import pyarrow as pa
import pyarrow.parquet as pq

from conftest import serve

ROWS, RUNS = 1_000_000, 15


def seconds(read: Callable[[], pa.Table]) -> float:
    """Return how long it takes to read all rows."""
    begin = time.perf_counter()
    assert read().num_rows == ROWS
    return time.perf_counter() - begin


def main(folder: Path) -> None:
    """Print the median times of both."""
    path = folder / "speed.parquet"
    numbers = range(ROWS)
    columns = {
        "id": pa.array(numbers),
        "x": pa.array([i * 0.618 % 1 for i in numbers]),
        "name": pa.array([f"name {i * 7919 % ROWS}" for i in numbers]),
        "kind": pa.array([("red", "green", "blue")[i % 3] for i in numbers]),
        "at": pa.array([1_700_000_000_000_000 + i * 1000 for i in numbers], pa.timestamp("us", "UTC")),
    }
    pq.write_table(pa.table(columns), path)
    with serve(folder) as server, flight.connect(server.uri) as connection, connection.cursor() as cursor:

        def fetch() -> pa.Table:
            cursor.execute("FROM './speed.parquet'")
            return cursor.fetch_arrow_table()

        pairs = [(seconds(fetch), seconds(lambda: pq.read_table(path))) for _ in range(RUNS)]
    by_flight, from_file = (statistics.median(times) for times in zip(*pairs, strict=True))
    ratio = statistics.median(a / b for a, b in pairs)
    print(f"Flight SQL {by_flight * 1000:.0f} ms, the file itself {from_file * 1000:.0f} ms, {ratio:.1f} times as long")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        main(Path(folder))
