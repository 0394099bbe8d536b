"""Writes the files for calendar_test.go and variant_test.go. It needs Java, and the packages in ../requirements.txt.

Each column has a column of text beside it, which says what its values are.
"""

import glob
import shutil
import tempfile

from pyspark.sql import SparkSession

# In UTC, around the leap days that only the Julian calendar has, the change of the calendar, and the year 1900.
TIMES = [
    "0001-01-01 00:00:00", "0100-02-28 23:00:00", "0100-03-01 01:00:00", "1000-06-15 12:30:45.123456", "1500-02-28 12:00:00",
    "1500-03-01 12:00:00", "1582-10-03 12:00:00", "1582-10-16 12:00:00", "1850-01-01 00:00:00.5", "1890-06-01 12:00:00",
    "1899-12-30 12:00:00", "1900-01-02 00:00:00", "1969-12-31 23:59:59.999999", "2026-05-01 10:00:00",
]

# With their names in order, and without spaces.
VALUES = [
    '{"a":1,"b":"x"}', '{"a":2,"b":"y","c":[1,2.5,null,{"d":true}]}', '{"a":"other type","l":[1,"two",3]}', '{"0":false,"a":null,"l":[]}',
    '{"o":{"n":-12.34,"z":"\\"é\\n"}}', "{}", "[[],[70000,-5000000000]]", '"' + "long " * 20 + '"', "12345678901234567890.123456789", "1e+300", "null",
]


def write(spark, name, query, **settings):
    for setting, value in settings.items():
        spark.conf.set("spark.sql." + setting.replace("_", "."), value)
    with tempfile.TemporaryDirectory() as out:
        options = {"parquet.enable.dictionary": str("plain" not in name).lower()}
        spark.sql(query).coalesce(1).write.mode("overwrite").options(**options).parquet(out)
        shutil.copy(glob.glob(out + "/*.parquet")[0], name + ".parquet")
    for setting in settings:
        spark.conf.unset("spark.sql." + setting.replace("_", "."))


def write_calendars(spark):
    spark.createDataFrame([(t,) for t in TIMES * 4], "text string").createTempView("times")
    query = """select text, day, at, cast(text as timestamp_ntz) local, array(named_struct('day', day, 'at', at)) list, named_struct('at', at) inner
        from (select text, cast(text as date) day, cast(text || 'Z' as timestamp) at from times)"""
    for name, zone, unit, mode, int96_mode in [
        ("int96", "America/Los_Angeles", "INT96", "CORRECTED", "LEGACY"),
        ("int96-plain", "GMT+08:00", "INT96", "LEGACY", "LEGACY"),
        ("int96-corrected", "Asia/Tokyo", "INT96", "LEGACY", "CORRECTED"),
        ("micros", "UTC", "TIMESTAMP_MICROS", "LEGACY", "CORRECTED"),
        ("millis-plain", "Europe/Paris", "TIMESTAMP_MILLIS", "LEGACY", "CORRECTED"),
    ]:
        write(spark, "calendar-" + name, query, session_timeZone=zone, parquet_outputTimestampType=unit,
              parquet_datetimeRebaseModeInWrite=mode, parquet_int96RebaseModeInWrite=int96_mode)


def write_variants(spark):
    spark.createDataFrame([(v,) for v in VALUES + [None]], "text string").createTempView("texts")
    query = "select text, parse_json(text) v, array(parse_json(text)) list from texts"
    write(spark, "variant-whole", query, variant_writeShredding_enabled="false")
    write(spark, "variant-unannotated", query, variant_writeShredding_enabled="false", parquet_variant_annotateLogicalType_enabled="false")
    write(spark, "variant-shredded", query, variant_inferShreddingSchema="false",
          variant_forceShreddingSchemaForTest="a int, b string, l array<bigint>, o struct<n decimal(9,2)>")
    types = {
        "binary": "x'ff00'", "bool": "false", "date": "date'2026-05-01'", "decimal": "-1.50000000000000000001", "double": "0.1d", "float": "0.1f",
        "local": "timestamp_ntz'2026-05-01 10:00:00.5'", "nan": "double('nan')", "time": "timestamp'2026-05-01 10:00:00.000001Z'",
    }
    query = "select to_variant_object(named_struct(" + ", ".join(f"'{name}', {v}" for name, v in types.items()) + ")) v"
    write(spark, "types-whole", query, variant_writeShredding_enabled="false")
    write(spark, "types-shredded", query, variant_writeShredding_enabled="true", variant_inferShreddingSchema="true")


def main():
    settings = {"ui.enabled": "false", "driver.host": "127.0.0.1", "driver.bindAddress": "127.0.0.1"}
    spark = SparkSession.builder.master("local[1]").config(map={"spark." + name: value for name, value in settings.items()}).getOrCreate()
    write_calendars(spark)
    write_variants(spark)


main()
