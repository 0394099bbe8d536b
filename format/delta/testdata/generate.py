"""Writes the table "orders" beside this file. Run it with

    spark-submit --master 'local[1]' --packages io.delta:delta-spark_4.1_2.13:4.4.1 generate.py
"""
import pathlib
import shutil

from pyspark.sql import SparkSession

spark = (SparkSession.builder
         .config("spark.sql.extensions", "io.delta.sql.DeltaSparkSessionExtension")
         .config("spark.sql.catalog.spark_catalog", "org.apache.spark.sql.delta.catalog.DeltaCatalog")
         .getOrCreate())
root = pathlib.Path(__file__).resolve().parent / "orders"
shutil.rmtree(root, ignore_errors=True)
for statement in [
    """create table {} (id int, client string, total decimal(5, 2), placed date, weight float, extra variant) using delta tblproperties (
        delta.columnMapping.mode = 'id', delta.enableDeletionVectors = true, delta.enableTypeWidening = true, delta.checkpointPolicy = 'v2',
        delta.feature.timestampNtz = 'supported',
        delta.checkpointInterval = 3, delta.checkpoint.writeStatsAsJson = false, delta.checkpoint.writeStatsAsStruct = true)""",
    """insert into {} values (1, 'Ann', 2.5, '2026-05-01', 0.1, parse_json('[1]')), (2, 'Eve', 3, '2026-05-02', 0.1, null)""",
    "insert into {} values (3, 'Bob', 7, '2026-06-01', 2, null)",
    "delete from {} where id = 2",
    "alter table {} rename column client to customer",
    "alter table {} alter column id type long, total type decimal(20, 3), placed type timestamp_ntz, weight type double",
]:
    spark.sql(statement.format(f"delta.`{root}`"))
for checksum in list(root.rglob("*.crc")):
    checksum.unlink()
