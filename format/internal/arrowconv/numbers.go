package arrowconv

import (
	"fmt"
	"math/big"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/exact"
)

// numberReader reads a column of numbers in the widest type of their kind. One of its functions is set, or none if the column has no numbers.
type numberReader struct {
	signed   func(int) int64
	unsigned func(int) uint64
	single   func(int) float32
	double   func(int) float64
	unscaled func(int) *big.Int // valid until the next call
	scale    int32
}

// maxScale is more places than a decimal has. It limits the powers of ten that a damaged file asks for.
const maxScale = 1000

func numbersOf(a arrow.Array) (r numberReader) {
	r.signed = decoded(a, func(a arrow.Array) func(int) int64 {
		switch a := a.(type) {
		case *array.Int8:
			return func(i int) int64 { return int64(a.Value(i)) }
		case *array.Int16:
			return func(i int) int64 { return int64(a.Value(i)) }
		case *array.Int32:
			return func(i int) int64 { return int64(a.Value(i)) }
		case *array.Int64:
			return a.Value
		case *array.Uint8:
			return func(i int) int64 { return int64(a.Value(i)) }
		case *array.Uint16:
			return func(i int) int64 { return int64(a.Value(i)) }
		case *array.Uint32:
			return func(i int) int64 { return int64(a.Value(i)) }
		}
		return nil
	})
	r.unsigned, r.double = decoded(a, valuesOf[uint64]), decoded(a, valuesOf[float64])
	r.single = decoded(a, func(a arrow.Array) func(int) float32 {
		if a, ok := a.(*array.Float16); ok {
			return func(i int) float32 { return exact.Half(a.Value(i).Uint16()) }
		}
		return valuesOf[float32](a)
	})
	if t, ok := valueType(a).(arrow.DecimalType); ok && t.GetScale() >= -maxScale && t.GetScale() <= maxScale {
		r.scale = t.GetScale()
		r.unscaled = decoded(a, func(a arrow.Array) func(int) *big.Int {
			if a, ok := a.(*array.Decimal128); ok {
				v := new(big.Int)
				return func(i int) *big.Int { return exact.Unscaled(v, a.Value(i)) }
			}
			return func(i int) *big.Int { return a.(*array.Decimal256).Value(i).BigInt() }
		})
	}
	return r
}

// valuesOf returns the values of a column if they have the type V.
func valuesOf[V exact.Number](a arrow.Array) func(int) V {
	if a, ok := a.(interface{ Value(int) V }); ok {
		return a.Value
	}
	return nil
}

// numbers converts numbers of any type to integers or floats. It returns nil if the column has no numbers.
func numbers[E exact.Number](c *converter, a arrow.Array, t arrow.FixedWidthDataType, name string, absent func(int) bool) []*memory.Buffer {
	if a.Len() > 0 && arrow.TypeEqual(a.DataType(), t) {
		return shared(a, t.Bytes())
	}
	var get func(int) (E, bool)
	switch r := numbersOf(a); {
	case r.signed != nil:
		get = func(i int) (E, bool) { return exact.Convert[E](r.signed(i)) }
	case r.unsigned != nil:
		get = func(i int) (E, bool) { return exact.Convert[E](r.unsigned(i)) }
	case r.single != nil:
		get = func(i int) (E, bool) { return exact.Convert[E](r.single(i)) }
	case r.double != nil:
		get = func(i int) (E, bool) { return exact.Convert[E](r.double(i)) }
	case r.unscaled != nil:
		get = func(i int) (E, bool) { return exact.FromDecimal[E](r.unscaled(i), r.scale) }
	default:
		return nil
	}
	return convert(c, a, t, name, absent, get)
}

// decimals is numbers for decimals.
func (c *converter) decimals(a arrow.Array, t *arrow.Decimal128Type, name string, absent func(int) bool) []*memory.Buffer {
	var get func(int) (decimal128.Num, bool)
	switch r := numbersOf(a); {
	case r.signed != nil:
		get = func(i int) (decimal128.Num, bool) { return exact.ToDecimal(r.signed(i), t.Scale) }
	case r.unsigned != nil:
		get = func(i int) (decimal128.Num, bool) { return exact.ToDecimal(r.unsigned(i), t.Scale) }
	case r.single != nil:
		get = func(i int) (decimal128.Num, bool) { return exact.ToDecimal(r.single(i), t.Scale) }
	case r.double != nil:
		get = func(i int) (decimal128.Num, bool) { return exact.ToDecimal(r.double(i), t.Scale) }
	case r.unscaled != nil:
		get = func(i int) (decimal128.Num, bool) { return exact.Rescale(r.unscaled(i), r.scale, t.Scale) }
	default:
		return nil
	}
	return convert(c, a, t, name, absent, get)
}

// convert fills a buffer with the values that are present, and reports those that do not fit.
func convert[E any](c *converter, a arrow.Array, t arrow.DataType, name string, absent func(int) bool, get func(int) (E, bool)) []*memory.Buffer {
	values, buffer := makeBuffer[E](c, a.Len())
	for i := range values {
		if absent(i) {
			continue
		}
		var ok bool
		if values[i], ok = get(i); !ok {
			c.reportBad(name, i, fmt.Sprintf("it has the value %.100s, which can't be read as %s without loss: %s", a.ValueStr(i), t, typeHint(a.DataType())))
		}
	}
	return []*memory.Buffer{buffer}
}
