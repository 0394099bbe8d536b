package parquetio

import (
	"fmt"
	"math"
	"math/big"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/exact"
	"fletch/format/internal/parquet"
)

type number = exact.Number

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

// fit reports whether each of the numbers is one of the others, so that none has to be checked.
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

// numbersOf converts integers, floats and decimals to one of these types. The values decide: one that does not fit is bad.
func numbersOf(n *parquet.Node, t arrow.DataType) (conversion, bool) {
	s, isNumber := sourceOf(n)
	switch {
	case n.Logical.Kind == parquet.Decimal:
		return decimalsOf(n, t)
	case !isNumber:
		return conversion{}, false
	case s.float && s.bits == 16:
		return halves(into[float32](n, numbers{32, true, true}, t))
	case s.float && s.bits == 32:
		return into[float32](n, s, t)
	case s.float:
		return into[float64](n, s, t)
	case n.Type == parquet.Int32 && s.signed:
		return into[int32](n, s, t)
	case n.Type == parquet.Int32:
		return into[uint32](n, s, t)
	case s.signed:
		return into[int64](n, s, t)
	}
	return into[uint64](n, s, t)
}

// into converts numbers that are stored as S.
func into[S number](n *parquet.Node, s numbers, t arrow.DataType) (conversion, bool) {
	switch t := t.(type) {
	case *arrow.Int8Type:
		return between[S, int8](n, s, t), true
	case *arrow.Int16Type:
		return between[S, int16](n, s, t), true
	case *arrow.Int32Type:
		return between[S, int32](n, s, t), true
	case *arrow.Int64Type:
		return between[S, int64](n, s, t), true
	case *arrow.Uint8Type:
		return between[S, uint8](n, s, t), true
	case *arrow.Uint16Type:
		return between[S, uint16](n, s, t), true
	case *arrow.Uint32Type:
		return between[S, uint32](n, s, t), true
	case *arrow.Uint64Type:
		return between[S, uint64](n, s, t), true
	case *arrow.Float32Type:
		return between[S, float32](n, s, t), true
	case *arrow.Float64Type:
		return between[S, float64](n, s, t), true
	case *arrow.Decimal128Type:
		return conversion{width: 16, convert: func(dst, src *parquet.Values, bad func(int, string)) {
			out := parquet.Extend[decimal128.Num](dst, src.Len())
			var ok bool
			for i, v := range parquet.Cast[S](src.Fixed) {
				if out[i], ok = exact.ToDecimal(v, t.Scale); !ok {
					bad(i, unfitValue(n, fmt.Sprint(v), t))
				}
			}
		}}, true
	}
	return conversion{}, false
}

// between converts integers and floats. It checks them only if the types allow a loss.
func between[S, D number](n *parquet.Node, s numbers, t arrow.FixedWidthDataType) conversion {
	if _, equal := any(S(0)).(D); equal {
		return conversion{width: t.Bytes()}
	}
	if s.fit(numbers{bits: t.BitWidth(), signed: !arrow.IsUnsignedInteger(t.ID()), float: arrow.IsFloating(t.ID())}) {
		return conversion{width: t.Bytes(), convert: func(dst, src *parquet.Values, _ func(int, string)) {
			in := parquet.Cast[S](src.Fixed)
			out := parquet.Extend[D](dst, len(in))
			for i, v := range in {
				out[i] = D(v)
			}
		}}
	}
	return conversion{width: t.Bytes(), convert: func(dst, src *parquet.Values, bad func(int, string)) {
		out := parquet.Extend[D](dst, src.Len())
		var ok bool
		for i, v := range parquet.Cast[S](src.Fixed) {
			if out[i], ok = exact.Convert[D](v); !ok {
				bad(i, unfitValue(n, fmt.Sprint(v), t))
			}
		}
	}}
}

// fromDecimals converts decimals to integers or floats. Whole numbers, and those that a float64 identifies, take a shortcut.
func fromDecimals[D number](n *parquet.Node, t arrow.FixedWidthDataType) conversion {
	scale, keys := n.Logical.Scale, decimalKeys(n)
	divides, unit := t.ID() == arrow.FLOAT64 && scale <= 18, math.Pow10(int(scale))
	return conversion{width: t.Bytes(), convert: func(dst, src *parquet.Values, bad func(int, string)) {
		out, v, digits := parquet.Extend[D](dst, src.Len()), new(big.Int), keys.apply(src, nil)
		for i := range out {
			var ok bool
			if key := keyAt(digits, i); divides && key > -1e15 && key < 1e15 {
				out[i], ok = D(float64(key)/unit), true
			} else if scale == 0 && key > math.MinInt64 && key < math.MaxInt64 {
				out[i], ok = exact.Convert[D](key)
			} else {
				out[i], ok = exact.FromDecimal[D](unscaled(v, n, src, i), scale)
			}
			if !ok {
				bad(i, unfitValue(n, string(decimalText(unscaled(v, n, src, i), int(scale))), t))
			}
		}
		if digits != src {
			recycleValues(digits)
		}
	}}
}

// unfitValue says why a number of a column is bad.
func unfitValue(n *parquet.Node, value string, t arrow.DataType) string {
	return fmt.Sprintf("has the value %.100s, which does not fit into %s without loss: make the field %s", value, typeName(t), fits(n))
}

// halves makes a conversion of float32 one of floats with 16 bits.
func halves(singles conversion, ok bool) (conversion, bool) {
	widen := each(4, exact.Half)
	if singles.convert == nil {
		return widen, ok
	}
	both := singles
	both.convert = func(dst, src *parquet.Values, bad func(int, string)) {
		wide := parquet.NewValues(4)
		widen.convert(wide, src, nil)
		singles.convert(dst, wide, bad)
	}
	return both, ok
}
