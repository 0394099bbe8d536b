"""Writes the table orders, with made-up rows. Needs the packages deltalake (1.6.6) and pyarrow. The example runs without this script."""

import datetime
import decimal
import pathlib
import shutil

import pyarrow as pa
from deltalake import DeltaTable, write_deltalake

PATH = pathlib.Path(__file__).parent / "orders"
COLUMNS = {"id": pa.int64(), "day": pa.date32(), "item": pa.string(), "price": pa.decimal128(10, 2)}
SCHEMA = pa.schema(pa.field(name, kind, nullable=False) for name, kind in COLUMNS.items())


def append(day, *orders):
    rows = [{"id": n, "day": datetime.date(2026, 5, day), "item": item, "price": decimal.Decimal(price)} for n, item, price in orders]
    write_deltalake(PATH, pa.Table.from_pylist(rows, SCHEMA), mode="append")


shutil.rmtree(PATH, ignore_errors=True)
append(4, (1, "kettle", "34.90"), (2, "teapot", "21.00"))
append(5, (3, "mug", "7.50"))
append(6, (4, "strainer", "4.25"), (5, "tray", "18.00"))
DeltaTable(PATH).optimize.compact()
append(7, (6, "saucer", "3.80"))
