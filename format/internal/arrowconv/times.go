package arrowconv

import (
	"fmt"
	"math"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/batch"
	"fletch/internal/timetext"
)

// perSecond has how many of a unit are in a second.
var perSecond = map[arrow.TimeUnit]int64{arrow.Second: 1, arrow.Millisecond: 1e3, arrow.Microsecond: 1e6, arrow.Nanosecond: 1e9}

// instants returns the function that reads the timestamps or dates of a column, or nil if it has another type. A time without a zone is in UTC.
func instants(a arrow.Array) func(int) time.Time {
	return decoded(a, func(a arrow.Array) func(int) time.Time {
		switch a := a.(type) {
		case *array.Timestamp:
			unit := perSecond[a.DataType().(*arrow.TimestampType).Unit]
			return func(i int) time.Time { return time.Unix(int64(a.Value(i))/unit, int64(a.Value(i))%unit*(1e9/unit)) }
		case *array.Struct: // Fletch's own form, as in saved results
			if t := a.DataType().(*arrow.StructType); t.NumFields() == 2 && t.Field(0).Name == "sec" && t.Field(1).Name == "nano" {
				seconds := instants(a.Field(0))
				if nanos, ok := a.Field(1).(*array.Int32); ok && seconds != nil {
					return func(i int) time.Time { return seconds(i).Add(time.Duration(nanos.Value(i))) }
				}
			}
		case *array.Date32:
			return func(i int) time.Time { return batch.Date(a.Value(i)).Time() }
		case *array.Date64:
			return func(i int) time.Time { return time.UnixMilli(int64(a.Value(i))) }
		}
		return nil
	})
}

// times converts times to seconds and nanoseconds.
func (c *converter) times(a arrow.Array, t *arrow.StructType, name string, absent func(int) bool) ([]*memory.Buffer, []arrow.ArrayData, *Error) {
	get := instants(a)
	if get == nil {
		return nil, nil, typeError(a, t, name)
	}
	seconds, first := makeBuffer[int64](c, a.Len())
	nanos, second := makeBuffer[int32](c, a.Len())
	for i := range seconds {
		if !absent(i) {
			v := get(i)
			seconds[i], nanos[i] = v.Unix(), int32(v.Nanosecond())
		}
	}
	return nil, []arrow.ArrayData{
		array.NewData(t.Field(0).Type, a.Len(), []*memory.Buffer{nil, first}, nil, 0, 0),
		array.NewData(t.Field(1).Type, a.Len(), []*memory.Buffer{nil, second}, nil, 0, 0),
	}, nil
}

// dates converts dates, and the timestamps at midnight and the strings that pandas and others write for them. It returns nil for other types.
func (c *converter) dates(a arrow.Array, name string, absent func(int) bool) []*memory.Buffer {
	if a.DataType().ID() == arrow.DATE32 && a.Len() > 0 {
		return shared(a, arrow.Date32SizeBytes)
	}
	instant, text := instants(a), decoded(a, stringsOf)
	if instant == nil && text == nil {
		return nil
	}
	days, buffer := makeBuffer[int32](c, a.Len())
	var err error
	for i := range days {
		switch {
		case absent(i):
		case text != nil:
			if days[i], err = timetext.ParseDate([]byte(text(i))); err != nil {
				c.reportBad(name, i, fmt.Sprintf("%.60q is not a valid date: %v", text(i), err))
			}
		default:
			t := instant(i).UTC()
			if days[i], err = timetext.DateOf(t); err != nil {
				c.reportBad(name, i, fmt.Sprintf("%s is not a valid date: %v", t.Format(time.RFC3339Nano), err))
			}
		}
	}
	return []*memory.Buffer{buffer}
}

// durations converts durations and times of day to nanoseconds.
func (c *converter) durations(a arrow.Array, name string, absent func(int) bool) ([]*memory.Buffer, []arrow.ArrayData, *Error) {
	unit := arrow.Nanosecond
	get := decoded(a, func(a arrow.Array) func(int) int64 {
		switch a := a.(type) {
		case *array.Duration:
			unit = a.DataType().(*arrow.DurationType).Unit
			return func(i int) int64 { return int64(a.Value(i)) }
		case *array.Time32:
			unit = a.DataType().(*arrow.Time32Type).Unit
			return func(i int) int64 { return int64(a.Value(i)) }
		case *array.Time64:
			unit = a.DataType().(*arrow.Time64Type).Unit
			return func(i int) int64 { return int64(a.Value(i)) }
		}
		return nil
	})
	if get == nil {
		return nil, nil, typeError(a, arrow.FixedWidthTypes.Duration_ns, name)
	}
	size := 1e9 / perSecond[unit]
	values, buffer := makeBuffer[int64](c, a.Len())
	for i := range values {
		if absent(i) {
			continue
		}
		v := get(i)
		if values[i] = v * size; values[i]/size != v {
			c.reportBad(name, i, fmt.Sprintf("%d%s is more than a time.Duration can hold (%s)", v, unit, time.Duration(math.MaxInt64)))
		}
	}
	return []*memory.Buffer{buffer}, nil, nil
}
