"""Lets a test use other engines: engines.py JARS DIRECTORY CATALOG_URL

Each line of the input is a JSON array with a method of Engines and its arguments. The answers go to file descriptor 3.
"""

import datetime
import json
import pathlib
import subprocess
import sys
import time

import deltalake
import pyspark
from pyiceberg.catalog.rest import RestCatalog

from main import start
from readers import READERS, Condition, Table, as_sql
from values import canonical


class Engines:
    def __init__(self, jars, directory, url):
        libraries = f"{jars}/*:{pathlib.Path(pyspark.__file__).parent}/jars/*"
        subprocess.run(["javac", "-proc:none", "-cp", libraries, "-d", directory, "LinkingLogStore.java"], check=True)
        self.spark = start(jars, directory, {
            "spark.driver.extraClassPath": f"{jars}/*:{directory}",
            "spark.delta.logStore.file.impl": "LinkingLogStore",
            "spark.databricks.delta.retentionDurationCheck.enabled": "false",
            "spark.sql.parquet.outputTimestampType": "TIMESTAMP_MICROS",  # delta-rs misreads INT96 before 1677
            "spark.sql.adaptive.enabled": "false",
            "spark.sql.sources.parallelPartitionDiscovery.parallelism": "1",
            "spark.sql.catalog.iceberg.type": "rest",
            "spark.sql.catalog.iceberg.uri": url,
            "spark.sql.catalog.iceberg.io-impl": "org.apache.iceberg.hadoop.HadoopFileIO",
        })
        self.catalog = RestCatalog("tests", uri=url)

    def table(self, name):
        kind, rest = name.split(".", 1)
        return Table(name, rest.strip("`"), self.catalog.load_table(rest) if kind == "iceberg" else None)

    def sql(self, statement):
        return canonical(self.spark.sql(statement).collect())

    def read(self, reader, name, columns):
        return canonical(READERS[reader](self.table(name), columns, []))

    def search(self, reader, name, columns):
        """Looks for each row by its values. Returns the conditions, each with what is wrong or None."""
        table, outcomes, cases = self.table(name), [], {}
        for row, *values in self.spark.table(name).select("id", *columns).collect():
            conditions = [Condition.matching(column, value) for column, value in zip(columns, values)]
            for where in [tuple(conditions)] if reader == "Spark" else zip(conditions):  # Spark is too slow for a query per column
                cases.setdefault(where, set()).add(row)
        for where, want in cases.items():
            try:
                got = {row for row, in READERS[reader](table, ["id"], where)}
                outcomes.append([as_sql(where), None if got >= want else f"got {sorted(got)}, want {sorted(want)}"])
            except Exception as error:
                outcomes.append([as_sql(where), repr(error)[:200]])
        return outcomes

    def create_generated(self, directory, method, *arguments):
        """Creates a Delta Lake table with a column that SQL can't declare."""
        tables, session = self.spark._jvm.io.delta.tables.DeltaTable, self.spark._jsparkSession
        column = getattr(tables.columnBuilder(session, "other").dataType("bigint"), method)(*arguments).build()
        tables.create(session).location(directory).addColumn("id", "bigint").addColumn(column).execute()

    def remove_orphans(self, name):
        """Is the procedure remove_orphan_files, without its minimum age of a day."""
        iceberg = self.spark._jvm.org.apache.iceberg.spark
        table = iceberg.Spark3Util.loadIcebergTable(self.spark._jsparkSession, name)
        iceberg.actions.SparkActions.get().deleteOrphanFiles(table).olderThan(int(time.time() * 1000)).execute()

    def checkpoint(self, directory):
        self.spark._jvm.org.apache.spark.sql.delta.DeltaLog.forTable(self.spark._jsparkSession, directory).checkpoint()

    def forget_logs(self):
        self.spark._jvm.org.apache.spark.sql.delta.DeltaLog.clearCache()

    def maintain_with_delta_rs(self, directory):
        table = deltalake.DeltaTable(directory)
        table.optimize.compact()
        table.vacuum(retention_hours=0, enforce_retention_duration=False, dry_run=False, full=True)
        table.create_checkpoint()
        table.cleanup_metadata()

    def restore_with_delta_rs(self, directory, version_or_time):
        deltalake.DeltaTable(directory).restore(version_or_time)

    def last_parameters(self, directory, *names):
        """Returns some parameters of a Delta Lake table's last commit, as Spark and delta-rs show them."""
        in_spark = self.spark.sql(f"describe history delta.`{directory}` limit 1").first()
        [in_delta_rs] = deltalake.DeltaTable(directory).history(1)
        return [[commit["operationParameters"][name] for name in names] for commit in (in_spark, in_delta_rs)]

    def maintain_with_pyiceberg(self, name):
        table = self.table(name).iceberg
        table.overwrite(table.scan().to_arrow())
        table.maintenance.expire_snapshots().older_than(datetime.datetime.now(datetime.UTC)).commit()


def main():
    engines = Engines(*sys.argv[1:])
    with open(3, "w") as answers:
        for line in sys.stdin:
            method, *arguments = json.loads(line)
            try:
                answer = {"Rows": getattr(engines, method)(*arguments)}
            except Exception as error:
                answer = {"Error": f"{type(error).__name__}: {error}"[:600]}
            print(json.dumps(answer), file=answers, flush=True)
    engines.spark.stop()


if __name__ == "__main__":
    main()
