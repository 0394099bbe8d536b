"""Writes the table orders with PyIceberg 0.12. Run it in this directory, after removing orders."""

import datetime
import pathlib

import pyarrow as pa
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.transforms import BucketTransform, MonthTransform

catalog = SqlCatalog("test", uri="sqlite:///:memory:", warehouse=".")
catalog.create_namespace("sales")
schema = pa.schema([("id", pa.int64()), ("name", pa.string()), ("day", pa.date32())])
table = catalog.create_table("sales.orders", schema, location="orders")


def append(*rows):
    table.append(pa.Table.from_pylist([dict(id=i, name=n, day=datetime.date.fromisoformat(d)) for i, n, d in rows], schema))


table.update_spec().add_field("day", MonthTransform()).commit()
append((1, "Ann", "1969-12-31"), (2, "Bob", "2026-03-01"))
table.manage_snapshots().create_tag(table.current_snapshot().snapshot_id, "first").commit()
table.update_spec().add_field("name", BucketTransform(16)).commit()
append((3, "Eve", "2026-04-01"))
table.update_schema().rename_column("name", "customer").commit()

metadata = pathlib.Path("orders/metadata")
pathlib.Path(table.metadata_location).rename(metadata / "v1.metadata.json")
(metadata / "version-hint.text").write_text("1")
for old in metadata.glob("0*.metadata.json"):
    old.unlink()
