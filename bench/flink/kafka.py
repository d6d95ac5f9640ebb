"""Compares rainsql with Flink on exactly-once pipelines from a Kafka topic to a Kafka topic.

The input is a backlog of NEXMark bids as JSON. The script prints a Markdown table, and fails if the
engines' output topics differ.
"""

import argparse
import json
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from statistics import median

import flink_settings
import report
from events import run_query
from flink_engine import HERE, WORK, Driver
from measurement import CORES, BenchError
from rainsql_server import serve
from run import describe_machine, positive

WARM_UP_EVENTS = 500_000
TIMEOUT = 900
FLINK_COLUMNS = "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, url STRING, `dateTime` TIMESTAMP_LTZ(3)"


@dataclass(frozen=True)
class Pipeline:
    name: str
    rql: str  # follows the source
    flink_sql: str  # reads the table bid
    flink_output: str  # column definitions
    output: str  # the same for rainsql


PIPELINES = [
    Pipeline(
        "filter",
        "FILTER price % 10 = 0 TRANSFORM auction, bidder, price, channel, dateTime",
        "SELECT auction, bidder, price, channel, `dateTime` FROM bid WHERE MOD(price, 10) = 0",
        "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, `dateTime` TIMESTAMP_LTZ(3)",
        "auction INT, bidder INT, price INT, channel STRING, dateTime TIMESTAMP",
    ),
    Pipeline(
        "filter and windowed count",
        """EVENT TIME dateTime FILTER price > 10000 AGGREGATE count(*) AS bids BY auction, tumble(dateTime, 10s)
        TRANSFORM auction, window_start, bids""",
        """SELECT auction, CAST(window_start AS TIMESTAMP_LTZ(3)), count(*)
        FROM TUMBLE(TABLE bid, DESCRIPTOR(`dateTime`), INTERVAL '10' SECOND)
        WHERE price > 10000 GROUP BY auction, window_start, window_end""",
        "auction BIGINT, window_start TIMESTAMP_LTZ(3), bids BIGINT",
        "auction INT, window_start TIMESTAMP, bids INT",
    ),
]


@contextmanager
def run_broker(jars: Path, directory: Path) -> Iterator[str]:
    """Runs a broker whose topics have one partition per core, and yields its address."""
    with ExitStack() as sockets:
        ports = [sockets.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(2)]
    script = HERE.parents[1] / "test/services/kafka.sh"
    with (directory / "broker.log").open("w") as log:
        command = ["sh", str(script), str(jars), str(directory), *map(str, ports), f"num.partitions={CORES}"]
        process = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        while process.poll() is None:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", ports[0])) == 0:
                    break
            time.sleep(0.2)
        else:
            raise BenchError(f"the broker has exited: {(directory / 'broker.log').read_text()[-1000:]}")
        yield f"127.0.0.1:{ports[0]}"
    finally:
        process.kill()
        process.wait()


@dataclass(frozen=True)
class Benchmark:
    binary: Path
    broker: str
    scratch: Path

    def query(self, text: str) -> str:
        return run_query(self.binary, self.scratch, text)

    def fill(self, topic: str, events: int) -> int:
        """Writes the bids among some events to a topic, in time order, and returns their number."""
        bids = f"FROM nexmark(events = {events}, kind = 'bid')"
        self.query(f"{bids} DROP extra INTO 'kafka://{self.broker}/{topic}'")
        return int(json.loads(self.query(f"{bids} AGGREGATE count(*) AS n"))["n"])

    def digest(self, pipeline: Pipeline, topic: str) -> str:
        names = ", ".join(column.split()[0] for column in pipeline.output.split(", "))
        return self.query(
            f"""FROM 'kafka://{self.broker}/{topic}' (columns = ({pipeline.output}))
            AGGREGATE count(*) AS messages, sum(hash({names}) % 1000003) AS checksum"""
        )

    def run_rainsql(self, pipeline: Pipeline, target: str) -> float:
        with serve(self.binary, self.scratch, TIMEOUT) as server:
            server.sources = ""
            url = f"kafka://{self.broker}"
            return server.run_job(f"FROM '{url}/bids' FOLLOW {pipeline.rql} INTO '{url}/{target}'")["seconds"]

    def flink_statements(self, pipeline: Pipeline, source: str, target: str) -> list[str]:
        common = f"""'connector' = 'kafka', 'properties.bootstrap.servers' = '{self.broker}',
            'format' = 'json', 'json.timestamp-format.standard' = 'ISO-8601'"""
        return [
            f"""CREATE TABLE bid ({FLINK_COLUMNS}, WATERMARK FOR `dateTime` AS `dateTime` - INTERVAL '0.001' SECOND)
            WITH ({common}, 'topic' = '{source}', 'properties.group.id' = '{target}',
                'properties.isolation.level' = 'read_committed',
                'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset')""",
            f"""CREATE TABLE target ({pipeline.flink_output}) WITH ({common}, 'topic' = '{target}',
                'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = '{target}',
                'properties.transaction.timeout.ms' = '600000', 'properties.linger.ms' = '50',
                'properties.batch.size' = '262144')""",
            f"INSERT INTO target {pipeline.flink_sql}",
            "SELECT 1",  # its sink starts the timer
        ]

    def run_flink(self, pipeline: Pipeline, target: str) -> float:
        with tempfile.TemporaryDirectory(dir=self.scratch) as scratch:
            settings = flink_settings.common(Path(scratch), "hashmap")
            driver = Driver("kafka", 2048, settings, Path(scratch), TIMEOUT)
            try:
                for source, topic in [("warm-up", f"warm-up-{target}"), ("bids", target)]:
                    statements = self.flink_statements(pipeline, source, topic)
                    driver.start_script(flink_settings.for_throughput("kafka"), {}, statements)
                    seconds = float(driver.wait_for("done")[0])
                return seconds
            finally:
                driver.close()

    def compare(self, number: int, runs: int, bids: int) -> list[str]:
        """Runs the engines alternately, and returns a row of the table."""
        pipeline = PIPELINES[number]
        seconds: dict[str, list[float]] = {"rainsql": [], "flink": []}
        digests = set()
        for run in range(runs):
            for engine, measure in [("rainsql", self.run_rainsql), ("flink", self.run_flink)]:
                target = f"{engine}-{number}-{run}"
                seconds[engine].append(measure(pipeline, target))
                digests.add(digest := self.digest(pipeline, target).strip())
                print(f"{pipeline.name}, {engine}: {seconds[engine][-1]:.2f} s, {digest}", file=sys.stderr)
        if len(digests) > 1:
            raise BenchError(f"{pipeline.name}: the output topics differ")
        ours, theirs = median(seconds["rainsql"]), median(seconds["flink"])
        return [pipeline.name, f"{bids / ours:,.0f}", f"{bids / theirs:,.0f}", f"{theirs / ours:.1f}"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rainsql", type=Path, help="the rainsql binary")
    parser.add_argument("jars", type=Path, help="the directory of the broker's jars")
    parser.add_argument("--events", type=positive, default=10_000_000, help="NEXMark events (default 10,000,000)")
    parser.add_argument("--runs", type=positive, default=3, help="runs, of which the median is reported (default 3)")
    args = parser.parse_args()
    with (
        tempfile.TemporaryDirectory(dir=WORK, prefix="kafka-") as scratch,
        run_broker(args.jars.resolve(), Path(scratch)) as broker,
    ):
        benchmark = Benchmark(args.rainsql.resolve(), broker, Path(scratch))
        benchmark.fill("warm-up", WARM_UP_EVENTS)
        bids = benchmark.fill("bids", args.events)
        rows = [benchmark.compare(number, args.runs, bids) for number in range(len(PIPELINES))]
    print(f"{bids:,} messages on {describe_machine()}\n")
    print(report.table(["pipeline", "rainsql, messages/s", "Flink, messages/s", "ratio"], rows))


if __name__ == "__main__":
    try:
        main()
    except BenchError as error:
        sys.exit(str(error))
