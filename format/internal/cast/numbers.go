package cast

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/exact"
	"fletch/format/internal/flat"
	"fletch/internal/base/data/zerocopy"
)

// toNumbers converts integers, floats and decimals to one of these types. The values decide: one that does not fit is bad.
func toNumbers(from Type, to arrow.DataType) (Conversion, bool) {
	var c Conversion
	if decimals, ok := to.(*arrow.Decimal128Type); ok {
		c = intoDecimals(from, decimals)
	} else if find, ok := intoNumbers[to.ID()]; ok {
		c = find(from, to.(arrow.FixedWidthDataType))
	}
	return c, c.Width > 0
}

// intoNumbers has the function into for each type of integer and float.
var intoNumbers = map[arrow.Type]func(Type, arrow.FixedWidthDataType) Conversion{
	arrow.INT8: into[int8], arrow.INT16: into[int16], arrow.INT32: into[int32], arrow.INT64: into[int64],
	arrow.UINT8: into[uint8], arrow.UINT16: into[uint16], arrow.UINT32: into[uint32], arrow.UINT64: into[uint64],
	arrow.FLOAT32: into[float32], arrow.FLOAT64: into[float64],
}

// widened returns the conversion of numbers with fewer than 4 bytes to those with 4, and the type of its results. Such columns are rare, and
// converting them twice saves a loop for each type of field.
func widened(from Type) (Conversion, Type) {
	var c Conversion
	switch {
	case !from.IsNumber() || from.Width >= 4:
		return c, from
	case from.Kind == Float:
		c = Each(4, exact.Half)
	case from.Kind == Int && from.Width == 1:
		c = unchecked[int8, int32](4)
	case from.Kind == Int:
		c = unchecked[int16, int32](4)
	case from.Width == 1:
		c = unchecked[uint8, uint32](4)
	default:
		c = unchecked[uint16, uint32](4)
	}
	from.Width = 4
	return c, from
}

// into converts numbers of any type to integers or floats. It returns the zero Conversion if the column has no numbers.
func into[D exact.Number](from Type, to arrow.FixedWidthDataType) Conversion {
	if field := TypeOf(to); from.Kind == field.Kind && from.Width == field.Width {
		return Conversion{Width: field.Width}
	}
	switch widen, from := widened(from); {
	case from.Kind == Decimal || from.Kind == BigEndianDecimal:
		return decimalsToNumbers[D](from, to)
	case from.Kind == Float && from.Width == 4:
		return widen.Then(between[float32, D](from, to))
	case from.Kind == Float:
		return between[float64, D](from, to)
	case from.Kind == Int && from.Width == 4:
		return widen.Then(between[int32, D](from, to))
	case from.Kind == Int:
		return between[int64, D](from, to)
	case from.Kind == Uint && from.Width == 4:
		return widen.Then(between[uint32, D](from, to))
	case from.Kind == Uint:
		return between[uint64, D](from, to)
	}
	return Conversion{}
}

// between converts integers and floats. It checks them only if the types allow a loss.
func between[S, D exact.Number](from Type, to arrow.FixedWidthDataType) Conversion {
	if _, equal := any(S(0)).(D); equal {
		return Conversion{Width: to.Bytes()}
	}
	if from.within(TypeOf(to)) {
		return unchecked[S, D](to.Bytes())
	}
	return Conversion{Width: to.Bytes(), Convert: func(dst, src *flat.Values, bad func(int, string)) {
		out := flat.Extend[D](dst, src.Len())
		var ok bool
		for i, v := range zerocopy.Slice[S](src.Fixed) {
			if out[i], ok = exact.Convert[D](v); !ok {
				bad(i, from.unfit(fmt.Sprint(v), to))
			}
		}
	}}
}

// within reports whether each number of the type is one of another type.
func (t Type) within(other Type) bool {
	switch {
	case t.Kind == other.Kind:
		return t.Bits <= other.Bits
	case other.Kind == Float:
		return t.Bits <= map[int]int{32: 24, 64: 53}[other.Bits] // the digits of the float
	}
	return t.Kind == Uint && t.Bits < other.Bits
}

// unchecked is Each without a call for each value.
func unchecked[S, D exact.Number](width int) Conversion {
	return Conversion{Width: width, Convert: func(dst, src *flat.Values, _ func(int, string)) {
		in := zerocopy.Slice[S](src.Fixed)
		out := flat.Extend[D](dst, len(in))
		for i, v := range in {
			out[i] = D(v)
		}
	}}
}

// intoDecimals is into for decimals.
func intoDecimals(from Type, to *arrow.Decimal128Type) Conversion {
	switch {
	case from.Kind == Decimal || from.Kind == BigEndianDecimal:
		return rescale(from, to)
	case from.Kind == Float && from.Width < 8: // as a float64, it would count as a longer decimal
		return into[float32](from, &arrow.Float32Type{}).Then(numbersToDecimals[float32](from, to))
	case from.Kind == Float:
		return numbersToDecimals[float64](from, to)
	case from.Kind == Int:
		return into[int64](from, &arrow.Int64Type{}).Then(numbersToDecimals[int64](from, to))
	case from.Kind == Uint:
		return into[uint64](from, &arrow.Uint64Type{}).Then(numbersToDecimals[uint64](from, to))
	}
	return Conversion{}
}

func numbersToDecimals[S exact.Number](from Type, to *arrow.Decimal128Type) Conversion {
	return Conversion{Width: 16, Convert: func(dst, src *flat.Values, bad func(int, string)) {
		out := flat.Extend[decimal128.Num](dst, src.Len())
		var ok bool
		for i, v := range zerocopy.Slice[S](src.Fixed) {
			if out[i], ok = exact.ToDecimal(v, to.Scale); !ok {
				bad(i, from.unfit(fmt.Sprint(v), to))
			}
		}
	}}
}
