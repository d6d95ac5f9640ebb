"""The rainsql side of the benchmark."""

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from changelog import NULL, Change
from measurement import Run, Sample
from rainsql_server import POLL_SECONDS, Server, query_text, serve
from steady import Observer, Workload

TOTALS = "totals.jsonl"


def with_checksum_sink(server: Server, name: str, progress_column: str | None = None) -> str:
    """Returns a query that counts the changes of a NEXMark query and hashes all of their columns."""
    query = query_text(name)
    columns = ", ".join(f'"{column}"' for column in server.column_names(query))
    latest = f", max(epoch_ms({progress_column})) AS latest" if progress_column else ""
    return f"""{query}
        EMIT CHANGES
        AGGREGATE count(*) AS changes, count(*) FILTER (WHERE _op = 'delete') AS deletions,
            sum(hash({columns}) % 1000003) AS checksum{latest}
        INTO '{TOTALS}'"""


def parse_totals(contents: bytes) -> dict[str, int]:
    totals = json.loads(contents or "{}")
    return {name: totals.get(name) or 0 for name in ("changes", "deletions", "latest")}


@dataclass(frozen=True)
class Rainsql:
    binary: Path
    timeout: float

    def changelog(self, name: str, inputs: Path) -> Iterator[Change]:
        with serve(self.binary, inputs, self.timeout) as server:
            server.run_job(f"{query_text(name)}\nEMIT CHANGES INTO 'changes.jsonl'")
            lines = server.read_output("changes.jsonl").splitlines()
        for line in lines:
            operation, *values = json.loads(line, parse_float=str, parse_int=str).values()
            yield 1 if operation == "insert" else -1, [NULL if value is None else value for value in values]

    def catch_up(self, name: str, inputs: Path) -> Run:
        with serve(self.binary, inputs, self.timeout) as server:
            cost = server.run_job(with_checksum_sink(server, name))
            totals = parse_totals(server.read_output(TOTALS))
        return {
            "seconds": cost["seconds"],
            "cpu_seconds": cost["cpu_seconds"],
            "peak_mb": cost["peak_mb"],
            "rows": totals["changes"] - 2 * totals["deletions"],
            "changes": totals["changes"],
        }

    @contextmanager
    def follow(self, workload: Workload, inputs: Path) -> Iterator[Observer]:
        with serve(self.binary, inputs, self.timeout) as server:

            def observe() -> Iterator[tuple[str, Sample]]:
                time.sleep(POLL_SECONDS)
                totals = parse_totals(server.read_file(TOTALS))
                yield "committed", Sample(time.monotonic(), totals["latest" if workload.progress_column else "changes"])

            server.start_job(with_checksum_sink(server, workload.name, workload.progress_column))
            yield observe
