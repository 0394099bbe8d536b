"""Checks that Go arrays reach other programs as lists of a fixed size, and come back. generate.py runs it, in its own directory."""

import pathlib
import subprocess
import tempfile

import duckdb
import polars
import pyarrow as pa
import pyarrow.parquet as pq

FIXED = {"vector", "matrix", "point", "path", "corners", "named", "gaps"}
READERS = {
    "pyarrow": pq.read_table,
    "Polars": lambda file: polars.read_parquet(file).to_arrow(),
    "DuckDB": lambda file: duckdb.sql(f"from '{file}'").to_arrow_table(),
}


def write(out, *source):
    subprocess.run(["go", "run", "./arrays", out, *source], check=True)
    return pathlib.Path(out, "part-00000.parquet")


with tempfile.TemporaryDirectory() as tmp:
    file, bare = write(tmp + "/written"), pathlib.Path(tmp, "bare.parquet")
    bare.write_bytes(file.read_bytes().replace(b"ARROW:schema", b"other:schema"))
    for name, read in READERS.items():
        got, without = read(file), read(bare)
        changed = {f.name.lower() for f in got.schema if f != without.schema.field(f.name)}
        assert changed == (set() if name == "DuckDB" else FIXED), f"{name}: the Arrow schema changes {changed}"
        assert got.to_pylist() == without.to_pylist(), f"{name}: the Arrow schema changes values"
    table = pq.read_table(file)
    vector = table.schema.types[0]
    assert (vector.list_size, vector.value_type) == (384, pa.float32())
    nullable = table.set_column(0, table.column_names[0], table[0].cast(pa.list_(pa.float32(), 384)))
    pq.write_table(nullable, tmp + "/pyarrow.parquet")
    assert pq.read_table(write(tmp + "/copied", tmp + "/pyarrow.parquet")) == table
    print("arrays have a fixed size in pyarrow and Polars")
