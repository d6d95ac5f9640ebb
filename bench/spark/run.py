"""Compares rainsql with Spark Structured Streaming: run.py RAINSQL [--quick] [--only PART ...]

Writes bench/RESULTS.md, results.json and the charts. Data and Spark's files lie in bench/spark/work.
"""
import argparse
import itertools
import json
import pathlib
import sys

import batch
import clusters
import nexmark
import nexmark_streams
import recovery
import report
import stream
from batch import fresh
from processes import Spark, run
from settings import CORES

HERE = pathlib.Path(__file__).resolve().parent


class Bench:
    """Where things lie, and the data."""

    def __init__(self, rainsql):
        self.rainsql, self.work = pathlib.Path(rainsql).resolve(), HERE / "work"
        self.work.mkdir(exist_ok=True)

    def python(self, script, *arguments):
        return sys.executable, HERE / script, *map(str, arguments)

    def signs(self, rows):
        path = self.work / f"signs-{rows}.csv"
        if not path.exists():
            run(self.rainsql, "gen", "signs", "--rows", str(rows), "-o", path)
        return path

    def folder(self, rows, files):
        folder = self.work / f"signs-{rows}-in-{files}"
        if not folder.exists():
            fresh(folder.with_suffix(".new")).mkdir()
            for i in range(files):
                run(self.rainsql, "gen", "signs", "--rows", str(rows // files), "--seed", str(i + 1), "-o", folder.with_suffix(".new") / f"{i:03}.csv")
            folder.with_suffix(".new").rename(folder)
        return folder

    def slices(self, rows, files):
        """Files of so many rows each, whose ids go on from one to the next."""
        folder = fresh(self.work / "slices")
        folder.mkdir()
        with open(self.signs(rows * files), "rb") as signs:
            header = signs.readline()
            for i in range(files):
                with open(folder / f"{i:05}.csv", "wb") as part:
                    part.write(header)
                    part.writelines(itertools.islice(signs, rows))
        return sorted(folder.iterdir())


def alone(bench, parts, wanted, keep, quick):
    """What one process of each does. Each session of Spark compiles in its own way, and is faster or slower for it in all
    that it does: several are measured, one after the other."""
    big, sessions, times = size(quick)
    rates = {}
    for _ in range(sessions):
        with Spark(f"local[{CORES}]", bench.work / "spark.log") as spark:
            if wanted("batch"):
                for rows in sorted({1000, 1_000_000, big}):
                    for app, found in batch.warm(bench, spark, rows, times):
                        keep("batch", f"{app}, {report.count(rows)} rows", found)
            if wanted("stream"):
                for app, found in stream.throughput(bench, spark, big, times):
                    keep("stream", f"{app}, {report.count(big)} rows", found)
            if wanted("latency"):
                rates = rates or shares(parts, big, quick)
                for name, rate in rates.items():
                    found = {engine: [report.spread(delays)] for engine, delays in stream.latency(bench, spark, rate, 15)}
                    keep("latency", name, found)
            if wanted("nexmark"):
                for name, found in nexmark.both(bench, spark, 100_000 if quick else 1_000_000, times):
                    keep("nexmark", name, found)
            if wanted("nexmark-streams"):
                for name, found in nexmark_streams.compare(bench.rainsql, bench.work, spark, 100_000 if quick else 1_000_000, times):
                    keep("nexmark-streams", name, found)


def shares(parts, rows, quick):
    """The rates at which delays are measured, by name: shares of the one that Spark has managed."""
    best = parts["stream"][f"select, {report.count(rows)} rows"]["spark"] if "stream" in parts else [{"seconds": 30}]
    most = rows / report.median(best, "seconds")
    return {f"{share:.0%}, {report.count(round(most * share, -3))} rows a second": most * share for share in ((0.5,) if quick else (0.5, 0.8))}


def size(quick):
    """The most rows, the sessions of Spark, and how often both are measured in each."""
    return (1_000_000, 1, 3) if quick else (10_000_000, 3, 2)


def measure(bench, quick, only):
    """All parts, each with its title; what is measured stays in results.json also if a later one fails."""
    results = {"machine": report.machine(bench.rainsql), "quick": quick, "parts": {}}
    parts = results["parts"]

    def keep(part, name, found):
        so_far = parts.setdefault(part, {}).setdefault(name, {})
        for engine, runs in found.items():
            so_far.setdefault(engine, []).extend(runs)
        (bench.work / "results.json").write_text(json.dumps(results, indent=1))
        print(part, name, report.short(found), flush=True)

    def wanted(*names):
        return not only or any(name in only for name in names)

    if wanted("start"):
        keep("start", "count, 1 thousand rows", batch.cold(bench, 1000, 3 if quick else 5))
    if wanted("batch", "stream", "latency", "nexmark", "nexmark-streams"):
        alone(bench, parts, wanted, keep, quick)
    if quick and not only:  # three servers each take four minutes
        return results
    big, sessions, times = size(quick)
    if wanted("servers"):
        keep("servers", f"count, {report.count(big)} rows", clusters.both(bench, big, sessions * times))
    if wanted("recovery"):
        keep("recovery", "a worker of three is killed", {engine: [found] for engine, found in recovery.both(bench)})
    return results


def main():
    asked = argparse.ArgumentParser(description="Compares rainsql with Spark Structured Streaming.")
    asked.add_argument("rainsql")
    asked.add_argument("--quick", action="store_true")
    asked.add_argument("--only", nargs="+", default=[])
    asked = asked.parse_args()
    bench = Bench(asked.rainsql)
    results = measure(bench, asked.quick, asked.only)
    if not asked.only:
        if asked.quick:  # its figures are for a look
            report.write(results, bench.work, "QUICK=1 make bench-spark")
        else:
            report.write(results, HERE.parent, "make bench-spark")


if __name__ == "__main__":
    main()
