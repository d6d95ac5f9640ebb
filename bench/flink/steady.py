"""Measures latency while input files arrive at a fixed rate.

The events are cut into ticks of 500 ms of event time, and the files of a tick appear together. A
bounded query computes the progress that the sink must reach once a tick has been processed. The
latency of a tick is the time from its appearance until the sink reaches that progress.
"""

import json
import math
import shutil
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path
from typing import TypedDict

import events
from measurement import BenchError, Sample
from rainsql_server import QUERIES, query_text

TICK_MS = 500
EVENTS_PER_TICK = 5000  # the generator produces 10,000 events per second of event time
WARM_UP_SHARE = 0.2  # of the ticks; these are fed at the same rate, but not measured
CATCH_UP_SECONDS = 10  # an engine that needs longer after the last tick has not sustained the rate


@dataclass(frozen=True)
class Workload:
    name: str
    kind: str
    # A bounded query with a row for each result row. Its column `due` is the event time at which
    # that row can first be computed.
    due_times: str
    # The sink's progress is the maximum of this column, or the number of rows if there is none.
    progress_column: str | None = None


WORKLOADS = [
    Workload("q00", "stateless", "FROM bid TRANSFORM dateTime AS due"),
    Workload("q05", "sliding window", f"{query_text('q05')} TRANSFORM endtime AS due", "endtime"),
    Workload(
        "q03",
        "join",
        """FROM auction AS a JOIN person AS p ON p.id = a.seller
        FILTER a.category = 10 AND upper(p.state) IN ('OR', 'ID', 'CA')
        TRANSFORM greatest(a.dateTime, p.dateTime) AS due""",
    ),
]

# Waits briefly, and yields new samples with their visibility: "committed" or "written".
Observer = Callable[[], Iterator[tuple[str, Sample]]]
Follower = Callable[[Workload, Path], AbstractContextManager[Observer]]


class Latency(TypedDict):
    p50_ms: float
    p99_ms: float
    samples: int


class Feed:
    """The files of all ticks, which can be replayed into an input directory."""

    def __init__(self, binary: Path, work: Path, rate: int, seconds: float) -> None:
        self.binary = binary
        self.staging = work / "ticks"
        self.inputs = work / "steady"
        self.interval = EVENTS_PER_TICK / rate
        count = math.ceil(seconds / self.interval / (1 - WARM_UP_SHARE))
        shutil.rmtree(self.staging, ignore_errors=True)
        self.staging.mkdir()
        events.run_query(
            binary, self.staging, (QUERIES / "data.rql").read_text().replace("$events", str(count * EVENTS_PER_TICK))
        )
        for table in events.TABLES:
            self.query(
                f"""FROM {table} EXTEND epoch_ms(dateTime) // {TICK_MS} AS tick, {events.PARTITION} AS part
                INTO './{{tick}}/{table}-{{part}}.parquet'"""
            )
        # Timestamps are rounded, so the last few events start an incomplete tick, which is omitted.
        self.ticks = sorted(int(path.name) for path in self.staging.glob("[0-9]*"))[:count]

    def query(self, text: str) -> list[dict[str, int]]:
        output = events.run_query(self.binary, self.staging, (QUERIES / "files.rql").read_text() + text)
        return [json.loads(line) for line in output.splitlines()]

    def expected_progress(self, workload: Workload) -> dict[int, int]:
        """Returns the sink's progress after each measured tick that produces results."""
        rows = self.query(
            f"""{workload.due_times}
            AGGREGATE count(*) AS results, max(epoch_ms(due)) AS latest BY epoch_ms(due) // {TICK_MS} AS tick
            SORT tick"""
        )
        measured = self.ticks[math.ceil(len(self.ticks) * WARM_UP_SHARE) :]
        expected, total = {}, 0
        for row in rows:
            total += row["results"]
            if row["tick"] in measured:
                expected[row["tick"]] = row["latest"] if workload.progress_column else total
        if not expected:
            raise BenchError("the feed is too short to produce results")
        return expected

    def publish(self, tick: int) -> float:
        """Adds the files of a tick to the inputs, and returns the time at which they began to appear."""
        files = sorted((self.staging / str(tick)).iterdir())
        appeared = time.monotonic()
        for file in files:
            table, partition = file.stem.split("-")
            events.publish(file, self.inputs, table, f"{tick}-{partition}")
        return appeared

    def replay(self, appeared: dict[int, float], stop: threading.Event) -> None:
        start = time.monotonic()
        for index, tick in enumerate(self.ticks[1:], 1):
            if stop.wait(start + index * self.interval - time.monotonic()):
                return
            appeared[tick] = self.publish(tick)

    def measure(self, workload: Workload, follow: Follower) -> dict[str, Latency]:
        """Returns an engine's latency for each kind of visibility that the engine reports."""
        expected = self.expected_progress(workload)
        final = max(expected.values())
        events.create_input_directory(self.binary, self.inputs)
        self.publish(self.ticks[0])  # rainsql needs a file to infer the schema from
        appeared: dict[int, float] = {}
        samples: dict[str, list[Sample]] = defaultdict(list, committed=[Sample(0, 0)])
        stop = threading.Event()
        feeder = threading.Thread(target=self.replay, args=(appeared, stop))
        with follow(workload, self.inputs) as observe:
            deadline = time.monotonic() + len(self.ticks) * self.interval + CATCH_UP_SECONDS
            feeder.start()
            try:
                while min(series[-1].progress for series in samples.values()) < final:
                    if time.monotonic() > deadline:
                        raise BenchError(f"results were incomplete {CATCH_UP_SECONDS} s after the last file")
                    for visibility, sample in observe():
                        samples[visibility].append(sample)
            finally:
                stop.set()
                feeder.join()
        return {visibility: summarize(series, expected, appeared) for visibility, series in samples.items()}


def summarize(samples: list[Sample], expected: dict[int, int], appeared: dict[int, float]) -> Latency:
    delays = sorted(
        next(sample.time for sample in samples if sample.progress >= progress) - appeared.get(tick, math.inf)
        for tick, progress in expected.items()
    )
    if delays[0] < 0:
        raise BenchError("a result was visible before its input")

    def percentile_ms(share: float) -> float:
        return 1000 * delays[math.ceil(share * len(delays)) - 1]

    return {"p50_ms": percentile_ms(0.5), "p99_ms": percentile_ms(0.99), "samples": len(delays)}
