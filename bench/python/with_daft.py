"""The work of the benchmarks with Daft's native runner.

It keeps its default settings: splitting scans, smaller morsels, giving up the order of rows, and reading text as CSV save no CPU
time. The queries of TPC-H that it can't run unchanged are in daft_queries.
"""

import os
import pathlib

# Daft reports its use to a server, beginning with the import, unless one of the first three variables is set.
os.environ.update(DO_NOT_TRACK="true", SCARF_NO_ANALYTICS="true", DAFT_ANALYTICS_ENABLED="0", DAFT_PROGRESS_BAR="0")

import daft

daft.set_runner_native()
daft.set_execution_config(csv_target_filesize=1 << 50)  # one file, because the names of several would not give their order


def count_words(text, output):
    words = lines(text).select(daft.col("text").split(" ").alias("key")).explode("key").where(daft.col("key") != "")
    words.groupby("key").agg(daft.col("key").count().alias("value")).write_csv(output)


def answer(question, tables, output, in_order=False):
    """Answers a question in SQL. Tables are pairs of a Parquet file and its columns, by name."""
    frames = {name: daft.read_parquet(file) for name, (file, _) in tables.items()}
    daft.sql(question, register_globals=False, **frames).write_csv(output)


def sort_lines(text, output):
    """Writes the lines as CSV with one column. The delimiter and the quote do not occur in the text."""
    lines(text).sort("text").write_csv(output, header=False, delimiter="\x01", quote="\x02")
    (file,) = pathlib.Path(output).iterdir()
    file.rename(file.with_suffix(".txt"))


def lines(text):
    return daft.read_text(text, skip_blank_lines=False)
