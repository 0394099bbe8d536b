"""Copies lineitem to a new table with delta-rs, or with --check, compares a copy with it."""

import argparse
import os
import time
import urllib.parse

import deltalake
import pyarrow.compute
import pyarrow.dataset

parser = argparse.ArgumentParser()
parser.add_argument("--input")
parser.add_argument("--output")
parser.add_argument("--by")
parser.add_argument("--check", action="store_true")
args = parser.parse_args()


def totals(dataset):
    prices = dataset.to_table(columns=["l_extendedprice"])[0]
    return len(prices), pyarrow.compute.sum(prices).as_py()


start = time.monotonic()
rows = pyarrow.dataset.dataset(args.input)
if args.check:
    files = args.output
    if os.path.exists(args.output + "/_delta_log"):
        files = [urllib.parse.unquote(uri) for uri in deltalake.DeltaTable(args.output).file_uris()]
    got, want = totals(pyarrow.dataset.dataset(files)), totals(rows)
    assert got == want, f"the copy has {got}, and the original {want}"
else:
    zstd = deltalake.WriterProperties(compression="ZSTD", compression_level=1)
    deltalake.write_deltalake(args.output, rows.scanner().to_reader(), partition_by=None if args.by == "nothing" else args.by, writer_properties=zstd)
    print(f"took {time.monotonic() - start:.3f}s")
