"""Writes tables with random histories: main.py JARS DIRECTORY iceberg_1 delta_7 ...

A name is a format and a seed. DIRECTORY/NAME gets the table, and history.json with what Spark read after each change (see history.go).
"""

import datetime
import json
import os
import pathlib
import random
import shutil
import sys
import time

from py4j.protocol import Py4JJavaError
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession

from delta_table import DeltaTable
from iceberg_table import IcebergTable
from table import Impossible
from values import canonical, go_type

CHANGES = 30
FAILURES = (Py4JJavaError, PySparkException)


def start(jars, directory, settings):
    os.environ.update(SPARK_LOCAL_IP="127.0.0.1", PYSPARK_PYTHON=sys.executable, TZ="UTC", LC_ALL="C.UTF-8")
    time.tzset()
    return SparkSession.builder.master("local[1]").config(map={
        "spark.driver.extraClassPath": f"{jars}/*",
        "spark.driver.host": "127.0.0.1",
        "spark.driver.memory": "2g",
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
        "spark.log.level": "OFF",
        "spark.sql.warehouse.dir": str(directory),
        "spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions,io.delta.sql.DeltaSparkSessionExtension",
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
        "spark.sql.catalog.iceberg": "org.apache.iceberg.spark.SparkCatalog",
        "spark.sql.catalog.iceberg.type": "hadoop",
        "spark.sql.catalog.iceberg.warehouse": str(directory),
        "spark.sql.catalog.iceberg.cache-enabled": "false",
        # Cached equality deletes keep the type of a column that has since been widened, so Spark would return deleted rows.
        "spark.sql.iceberg.executor-cache.enabled": "false",
        # The tables are tiny, so compilers and tasks cost more than they save.
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=256m -XX:+UseSerialGC",
        "spark.sql.codegen.wholeStage": "false",
        "spark.sql.codegen.cache.maxEntries": "2000",
        "spark.sql.shuffle.partitions": "1",
        "spark.databricks.delta.snapshotPartitions": "1",
    } | settings).getOrCreate()


def observe(table, change):
    now = datetime.datetime.now(datetime.UTC)
    frame = table.spark.table(table.name)
    table.schema = frame.schema
    state = table.position() | {"Change": change, "Statements": table.statements, "Time": now.isoformat(),
                                "Type": go_type(frame.schema)[1:], "Rows": canonical(frame.collect())}
    table.versions.append(state["Version"])
    return state


def write_history(table):
    table.create()
    states, refused = [observe(table, "create")], []
    while len(states) <= CHANGES:
        [change] = table.rng.choices(list(table.weights), table.weights.values()) if table.ids else ["append"]
        table.statements = []
        before = table.position()
        try:
            getattr(table, change)()
        except Impossible:
            continue
        except FAILURES as error:
            refused.append(f"{change}: {' '.join(str(error).split())[:250]}")
            if len(refused) > 2 * CHANGES:
                raise
            if table.position() == before:
                continue
        states.append(observe(table, change))
    return {"States": states, "Refs": table.refs, "Refused": refused}


def main():
    jars, directory, *names = sys.argv[1:]
    directory = pathlib.Path(directory)
    spark = start(jars, directory, {})
    for name in names:
        began = time.monotonic()
        kind, seed = name.split("_")
        shutil.rmtree(directory / name, ignore_errors=True)
        session = spark.newSession()  # settings must not carry over, so that a seed can be repeated alone
        spark._jvm.org.apache.spark.sql.classic.SparkSession.setActiveSession(session._jsparkSession)
        table = {"iceberg": IcebergTable, "delta": DeltaTable}[kind](session, random.Random(name), directory / name / "table", int(seed))
        (directory / name / "history.json").write_text(json.dumps(write_history(table)))
        print(f"Spark wrote {name} in {time.monotonic() - began:.0f} s", flush=True)
    spark.stop()


if __name__ == "__main__":
    main()
