"""Runs the NEXMark queries that Structured Streaming supports as streams with checkpoints.

Spark refuses the others as they are written: q05, q06, q07, q09, q18 and q19 use window functions,
q15 and q16 use count(DISTINCT), and q04 aggregates an aggregate without a time window.
"""

import shutil
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import duckdb
import nexmark
from batch import fresh
from processes import run

sys.path.append(str(Path(__file__).resolve().parents[1] / "flink"))
from rainsql_server import QUERIES, query_text, serve

TABLES = ("person", "auction", "bid")
APPENDED = ("q00", "q01", "q02", "q03", "q08", "q10", "q13", "q14", "q20", "q21", "q22")
# In append mode, Spark would never emit the last windows, and its file sink cannot take updates.
# These queries use complete mode instead, which writes the result once because there is one batch.
AGGREGATED = ("q11", "q12", "q17")
TIMEOUT_SECONDS = 600
STORE_FILE = "result.csv"

Runs = dict[str, list[dict[str, float]]]


def run_in_spark(session: Any, name: str, inputs: str, out: str, checkpoint: str) -> None:  # noqa: ANN401
    """Runs a query until it has read all files. Spark's process calls this with its SparkSession."""
    for table in TABLES:
        schema = session.read.parquet(f"{inputs}/{table}.parquet").schema
        session.readStream.schema(schema).parquet(f"{inputs}/{table}*.parquet").createOrReplaceTempView(table)
    sql = nexmark.texts()[name]
    # Spark plans DISTINCT as an aggregate, which cannot follow a join in append mode.
    result = session.sql(sql.replace("SELECT DISTINCT", "SELECT"))
    writer = (result.dropDuplicates() if "SELECT DISTINCT" in sql else result).writeStream
    if name in AGGREGATED:
        writer = writer.outputMode("complete").foreachBatch(
            lambda batch, _: batch.write.mode("overwrite").csv(out, header=True)
        )
    else:
        writer = writer.format("csv").options(
            path=out, header=True, ignoreLeadingWhiteSpace=False, ignoreTrailingWhiteSpace=False
        )
    writer.trigger(availableNow=True).option("checkpointLocation", checkpoint).start().awaitTermination()


def run_in_rainsql(binary: Path, name: str, inputs: Path, out: Path) -> dict[str, float]:
    with serve(binary, inputs, TIMEOUT_SECONDS) as server:
        cost = server.run_job(f"{query_text(name)}\nINTO '{STORE_FILE}'")
        out.write_bytes(server.read_output(STORE_FILE))
    return {"seconds": cost["seconds"], "memory": cost["peak_mb"] * 2**20, "processor": cost["cpu_seconds"]}


def check_equal(name: str, ours: Path, theirs: Path) -> None:
    """Exits unless both have the same rows. Values are parsed, because the timestamp formats differ."""
    with duckdb.connect() as connection:
        connection.execute("SET TimeZone = 'UTC'")
        connection.execute("CREATE TABLE ours AS FROM read_csv(?, header = true, sample_size = -1)", [str(ours)])
        connection.execute("CREATE TABLE theirs AS FROM ours LIMIT 0")
        connection.execute(
            "INSERT INTO theirs FROM read_csv(?, header = true, all_varchar = true, delim = ',')", [f"{theirs}/part-*"]
        )
        different = connection.execute(
            "(FROM ours EXCEPT ALL FROM theirs) UNION ALL (FROM theirs EXCEPT ALL FROM ours) LIMIT 3"
        ).fetchall()
    if different:
        sys.exit(f"{name}: {ours} and {theirs} differ, for example in these rows: {different}")


def compare(binary: Path, work: Path, spark: Any, events: int, times: int) -> Iterator[tuple[str, Runs]]:  # noqa: ANN401
    """Yields the runs of each query. An extra first run warms Spark up and checks the results."""
    inputs = work / f"nexmark-streams-{events}"
    shutil.rmtree(inputs, ignore_errors=True)
    inputs.mkdir()
    run(binary, "--param", f"events={events}", "-f", QUERIES / "data.rql", cwd=inputs)
    spark.ask("table", name="side_input", path=inputs / "side_input.csv")
    for name in sorted(APPENDED + AGGREGATED):
        runs: Runs = {"rainsql": [], "spark": []}
        for attempt in range(times + 1):
            ours, theirs, checkpoint = (fresh(work / file) for file in ("ours.csv", "theirs", "checkpoint"))
            our_run = run_in_rainsql(binary, name, inputs, ours)
            their_run = spark.measured("nexmark_stream", name=name, inputs=inputs, out=theirs, checkpoint=checkpoint)
            if attempt == 0:
                check_equal(name, ours, theirs)
            else:
                runs["rainsql"].append(our_run)
                runs["spark"].append(their_run)
        yield name, runs
