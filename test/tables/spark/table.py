"""The changes that both formats have."""

from pyspark.sql.types import ArrayType, MapType, StructType

from values import typed

SCALARS = ["boolean", "int", "bigint", "float", "double", "decimal(9,2)", "decimal(30,4)", "string", "binary", "date", "timestamp", "timestamp_ntz"]
NESTED = ["struct<a: int, b: string, c: struct<d: float, e: date>>", "array<struct<a: int, b: decimal(9,2)>>",
          "map<string, struct<a: float, b: string>>", "map<int, array<int>>"]


class Impossible(Exception):
    """The table's state does not allow a change."""


def walk(kind, path=()):
    """Yields the path, the type and the parent's type of everything inside a type."""
    inner = []
    if isinstance(kind, StructType):
        inner = [(f.name, f.dataType) for f in kind]
    elif isinstance(kind, ArrayType):
        inner = [("element", kind.elementType)]
    elif isinstance(kind, MapType):
        inner = [("value", kind.valueType)]
    for name, child in inner:
        yield path + (name,), child, kind
        yield from walk(child, path + (name,))


def is_scalar(kind):
    return not isinstance(kind, (StructType, ArrayType, MapType))


def quoted(path):
    return ".".join(f"`{name}`" for name in path)


class Table:
    """A table whose first columns are id and revision. An id is used once, and each change of a row raises its revision.

    The methods that weights names are the changes.
    """

    weights = {"append": 9, "delete": 4, "update": 2, "merge": 2, "overwrite": 0.3, "overwrite_partitions": 0.7, "compact": 1.5, "roll_back": 0.7,
               "add_column": 2, "drop_column": 2, "rename_column": 2, "move_column": 0.5, "widen": 3}

    def __init__(self, spark, rng, name):
        self.spark, self.rng, self.name = spark, rng, name
        self.schema = None
        self.statements = []
        self.versions = []
        self.refs = {}  # the id and revision of the rows of each branch and tag
        self.free = []  # paths of dropped and renamed columns, for other columns to take
        self.ids = self.names = 0

    def sql(self, statement):
        self.statements.append(statement[:400])
        return self.spark.sql(statement)

    def alter(self, how):
        self.sql(f"alter table {self.name} {how}")

    def pick(self, choices):
        if not choices:
            raise Impossible
        return self.rng.choice(choices)

    def columns(self, scalars):
        return "id bigint, revision int, " + ", ".join(f"c{i} {kind}" for i, kind in enumerate(scalars + NESTED))

    def parts(self):
        return list(walk(self.schema))[2:]

    def fields(self):
        return [(path, parent) for path, _, parent in self.parts() if isinstance(parent, StructType)]

    def new_name(self, parent):
        if free := [path for path in self.free if path[:-1] == parent]:
            self.free.remove(free[0])
            return free[0][-1]
        self.names += 1
        return self.rng.choice(self.prefixes) + str(self.names)

    def rows(self, overlap=0):
        """Returns a query for new rows and up to overlap old ones. They have few distinct values, so that statistics exclude files."""
        first = max(0, self.ids - overlap)
        self.ids += self.rng.choice([1, 5, 12, 30, 30, 250])
        columns = []
        for f in self.schema.fields[2:]:
            values = [typed(self.rng, f.dataType) for _ in range(self.rng.choice([1, 2, 2, 4]))]
            columns.append(f"array({', '.join(values)})[int(id % {len(values)})] as `{f.name}`")
        return f"select id, {len(self.versions)} as revision, {', '.join(columns)} from range({first}, {self.ids})"

    def condition(self):
        first = self.rng.randrange(self.ids + 1)
        f = self.rng.choice([f for f in self.schema if is_scalar(f.dataType)])
        return self.rng.choice([f"id % 7 = {first % 7}", f"id % 5 = {first % 5}", f"id between {first} and {first + 40}", f"`{f.name}` is null"])

    def append(self):
        self.sql(f"insert into {self.name} {self.rows()}")

    def delete(self):
        self.sql(f"delete from {self.name} where {self.condition()}")

    def update(self):
        f = self.pick(self.schema.fields[2:])
        self.sql(f"update {self.name} set revision = {len(self.versions)}, `{f.name}` = {typed(self.rng, f.dataType)} where {self.condition()}")

    def merge(self):
        self.sql(f"merge into {self.name} t using ({self.rows(overlap=self.rng.choice([0, 10, 40]))}) s on t.id = s.id "
                 "when matched and s.id % 3 = 0 then delete when matched then update set * when not matched then insert *")

    def overwrite(self, mode="static"):
        self.sql(f"set spark.sql.sources.partitionOverwriteMode = {mode}")
        self.sql(f"insert overwrite {self.name} {self.rows()}")

    def overwrite_partitions(self):
        self.overwrite("dynamic")

    def add_column(self):
        structs = [()] * 3 + [path for path, kind, _ in self.parts() if isinstance(kind, StructType)]
        parent = self.pick([path[:-1] for path in self.free if path[:-1] in structs] or structs)
        self.alter(f"add column {quoted(parent + (self.new_name(parent),))} {self.pick(SCALARS + NESTED)}")

    def drop_column(self):
        path = self.pick([path for path, parent in self.fields() if len(parent) > 1 and self.may_drop(path)])
        self.alter(f"drop column {quoted(path)}")
        self.free.append(path)

    def may_drop(self, path):
        return True

    def rename_column(self):
        path, _ = self.pick(self.fields())
        self.alter(f"rename column {quoted(path)} to `{self.new_name(path[:-1])}`")
        self.free.append(path)

    def move_column(self):
        path, _ = self.pick(self.fields())
        self.alter(f"alter column {quoted(path)} {'first' if len(path) > 1 else 'after revision'}")

    def widen(self):
        path, wider = self.pick([(path, wider) for path, kind, _ in self.parts() for wider in self.wider.get(kind.simpleString(), [])])
        self.alter(f"alter column {quoted(path)} type {wider}")
