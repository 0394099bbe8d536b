package iceberg

import (
	"bytes"
	"math"

	"fletch/format/internal/table"
)

const secondsPerDay = 24 * 60 * 60

// ticksPerSecond has the kinds of timestamps.
var ticksPerSecond = map[table.Kind]int64{table.Timestamp: 1e6, table.TimestampNanos: 1e9}

// bounds returns a file's statistics of a column.
func (f *contentFile) bounds(field *table.Field) (b table.Bounds) {
	if nulls, ok := f.Nulls.get(field.ID); ok && f.Rows > 0 {
		b.NoNulls, b.AllNull = nulls == 0, nulls == f.Rows
	}
	lower, _ := f.Lower.get(field.ID)
	upper, _ := f.Upper.get(field.ID)
	b.Min, b.Max = safeBounds(field, lower, upper)
	return b
}

// safeBounds is promoteBounds, widened by what a writer may have cut off. The specification forbids that, but bounds
// that were converted from Delta Lake's statistics have only milliseconds, and prefixes of strings.
func safeBounds(f *table.Field, lower, upper []byte) (_, _ table.Value) {
	lower, upper = promoteBounds(f, lower, upper)
	if lower == nil || upper == nil || !f.Fits(lower) || !f.Fits(upper) || compare(f, lower, upper) > 0 {
		return nil, nil // widening must not hide a contradiction
	}
	switch f.Kind {
	case table.String:
		return table.StringBelow(string(lower)), table.StringAbove(string(upper))
	case table.Binary:
		return lower, table.BytesAfter(upper)
	case table.Time, table.Timestamp, table.TimestampNanos:
		first, _ := table.Integer(lower)
		last, _ := table.Integer(upper)
		if first <= 0 { // a division rounds towards zero
			first -= cutTicks(f, first)
		}
		return f.Int(first), f.Int(last + cutTicks(f, last))
	default:
		return lower, upper
	}
}

// cutTicks returns the most that a time has lost, if it was cut to milliseconds or microseconds.
func cutTicks(f *table.Field, ticks int64) int64 {
	switch {
	case ticks < math.MinInt64+1e6 || ticks > math.MaxInt64-1e6: // widening would overflow
	case f.Kind == table.TimestampNanos && ticks%1e6 == 0:
		return 1e6 - 1
	case ticks%1e3 == 0:
		return 1e3 - 1
	}
	return 0
}

// promoteBounds returns nil for bounds that are not in the order of the values. Those of shapes are corners, and Java compares UUIDs as signed.
func promoteBounds(f *table.Field, lower, upper []byte) (_, _ table.Value) {
	if isSpatial(f) || f.Kind == table.Variant || f.Kind == table.UUID && !bytes.Equal(lower, upper) {
		return nil, nil
	}
	return promote(f, lower), promote(f, upper)
}

// promote converts Iceberg's binary form of a value, whose length tells which type the field had then. A value that can't be converted stays
// as it is, and so does not fit the field.
func promote(f *table.Field, v []byte) table.Value {
	switch n, _ := table.Integer(v); {
	case f.Kind == table.Decimal && len(v) > 0 && len(v) < 16:
		return append(bytes.Repeat([]byte{byte(int8(v[0]) >> 7)}, 16-len(v)), v...)
	case len(v) != 4:
	case f.Kind == table.Int64:
		return f.Int(n)
	case f.Kind == table.Float64:
		return f.Float(float64(math.Float32frombits(uint32(n))))
	default:
		if ticks, ok := ticksOf(f, n*secondsPerDay); ok {
			return f.Int(ticks)
		}
	}
	return v
}

// ticksOf converts seconds since 1970. It returns false unless the field has timestamps that reach so far.
func ticksOf(f *table.Field, seconds int64) (int64, bool) {
	per := ticksPerSecond[f.Kind]
	return seconds * per, per > 0 && max(seconds, -seconds) <= math.MaxInt64/per
}
