"""Spark's half: one session that does what standard input asks, a JSON object a line, and answers with another.

usage: spark_side.py MASTER [SETTING=VALUE ...]
"""
import json
import sys
import time

from pyspark.sql import SparkSession

from settings import CSV, POST, SIGNS, SPARK


def session(master, more):
    builder = SparkSession.builder.master(master).appName("bench")
    for name, value in {**SPARK, **more}.items():
        builder = builder.config(name, value)
    spark = builder.getOrCreate()
    spark.sparkContext.setLogLevel("ERROR")
    return spark


def application(app, signs):
    """RainStorm's two applications."""
    kept = signs.where(signs.Sign_Post == POST)
    if app == "select":
        return kept.select("OBJECTID", "Sign_Type")
    return kept.groupBy("Category").count()


class Side:
    def __init__(self, spark):
        self.spark = spark
        self.query = None

    def batch(self, app, source, out):
        application(app, self.spark.read.schema(SIGNS).options(**CSV).csv(source)).write.options(**CSV).csv(out)

    def sql(self, text, out):
        self.spark.sql(text).write.parquet(out)

    def nexmark_stream(self, **arguments):
        import nexmark_streams  # imported late, so that DuckDB does not count toward Spark's startup time and memory
        nexmark_streams.run_in_spark(self.spark, **arguments)

    def view(self, name, path):
        self.spark.read.parquet(path).createOrReplaceTempView(name)

    def table(self, name, path):
        self.spark.read.schema("key BIGINT, value STRING").options(**CSV).csv(path).createOrReplaceTempView(name)

    def set(self, name, value):
        self.spark.conf.set(name, value)

    def start(self, app, source, out, checkpoint, once):
        """Begins a stream over a folder of files; with once it ends when it has read what is there."""
        result = application(app, self.spark.readStream.schema(SIGNS).options(**CSV).csv(source))
        if app == "select":
            writer = result.writeStream.format("csv").options(**CSV).option("path", out)
        else:  # the whole table each time, as files take no updates
            writer = result.writeStream.outputMode("complete").foreachBatch(lambda table, _: table.coalesce(1).write.mode("overwrite").options(**CSV).csv(out))
        if once:
            writer = writer.trigger(availableNow=True)  # else the next batch begins when the last has ended
        self.query = writer.option("checkpointLocation", checkpoint).start()

    def wait(self):
        self.query.awaitTermination()

    def drain(self):
        """Waits until all that is there is in the sink."""
        self.query.processAllAvailable()

    def stop(self):
        self.query.stop()


def main(master, *settings):
    side = Side(session(master, dict(s.split("=", 1) for s in settings)))
    print("@{}", flush=True)
    for line in sys.stdin:
        asked = json.loads(line)
        began = time.perf_counter()
        try:
            getattr(side, asked.pop("do"))(**asked)
            answer = {"seconds": time.perf_counter() - began}
        except Exception as error:  # told to the other side, which decides
            answer = {"error": str(error)[:2000]}
        print("@" + json.dumps(answer), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
