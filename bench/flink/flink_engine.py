"""The Flink side of the benchmark, which controls Driver.java."""

import queue
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import flink_settings
from changelog import Change
from measurement import BenchError, Run, Sample, cpu_seconds, peak_resident_mb
from steady import Observer, Workload

HERE = Path(__file__).resolve().parent
WORK = HERE / "work"
COLUMNS = {
    "person": "id BIGINT, name STRING, emailAddress STRING, creditCard STRING, city STRING, state STRING, "
    "`dateTime` TIMESTAMP(3), extra STRING",
    "auction": "id BIGINT, itemName STRING, description STRING, initialBid BIGINT, reserve BIGINT, "
    "`dateTime` TIMESTAMP(3), expires TIMESTAMP(3), seller BIGINT, category BIGINT, extra STRING",
    "bid": "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, url STRING, `dateTime` TIMESTAMP(3), "
    "extra STRING",
}


def load_queries() -> dict[str, str]:
    _, *parts = re.split(r"^-- (q\d\d)\n", (HERE / "nexmark.sql").read_text(), flags=re.MULTILINE)
    return {name: text.strip().removesuffix(";") for name, text in zip(parts[::2], parts[1::2], strict=True)}


def table_definitions(inputs: Path, unbounded: bool) -> list[str]:
    monitor = f", 'source.monitor-interval' = '{flink_settings.FILE_DISCOVERY_INTERVAL}'" if unbounded else ""
    # Flink treats a row at the watermark as late, so a delay of 1 ms equals rainsql's delay of zero.
    streams = [
        f"""CREATE TABLE {table} ({columns}, WATERMARK FOR `dateTime` AS `dateTime` - INTERVAL '0.001' SECOND)
        WITH ('connector' = 'filesystem', 'path' = '{inputs / table}', 'format' = 'parquet',
            'parquet.utc-timezone' = 'true'{monitor})"""
        for table, columns in COLUMNS.items()
    ]
    side_input = f"""CREATE TABLE side_input (`key` BIGINT, `value` STRING)
        WITH ('connector' = 'csv-lookup', 'path' = '{inputs / "side_input.csv"}')"""
    return [*streams, side_input]


class Driver:
    """A JVM that runs one query, possibly several times. Its plans and errors go to the log."""

    def __init__(self, name: str, heap_mb: int, settings: dict[str, str], scratch: Path, timeout: float) -> None:
        self.name = name
        self.scratch = scratch
        self.timeout = timeout
        self.settings = settings
        self.log = WORK / "logs" / f"flink-{name}.log"
        self.log.parent.mkdir(exist_ok=True)
        self.events: queue.Queue[tuple[float, list[str]]] = queue.Queue()
        command = [
            "java",
            f"-Xmx{heap_mb}m",
            f"-Djava.io.tmpdir={scratch}",
            "-Duser.timezone=UTC",
            *(f"--add-opens=java.base/java.{package}=ALL-UNNAMED" for package in ("lang", "nio", "time", "util")),
            *("-cp", f"{WORK}/classes:{WORK}/lib/*", "Driver"),
        ]
        self.process = subprocess.Popen(
            command, cwd=scratch, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        self.reader = threading.Thread(target=self.read_output)
        self.reader.start()

    def read_output(self) -> None:
        assert self.process.stdout
        with self.log.open("w") as log:
            for line in self.process.stdout:
                if line.startswith("@"):
                    self.events.put((time.monotonic(), line[1:].split()))
                else:
                    log.write(line)
        self.events.put((time.monotonic(), ["exited"]))

    def next_event(self, timeout: float) -> tuple[float, list[str]]:
        """Returns the time and the words of the next event, or raises queue.Empty."""
        received, words = self.events.get(timeout=timeout)
        if words == ["exited"]:
            causes = re.findall(r"^(?:Caused by: )?(\S*(?:Exception|Error).*)", self.log.read_text(), re.MULTILINE)
            raise BenchError(causes[-1][:300] if causes else f"the JVM exited; see {self.log.name}")
        return received, words

    def wait_for(self, event: str) -> list[str]:
        try:
            while (words := self.next_event(self.timeout)[1])[0] != event:
                pass
        except queue.Empty:
            raise BenchError(f"timed out after {self.timeout:g} s") from None
        return words[1:]

    def start_job(self, inputs: Path, sink: dict[str, str], unbounded: bool = False) -> None:
        tuning = flink_settings.FOR_LATENCY if unbounded else flink_settings.for_throughput(self.name)
        self.start_script(tuning, sink, [*table_definitions(inputs, unbounded), load_queries()[self.name]])

    def start_script(self, tuning: dict[str, str], sink: dict[str, str], statements: list[str]) -> None:
        header = [f"SET {key}={value}" for key, value in (tuning | self.settings).items()]
        header += [f"SINK {key}={value}" for key, value in sink.items()]
        script = self.scratch / "job.sql"
        script.write_text("\n".join(header) + "\n\n" + ";\n".join(statements))
        print(script, file=self.process.stdin, flush=True)
        self.wait_for("running")

    def run_job(self, inputs: Path, sink: dict[str, str]) -> Run:
        self.start_job(inputs, sink)
        cpu_before = cpu_seconds(self.process.pid)
        seconds, rows, changes, _checksum = self.wait_for("done")
        return {
            "seconds": float(seconds),
            "cpu_seconds": cpu_seconds(self.process.pid) - cpu_before,
            "peak_mb": peak_resident_mb(self.process.pid),
            "rows": int(rows),
            "changes": int(changes),
        }

    def close(self) -> None:
        self.process.kill()
        self.process.wait()
        self.reader.join()


@dataclass(frozen=True)
class Flink:
    """Measures each run in a new JVM, after a job over warm_up_inputs has loaded and compiled its code."""

    events: int
    warm_up_inputs: Path
    state_backend: str
    heap_mb: int | None
    overrides: dict[str, str]
    timeout: float

    @contextmanager
    def driver(self, name: str) -> Iterator[Driver]:
        heap_mb = self.heap_mb or flink_settings.heap_mb(name, self.events)
        with tempfile.TemporaryDirectory(dir=WORK, prefix="flink-") as scratch:
            settings = flink_settings.common(Path(scratch), self.state_backend) | self.overrides
            driver = Driver(name, heap_mb, settings, Path(scratch), self.timeout)
            try:
                yield driver
            finally:
                driver.close()

    def catch_up(self, name: str, inputs: Path, changelog: list[Change]) -> Run:
        """Times a query, and stores the changes of the warm-up job in `changelog`."""
        with self.driver(name) as driver:
            driver.run_job(self.warm_up_inputs, {"directory": str(driver.scratch)})
            changelog[:] = read_changelog(driver.scratch)
            return driver.run_job(inputs, {})

    @contextmanager
    def follow(self, workload: Workload, inputs: Path) -> Iterator[Observer]:
        with self.driver(workload.name) as driver:

            def observe() -> Iterator[tuple[str, Sample]]:
                with suppress(queue.Empty):
                    received, (visibility, progress) = driver.next_event(0.1)
                    yield visibility, Sample(received, int(progress))

            driver.run_job(self.warm_up_inputs, {})
            driver.start_job(inputs, {"report": "true", "progress-column": workload.progress_column or ""}, True)
            yield observe


def read_changelog(directory: Path) -> Iterator[Change]:
    for path in directory.glob("*.tsv"):
        for line in path.read_text().splitlines():
            kind, *values = line.split("\t")
            yield 1 if kind.startswith("+") else -1, values
