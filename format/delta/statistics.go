package delta

import (
	"encoding/json"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/exact"
	"fletch/format/internal/table"
)

// statistics are those of one file. Only the values that a job tests are decoded. What is missing or invalid counts as unknown.
type statistics struct {
	text []byte
	rows int64 // with the deleted ones; negative if unknown
	// These are the text from a member's value on. They are set on first use.
	minValues, maxValues, nullCount []byte
}

func newStatistics(text string) *statistics {
	s := &statistics{text: []byte(text)}
	s.rows = numberOr(string(valueAt(s.text, "numRecords")), -1)
	return s
}

// valueAt returns the JSON at a path within an object, or nil.
func valueAt(text []byte, path ...string) []byte {
	for _, name := range path {
		text = member(text, name)
	}
	value, _ := cutValue(text)
	return value
}

// The directions in which a bound is widened.
const down, up = -1, 1

// bounds uses only what also holds for statistics that were collected before rows were deleted.
func (s *statistics) bounds(f *table.Field, path []string) table.Bounds {
	if path == nil {
		return table.Bounds{}
	}
	if s.minValues == nil {
		s.minValues, s.maxValues, s.nullCount = member(s.text, "minValues"), member(s.text, "maxValues"), member(s.text, "nullCount")
	}
	nulls := numberOr(string(valueAt(s.nullCount, path...)), -1)
	return table.Bounds{
		Min: bound(f, valueAt(s.minValues, path...), down), Max: bound(f, valueAt(s.maxValues, path...), up),
		NoNulls: nulls == 0, AllNull: nulls > 0 && nulls == s.rows,
	}
}

// bound returns a value that is widened by what its writer may have cut off or rounded, or nil.
func bound(f *table.Field, value []byte, direction int) table.Value {
	text := string(value)
	quoted := strings.HasPrefix(text, `"`)
	switch {
	case text == "" || f.Kind == table.Binary || f.Kind == table.String && !quoted || quoted && json.Unmarshal(value, &text) != nil:
		return nil
	case f.Kind == table.String && direction == down:
		return table.StringBelow(text)
	case f.Kind == table.String:
		return table.StringAbove(text)
	case f.Kind == table.Decimal:
		return decimalBound(text, f.Scale, direction)
	}
	v, err := f.Parse(text)
	switch {
	case err != nil:
		return nil
	case f.Kind == table.Timestamp:
		t, slack := f.Time(v), time.Millisecond-time.Microsecond
		if t.Year() < 1973 { // until then, the offsets of some zones had seconds, which the text omits
			slack = time.Minute
		} else if direction == down {
			slack = 0
		}
		return f.Int(t.UnixMicro() + int64(direction)*slack.Microseconds())
	case f.Kind == table.Float64: // the text may stand for a float, from before the column was widened
		narrow, err := strconv.ParseFloat(text, 32)
		if err == nil && (narrow-table.FloatOf(v))*float64(direction) > 0 {
			return f.Float(narrow)
		}
	}
	return v
}

// decimalBound allows for writers that convert decimals to doubles, or clamp them to 64 bits.
func decimalBound(text string, scale int32, direction int) table.Value {
	const relativeError = 1e-14
	v, err := strconv.ParseFloat(text, 64)
	unscaled := v * math.Pow10(int(scale))
	if err != nil || math.IsNaN(v) || math.Abs(unscaled) > 1e38 || math.Abs(v) == 1<<63 {
		return nil
	}
	n, _ := big.NewFloat(math.Round(unscaled + float64(direction)*math.Abs(unscaled)*relativeError)).Int(nil)
	return table.Unscaled(n)
}

// statsType returns the type that reads the statistics of some fields from a checkpoint that has them as columns.
func (s *schema) statsType(tested []*table.Field) arrow.DataType {
	count := arrow.PrimitiveTypes.Int64
	values := mirror(s.Fields, tested, func(f *table.Field) arrow.DataType {
		return map[table.Kind]arrow.DataType{
			table.Int8: count, table.Int16: count, table.Int32: count, table.Int64: count, table.Bool: arrow.FixedWidthTypes.Boolean,
			table.Float32: arrow.PrimitiveTypes.Float32, table.Float64: arrow.PrimitiveTypes.Float64, table.String: arrow.BinaryTypes.String,
			table.Date: arrow.FixedWidthTypes.Date32, table.Timestamp: table.TimeType(),
			table.Decimal: &arrow.Decimal128Type{Precision: exact.Digits, Scale: f.Scale},
		}[f.Kind]
	})
	counts := mirror(s.Fields, tested, func(*table.Field) arrow.DataType { return count })
	return structOf(nullable("numRecords", count), nullable("minValues", values), nullable("maxValues", values), nullable("nullCount", counts))
}

// mirror returns a struct that has the tested fields under their physical names, nested as in the table.
func mirror(fields, tested []*table.Field, typeOf func(*table.Field) arrow.DataType) arrow.DataType {
	var columns []arrow.Field
	for _, f := range fields {
		if f.Kind == table.Struct {
			columns = append(columns, nullable(f.Stored[0], mirror(f.Fields, tested, typeOf)))
		} else if slices.Contains(tested, f) {
			columns = append(columns, nullable(f.Stored[0], typeOf(f)))
		}
	}
	return structOf(columns...)
}

// structOf returns a struct of the columns that have a type, or nil if none has.
func structOf(columns ...arrow.Field) arrow.DataType {
	if columns = slices.DeleteFunc(columns, func(c arrow.Field) bool { return c.Type == nil }); len(columns) == 0 {
		return nil
	}
	return arrow.StructOf(columns...)
}
