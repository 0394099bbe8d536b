"""The work of the benchmarks with Spark in local mode. All of it runs in the JVM: there are no functions in Python."""

import os
import tempfile

from pyspark.sql import SparkSession
from pyspark.sql import functions as F

CORES = len(os.sched_getaffinity(0))

os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
session = SparkSession.builder.master(f"local[{CORES}]").config(map={
    "spark.driver.host": "127.0.0.1",
    "spark.driver.bindAddress": "127.0.0.1",
    "spark.ui.enabled": False,
    "spark.ui.showConsoleProgress": False,
    "spark.log.level": "ERROR",
    # In local mode the driver does the work. It gets as much memory as Fletch's sort; the default is 1 GiB.
    "spark.driver.memory": "4g",
    # This collector is made for throughput, and the default one for short pauses.
    "spark.driver.extraJavaOptions": f"-XX:+UseParallelGC -Djava.io.tmpdir={tempfile.gettempdir()}",
    # The default of 200 is for clusters. Spark merges partitions that turn out to be small.
    "spark.sql.shuffle.partitions": 4 * CORES,
    # Arithmetic is a little faster if an overflow is no error.
    "spark.sql.ansi.enabled": False,
}).getOrCreate()


def count_words(text, output):
    words = session.read.text(text).select(F.explode(F.split("value", " ")).alias("key")).where(F.col("key") != "")
    write(words.groupBy("key").agg(F.count("*").alias("value")), output)


def sort_lines(text, output):
    session.read.text(text).sort("value").write.text(output)


def write(rows, output):
    """Writes CSV as the others do. By default, Spark trims the fields and escapes quotes with a backslash."""
    rows.write.csv(output, header=True, escape='"', ignoreLeadingWhiteSpace=False, ignoreTrailingWhiteSpace=False)
