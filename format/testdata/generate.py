"""Writes one table, with a column for each type, as Arrow and as Parquet, for conversions_test.go:

    python3 -m venv /tmp/arrow && /tmp/arrow/bin/pip install -r ../arrowio/testdata/requirements.txt && /tmp/arrow/bin/python generate.py
"""

from decimal import Decimal

import pyarrow as pa
import pyarrow.ipc as ipc
import pyarrow.parquet as pq

ROWS = 8
DAY = 86400


def column(type, values):
    """The second row is null, and so are the last ones."""
    values = values[:1] + [None] + values[1:]
    return pa.array(values + [None] * (ROWS - len(values)), type)


def decimals(type, texts):
    return column(type, [Decimal(text) for text in texts.split()])


def table():
    c = {"bool": column(pa.bool_(), [True, False]), "null": pa.nulls(ROWS)}
    for bits in 8, 16, 32, 64:
        beyond = [2**24 + 1] * (bits >= 32) + [2**53 + 1] * (bits == 64)  # floats lack these
        c[f"int{bits}"] = column(f"int{bits}", [20, -1, -(2 ** (bits - 1)), 2 ** (bits - 1) - 1] + beyond)
        c[f"uint{bits}"] = column(f"uint{bits}", [20, 2 ** (bits - 1), 2**bits - 1] + beyond)
    floats = [20, -0.0, 0.1, float("nan"), float("-inf"), 65504]
    c["float16"] = column(pa.float32(), floats).cast(pa.float16())
    c["float32"] = column(pa.float32(), floats + [2.0**63])
    c["float64"] = column(pa.float64(), floats + [2.0**63])
    c["decimal(9,2)"] = decimals(pa.decimal128(9, 2), "20 -1 0.1 19.99 -9999999.99")
    c["decimal(18,0)"] = decimals(pa.decimal128(18, 0), "20 -1 300 9007199254740993 -" + "9" * 18)
    c["decimal(18,3)"] = decimals(pa.decimal128(18, 3), "20 -0.001 19.99 999999999999.999 123456789012345.678")
    c["decimal(38,2)"] = decimals(pa.decimal128(38, 2), "20 -0.01 18446744073709551615 184467440737095516.17 " + "9" * 36 + ".99")
    c["decimal(38,30)"] = decimals(pa.decimal128(38, 30), "20 -0.1 1e-30 12345678.123456789012345678901234567891")
    c["decimal(76,2)"] = decimals(pa.decimal256(76, 2), "20 -19.99 1e36 -" + "9" * 74 + ".99")
    c["decimal(76,40)"] = decimals(pa.decimal256(76, 40), "20 -0.1 1e-40")
    invalid = [v.to_bytes(16, "little", signed=True) for v in (10**38 - 1, 10**38, 1 - 10**38, -(10**38))]
    c["decimal(38,2)_exceeded"] = column(pa.binary(16), invalid).view(pa.decimal128(38, 2))
    c["decimal(5,-2)"] = decimals(pa.decimal128(5, -2), "0 -1500")
    c["decimal(5,40)"] = decimals(pa.decimal128(5, 0), "0 15").view(pa.decimal128(5, 40))
    texts = ["2026-05-01", "", "20", "2026-05-01T00:00:00+02:00", "2026-02-30"]
    for name, type in {"string": pa.string(), "large_string": pa.large_string(), "string_view": pa.string_view(), "json": pa.json_()}.items():
        c[name] = column(pa.string(), texts).cast(type)
    c["dictionary_of_strings"] = c["string"].dictionary_encode()
    c["dictionary_of_int64"] = c["int64"].dictionary_encode()
    c["dictionary_of_decimals"] = c["decimal(9,2)"].dictionary_encode()
    c["binary"] = column(pa.binary(), [b"2026-05-01", b"", b"\xff\x00"])
    c["binary(2)"] = column(pa.binary(2), [b"ab", b"\xff\x00"])
    c["uuid"] = pa.ExtensionArray.from_storage(pa.uuid(), column(pa.binary(16), [bytes(range(16))]))
    c["date32"] = column(pa.date32(), [20574, -1, 2**31 - 1])
    c["date64"] = column(pa.date64(), [20574 * DAY * 1000, -DAY * 1000])
    for unit, second in {"s": 1, "ms": 10**3, "us": 10**6, "ns": 10**9}.items():
        last = 2**63 // 1000 if unit == "s" else 2**63 - 1  # Parquet has seconds as milliseconds
        c[f"timestamp[{unit}]"] = column(pa.timestamp(unit), [20574 * DAY * second, -DAY * second, -1, last])
        c[f"duration[{unit}]"] = column(pa.duration(unit), [90 * second, -1, 2**63 - 1])
        c[f"time[{unit}]"] = column(pa.time32(unit), [90 * second]) if second < 10**6 else column(pa.time64(unit), [90 * second, 2**63 - 1])
    own = pa.struct([("sec", pa.timestamp("s")), ("nano", pa.int32())])
    c["time_of_saved_results"] = column(own, [(20574 * DAY, 0), (-1, 999_999_999)])
    c["list"] = column(pa.list_(pa.int64()), [[1, 2], [], [300, 4], [5, None]])
    c["list(2)"] = column(pa.list_(pa.int64(), 2), [[1, 2], [300, 4]])
    c["struct"] = column(pa.struct([("key", pa.string()), ("value", pa.float64())]), [("a", 1), ("b", 0.5)])
    c["map"] = column(pa.map_(pa.string(), pa.float64()), [[("a", 1)], [], [("b", 0.5)]])
    return pa.table({"Row": pa.array(range(ROWS))} | c)


types = table()
with ipc.new_file("types.arrow", types.schema) as out:
    out.write_table(types)
types = types.drop_columns([name for name in types.column_names if name.startswith(("duration", "decimal(5,", "time_of"))])  # Parquet lacks these
options = {"write_statistics": False}
pq.write_table(types, "types.parquet", **options)
pq.write_table(types, "types-plain.parquet", use_dictionary=False, store_decimal_as_integer=True, **options)
