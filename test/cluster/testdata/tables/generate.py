"""Writes the Iceberg table "customers", which has a position delete, beside this file. Run it with

    spark-submit --master 'local[1]' --packages org.apache.iceberg:iceberg-spark-runtime-4.1_2.13:1.12.0 generate.py
"""
import pathlib
import shutil
import tempfile

from pyspark.sql import SparkSession

with tempfile.TemporaryDirectory() as warehouse:
    spark = (SparkSession.builder
             .config("spark.sql.extensions", "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions")
             .config("spark.sql.catalog.lake", "org.apache.iceberg.spark.SparkCatalog")
             .config("spark.sql.catalog.lake.type", "hadoop")
             .config("spark.sql.catalog.lake.warehouse", warehouse)
             .getOrCreate())
    spark.sql("""create table lake.sales.customers using iceberg tblproperties ('format-version' = '2', 'write.delete.mode' = 'merge-on-read')
        as select * from values ('Ann', 'Oslo'), ('Bob', 'Rome'), ('Bob', 'Lima'), ('Eve', 'Bern') as t(name, city)""")
    spark.sql("alter table lake.sales.customers create tag `2026`")
    spark.sql("delete from lake.sales.customers where city = 'Rome'")
    root = pathlib.Path(__file__).resolve().parent / "customers"
    shutil.rmtree(root, ignore_errors=True)
    shutil.copytree(f"{warehouse}/sales/customers", root, ignore=shutil.ignore_patterns("*.crc", "v2.metadata.json"))
