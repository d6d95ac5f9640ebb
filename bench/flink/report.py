"""Formats the results as RESULTS.md."""

import textwrap
from collections.abc import Mapping
from statistics import geometric_mean, median
from typing import Literal

from results import BacklogResult, Results, SteadyResult
from steady import WORKLOADS

ENGINES = {"rainsql": "rainsql", "flink": "Flink"}
Metric = Literal["seconds", "cpu_seconds", "peak_mb", "changes"]


def table(header: list[str], rows: list[list[str]]) -> str:
    alignment = ["---"] + ["---:"] * (len(header) - 1)
    return "\n".join(f"| {' | '.join(row)} |" for row in [header, alignment, *rows])


def paragraph(text: str) -> str:
    return textwrap.fill(" ".join(text.split()), 120, break_on_hyphens=False)


def median_of(result: BacklogResult, metric: Metric) -> float | None:
    runs = result.get("runs")
    return median(run[metric] for run in runs) if runs and "error" not in result else None


def agreement(both: dict[str, BacklogResult]) -> str:
    """Compares the values of the untimed runs, and the row counts of the timed runs."""
    answers = [result["answer"] for result in both.values() if "answer" in result]
    if len(answers) < len(ENGINES):
        return "not compared"
    if answers[0] != answers[1]:
        return "**values differ**"
    if len({run["rows"] for result in both.values() for run in result.get("runs", [])}) > 1:
        return "**row counts differ**"
    return "equal"


def ratio(both: dict[str, BacklogResult], metric: Metric) -> float | None:
    """Returns Flink's figure divided by rainsql's, if both engines finished with the same result."""
    ours, theirs = (median_of(both.get(engine, {}), metric) for engine in ENGINES)
    return theirs / ours if ours and theirs and agreement(both) == "equal" else None


def cell(value: float | None, spec: str) -> str:
    return "-" if value is None else format(value, spec)


def backlog_section(results: Results) -> list[str]:
    parameters, backlog = results["parameters"], results["backlog"]
    rows = []
    for name, both in sorted(backlog.items()):
        pair = [both.get(engine, {}) for engine in ENGINES]
        rows.append(
            [
                name,
                *(cell(median_of(result, "seconds"), ".2f") for result in pair),
                cell(ratio(both, "seconds"), ".2f"),
                " / ".join(cell(median_of(result, "peak_mb"), ",.0f") for result in pair),
                " / ".join(cell(median_of(result, "cpu_seconds"), ".1f") for result in pair),
                " / ".join(cell(median_of(result, "changes"), ",.0f") for result in pair),
                " / ".join(str(len(result.get("runs", []))) for result in pair),
                agreement(both),
            ]
        )
    header = ["query", "rainsql, s", "Flink, s", "ratio", "peak memory, MB", "CPU, s", "changes", "runs", "results"]
    return [
        f"## Catching up on {parameters['events']:,} events",
        paragraph(f"""Each engine runs a job with checkpoints over existing Parquet files, and hashes every column of
            every change. Flink's startup and planning are excluded. The ratio is rainsql's throughput divided by
            Flink's, so rainsql is slower where it is below 1. Figures are medians, and pairs are rainsql / Flink.
            Results are compared by value over {parameters["check_events"]:,} events, and by row count in the timed
            runs."""),
        *backlog_summary(backlog),
        table(header, rows),
    ]


def backlog_summary(backlog: dict[str, dict[str, BacklogResult]]) -> list[str]:
    speedups = {name: value for name, both in sorted(backlog.items()) if (value := ratio(both, "seconds"))}
    if not speedups:
        return []
    memory = [value for both in backlog.values() if (value := ratio(both, "peak_mb"))]
    losses = ", ".join(name for name, value in speedups.items() if value < 1) or "none of them"
    return [
        paragraph(f"""Both engines finished {len(speedups)} of {len(backlog)} queries with equal results. Over those
            queries, the geometric mean of the throughput ratio is **{geometric_mean(speedups.values()):.2f}**, and
            that of Flink's peak resident memory divided by rainsql's is {geometric_mean(memory):.1f}. rainsql is slower
            on {losses}.""")
    ]


def steady_section(results: Results) -> list[str]:
    rows = []
    for workload in WORKLOADS:
        for engine, label in ENGINES.items():
            runs = results["steady"].get(workload.name, {}).get(engine, {}).get("runs", [])
            for visibility in runs[0] if runs else []:
                latencies = [run[visibility] for run in runs]
                rows.append(
                    [
                        f"{workload.name}, {workload.kind}",
                        f"{label}, {visibility}",
                        f"{median(latency['p50_ms'] for latency in latencies):,.0f}",
                        f"{median(latency['p99_ms'] for latency in latencies):,.0f}",
                        str(latencies[0]["samples"]),
                        str(len(runs)),
                    ]
                )
    parameters = results["parameters"]
    return [
        f"## Latency at {parameters['rate']:,} events per second",
        paragraph(f"""Latency is the time from the appearance of an input file until all of its results are visible,
            measured for {parameters["steady_seconds"]:g} seconds. A *committed* result survives a crash: a client has
            read it from rainsql's store, or Flink's sink has committed it after a checkpoint. A *written* result has
            only reached Flink's sink and may be repeated after a failure, so that figure favors Flink. With fewer than
            100 samples, p99 is the maximum."""),
        table(["query", "visible as", "p50, ms", "p99, ms", "samples", "runs"], rows),
    ]


def failures(part: str, queries: Mapping[str, Mapping[str, BacklogResult | SteadyResult]]) -> list[str]:
    return [
        f"- {name}, {ENGINES[engine]}, {part}: `{' '.join(result['error'].split())}`"
        for name, both in sorted(queries.items())
        for engine, result in both.items()
        if "error" in result
    ]


def render(results: Results) -> str:
    versions = {
        result["version"]
        for queries in (results["backlog"], results["steady"])
        for both in queries.values()
        for result in both.values()
    }
    blocks = [
        "# rainsql compared with Flink",
        paragraph(f"""Generated by `make bench-flink` on {results["parameters"]["machine"]}. See
            [the benchmark methods](../README.md#flink) for the configuration and caveats."""),
        "\n".join(f"- {version}" for version in sorted(versions)),
    ]
    if results["backlog"]:
        blocks += backlog_section(results)
    if results["steady"]:
        blocks += steady_section(results)
    if failed := failures("backlog", results["backlog"]) + failures("steady rate", results["steady"]):
        blocks += ["## Failures", "\n".join(failed)]
    return "\n\n".join(blocks) + "\n"
