"""Random values as SQL, and the form in which rows are compared."""

import datetime
import decimal
import math
import struct

from pyspark.sql.types import ArrayType, DecimalType, MapType, StructType

# These lie at the edges of partitions, or are changed by statistics (long strings, microseconds), paths or JSON.
STRINGS = ["", " ", "a", "ab", "abc", "abd", "B", "null", "a/b=c", "50% + 1", "%2F", "x:y#z?", 'it\'s "so"\\', "é", "日本語", "😀😀😀", "\uffee",
           "p" * 16, "p" * 16 + "q", "p" * 32, "p" * 32 + "é", "p" * 32 + "😀", "p" * 15 + "\U0010ffffz", "2024-02-29", "007"]
DATES = ["0001-01-03", "1582-10-10", "1899-12-31", "1969-01-01", "1969-12-31", "1970-01-01", "2023-12-31", "2024-01-01", "2024-02-29", "9999-12-30"]
CLOCKS = ["00:00:00", "00:00:00.000001", "00:59:59.999999", "01:00:00", "12:30:45.123456", "23:59:59.999999"]
FLOATS = ["NaN", "Infinity", "-Infinity", "0.0", "-0.0", "0.1", "-0.1", "1.5", "19.99", "1e-30", "3.4e38", "16777217"]
BYTES = ["", "00", "61", "6162", "616263", "7f", "80", "ff", "ffff00", "ff" * 20]
BITS = {"tinyint": 8, "smallint": 16, "int": 32, "bigint": 64}


def literal(rng, kind, nulls=0.15):
    """Returns a random value of a type. nulls is the probability of a null."""
    if rng.random() < nulls:
        return "null"
    if isinstance(kind, StructType):
        return "named_struct(" + ", ".join(f"'{f.name}', {typed(rng, f.dataType)}" for f in kind) + ")"
    if isinstance(kind, ArrayType):
        return "array(" + ", ".join(typed(rng, kind.elementType) for _ in range(rng.randrange(3))) + ")"
    if isinstance(kind, MapType):
        return "map(" + ", ".join(f"'{k}', {typed(rng, kind.valueType)}" for k in rng.sample(range(5), rng.randrange(3))) + ")"
    if isinstance(kind, DecimalType):
        digits = rng.choice([0, 1, 127, 128, 1999, rng.randrange(10 ** (kind.precision - 1))])
        return f"'{rng.choice('+-')}{digits}e-{kind.scale}'"
    match name := kind.simpleString():
        case "boolean":
            return rng.choice(["true", "false"])
        case "float" | "double":
            return f"'{rng.choice(FLOATS)}'"
        case "string":
            return "'" + rng.choice(STRINGS).replace("\\", "\\\\").replace("'", "\\'") + "'"
        case "binary":
            return f"x'{rng.choice(BYTES)}'"
        case "date":
            return f"'{rng.choice(DATES)}'"
        case "timestamp" | "timestamp_ntz":
            return f"'{rng.choice(DATES)} {rng.choice(CLOCKS)}'"
    top = 2 ** (BITS[name] - 1)
    return f"'{rng.choice([-top, top - 1, -10, -1, 0, 9, 10, rng.randrange(-30, 30), rng.randrange(-top, top)])}'"


def typed(rng, kind, nulls=0.15):
    """Is literal, with a cast to the type."""
    return f"cast({literal(rng, kind, nulls)} as {sql_type(kind)})"


def sql_type(kind):
    if isinstance(kind, StructType):
        return "struct<" + ", ".join(f"`{f.name}`: {sql_type(f.dataType)}" for f in kind) + ">"
    if isinstance(kind, ArrayType):
        return f"array<{sql_type(kind.elementType)}>"
    if isinstance(kind, MapType):
        return f"map<{sql_type(kind.keyType)}, {sql_type(kind.valueType)}>"
    return kind.simpleString()


def go_type(kind):
    """Returns the Go type that reads a column."""
    if isinstance(kind, StructType):
        return "*struct{" + "; ".join(f'F{i} {go_type(f.dataType)} `fletch:"{f.name}"`' for i, f in enumerate(kind)) + "}"
    if isinstance(kind, ArrayType):
        return "[]" + go_type(kind.elementType)
    if isinstance(kind, MapType):
        return f"map[{go_type(kind.keyType)[1:]}]{go_type(kind.valueType)}"
    if isinstance(kind, DecimalType):
        return f"*engine.Decimal[engine.Places{kind.scale}]"
    if (name := kind.simpleString()) in BITS:
        return f"*int{BITS[name]}"
    return {"boolean": "*bool", "float": "*float32", "double": "*float64", "string": "*string", "binary": "[]byte",
            "date": "*engine.Date", "timestamp": "*time.Time", "timestamp_ntz": "*time.Time"}[name]


def canonical(value):
    """Returns a value for JSON, with scalars as exact text. It agrees with the function of this name in rows.go."""
    match value:
        case None:
            return None
        case bool():
            return str(value).lower()
        case float():
            return "NaN" if math.isnan(value) else struct.pack(">d", value).hex()
        case decimal.Decimal():
            return f"{value:f}"
        case bytes() | bytearray():
            return value.hex()
        case datetime.datetime():
            return value.isoformat(timespec="microseconds")
        case list() | tuple():
            return [canonical(v) for v in value]
        case dict():
            return {canonical(k): canonical(v) for k, v in value.items()}
    return str(value)
