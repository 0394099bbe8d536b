package parquetio

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/format/internal/parquet"
)

// conversion turns the values of a column as they are stored into those of the records.
type conversion struct {
	width int // of a converted value, as in parquet.Values
	// convert appends all of src to dst. It calls bad with the number of each value that can't be represented, and appends a placeholder
	// for it. It is nil if the values stay as they are.
	convert func(dst, src *parquet.Values, bad func(i int, why string))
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
	return conversion{width, func(dst, src *parquet.Values, _ func(int, string)) {
		in := parquet.Cast[S](src.Fixed)
		out := parquet.Extend[D](dst, len(in))
		for i, v := range in {
			out[i] = f(v)
		}
	}}
}

type number interface {
	~int8 | ~int16 | ~int32 | ~int64 | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64
}

// widen converts numbers that fit.
func widen[S, D number](width int) conversion {
	return conversion{width, func(dst, src *parquet.Values, _ func(int, string)) {
		in := parquet.Cast[S](src.Fixed)
		out := parquet.Extend[D](dst, len(in))
		for i, v := range in {
			out[i] = D(v)
		}
	}}
}

// numbers describes columns of numbers.
type numbers struct {
	bits   int // that hold all values
	signed bool
	float  bool
}

// sourceOf returns the numbers of a column.
func sourceOf(n *parquet.Node) (s numbers, ok bool) {
	l := n.Logical
	switch {
	case l.Kind == parquet.Float16 && n.Type == parquet.FixedLenByteArray && n.Length == 2:
		return numbers{16, true, true}, true
	case l.Kind == parquet.Integer && (n.Type == parquet.Int32 && l.Bits <= 32 || n.Type == parquet.Int64 && l.Bits <= 64) && l.Bits >= 8:
		return numbers{bits: int(l.Bits), signed: l.Signed}, true
	case l.Kind != parquet.Plain && l.Kind != parquet.Unknown:
		return numbers{}, false
	}
	switch n.Type {
	case parquet.Int32:
		return numbers{bits: 32, signed: true}, true
	case parquet.Int64:
		return numbers{bits: 64, signed: true}, true
	case parquet.Float:
		return numbers{32, true, true}, true
	case parquet.Double:
		return numbers{64, true, true}, true
	}
	return numbers{}, false
}

// fit reports whether each of the numbers is one of the others.
func (s numbers) fit(in numbers) bool {
	digits := map[int]int{16: 11, 32: 24, 64: 53}
	switch {
	case s.float:
		return in.float && s.bits <= in.bits
	case in.float:
		return s.bits <= digits[in.bits]
	case s.signed == in.signed:
		return s.bits <= in.bits
	}
	return !s.signed && s.bits < in.bits
}

// conversionOf returns how the values of a column become those of an Arrow type. It returns false if they would lose something.
func conversionOf(n *parquet.Node, t arrow.DataType, hasArrowSchema bool) (conversion, bool) {
	if n.Logical.Kind == parquet.Null {
		return conversion{width: widthOf(t), convert: neverThere}, true
	}
	if size, ok := bytesOf(t); ok {
		return conversion{width: size}, n.Type == parquet.FixedLenByteArray && int(n.Length) == size && n.Logical.Kind != parquet.Decimal
	}
	switch t := t.(type) {
	case *arrow.BooleanType:
		return conversion{width: 1}, n.Type == parquet.Boolean
	case *arrow.StringType:
		return stringsOf(n)
	case *arrow.BinaryType:
		if n.Type == parquet.FixedLenByteArray && n.Logical.Kind != parquet.Decimal {
			return conversion{convert: cutFixed}, true
		}
		return conversion{}, n.Type == parquet.ByteArray && n.Logical.Kind != parquet.Decimal
	case *arrow.Decimal128Type:
		return decimalsOf(n, t.Scale)
	case *arrow.DurationType:
		if n.Logical.Kind == parquet.Time {
			return durationsOf(n), true
		}
		// A plain number may be nanoseconds, as Write stores a duration. With an Arrow schema it may also have another unit.
		return conversion{width: 8}, n.Type == parquet.Int64 && n.Logical.Kind == parquet.Plain && !hasArrowSchema
	case *arrow.StructType:
		return timesOf(n)
	}
	return numbersOf(n, t)
}

// widthOf returns the width of the values that a type is built from.
func widthOf(t arrow.DataType) int {
	if size, ok := bytesOf(t); ok {
		return size
	}
	switch t := t.(type) {
	case *arrow.BooleanType:
		return 1
	case *arrow.StructType:
		return instantBytes
	case arrow.FixedWidthDataType:
		return t.BitWidth() / 8
	}
	return 0
}

// bytesOf returns the length of an array of bytes.
func bytesOf(t arrow.DataType) (size int, ok bool) {
	list, isArray := t.(*arrow.FixedSizeListType)
	if !isArray || list.Elem().ID() != arrow.UINT8 || list.ElemField().Nullable {
		return 0, false
	}
	return int(list.Len()), true
}

func neverThere(dst, src *parquet.Values, bad func(int, string)) {
	for i := range src.Len() {
		bad(i, "is a value of a column that should have none")
	}
	dst.Zeros(src.Len())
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

func timesOf(n *parquet.Node) (conversion, bool) {
	switch {
	case n.Type == parquet.Int96:
		return each(instantBytes, func(v [12]byte) instant {
			const epoch = 2440588 // the Julian day of 1 January 1970
			nanos, day := int64(binary.LittleEndian.Uint64(v[:])), int64(int32(binary.LittleEndian.Uint32(v[8:])))
			t := time.Unix((day-epoch)*daySeconds, nanos)
			return instant{sec: t.Unix(), nano: int32(t.Nanosecond())}
		}), true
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

// numbersOf converts numbers that fit into a type of numbers.
func numbersOf(n *parquet.Node, t arrow.DataType) (conversion, bool) {
	fixed, ok := t.(arrow.FixedWidthDataType)
	if !ok || !arrow.IsInteger(t.ID()) && !arrow.IsFloating(t.ID()) {
		return conversion{}, false
	}
	in := numbers{bits: fixed.BitWidth(), signed: !arrow.IsUnsignedInteger(t.ID()), float: arrow.IsFloating(t.ID())}
	s, ok := sourceOf(n)
	if !ok || !s.fit(in) {
		return conversion{}, false
	}
	switch {
	case s.float && s.bits == 16 && in.bits == 32:
		return each(4, halfFloat), true
	case s.float && s.bits == 16:
		return each(8, func(v uint16) float64 { return float64(halfFloat(v)) }), true
	case s.float && s.bits == 32:
		return into[float32](t), true
	case s.float:
		return into[float64](t), true
	case n.Type == parquet.Int32 && s.signed:
		return into[int32](t), true
	case n.Type == parquet.Int32:
		return into[uint32](t), true
	case s.signed:
		return into[int64](t), true
	}
	return into[uint64](t), true
}

// into converts S to an Arrow type of numbers.
func into[S number](t arrow.DataType) conversion {
	switch t.ID() {
	case arrow.INT8:
		return widen[S, int8](1)
	case arrow.INT16:
		return widen[S, int16](2)
	case arrow.INT32:
		return same[S, int32](4)
	case arrow.INT64:
		return same[S, int64](8)
	case arrow.UINT8:
		return widen[S, uint8](1)
	case arrow.UINT16:
		return widen[S, uint16](2)
	case arrow.UINT32:
		return same[S, uint32](4)
	case arrow.UINT64:
		return same[S, uint64](8)
	case arrow.FLOAT32:
		return same[S, float32](4)
	}
	return same[S, float64](8)
}

// same is widen where the types may be equal.
func same[S, D number](width int) conversion {
	var s S
	if _, equal := any(s).(D); equal {
		return conversion{width: width}
	}
	return widen[S, D](width)
}

// halfFloat widens a float of 16 bits.
func halfFloat(v uint16) float32 {
	sign, exponent, fraction := uint32(v>>15)<<31, uint32(v>>10&31), uint32(v&1023)
	switch exponent {
	case 0:
		f := float32(fraction) / (1 << 24)
		return math.Float32frombits(math.Float32bits(f) | sign)
	case 31:
		return math.Float32frombits(sign | 255<<23 | fraction<<13)
	}
	return math.Float32frombits(sign | (exponent+112)<<23 | fraction<<13)
}

// isTime tells a time from a struct of the records.
func isTime(t arrow.DataType) bool { return arrow.TypeEqual(t, timeType) }
