"""Compares rainsql with Flink on the NEXMark queries, and writes RESULTS.md and results.json.

New measurements replace the saved ones for the same query and engine, and all others are kept.
"""

import argparse
import datetime
import json
import os
import platform
import re
import subprocess
import sys
from pathlib import Path

import events
import report
from changelog import Change, save_final_rows
from flink_engine import HERE, WORK, Flink, load_queries
from measurement import CORES, BenchError
from rainsql_engine import Rainsql
from results import BacklogResult, Parameters, Results, SteadyResult
from steady import WORKLOADS, Feed, Workload

QUICK_QUERIES = ["q00", "q03", "q04", "q05", "q15", "q19"]


def positive(text: str) -> int:
    if int(text) <= 0:
        raise argparse.ArgumentTypeError("must be greater than zero")
    return int(text)


def setting(text: str) -> tuple[str, str]:
    key, value = text.split("=", 1)
    return key, value


def parse_arguments() -> argparse.Namespace:
    names, engines, parts = list(load_queries()), list(report.ENGINES), ["backlog", "steady"]
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("rainsql", type=Path, help="the rainsql binary")
    add("--quick", action="store_true", help="use six queries, 200,000 events and a short, slow feed")
    add("--queries", nargs="+", choices=names, metavar="qNN", help="default: q00 to q22")
    add("--engines", nargs="+", choices=engines, default=engines)
    add("--parts", nargs="+", choices=parts, default=parts)
    add("--events", type=positive, help="events in the backlog (default 10,000,000)")
    add("--check-events", type=positive, default=200_000, help="events for comparing values (default 200,000)")
    add("--runs", type=positive, default=1, help="runs of each query, of which the median is reported (default 1)")
    add("--rate", type=positive, help="events per second at the steady rate (default 50,000)")
    add("--steady-seconds", type=positive, help="measured duration of the steady rate (default 20)")
    add("--timeout", type=positive, default=300, help="seconds for each job (default 300)")
    add("--state-backend", choices=["hashmap", "rocksdb"], default="hashmap", help="for Flink (default hashmap)")
    add("--heap-mb", type=positive, help="Flink's heap (default: depends on the query and the number of events)")
    add("--flink-set", nargs="+", type=setting, default=[], metavar="KEY=VALUE", help="override Flink settings")
    add("--output", type=Path, help="directory for the results (default bench/flink, or its work/quick with --quick)")
    args = parser.parse_args()
    if not os.access(args.rainsql, os.X_OK):
        parser.error(f"{args.rainsql} is not an executable; run make build")
    args.rainsql = args.rainsql.resolve()
    args.queries = args.queries or (QUICK_QUERIES if args.quick else names)
    args.events = args.events or (200_000 if args.quick else 10_000_000)
    args.rate = args.rate or (20_000 if args.quick else 50_000)
    args.steady_seconds = args.steady_seconds or (8 if args.quick else 20)
    args.output = args.output or (WORK / "quick" if args.quick else HERE)
    return args


def describe_machine() -> str:
    model = re.search(r"^model name\s*: (.*)", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    memory_gb = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    return f"{CORES} cores of {model[1] if model else platform.machine()}, {memory_gb:.0f} GB, {platform.system()}"


def describe_engines(args: argparse.Namespace) -> dict[str, str]:
    def first_line(*command: str) -> str:
        return subprocess.check_output(command, text=True, timeout=60).splitlines()[0]

    flink = next((WORK / "lib").glob("flink-dist-*.jar")).stem.removeprefix("flink-dist-")
    options = [f"{args.state_backend} state", *map("=".join, args.flink_set)]
    if args.heap_mb:
        options.append(f"{args.heap_mb} MB heap")
    measured = f"measured on {datetime.date.today()}"
    return {
        "rainsql": f"{first_line(str(args.rainsql), '--version')}, {measured}",
        "flink": f"Flink {flink} ({', '.join(options)}) on {first_line('java', '--version')}, {measured}",
    }


def load_results(args: argparse.Namespace) -> Results:
    parameters: Parameters = {
        "machine": describe_machine(),
        "events": args.events,
        "check_events": args.check_events,
        "rate": args.rate,
        "steady_seconds": args.steady_seconds,
    }
    path = args.output / "results.json"
    if path.exists():
        saved: Results = json.loads(path.read_text())
        if saved["parameters"] == parameters:
            return saved
        sys.exit(
            f"{path} was measured with other parameters, so the results cannot be merged.\n"
            f"  saved: {saved['parameters']}\n  now:   {parameters}\n"
            "Remove the file, or choose another directory with --output."
        )
    return {"parameters": parameters, "backlog": {}, "steady": {}}


class Benchmark:
    def __init__(self, args: argparse.Namespace) -> None:
        self.args = args
        self.results = load_results(args)
        self.versions = describe_engines(args)
        self.check_inputs = events.backlog(args.rainsql, WORK, args.check_events)
        self.rainsql = Rainsql(args.rainsql, args.timeout)
        self.flink = Flink(
            args.events, self.check_inputs, args.state_backend, args.heap_mb, dict(args.flink_set), args.timeout
        )

    def save(self) -> None:
        self.args.output.mkdir(parents=True, exist_ok=True)
        (self.args.output / "results.json").write_text(json.dumps(self.results, indent=1) + "\n")
        (self.args.output / "RESULTS.md").write_text(report.render(self.results))

    def measure_backlog(self, name: str, engine: str, inputs: Path) -> BacklogResult:
        result: BacklogResult = {"version": self.versions[engine], "runs": []}
        changes: list[Change] = []
        try:
            try:
                if engine == "rainsql":
                    changes = list(self.rainsql.changelog(name, self.check_inputs))
                for _ in range(self.args.runs):
                    if engine == "rainsql":
                        result["runs"].append(self.rainsql.catch_up(name, inputs))
                    else:
                        result["runs"].append(self.flink.catch_up(name, inputs, changes))
            finally:
                # The values can be compared even if only the timed run has failed.
                if changes or result["runs"]:
                    result["answer"] = save_final_rows(changes, WORK / "answers" / f"{name}-{engine}.tsv")
        except (BenchError, OSError) as error:
            result["error"] = str(error)
        return result

    def measure_steady(self, workload: Workload, engine: str, feed: Feed) -> SteadyResult:
        follow = self.rainsql.follow if engine == "rainsql" else self.flink.follow
        result: SteadyResult = {"version": self.versions[engine]}
        try:
            result["runs"] = [feed.measure(workload, follow) for _ in range(self.args.runs)]
        except (BenchError, OSError) as error:
            result["error"] = str(error)
        return result

    def run_backlog(self) -> None:
        inputs = events.backlog(self.args.rainsql, WORK, self.args.events)
        for name in self.args.queries:
            both = self.results["backlog"].setdefault(name, {})
            for engine in self.args.engines:
                both[engine] = self.measure_backlog(name, engine, inputs)
                self.save()
                outcome = both[engine].get("error") or f"{report.median_of(both[engine], 'seconds'):.2f} s"
                print(f"{name} {engine}: {outcome}", flush=True)
            print(f"{name} results: {report.agreement(both)}", flush=True)

    def run_steady(self) -> None:
        workloads = [workload for workload in WORKLOADS if workload.name in self.args.queries]
        if not workloads:
            return
        feed = Feed(self.args.rainsql, WORK, self.args.rate, self.args.steady_seconds)
        for workload in workloads:
            for engine in self.args.engines:
                result = self.measure_steady(workload, engine, feed)
                self.results["steady"].setdefault(workload.name, {})[engine] = result
                self.save()
                outcome = result.get("error") or ", ".join(
                    f"{visibility} p50 {latency['p50_ms']:.0f} ms, p99 {latency['p99_ms']:.0f} ms"
                    for run in result["runs"]
                    for visibility, latency in run.items()
                )
                print(f"{workload.name} {engine} at a steady rate: {outcome}", flush=True)


def main() -> None:
    args = parse_arguments()
    benchmark = Benchmark(args)
    if "backlog" in args.parts:
        benchmark.run_backlog()
    if "steady" in args.parts:
        benchmark.run_steady()
    benchmark.save()
    print(f"Wrote {args.output / 'RESULTS.md'}")


if __name__ == "__main__":
    main()
