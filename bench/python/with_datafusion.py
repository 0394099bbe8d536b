"""The work of the benchmarks with DataFusion."""

import datafusion
import pyarrow as pa

session = datafusion.SessionContext()


def count_words(text, output):
    register_lines(text, pa.string_view())  # with string, this takes 50% longer
    copy("""
        select key, count(*) as value
        from (select unnest(string_to_array(line, ' ')) as key from text)
        where key <> ''
        group by key""", output + "/")


def answer(question, tables, output, in_order=False):
    """Answers a question in SQL. tables has the Parquet files, by name."""
    for name, file in tables.items():
        session.register_parquet(name, file)
    copy(question, output + ("/answer.csv" if in_order else "/"))


def sort_lines(text, output):
    register_lines(text, pa.string())  # with string_view, this takes more time and twice the memory
    copy("select line from text order by line", output + "/sorted.txt", "format.has_header false, format.quote_style 'Never'")


def register_lines(text, line_type):
    """Reads a text as CSV with one column. The delimiter and the quote do not occur in the text."""
    session.register_csv("text", text, options=datafusion.CsvReadOptions(
        has_header=False, delimiter="\x01", quote="\x02", file_extension="", schema=pa.schema([("line", line_type)])))


def copy(query, path, options="format.has_header true"):
    """Writes the rows of a query.

    A path that ends in a slash becomes a directory of several files. If the result is large, that is a little faster.
    """
    path = path.replace("'", "''")
    session.sql(f"copy ({query}) to '{path}' stored as csv options ({options})").collect()
