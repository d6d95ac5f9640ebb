"""Runs ClickBench and TPC-DS in rainsql and DuckDB alternately, compares the answers, and writes RESULTS.md."""

import argparse
import ast
import re
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from statistics import geometric_mean, median
from typing import Any

import duckdb

HERE = Path(__file__).resolve().parent
WORK = HERE / "work"
sys.path.insert(0, str(HERE.parent / "shared"))
import answers  # noqa: E402
import cost  # noqa: E402

# ClickBench adds this to each time before it takes ratios, so that tiny queries do not dominate.
OFFSET_SECONDS = 0.01


@dataclass(frozen=True)
class Suite:
    name: str
    directory: Path  # has one Parquet file for each table
    queries: dict[int, str]


@dataclass(frozen=True)
class Result:
    number: int
    ours: float
    theirs: float
    peak_mb: float
    is_equal: bool

    @property
    def ratio(self) -> float:
        return (self.ours + OFFSET_SECONDS) / (self.theirs + OFFSET_SECONDS)


def load_tpcds(_: Path) -> Suite:
    directory = WORK / "tpcds"
    queries = {int(path.stem): path.read_text() for path in (directory / "queries").iterdir()}
    return Suite("TPC-DS, scale factor 1", directory, dict(sorted(queries.items())))


def load_clickbench(source: Path) -> Suite | None:
    """Reads the queries, whose licence keeps them out of this repository, and the generator of their table."""
    if not (source / "clickbench.sql").exists():
        print(f"Skipping ClickBench, because {source} has no clickbench.sql", file=sys.stderr)
        return None
    directory = WORK / "clickbench"
    if not (directory / "hits.parquet").exists():
        generator = next(
            ast.literal_eval(node.value)
            for node in ast.parse((source / "beside.py").read_text()).body
            if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "HITS"
        )
        directory.mkdir(exist_ok=True)
        duckdb.connect().execute(generator.replace("{path}", str(WORK / "new.parquet")))
        (WORK / "new.parquet").rename(directory / "hits.parquet")
    queries = dict(enumerate((source / "clickbench.sql").read_text().splitlines()))
    return Suite("ClickBench, 10 million synthetic rows", directory, queries)


def with_total_order(query: str, columns: int) -> str:
    """Makes a final LIMIT deterministic, by also sorting by all columns."""
    head, limit = re.split(r"\bLIMIT\b(?!.*\bLIMIT\b)", query, flags=re.IGNORECASE | re.DOTALL)
    separator = "," if re.search(r"\bORDER\s+BY\b", head, re.IGNORECASE) else "ORDER BY"
    return f"{head} {separator} {', '.join(str(i + 1) for i in range(columns))} LIMIT {limit}"


class Runner:
    def __init__(self, suite: Suite, args: argparse.Namespace) -> None:
        self.suite = suite
        self.args = args
        self.db = duckdb.connect(config={"threads": args.threads})
        self.db.execute("SET enable_progress_bar = false")
        for path in suite.directory.glob("*.parquet"):
            self.db.execute(f"CREATE VIEW {path.stem} AS FROM '{path}'")

    def run_rainsql(self, query: str) -> tuple[list[list[str]], Any]:
        setting = f"SET memory_limit = '{self.args.memory_limit}';\n" if self.args.memory_limit else ""
        text = setting + query.replace("STRLEN", "octet_length")
        rows, usage = cost.rainsql(self.args.rainsql.resolve(), text, self.suite.directory, self.args.threads)
        return rows, usage

    def measure(self, number: int) -> Result:
        query, usages, their_seconds = self.suite.queries[number], [], []
        for _ in range(self.args.runs):
            ours, usage = self.run_rainsql(query)
            began = time.perf_counter()
            theirs = self.db.execute(query).fetchall()
            their_seconds.append(time.perf_counter() - began)
            usages.append(usage)
        if not answers.agree(ours, theirs) and theirs and re.search(r"\bLIMIT\b", query, re.IGNORECASE):
            ordered = with_total_order(query, len(theirs[0]))
            ours, theirs = self.run_rainsql(ordered)[0], self.db.execute(ordered).fetchall()
        seconds, peak_mb = median(u.wall for u in usages), median(u.memory for u in usages)
        return Result(number, seconds, median(their_seconds), peak_mb, answers.agree(ours, theirs))


def format_row(r: Result) -> str:
    answer = "equal" if r.is_equal else "**different**"
    return f"| {r.number} | {r.ours * 1000:.0f} | {r.theirs * 1000:.0f} | {r.ratio:.2f} | {r.peak_mb:.0f} | {answer} |"


def summarize(results: list[Result]) -> str:
    total = sum(r.ours for r in results) / sum(r.theirs for r in results)
    worst = max(results, key=lambda r: r.ratio)
    return (
        f"The ratio of the total times is **{total:.2f}**, and the geometric mean of the ratios is "
        f"{geometric_mean(r.ratio for r in results):.2f}.\nThe highest ratio is {worst.ratio:.1f}, for query "
        f"{worst.number}. rainsql is faster on {sum(r.ratio < 1 for r in results)} of {len(results)} queries."
    )


def main() -> None:
    loaders = {"clickbench": load_clickbench, "tpcds": load_tpcds}
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("rainsql", type=Path, help="the rainsql binary")
    add("--suites", nargs="+", choices=list(loaders), default=list(loaders))
    add("--queries", nargs="+", type=int, help="run only these queries, and do not write RESULTS.md")
    add("--runs", type=int, default=3, help="runs of each query, of which the median is reported (default 3)")
    add("--threads", type=int, default=2)
    add("--memory-limit", help="for rainsql, such as 512MB; RESULTS.md is then not written")
    add("--clickbench", type=Path, default=HERE.parents[2] / "shared/speed", help="the directory of clickbench.sql")
    args = parser.parse_args()
    sections, is_equal = [], True
    for suite in filter(None, (loaders[name](args.clickbench) for name in args.suites)):
        runner, results = Runner(suite, args), []
        lines = ["| query | rainsql, ms | DuckDB, ms | ratio | rainsql, MB | answers |", "| ---: " * 5 + "| --- |"]
        print(suite.name, *lines, sep="\n")
        for number in args.queries or suite.queries:
            results.append(runner.measure(number))
            lines.append(format_row(results[-1]))
            print(lines[-1], flush=True)
        print(summarize(results))
        sections += [f"## {suite.name}", summarize(results), "\n".join(lines)]
        is_equal = is_equal and all(r.is_equal for r in results)
    if len(sections) == 3 * len(loaders) and not args.queries and not args.memory_limit:
        introduction = (
            f"Generated by `make bench-standard` with DuckDB {duckdb.__version__} and {args.threads} threads. "
            f"Times are medians of {args.runs} runs.\nA ratio is rainsql's time divided by DuckDB's. See "
            "[the method](../README.md#clickbench-and-tpc-ds)."
        )
        (HERE / "RESULTS.md").write_text("\n\n".join(["# ClickBench and TPC-DS", introduction, *sections]) + "\n")
    if not is_equal:
        sys.exit("Some answers differ from DuckDB's.")


if __name__ == "__main__":
    main()
