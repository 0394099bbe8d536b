"""Writes the tables of TPC-DS as Parquet files: make_tpcds.py SCALE DIRECTORY."""

import importlib.resources
import pathlib
import sys

import duckdb

scale, directory = float(sys.argv[1]), pathlib.Path(sys.argv[2])
directory.mkdir(parents=True, exist_ok=True)
extension = next(importlib.resources.files("duckdb_extension_tpcds").rglob("tpcds.duckdb_extension"))
db = duckdb.connect(config={"autoinstall_known_extensions": False})
db.load_extension(str(extension))
db.execute(f"CALL dsdgen(sf = {scale})")
for (table,) in db.execute("SHOW TABLES").fetchall():
    db.table(table).write_parquet(str(directory / f"{table}.parquet"))
