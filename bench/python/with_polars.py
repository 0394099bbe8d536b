"""The work of the benchmarks with Polars.

Each result is one file. Writing several files is no faster, nor is using the in-memory engine instead of the streaming one.
"""

import polars as pl

import polars_etl
import polars_gocode

run_etl = polars_etl.run
run_gocode = polars_gocode.run


def count_words(text, output):
    words = lines(text).select(key=pl.col("line").str.split(" ").list.explode()).filter(pl.col("key") != "")
    words.group_by("key").agg(value=pl.len()).sink_csv(output, maintain_order=False)


def answer(question, tables, output, in_order=False):
    """Answers a question in SQL. tables has the Parquet files, by name."""
    frames = {name: pl.scan_parquet(file) for name, file in tables.items()}
    pl.SQLContext(frames).execute(question).sink_csv(output, maintain_order=in_order)


def sort_lines(text, output):
    lines(text).sort("line").sink_csv(output, include_header=False, quote_style="never")


def lines(text):
    """Reads a text as CSV with one column. scan_lines is slower. The separator does not occur in the text."""
    return pl.scan_csv(text, has_header=False, schema={"line": pl.String}, separator="\x01", quote_char=None)
