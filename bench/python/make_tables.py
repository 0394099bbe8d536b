"""Makes Iceberg and Delta Lake tables in a new directory.

make_tables.py tpch DIR SOURCE      DIR/iceberg and DIR/delta get a table for each Parquet file of SOURCE, with that very file
make_tables.py deletes DIR SOURCE   lineitem without 1% of the orders, in DIR/parquet, DIR/vector, DIR/positions and DIR/equality
make_tables.py planning DIR FILES   the metadata of DIR/iceberg and DIR/delta, whose data files do not exist
"""

import datetime
import json
import os
import pathlib
import random
import struct
import sys
import uuid
import zlib

import deltalake
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
from pyiceberg import manifest
from pyiceberg.catalog.sql import SqlCatalog
from pyiceberg.conversions import to_bytes
from pyiceberg.manifest import DataFile, DataFileContent, FileFormat
from pyiceberg.table.snapshots import Operation, Snapshot, Summary
from pyiceberg.table.update import AddSnapshotUpdate, SetSnapshotRefUpdate
from pyiceberg.typedef import Record
from pyroaring import BitMap64

COMMITS = 100
ROWS_PER_FILE = 1_000_000


def new_iceberg(path, schema):
    catalog = SqlCatalog("bench", uri="sqlite:///:memory:")
    catalog.create_namespace("bench")
    return catalog.create_table("bench.table", schema, location=str(path))


def write_hint(table):
    """Lets readers find the current version without the catalog."""
    current = pathlib.Path(table.refresh().metadata_location)
    os.link(current, current.with_name("v1.metadata.json"))
    current.with_name("version-hint.text").write_text("1")


def link_into(directory, file):
    directory.mkdir(parents=True)
    os.link(file, directory / file.name)
    return str(directory / file.name)


def iceberg_of(path, file):
    table = new_iceberg(path, pq.read_schema(file))
    table.add_files([link_into(path / "data", file)])
    return table


def delta_of(path, file):
    link_into(path, file)
    deltalake.convert_to_deltalake(path)


def commit_delta(path, version, actions):
    (path / "_delta_log" / f"{version:020}.json").write_text("".join(json.dumps(a) + "\n" for a in actions))


def tpch(directory, source):
    for file in pathlib.Path(source).glob("*.parquet"):
        write_hint(iceberg_of(directory / "iceberg" / file.stem, file))
        delta_of(directory / "delta" / file.stem, file)


def deletes(directory, source):
    """Neither library writes deletes, so they are written here. Both data files are written anew, so that they have the same encodings."""
    rows = pq.read_table(f"{source}/lineitem.parquet")
    rows = rows.cast(pa.schema(f.with_type(pa.string()) if f.type == pa.string_view() else f for f in rows.schema))  # views can't be filtered
    orders = pa.array(pc.unique(rows["l_orderkey"]).to_pylist()[::100])
    deleted = pc.is_in(rows["l_orderkey"], orders)
    positions = pc.indices_nonzero(deleted).cast(pa.int64())
    file = directory / "lineitem.parquet"
    (directory / "parquet").mkdir()
    pq.write_table(rows, file, row_group_size=1 << 17, store_decimal_as_integer=True)
    pq.write_table(rows.filter(pc.invert(deleted)), directory / "parquet" / file.name, row_group_size=1 << 17, store_decimal_as_integer=True)

    delta_of(directory / "vector" / "lineitem", file)
    add_vector(directory / "vector" / "lineitem", positions)
    table = iceberg_of(directory / "positions" / "lineitem", file)
    paths = pa.repeat(f"{table.location()}/data/{file.name}", len(positions))
    add_deletes(table, [("file_path", 2147483546, paths), ("pos", 2147483545, positions)], content=DataFileContent.POSITION_DELETES)
    table = iceberg_of(directory / "equality" / "lineitem", file)
    add_deletes(table, [("l_orderkey", 1, orders)], content=DataFileContent.EQUALITY_DELETES, equality_ids=[1])


def add_vector(path, positions):
    bitmap = struct.pack("<I", 1681511377) + BitMap64(positions.to_pylist()).serialize()
    file = path / f"deletion_vector_{uuid.UUID(int=0)}.bin"
    file.write_bytes(struct.pack(">BI", 1, len(bitmap)) + bitmap + struct.pack(">I", zlib.crc32(bitmap)))
    vector = {"storageType": "u", "pathOrInlineDv": "0" * 20, "offset": 1, "sizeInBytes": len(bitmap), "cardinality": len(positions)}
    [add] = [a["add"] for a in map(json.loads, (path / "_delta_log" / f"{0:020}.json").read_text().splitlines()) if "add" in a]
    commit_delta(path, 1, [
        {"protocol": {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": ["deletionVectors"], "writerFeatures": ["deletionVectors"]}},
        {"remove": {"path": add["path"], "dataChange": True}},
        {"add": add | {"deletionVector": vector}}])


class DeletesWriter(manifest.ManifestWriterV2):
    def content(self):
        return manifest.ManifestContent.DELETES

    @property
    def _meta(self):
        return super()._meta | {"content": "deletes"}


def add_deletes(table, columns, **kind):
    file, entries, listing = (f"{table.location()}/{name}" for name in ["data/deletes.parquet", "metadata/deletes.avro", "metadata/snap-2.avro"])
    schema = pa.schema(pa.field(name, values.type, False, {"PARQUET:field_id": str(number)}) for name, number, values in columns)
    rows = pa.table([values for _, _, values in columns], schema=schema)
    pq.write_table(rows, file)
    described = DataFile.from_args(file_path=file, file_format=FileFormat.PARQUET, partition=Record(), record_count=len(rows),
                                   file_size_in_bytes=os.path.getsize(file), **kind)
    parent, number = table.current_snapshot(), 2  # the new snapshot's id and sequence number
    with DeletesWriter(table.spec(), table.schema(), table.io.new_output(entries), number, "deflate") as writer:
        writer.add_entry(manifest.ManifestEntry.from_args(status=manifest.ManifestEntryStatus.ADDED, snapshot_id=number, data_file=described))
    with manifest.write_manifest_list(2, table.io.new_output(listing), number, parent.snapshot_id, number, "deflate") as manifests:
        manifests.add_manifests([*parent.manifests(table.io), writer.to_manifest_file()])
    snapshot = Snapshot(snapshot_id=number, parent_snapshot_id=parent.snapshot_id, sequence_number=number, manifest_list=listing,
                        summary=Summary(Operation.DELETE), schema_id=0)
    table.catalog.commit_table(table, (), (AddSnapshotUpdate(snapshot=snapshot), SetSnapshotRefUpdate(ref_name="main", type="branch", snapshot_id=number)))
    write_hint(table)


def planning(directory, files):
    """The tables have 16 columns with statistics, and 100 files a day. The ids rise from file to file. Five commits follow Delta's checkpoint."""
    rng = random.Random(1)
    draw = {pa.int64(): lambda: rng.randrange(10**9), pa.float64(): lambda: rng.randrange(10**7) / 100, pa.string(): lambda: rng.randbytes(8).hex()}
    others = [(f"column_{i}", list(draw)[i % 3]) for i in range(14)]
    schema = pa.schema([("day", pa.date32()), ("id", pa.int64()), *others])
    table = new_iceberg(directory / "iceberg", schema)
    table.update_spec().add_identity("day").commit()
    deltalake.DeltaTable.create(directory / "delta", schema, partition_by=["day"])
    for commit in range(COMMITS):
        adds = []
        with table.transaction() as transaction, transaction.update_snapshot().fast_append() as append:
            for n in range(int(files) * commit // COMMITS, int(files) * (commit + 1) // COMMITS):
                day = datetime.date(2024, 1, 1) + datetime.timedelta(n // 100)
                bounds = {"id": (n * ROWS_PER_FILE, (n + 1) * ROWS_PER_FILE - 1)} | {name: sorted([draw[t](), draw[t]()]) for name, t in others}
                file = (f"day={day}/part-{n % 100:05}-{uuid.UUID(bytes=rng.randbytes(16))}.zstd.parquet", rng.randrange(50 << 20, 128 << 20), day, bounds)
                append.append_data_file(iceberg_file(table, *file))
                adds.append({"add": delta_file(*file)})
        commit_delta(directory / "delta", commit + 1, adds)
    write_hint(table)
    deltalake.DeltaTable(directory / "delta", version=COMMITS - 5).create_checkpoint()


def iceberg_file(table, name, size, day, bounds):
    days, fields = (day - datetime.date(1970, 1, 1)).days, table.schema().fields
    bounds = bounds | {"day": (days, days)}
    lower, upper = ({f.field_id: to_bytes(f.field_type, bounds[f.name][i]) for f in fields} for i in range(2))
    file = DataFile.from_args(
        content=DataFileContent.DATA, file_path=f"{table.location()}/data/{name}", file_format=FileFormat.PARQUET, partition=Record(days),
        record_count=ROWS_PER_FILE, file_size_in_bytes=size, column_sizes={i: size // (9 + i) for i in lower}, split_offsets=[4],
        value_counts=dict.fromkeys(lower, ROWS_PER_FILE), null_value_counts=dict.fromkeys(lower, 0), lower_bounds=lower, upper_bounds=upper)
    file.spec_id = table.spec().spec_id
    return file


def delta_file(name, size, day, bounds):
    lower, upper = ({column: pair[i] for column, pair in bounds.items()} for i in range(2))
    stats = {"numRecords": ROWS_PER_FILE, "minValues": lower, "maxValues": upper, "nullCount": dict.fromkeys(lower, 0)}
    return {"path": name, "partitionValues": {"day": str(day)}, "size": size, "modificationTime": 1_700_000_000_000, "dataChange": True,
            "stats": json.dumps(stats, separators=(",", ":"))}


if __name__ == "__main__":
    work, target, argument = sys.argv[1:]
    os.makedirs(target)
    {"tpch": tpch, "deletes": deletes, "planning": planning}[work](pathlib.Path(target).resolve(), argument)
