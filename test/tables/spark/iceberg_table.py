"""The changes of an Iceberg table."""

import os

from pyspark.sql.functions import col

from table import SCALARS, Impossible, Table, is_scalar, quoted
from values import canonical


class IcebergTable(Table):
    weights = Table.weights | {"add_partition_field": 3, "drop_partition_field": 1.5, "rewrite_manifests": 1, "compact_deletes": 0.7, "upgrade": 0.7,
                               "configure": 1.5, "tag": 0.5, "branch": 0.7, "delete_equal": 2, "add_default": 2}
    wider = {"int": ["bigint"], "float": ["double"], "decimal(9,2)": ["decimal(18,2)", "decimal(25,2)"], "decimal(18,2)": ["decimal(38,2)"]}
    prefixes = ["n", "N", "a b", "ü-"]

    def __init__(self, spark, rng, path, seed):
        super().__init__(spark, rng, f"iceberg.{path.parent.name}.{path.name}")
        self.path, self.api = path, spark._jvm.org.apache.iceberg
        self.format_version = 1 + seed % 3
        self.partition_fields = []
        self.needed = set()  # ids of the columns of old partitions and equality deletes: Spark can't read a table that has dropped one

    def java(self):
        return self.api.spark.Spark3Util.loadIcebergTable(self.spark._jsparkSession, self.name)

    def call(self, procedure, arguments=""):
        self.sql(f"call iceberg.system.{procedure}(table => '{self.name}'{arguments})")

    def field_id(self, path):
        return self.java().schema().findField(".".join(path)).fieldId()

    def need(self, path):
        self.needed.update(self.field_id(path[: n + 1]) for n in range(len(path)))

    def may_drop(self, path):
        return self.field_id(path) not in self.needed

    def position(self):
        table = self.java()
        snapshot = table.currentSnapshot()
        metadata = os.path.basename(table.operations().current().metadataFileLocation())
        return {"Version": snapshot.snapshotId() if snapshot else -1, "Metadata": metadata}

    def properties(self):
        choices = {"write.parquet.compression-codec": ["zstd", "snappy", "gzip"], "write.metadata.compression-codec": ["none", "gzip"],
                   "write.metadata.metrics.default": ["truncate(16)", "truncate(16)", "truncate(2)", "full", "counts", "none"],
                   "write.parquet.row-group-size-bytes": [1000, 1 << 27], "write.parquet.page-row-limit": [10, 20000],
                   "write.delete.granularity": ["file", "partition"], "commit.manifest.min-count-to-merge": [2, 100]}
        if self.format_version > 1:
            choices |= {f"write.{verb}.mode": ["copy-on-write"] + 3 * ["merge-on-read"] for verb in ["delete", "update", "merge"]}
        return f"tblproperties ('format-version' = '{self.format_version}', " + ", ".join(f"'{k}' = '{self.pick(v)}'" for k, v in choices.items()) + ")"

    def create(self):
        self.sql(f"create table {self.name} ({self.columns(SCALARS)}) using iceberg {self.properties()}")

    def configure(self):
        self.alter(f"set {self.properties()}")

    def upgrade(self):
        if self.format_version == 3:
            raise Impossible
        self.format_version += 1
        self.configure()

    def add_partition_field(self):
        takes = {"{}": "", "bucket(5, {})": ("int", "bigint", "decimal", "string", "binary", "date", "timestamp"),
                 "truncate(2, {})": ("string", "binary"), "truncate(10, {})": ("int", "bigint", "decimal"),
                 "years({})": ("date", "timestamp"), "months({})": ("date", "timestamp"), "days({})": ("date", "timestamp"), "hours({})": "timestamp"}
        transform = self.pick(list(takes) + ["{}", "{}", "bucket(5, {})"])
        path = self.pick([path for path, kind, _ in self.parts()
                          if is_scalar(kind) and kind.simpleString().startswith(takes[transform]) and not {"element", "value"} & set(path)])
        name = f"p{len(self.versions)}"
        self.alter(f"add partition field {transform.format(quoted(path))} as {name}")
        self.partition_fields.append(name)
        self.need(path)

    def drop_partition_field(self):
        name = self.pick(self.partition_fields)
        self.alter(f"drop partition field {name}")
        self.partition_fields.remove(name)

    def compact(self):
        self.call("rewrite_data_files", f", where => 'id >= {self.rng.randrange(self.ids + 1)}', options => map('rewrite-all', 'true')")

    def compact_deletes(self):
        self.call("rewrite_position_delete_files", ", options => map('rewrite-all', 'true')")

    def rewrite_manifests(self):
        self.call("rewrite_manifests")

    def roll_back(self):
        self.call("set_current_snapshot", f", snapshot_id => {self.pick([v for v in self.versions[-6:] if v not in (-1, self.versions[-1])])}L")

    def tag(self):
        name = f"t{len(self.versions)}"
        self.alter(f"create tag {name}")
        self.record_ref(name)

    def branch(self):
        name = f"b{len(self.versions)}"
        self.alter(f"create branch {name}")
        self.sql(f"insert into {self.name}.branch_{name} {self.rows()}")
        self.record_ref(name)

    def record_ref(self, name):
        self.refs[name] = canonical(self.spark.sql(f"select id, revision from {self.name} version as of '{name}'").collect())

    # Spark reads what the following changes write, but has no statements for them.

    def add_default(self):
        if self.format_version < 3:
            raise Impossible
        kind, value = self.pick([("int", -7), ("long", 2**53 + 1), ("string", "é"), ("double", 0.1), ("boolean", True), ("date", "1969-12-31"),
                                 ("timestamptz", "2024-02-29T12:30:45.123456+00:00"), ("decimal(9,2)", 19.99)])
        name = self.new_name(())
        self.statements.append(f"add column {name} {kind} default {value}")
        kind = self.api.types.Types.fromPrimitiveString(kind)
        self.java().updateSchema().addColumn(None, name, kind, None, self.api.expressions.Expressions.lit(value).to(kind)).commit()

    def delete_equal(self):
        if self.format_version < 2:
            raise Impossible
        names = self.rng.sample([f.name for f in self.schema if is_scalar(f.dataType) and f.dataType.simpleString() != "binary"], self.pick([1, 2, 3]))
        names = self.pick([names, names, ["id"]])
        keys = self.spark.table(self.name).orderBy((col("id") * 37 + self.ids) % 101, "id").limit(8 if "id" in names else 1)
        if not (count := keys.count()):
            raise Impossible
        self.statements.append(f"delete by {names}")
        ids = self.spark.sparkContext._gateway.new_array(self.spark._jvm.int, len(names))
        for i, name in enumerate(names):
            ids[i] = self.field_id([name])
            self.need([name])
        directory = self.path / "data" / f"equal-{len(self.versions)}"
        self.spark.conf.set("spark.sql.parquet.outputTimestampType", "TIMESTAMP_MICROS")
        keys.select([col(f"`{n}`").alias(f"k{i}", metadata={"parquet.field.id": i}) for n, i in zip(names, ids)]).write.parquet(str(directory))
        [file] = directory.glob("part-*.parquet")
        table = self.java()
        unpartitioned = table.specs().get(0)
        deletes = self.api.FileMetadata.deleteFileBuilder(unpartitioned).ofEqualityDeletes(ids).withPath(str(file))
        table.newRowDelta().addDeletes(deletes.withFileSizeInBytes(file.stat().st_size).withRecordCount(count).build()).commit()
