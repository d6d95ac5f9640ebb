"""Generates the input files.

Like a Kafka topic, each table has one partition per core, and each partition is in time order.
Flink reads a local Parquet file with a single task, so one file would leave it a single core.
"""

import shutil
import subprocess
from pathlib import Path

from measurement import CORES, BenchError

TABLES = ("person", "auction", "bid")
PARTITION = f"abs(hash(dateTime, extra) % {CORES})"


def run_query(binary: Path, directory: Path, text: str) -> str:
    """Runs a bounded query, and returns its result as JSON Lines."""
    command = [str(binary), "--data", str(directory / "store"), "--format", "jsonl", "-c", text]
    process = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=1800)
    if process.returncode:
        raise BenchError(process.stderr.strip())
    return process.stdout


def create_input_directory(binary: Path, directory: Path) -> None:
    """Creates or empties a directory, and writes the side input of q13 to it."""
    shutil.rmtree(directory, ignore_errors=True)
    for table in TABLES:
        (directory / table).mkdir(parents=True)
    run_query(
        binary, directory, "FROM range(10000) TRANSFORM value AS key, value::STRING AS value INTO './side_input.csv'"
    )


def publish(file: Path, directory: Path, table: str, suffix: str) -> None:
    """Atomically adds a file to a table: to the glob that rainsql follows, and to Flink's directory."""
    name = f"{table}-{suffix}.parquet"
    (directory / name).hardlink_to(file)
    (directory / table / name).hardlink_to(file)


def backlog(binary: Path, work: Path, count: int) -> Path:
    """Returns a directory with the first `count` events, and generates it if necessary."""
    directory = work / f"events-{count}-{CORES}"
    if (directory / "complete").exists():
        return directory
    print(f"Generating {count:,} events", flush=True)
    create_input_directory(binary, directory)
    for table in TABLES:
        for partition in range(CORES):
            source = f"FROM nexmark(events = {count}, kind = '{table}')"
            run_query(binary, directory, f"{source} FILTER {PARTITION} = {partition} INTO './new.parquet'")
            publish(directory / "new.parquet", directory, table, str(partition))
            (directory / "new.parquet").unlink()
    (directory / "complete").touch()
    return directory
