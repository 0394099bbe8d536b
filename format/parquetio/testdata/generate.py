"""Writes the files that the tests of package parquetio read, and checks that the same programs read what Fletch writes. It needs Go and Java:

    python3 -m venv /tmp/parquet && /tmp/parquet/bin/pip install -r requirements.txt && /tmp/parquet/bin/python generate.py

All files of one kind hold the same records. written_test.go says which.
"""

import datetime
import decimal
import glob
import runpy
import shutil
import subprocess
import tempfile
import uuid

import duckdb
import polars
import pyarrow as pa
import pyarrow.parquet as pq
from pyspark.sql import SparkSession

ROWS = 60
EPOCH = datetime.datetime(1970, 1, 1)


def time(i):
    return EPOCH + datetime.timedelta(days=700 * i - 9000, microseconds=1_000_003 * i)


def text(i):
    return "" if i % 10 == 0 else f"text {i % 7}" + " long" * (i % 4)


def or_null(values):
    """Replaces every third value."""
    return [None if i % 3 == 2 else v for i, v in enumerate(values)]


def common():
    """The columns that every program can write."""
    rows = range(ROWS)
    struct = pa.struct([("a", pa.int64()), ("b", pa.string())])
    return {
        "flag": pa.array(or_null([i % 2 == 0 for i in rows])),
        "small": pa.array(or_null([i - 30 for i in rows]), pa.int32()),
        "large": pa.array([i * 10**15 - 3 for i in rows], pa.int64()),
        "ratio": pa.array(or_null([i / 8 for i in rows]), pa.float64()),
        "name": pa.array([text(i) for i in rows], pa.string()),
        "note": pa.array(or_null([text(i + 1) for i in rows]), pa.string()),
        "raw": pa.array(or_null([bytes([i, 0, 255]) for i in rows]), pa.binary()),
        "day": pa.array([time(i).date() for i in rows], pa.date32()),
        "at": pa.array(or_null([time(i) for i in rows]), pa.timestamp("us")),
        "price": pa.array(or_null([decimal.Decimal(1001 * i - 7000) / 100 for i in rows]), pa.decimal128(12, 2)),
        "list": pa.array(or_null([list(range(i % 4)) for i in rows]), pa.list_(pa.int64())),
        "lists": pa.array([[[j] * (j % 3) for j in range(i % 4)] for i in rows], pa.list_(pa.list_(pa.int64()))),
        "pair": pa.array(or_null([{"a": i, "b": None if i % 2 else text(i)} for i in rows]), struct),
        "pairs": pa.array([[{"a": j, "b": text(j)} for j in range(i % 3)] for i in rows], pa.list_(struct)),
    }


def special():
    """Columns that only Arrow writes in all their forms."""
    rows = range(ROWS)
    seconds = [i * 1000 for i in rows]
    out = {f"{sign}{bits}": pa.array([i * (2 ** (bits - 8)) for i in rows], getattr(pa, f"{sign}{bits}")())
           for sign in ("int", "uint") for bits in (8, 16, 32, 64)}
    return out | {
        "half": pa.array([float(i) / 4 - 5 for i in rows], pa.float32()).cast(pa.float16()),
        "single": pa.array([i / 8 for i in rows], pa.float32()),
        "fixed": pa.array([bytes([i] * 5) for i in rows], pa.binary(5)),
        "uuid": pa.ExtensionArray.from_storage(pa.uuid(), pa.array([uuid.UUID(int=i * 2**100 + i).bytes for i in rows], pa.binary(16))),
        "word": pa.array([text(i) for i in rows]).dictionary_encode(),
        "millis": pa.array([s * 1000 for s in seconds], pa.timestamp("ms", "UTC")),
        "nanos": pa.array([s * 10**9 + 1 for s in seconds], pa.timestamp("ns")),
        "clock_millis": pa.array([s * 1000 for s in seconds], pa.time32("ms")),
        "clock_micros": pa.array([s * 10**6 + 1 for s in seconds], pa.time64("us")),
        "clock_nanos": pa.array([s * 10**9 + 1 for s in seconds], pa.time64("ns")),
        "tiny_price": pa.array([decimal.Decimal(i) / 100 for i in rows], pa.decimal128(4, 2)),
        "huge_price": pa.array([decimal.Decimal(f"{10**30 + i}.0000005") for i in rows], pa.decimal128(38, 7)),
        "map": pa.array(or_null([[(f"k{j}", None if j == 1 else j) for j in range(i % 4)] for i in rows]), pa.map_(pa.string(), pa.int64())),
        "nothing": pa.nulls(ROWS),
    }


def write_with_bloom(table, name):
    """Writes all that a reader can skip rows by: statistics, an index of the pages and Bloom filters."""
    columns = {f.name: {"ndv": 30, "fpp": 0.05} for f in table.schema if f.type.num_fields == 0 and f.type not in (pa.bool_(), pa.null())}
    pq.write_table(table, name, compression="zstd", row_group_size=30, data_page_size=1, write_batch_size=15, write_page_index=True,
                   bloom_filter_options=columns)


def start_spark():
    settings = {"ui.enabled": "false", "driver.host": "127.0.0.1", "driver.bindAddress": "127.0.0.1", "sql.session.timeZone": "UTC"}
    return SparkSession.builder.master("local[1]").config(map={"spark." + name: value for name, value in settings.items()}).getOrCreate()


def write_with_spark(spark, name, settings, options):
    for setting, value in settings.items():
        spark.conf.set("spark.sql.parquet." + setting, value)
    records = spark.read.parquet("common-arrow.parquet")
    with tempfile.TemporaryDirectory() as out:
        records.withColumn("at", records["at"].cast("timestamp")).coalesce(1).write.mode("overwrite").options(**options).parquet(out)
        shutil.copy(glob.glob(out + "/*.parquet")[0], name)
    for setting in settings:
        spark.conf.unset("spark.sql.parquet." + setting)


def check_readers(table, db, spark):
    """Lets Fletch copy the table, and each program read the copy."""
    with tempfile.TemporaryDirectory() as out:
        subprocess.run(["go", "run", "./copy", "common-arrow.parquet", out + "/copy"], check=True)
        files = out + "/copy/*.parquet"
        read = {
            "pyarrow": pq.read_table(glob.glob(files)),
            "Polars": polars.read_parquet(files).to_arrow(),
            "DuckDB": db.sql(f"from '{files}'").to_arrow_table(),
            "Spark": spark.read.parquet(out + "/copy").toArrow(),
        }
    for name, got in read.items():
        if got.cast(table.schema).to_pylist() != table.to_pylist():
            raise SystemExit(f"{name} reads other records than Fletch has written")
        print(f"{name} reads what Fletch writes")


def main():
    table = pa.table(common())
    pq.write_table(table, "common-arrow.parquet", compression="snappy")
    pq.write_table(table, "common-arrow-groups.parquet", compression="none", row_group_size=7, data_page_version="2.0")
    pq.write_table(table, "common-arrow-pages.parquet", compression="gzip", data_page_size=1, write_batch_size=3, write_page_index=True)
    pq.write_table(table, "common-arrow-int96.parquet", compression="brotli", use_deprecated_int96_timestamps=True, use_dictionary=False)
    pq.write_table(table, "common-arrow-v2.parquet", compression="lz4", data_page_version="2.0", use_dictionary=False, store_decimal_as_integer=True)
    encodings = {
        "flag": "RLE", "small": "DELTA_BINARY_PACKED", "large": "DELTA_BINARY_PACKED", "ratio": "BYTE_STREAM_SPLIT",
        "name": "DELTA_BYTE_ARRAY", "note": "DELTA_LENGTH_BYTE_ARRAY", "raw": "DELTA_BYTE_ARRAY", "day": "BYTE_STREAM_SPLIT",
        "at": "DELTA_BINARY_PACKED", "price": "BYTE_STREAM_SPLIT",
    }
    pq.write_table(table, "common-arrow-delta.parquet", compression="zstd", use_dictionary=False, column_encoding=encodings)
    polars.from_arrow(table).write_parquet("common-polars.parquet", row_group_size=25)
    db = duckdb.connect()
    db.execute("copy (from 'common-arrow.parquet') to 'common-duckdb.parquet' (format parquet, compression zstd)")
    db.execute("copy (from 'common-arrow.parquet') to 'common-duckdb-v2.parquet' (format parquet, parquet_version v2, compression lz4_raw)")
    pq.write_table(pa.table(special()), "special-arrow.parquet", compression="zstd")
    pq.write_table(pa.table(special()), "special-arrow-plain.parquet", compression="none", use_dictionary=False, row_group_size=11)
    write_with_bloom(table, "common-arrow-bloom.parquet")
    write_with_bloom(pa.table(special()), "special-arrow-bloom.parquet")
    spark = start_spark()
    write_with_spark(spark, "common-spark.parquet", {}, {})
    write_with_spark(spark, "common-spark-legacy.parquet", {"writeLegacyFormat": "true"}, {"compression": "lz4"})
    write_with_spark(spark, "common-spark-v2.parquet", {"outputTimestampType": "TIMESTAMP_MICROS"}, {"compression": "zstd", "parquet.writer.version": "v2"})
    check_readers(table, db, spark)
    runpy.run_path("arrays/check.py")


main()
