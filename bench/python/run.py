"""Does the work of a benchmark with Polars, DataFusion, Spark or Daft, or answers TPC-H from an S3 server with DuckDB:

    run.py --engine polars --work wordcount --input FILE --output PATH
    run.py --engine polars --work groupby --question N --input FILE --output PATH
    run.py --engine datafusion --work join --question N --input FILE --with FILE --output PATH
    run.py --engine datafusion --work tpch --query N --input DIR --output PATH
    run.py --engine datafusion --work sort --input FILE --output PATH
    run.py --engine polars --work etl --query N --input DIR --output PATH
    run.py --engine polars --work columns --input FILE --output PATH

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

# The columns of package dbbench's tables.
TO_GROUP = {"id1": str, "id2": str, "id3": str, "id4": int, "id5": int, "id6": int, "v1": int, "v2": int, "v3": float}
KEYS = {"id1": int, "id2": int, "id3": int, "id4": str, "id5": str, "id6": str}
X = KEYS | {"v1": float}
SMALL = {"id1": int, "id4": str, "v2": float}
MEDIUM = {"id1": int, "id2": int, "id4": str, "id5": str, "v2": float}
Y = {1: SMALL, 2: MEDIUM, 3: MEDIUM, 4: MEDIUM, 5: KEYS | {"v2": float}}  # by question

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
        case "groupby":
            engine.answer(question(f"groupby-{flags.question}"), {"x": (flags.input, TO_GROUP)}, flags.output)
        case "join":
            engine.answer(question(f"join-{flags.question}"), {"x": (flags.input, X), "y": (flags.other, Y[flags.question])}, flags.output)
        case _ if flags.work in TABLES:
            query = numbered_query(flags.work, flags.query, flags.engine)
            words = re.findall(r"\w+", query)  # opening the other tables would cost time
            tables = {name: (f"{flags.input}/{name}.parquet", None) for name in TABLES[flags.work] if name in words}
            engine.answer(query, tables, flags.output, in_order=True)
        case "etl":
            engine.run_etl(flags.query, flags.input, flags.output)
        case "sort":
            engine.sort_lines(flags.input, flags.output)
        case "columns":
            engine.copy_columns(flags.input, ["id1", "id3", "id4", "id6", "v1", "v3"], flags.output)
    sync(pathlib.Path(flags.output))
    print(f"took {time.perf_counter() - began:.6f}s", flush=True)


def parse(arguments):
    parser = argparse.ArgumentParser()
    parser.add_argument("--engine", choices=["polars", "datafusion", "duckdb", "spark", "daft"], required=True)
    parser.add_argument("--work", choices=["wordcount", "groupby", "join", "sort", "columns", "etl", *TABLES], required=True)
    parser.add_argument("--question", type=int, help="number of the group-by or join question")
    parser.add_argument("--query", type=int, help="number of the query in its set")
    parser.add_argument("--input", required=True, help="file to read")
    parser.add_argument("--with", dest="other", help="file to join the input with")
    parser.add_argument("--output", required=True, help="path for the result")
    return parser.parse_args(arguments)


def question(name):
    """Returns a question of package dbbench in SQL. DuckDB answers the same ones."""
    return (BENCH / "dbbench" / "questions" / f"{name}.sql").read_text()


def numbered_query(name, number, engine):
    """Returns a query of a set, or the engine's own version if it can't run that one."""
    own = BENCH / "python" / f"{engine}_queries" / name / f"{number:02}.sql"
    return (own if own.exists() else BENCH / name / "queries" / own.name).read_text()


def sync(output):
    """Waits until the output is on the disk. The other contestants do the same."""
    for path in [*output.rglob("*"), output]:
        file = os.open(path, os.O_RDONLY)
        os.fsync(file)
        os.close(file)


main()
