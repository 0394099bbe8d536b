"""The changes of a Delta Lake table."""

from table import SCALARS, Impossible, Table


class DeltaTable(Table):
    weights = Table.weights | {"checkpoint": 3, "configure": 1.5, "upgrade": 1.5, "purge": 0.5}
    wider = {"tinyint": ["smallint", "int"], "smallint": ["bigint", "double"], "int": ["bigint", "double", "decimal(18,2)"],
             "bigint": ["decimal(25,2)"], "float": ["double"], "date": ["timestamp_ntz"],
             "decimal(9,2)": ["decimal(18,2)", "decimal(20,4)"], "decimal(18,2)": ["decimal(38,6)"]}

    def __init__(self, spark, rng, path, seed):
        super().__init__(spark, rng, f"delta.`{path}`")
        self.path = path
        self.mapping = ["none", "name", "id"][seed % 3]
        self.prefixes = ["n", "N"] + ([] if self.mapping == "none" else ["a b", "ü-"])
        self.upgrades = ["'delta.checkpointPolicy' = 'v2'", "'delta.enableInCommitTimestamps' = 'true'", "'delta.enableRowTracking' = 'true'",
                         "'delta.enableChangeDataFeed' = 'true'", "'delta.feature.vacuumProtocolCheck' = 'supported'"]
        if self.mapping == "none":
            self.upgrades.append("'delta.columnMapping.mode' = 'name'")
        self.features = [self.upgrades.pop(0)] if seed % 2 else []

    def position(self):
        return {"Version": max(int(file.stem) for file in (self.path / "_delta_log").glob("[0-9]" * 20 + ".json"))}

    def properties(self):
        self.sql(f"set spark.sql.parquet.outputTimestampType = {self.pick(['INT96', 'TIMESTAMP_MICROS'])}")
        choices = {"enableDeletionVectors": ["true", "true", "true", "false"], "dataSkippingNumIndexedCols": [5, 32, 32],
                   "checkpoint.writeStatsAsJson": ["true", "false"], "checkpoint.writeStatsAsStruct": ["true", "false"],
                   "randomizeFilePrefixes": ["true", "false", "false"]}
        return [f"'delta.{k}' = '{self.pick(v)}'" for k, v in choices.items()]

    def create(self):
        scalars = SCALARS + ["tinyint", "smallint"]
        by = self.rng.sample([f"c{i}" for i, kind in enumerate(scalars) if kind != "binary"], self.pick([0, 1, 2, 4]))
        properties = self.properties() + self.features + [f"'delta.columnMapping.mode' = '{self.mapping}'", "'delta.enableTypeWidening' = 'true'"]
        partitioned = f"partitioned by ({', '.join(by)})" if by else ""
        self.sql(f"create table {self.name} ({self.columns(scalars)}) using delta {partitioned} tblproperties ({', '.join(properties)})")

    def configure(self):
        self.alter(f"set tblproperties ({', '.join(self.properties())})")

    def upgrade(self):
        feature = self.pick(self.upgrades)
        self.upgrades.remove(feature)
        self.alter(f"set tblproperties ({feature})")

    def checkpoint(self):
        if any((self.path / "_delta_log").glob(f"{self.versions[-1]:020}.checkpoint*")):
            raise Impossible
        self.sql(f"set spark.databricks.delta.checkpoint.partSize = {self.pick([4, 1000])}")
        self.sql(f"set spark.databricks.delta.checkpointV2.topLevelFileFormat = {self.pick(['json', 'parquet'])}")
        self.spark._jvm.org.apache.spark.sql.delta.DeltaLog.forTable(self.spark._jsparkSession, str(self.path)).checkpoint()

    def compact(self):
        self.sql(f"optimize {self.name}")

    def purge(self):
        self.sql(f"reorg table {self.name} apply (purge)")

    def roll_back(self):
        self.sql(f"restore table {self.name} to version as of {self.pick(self.versions[-6:-1])}")
