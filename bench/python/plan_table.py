"""Finds the files of a table with PyIceberg or delta-rs, and writes their number. It reports the time after its imports."""

import argparse
import pathlib
import time

parser = argparse.ArgumentParser()
for flag in ["--format", "--input", "--output", "--below"]:
    parser.add_argument(flag)
args = parser.parse_args()
condition = args.below and f"id < {args.below}"

if args.format == "iceberg":
    import pyiceberg.io.pyarrow
    import pyiceberg.table

    began = time.perf_counter()
    files = pyiceberg.table.StaticTable.from_metadata(args.input).scan(condition or "true").plan_files()
else:
    import deltalake

    began = time.perf_counter()
    files = deltalake.DeltaTable(args.input).file_uris(file_pruning_predicate=condition)

pathlib.Path(args.output).write_text(f"{len(list(files))} files\n")
print(f"took {time.perf_counter() - began:.6f}s")
