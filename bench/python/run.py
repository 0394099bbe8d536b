"""Does the work of a benchmark with Polars, DataFusion or Spark, or answers TPC-H from an S3 server with DuckDB:

    run.py --engine polars --work wordcount --input FILE --output PATH
    run.py --engine datafusion --work join --input FILE --with FILE --output PATH
    run.py --engine datafusion --work tpch --query N --input DIR --output PATH
    run.py --engine datafusion --work sort --input FILE --output PATH
    run.py --engine polars --work etl|gocode --query N --input DIR --output PATH

Each engine uses all cores, like Fletch. The output is a file or a directory. It is on the disk when the program ends.
The program prints how long the work took, without starting Python and importing the engine.

With --session as its only argument, it does the work for each line of its input, which has the arguments as a JSON array.
"""

import argparse
import importlib
import json
import os
import pathlib
import re
import sys
import time

BENCH = pathlib.Path(__file__).parents[1]

# The tables of each set of queries: see package queries.
TABLES = {path.parent.name: path.read_text().split() for path in BENCH.glob("*/tables.txt")}


def main():
    if sys.argv[1:] == ["--session"]:
        for line in sys.stdin:
            work(parse(json.loads(line)))
    else:
        work(parse(sys.argv[1:]))


def work(flags):
    engine = importlib.import_module("with_" + flags.engine)
    began = time.perf_counter()
    match flags.work:
        case "wordcount":
            engine.count_words(flags.input, flags.output)
        case "join":
            question = (BENCH / "dbbench" / "question.sql").read_text()
            engine.answer(question, {"x": flags.input, "y": flags.other}, flags.output)
        case _ if flags.work in TABLES:
            query = (BENCH / flags.work / "queries" / f"{flags.query:02}.sql").read_text()
            words = re.findall(r"\w+", query)  # opening the other tables would cost time
            tables = {name: f"{flags.input}/{name}.parquet" for name in TABLES[flags.work] if name in words}
            engine.answer(query, tables, flags.output, in_order=True)
        case "etl":
            engine.run_etl(flags.query, flags.input, flags.output)
        case "gocode":
            engine.run_gocode(flags.query, flags.input, flags.output)
        case "sort":
            engine.sort_lines(flags.input, flags.output)
    sync(pathlib.Path(flags.output))
    print(f"took {time.perf_counter() - began:.6f}s", flush=True)


def parse(arguments):
    parser = argparse.ArgumentParser()
    parser.add_argument("--engine", choices=["polars", "datafusion", "duckdb", "spark"], required=True)
    parser.add_argument("--work", choices=["wordcount", "join", "sort", "etl", "gocode", *TABLES], required=True)
    parser.add_argument("--query", type=int, help="number of the query in its set")
    parser.add_argument("--input", required=True, help="file to read")
    parser.add_argument("--with", dest="other", help="file to join the input with")
    parser.add_argument("--output", required=True, help="path for the result")
    return parser.parse_args(arguments)


def sync(output):
    """Waits until the output is on the disk. The other contestants do the same."""
    for path in [*output.rglob("*"), output]:
        file = os.open(path, os.O_RDONLY)
        os.fsync(file)
        os.close(file)


main()
