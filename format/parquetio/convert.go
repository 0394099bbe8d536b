package parquetio

import (
	"encoding/hex"
	"fmt"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/format/internal/parquet"
	"fletch/internal/timetext"
)

// conversion turns the values of a column as they are stored into those of the records.
type conversion struct {
	width int // of a converted value, as in parquet.Values
	// convert appends all of src to dst. It calls bad with the number of each value that can't be represented, and appends a placeholder
	// for it. It is nil if the values stay as they are.
	convert func(dst, src *parquet.Values, bad func(i int, why string))
}

// apply returns the converted values: the given ones if they stay as they are, and otherwise borrowed ones.
func (c conversion) apply(stored *parquet.Values, bad func(i int, why string)) *parquet.Values {
	if c.convert == nil {
		return stored
	}
	out := borrowValues(c.width, stored.Len())
	c.convert(out, stored, bad)
	return out
}

// instant is a time.Time as package batch has it, in one value.
type instant struct {
	sec  int64
	nano int32
	_    int32
}

const instantBytes = 16

// timeType is the type of a column of times.
var timeType = func() arrow.DataType {
	codec, err := batch.CodecOf[time.Time]()
	if err != nil {
		panic(err) // it is a type that package batch lists
	}
	return codec.Schema().Field(0).Type
}()

// each converts value by value.
func each[S, D any](width int, f func(S) D) conversion {
	return conversion{width: width, convert: func(dst, src *parquet.Values, _ func(int, string)) {
		in := parquet.Cast[S](src.Fixed)
		out := parquet.Extend[D](dst, len(in))
		for i, v := range in {
			out[i] = f(v)
		}
	}}
}

// conversionOf returns how the values of a column become those of an Arrow type. It returns false if none of them can.
func conversionOf(n *parquet.Node, t arrow.DataType, hasArrowSchema bool) (conversion, bool) {
	if n.Logical.Kind == parquet.Null {
		return conversion{}, false
	}
	if size, ok := bytesOf(t); ok {
		return conversion{width: size}, n.Type == parquet.FixedLenByteArray && int(n.Length) == size && n.Logical.Kind != parquet.Decimal
	}
	switch t.(type) {
	case *arrow.BooleanType:
		return conversion{width: 1}, n.Type == parquet.Boolean
	case *arrow.StringType:
		return stringsOf(n)
	case *arrow.BinaryType:
		if n.Type == parquet.FixedLenByteArray && n.Logical.Kind != parquet.Decimal {
			return conversion{convert: cutFixed}, true
		}
		return conversion{}, n.Type == parquet.ByteArray && n.Logical.Kind != parquet.Decimal
	case *arrow.DurationType:
		if n.Logical.Kind == parquet.Time {
			return durationsOf(n), true
		}
		// A plain number may be nanoseconds, as Write stores a duration. With an Arrow schema it may also have another unit.
		return conversion{width: 8}, n.Type == parquet.Int64 && n.Logical.Kind == parquet.Plain && !hasArrowSchema
	case *arrow.Date32Type:
		return datesOf(n)
	case *arrow.StructType:
		return timesOf(n)
	}
	return numbersOf(n, t)
}

// bytesOf returns the length of an array of bytes.
func bytesOf(t arrow.DataType) (size int, ok bool) {
	list, isArray := t.(*arrow.FixedSizeListType)
	if !isArray || list.Elem().ID() != arrow.UINT8 || list.ElemField().Nullable {
		return 0, false
	}
	return int(list.Len()), true
}

func cutFixed(dst, src *parquet.Values, _ func(int, string)) {
	for at := 0; at < len(src.Fixed); at += src.Width {
		dst.Append(src.Fixed[at : at+src.Width])
	}
}

// stringsOf reads text, and what has one form as text.
func stringsOf(n *parquet.Node) (conversion, bool) {
	switch {
	case n.Logical.Kind == parquet.Decimal:
		return decimalTexts(n)
	case n.Logical.Kind == parquet.UUID && n.Length == 16:
		return conversion{convert: func(dst, src *parquet.Values, _ func(int, string)) {
			for at := 0; at < len(src.Fixed); at += 16 {
				dst.Append(uuidText(src.Fixed[at:]))
			}
		}}, true
	}
	return conversion{}, n.Type == parquet.ByteArray && n.Logical.Kind != parquet.BSON
}

func uuidText(id []byte) []byte {
	text := make([]byte, 0, 36)
	for i, end := range [...]int{4, 6, 8, 10, 16} {
		start := [...]int{0, 4, 6, 8, 10}[i]
		if i > 0 {
			text = append(text, '-')
		}
		text = hex.AppendEncode(text, id[start:end])
	}
	return text
}

func durationsOf(n *parquet.Node) conversion {
	nanos := n.Logical.Nanos
	if n.Type == parquet.Int32 {
		return each(8, func(v int32) int64 { return int64(v) * nanos })
	}
	return each(8, func(v int64) int64 { return v * nanos })
}

const daySeconds = 24 * 60 * 60

func int96(v [12]byte) instant {
	t := parquet.Int96Time(v)
	return instant{sec: t.Unix(), nano: int32(t.Nanosecond())}
}

func timesOf(n *parquet.Node) (conversion, bool) {
	switch {
	case n.Type == parquet.Int96:
		return each(instantBytes, int96), true
	case n.Logical.Kind == parquet.Date && n.Type == parquet.Int32:
		return each(instantBytes, func(v int32) instant { return instant{sec: int64(v) * daySeconds} }), true
	case n.Logical.Kind == parquet.Timestamp && n.Type == parquet.Int64:
		nanos := n.Logical.Nanos
		units := int64(time.Second) / nanos
		return each(instantBytes, func(v int64) instant {
			sec, rest := v/units, v%units
			if rest < 0 {
				sec, rest = sec-1, rest+units
			}
			return instant{sec: sec, nano: int32(rest * nanos)}
		}), true
	}
	return conversion{}, false
}

// datesOf reads dates, and the timestamps at midnight and the strings that pandas and others write for them.
func datesOf(n *parquet.Node) (conversion, bool) {
	switch n.Logical.Kind {
	case parquet.Date:
		return conversion{width: 4}, n.Type == parquet.Int32
	case parquet.String:
		return conversion{width: 4, convert: func(dst, src *parquet.Values, bad func(int, string)) {
			out := parquet.Extend[int32](dst, src.Len())
			var err error
			for i := range out {
				if out[i], err = timetext.ParseDate(src.String(i)); err != nil {
					bad(i, fmt.Sprintf("has the value %.60q, which is not a valid date: %v", src.String(i), err))
				}
			}
		}}, n.Type == parquet.ByteArray
	}
	times, ok := timesOf(n)
	return conversion{width: 4, convert: func(dst, src *parquet.Values, bad func(int, string)) {
		instants := parquet.NewValues(instantBytes)
		times.convert(instants, src, nil)
		out := parquet.Extend[int32](dst, src.Len())
		var err error
		for i, v := range parquet.Cast[instant](instants.Fixed) {
			t := time.Unix(v.sec, int64(v.nano)).UTC()
			if out[i], err = timetext.DateOf(t); err != nil {
				bad(i, fmt.Sprintf("has the value %s, which is not a valid date: %v", t.Format(time.RFC3339Nano), err))
			}
		}
	}}, ok
}

// isTime tells a time from a struct of the records.
func isTime(t arrow.DataType) bool { return arrow.TypeEqual(t, timeType) }
