"""The engines as readers. Each takes a table, columns and conditions, and returns rows as tuples."""

import datetime
import decimal
import functools
import importlib.resources
import typing

import deltalake
import duckdb
import pyarrow
import pyarrow.compute
from pyiceberg.expressions import EqualTo
from pyspark.sql import SparkSession


class Table(typing.NamedTuple):
    name: str  # in Spark
    directory: str
    iceberg: object  # PyIceberg's table, or None


class Condition(typing.NamedTuple):
    column: str
    comparison: str
    value: object = None

    @staticmethod
    def matching(column, value):
        if value is None or value != value:  # the engines differ on whether NaN equals itself
            return Condition(column, "is null" if value is None else "is not null")
        return Condition(column, "=", value.replace(tzinfo=datetime.UTC) if isinstance(value, datetime.datetime) else value)


def as_sql(conditions, dialect=None):
    return " and ".join(f"{c.column} {c.comparison} {literal(c.value, dialect)}" for c in conditions) or "true"


def literal(value, dialect):
    match value:
        case None:
            return ""
        case bytes():
            return f"unhex('{value.hex()}')" if dialect == "DuckDB" else f"x'{value.hex()}'"
        case int():
            return str(value)
        case decimal.Decimal():
            return f"cast('{value}' as decimal(38, {-value.as_tuple().exponent}))"
        case datetime.datetime() if dialect == "delta-rs":  # its literals have nanoseconds, and so a smaller range
            return f"to_timestamp_micros({pyarrow.scalar(value).value})"
    return "'" + str(value).replace("'", "\\'" if dialect == "Spark" else "''") + "'"


def from_arrow(scalar):
    """Returns a value as Spark would."""
    match scalar:
        case _ if not scalar.is_valid:
            return None
        case pyarrow.MapScalar():
            return dict(from_arrow(entry) for entry in scalar.values)
        case pyarrow.ListScalar():
            return [from_arrow(element) for element in scalar.values]
        case pyarrow.StructScalar():
            return tuple(from_arrow(field) for field in scalar.values())
        case pyarrow.TimestampScalar():
            return scalar.as_py().replace(tzinfo=None)
    return scalar.as_py()


def rows_of(table, columns):
    return list(zip(*(map(from_arrow, table[name]) for name in columns)))


def read_spark(table, columns, where):
    return SparkSession.active().table(table.name).where(as_sql(where, "Spark")).select(columns).collect()


def read_pyiceberg(table, columns, where):
    scan = table.iceberg.scan(selected_fields=columns)
    for c in where:
        scan = scan.filter(as_sql([c]) if c.value is None else EqualTo(c.column, c.value))
    return rows_of(scan.to_arrow(), columns)


def read_delta_rs(table, columns, where):
    query = deltalake.QueryBuilder().register("t", deltalake.DeltaTable(table.directory))
    return rows_of(pyarrow.table(query.execute(f"select {', '.join(columns)} from t where {as_sql(where, 'delta-rs')}").read_all()), columns)


def read_delta_rs_dataset(table, columns, where):
    """Is the way of to_pandas, in which PyArrow prunes."""
    dataset = deltalake.DeltaTable(table.directory).to_pyarrow_dataset()
    for c in where:
        field = pyarrow.compute.field(*c.column.split("."))
        dataset = dataset.filter({"is null": field.is_null(), "is not null": field.is_valid(), "=": field == c.value}[c.comparison])
    return rows_of(dataset.to_table(columns=columns), columns)


@functools.cache
def connect_duckdb():
    """Loads the extensions from their packages. DuckDB verifies that they have its makers' signature."""
    db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
    for name in "avro", "iceberg", "delta":
        [file] = importlib.resources.files(f"duckdb_extension_{name}").rglob("*.duckdb_extension")
        db.load_extension(str(file))
    return db


def read_duckdb(table, columns, where):
    source = f"iceberg_scan('{table.iceberg.metadata_location}')" if table.iceberg else f"delta_scan('{table.directory}')"
    return rows_of(connect_duckdb().execute(f"select {', '.join(columns)} from {source} where {as_sql(where, 'DuckDB')}").to_arrow_table(), columns)


READERS = {"Spark": read_spark, "PyIceberg": read_pyiceberg, "delta-rs": read_delta_rs, "delta-rs dataset": read_delta_rs_dataset, "DuckDB": read_duckdb}
