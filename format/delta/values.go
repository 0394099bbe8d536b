package delta

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"fletch/format/internal/cast"
	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// Transform refuses the values that would not come back from their text in the log.
func (*destination) Transform(name string, f *table.Field) (tablesink.Transform, error) {
	switch {
	case name != tablesink.Identity:
		return nil, table.Errorf("Delta Lake has no transforms such as %s: give the records a field with the partition's value, and name that in sink.By", name)
	case f.Kind == table.Binary || f.Kind == table.Fixed:
		return nil, unwritable("has the binary partition column %q", f.Name)
	}
	return func(dst, v table.Value) (table.Value, error) {
		if len(v) == 0 {
			return nil, errors.New("has an empty string, which Delta Lake would turn into null: give it another value, or make it an Optional without one")
		}
		if f.Kind == table.Date || f.Kind == table.Timestamp {
			if t := f.Time(v); !hasText(t) {
				return nil, fmt.Errorf("has the year %d, and Delta Lake allows 1 to 9999", t.Year())
			}
		}
		return append(dst, f.Canonical(v)...), nil
	}, nil
}

func hasText(t time.Time) bool { return t.Year() >= 1 && t.Year() <= 9999 }

// textOf returns a partition value as Spark 4 spells it.
func textOf(f *table.Field, v table.Value) string {
	switch n, _ := table.Integer(v); f.Kind {
	case table.Bool:
		return strconv.FormatBool(v[0] != 0)
	case table.Float32, table.Float64:
		return javaFloat(table.FloatOf(v), 8*len(v))
	case table.Decimal:
		return cast.DecimalText(cast.BigInt(v), f.Scale)
	case table.String:
		return string(v)
	case table.Date:
		return f.Time(v).Format(time.DateOnly)
	case table.Timestamp:
		if f.Local {
			return f.Time(v).Format(localLayout)
		}
		return f.Time(v).Format(utcLayout)
	default:
		return strconv.FormatInt(n, 10)
	}
}

// boundText returns a bound as JSON, or "".
func boundText(f *table.Field, v table.Value, direction int) string {
	switch {
	case v == nil, f.Kind == table.Binary:
		return ""
	case f.Kind == table.Float32 || f.Kind == table.Float64: // with all digits, which stay right if the column is widened
		if math.IsInf(table.FloatOf(v), 0) {
			return ""
		}
		return strconv.FormatFloat(table.FloatOf(v), 'e', -1, 64)
	case f.Kind == table.String:
		return table.Quote(string(v))
	case f.Kind != table.Date && f.Kind != table.Timestamp:
		return textOf(f, v)
	}
	t, layout := f.Time(v), `"2006-01-02T15:04:05.000Z"`
	if direction == up { // not all readers allow for a maximum that was cut to milliseconds
		t = t.Add(time.Millisecond - time.Microsecond)
	}
	switch {
	case !hasText(t):
		return ""
	case f.Kind == table.Date:
		return table.Quote(textOf(f, v))
	case f.Local:
		layout = `"2006-01-02T15:04:05.000"`
	}
	return t.Format(layout)
}

// statsText returns the statistics of a file. indexed has the key of each column that gets some.
func statsText(fields []*table.Field, indexed map[*table.Field]string, file tablesink.File) string {
	object := func(text func(*table.Field, tablesink.Statistics) string) string {
		return objectText(fields, func(f *table.Field) string {
			if s, ok := file.Columns[indexed[f]]; ok {
				return text(f, s)
			}
			return ""
		})
	}
	return fmt.Sprintf(`{"numRecords":%d,"minValues":%s,"maxValues":%s,"nullCount":%s}`, file.Rows,
		object(func(f *table.Field, s tablesink.Statistics) string { return boundText(f, s.Min, down) }),
		object(func(f *table.Field, s tablesink.Statistics) string { return boundText(f, s.Max, up) }),
		object(func(_ *table.Field, s tablesink.Statistics) string { return fmt.Sprint(s.Nulls) }))
}

// objectText returns an object that is nested like the fields, and has those with a text.
func objectText(fields []*table.Field, text func(*table.Field) string) string {
	var members []string
	for _, f := range fields {
		value := text(f)
		if f.Kind == table.Struct {
			value = objectText(f.Fields, text)
		}
		if value != "" && value != "{}" {
			members = append(members, table.Quote(f.Stored[0])+":"+value)
		}
	}
	return "{" + strings.Join(members, ",") + "}"
}
