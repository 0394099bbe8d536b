package parquetio

import (
	"cmp"
	"encoding/binary"
	"math"
	"math/big"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/cast"
	"fletch/format/internal/exact"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/plan/where"
)

// ordering turns the stored values of a column into keys that compare as the values do: int32, int64 or strings. Conditions compare keys,
// so they see the values that the file has, whether or not these fit the records.
type ordering struct {
	kind where.Kind // of the values; Int for all numbers
	keys cast.Conversion
	// unit is what the key 1 stands for, in seconds if it is a time. It is nil for floats and strings.
	unit    *big.Rat
	decimal bool
	float   bool
	single  bool // a float counts as the decimal that it is printed as with 32 bits
	// digits is set if values may need more than 64 bits. Their keys are then the limits of an int64. It returns the number of units, with the
	// highest byte first, and may use buf for it.
	digits func(buf *[16]byte, stored *flat.Values, i int) []byte
}

// orderingOf returns the ordering of a column, or nil if it has none. field is the type that the records have for it, if any. A UUID that
// has no field is compared as text, unless raw is set.
func orderingOf(n *parquet.Node, field arrow.Type, raw bool) *ordering {
	o := &ordering{kind: where.Int, keys: cast.Conversion{Width: n.Width()}, unit: big.NewRat(1, 1)}
	s := storedType(n)
	switch {
	case s.Kind == cast.None:
		return nil
	case s.Kind == cast.Decimal:
		o.decimal, o.unit = true, exact.Power(-s.Scale)
	case s.Kind == cast.BigEndianDecimal:
		o.decimal, o.unit, o.keys = true, exact.Power(-s.Scale), decimalKeys(s)
		o.digits = func(_ *[16]byte, stored *flat.Values, i int) []byte { return stored.At(i) }
	case s.Kind == cast.Time:
		o.kind, o.unit = where.Time, exact.Power(-9)
		o.wide(func(stored *flat.Values, i int) decimal128.Num {
			t := int96(zerocopy.Slice[[12]byte](stored.Fixed)[i])
			return decimal128.FromI64(t.Sec).Mul(decimal128.FromI64(1e9)).Add(decimal128.FromI64(int64(t.Nano)))
		})
	case s.Kind == cast.Date:
		o.kind, o.unit = where.Time, big.NewRat(cast.DaySeconds, 1)
	case s.Kind == cast.Timestamp:
		o.kind, o.unit = where.Time, big.NewRat(s.Nanos, 1e9)
	case s.Kind == cast.Float && field != arrow.BINARY:
		widened := field == arrow.FLOAT64 || n.Declared != nil && n.Declared.Type == parquet.Double
		o.float, o.single, o.unit, o.keys = true, s.Bits <= 32 && !widened, nil, floatKeys(s)
	case s.Kind == cast.Uint && s.Width == 4:
		o.keys = cast.Each(8, func(v uint32) int64 { return int64(v) })
	case s.Kind == cast.Uint:
		o.wide(func(stored *flat.Values, i int) decimal128.Num {
			return decimal128.FromU64(zerocopy.Slice[uint64](stored.Fixed)[i])
		})
	case s.Kind == cast.Int:
	case s.Kind == cast.Bool:
		o.kind, o.keys = where.Bool, cast.Each(8, func(v uint8) int64 { return int64(v) })
	default:
		var as arrow.DataType = arrow.BinaryTypes.Binary
		if s.Kind == cast.UUID && (field == arrow.STRING || field != arrow.BINARY && !raw) {
			as = arrow.BinaryTypes.String
		}
		keys, ok := conversionOf(n, as, false)
		if !ok {
			return nil
		}
		return &ordering{kind: where.Text, keys: keys}
	}
	return o
}

// wide sets the keys and digits of a column whose numbers of units have up to 128 bits.
func (o *ordering) wide(units func(stored *flat.Values, i int) decimal128.Num) {
	o.keys = cast.Conversion{Width: 8, Convert: func(dst, src *flat.Values, _ func(int, string)) {
		out := flat.Extend[int64](dst, src.Len())
		for i := range out {
			out[i] = saturated(units(src, i))
		}
	}}
	o.digits = func(buf *[16]byte, stored *flat.Values, i int) []byte {
		v := units(stored, i)
		return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(buf[:0], uint64(v.HighBits())), v.LowBits())
	}
}

// saturated returns the nearest int64.
func saturated(v decimal128.Num) int64 {
	if low := int64(v.LowBits()); v.HighBits() == low>>63 {
		return low
	}
	return math.MaxInt64 ^ v.HighBits()>>63
}

// decimalKeys converts decimals that are stored as bytes to the int64 that is nearest to their digits.
func decimalKeys(t cast.Type) cast.Conversion {
	return cast.Conversion{Width: 8, Convert: func(dst, src *flat.Values, _ func(int, string)) {
		out, wide := flat.Extend[int64](dst, src.Len()), borrowValues(16, src.Len())
		defer recycleValues(wide)
		digits := flat.Extend[decimal128.Num](wide, len(out))
		t.Widen(digits, src, 0)
		for i, v := range digits {
			out[i] = saturated(v)
		}
	}}
}

// trimmed returns the byte that extends the sign of a number, and the number without such bytes at its beginning.
func trimmed(number []byte) (sign byte, digits []byte) {
	if len(number) > 0 && number[0] >= 0x80 {
		sign = 0xff
	}
	for len(number) > 0 && number[0] == sign {
		number = number[1:]
	}
	return sign, number
}

// appendOrdered appends bytes that compare as whole numbers do: the number's length with its sign, and its digits.
func appendOrdered(dst, number []byte) []byte {
	sign, digits := trimmed(number)
	return append(binary.BigEndian.AppendUint32(dst, uint32(int32(len(digits))^int32(int8(sign)))^1<<31), digits...)
}

// asStrings returns an ordering with digits whose keys are strings, which are exact for all values.
func (o ordering) asStrings() *ordering {
	var buf [16]byte
	o.keys = cast.Conversion{Convert: func(dst, src *flat.Values, _ func(int, string)) {
		for i := range src.Len() {
			dst.Bytes = appendOrdered(dst.Bytes, o.digits(&buf, src, i))
			dst.Append(nil)
		}
	}}
	return &o
}

// infinity is the key of the greatest float. Those of NaN are beyond it, or below its negative.
const infinity = 0x7ff << 52

// floatKey is the same for both zeros.
func floatKey(f float64) int64 {
	bits := int64(math.Float64bits(f))
	return bits&math.MaxInt64 ^ bits>>63 - bits>>63
}

func floatOf(key int64) float64 {
	return math.Copysign(math.Float64frombits(uint64(max(key, -key))), float64(key))
}

func floatKeys(t cast.Type) cast.Conversion {
	doubles, _ := cast.Find(t, arrow.PrimitiveTypes.Float64)
	return cast.Conversion{Width: 8, Convert: func(dst, src *flat.Values, _ func(int, string)) {
		out := flat.Extend[int64](dst, src.Len())
		if doubles.Convert != nil {
			wide := &flat.Values{Width: 8, Fixed: zerocopy.SliceBytes(out)[:0]}
			doubles.Convert(wide, src, nil)
			src = wide
		}
		for i, f := range zerocopy.Slice[float64](src.Fixed) {
			out[i] = floatKey(f)
		}
	}}
}

// isNaN reports whether a key is that of NaN.
func (o *ordering) isNaN(key int64) bool { return o.float && (key > infinity || key < -infinity) }

// keysAround returns the first key that is not less than a value, and the first one that is greater. The value is not a string.
func (o *ordering) keysAround(v where.Value) (least, above *big.Int) {
	if o.float {
		if o.single {
			v = single(v)
		}
		nearest := where.Value{Kind: where.Float, Float: v.Float + float64(v.Int) + float64(v.Uint)}
		key, order := floatKey(nearest.Float), nearest.Compare(v)
		return big.NewInt(key + int64(one(order < 0))), big.NewInt(key + int64(one(order <= 0)))
	}
	number := new(big.Rat)
	switch {
	case v.Kind == where.Time || v.Kind == where.Bool:
		number.SetInt64(v.Int).Add(number, big.NewRat(int64(v.Nano), 1e9))
	case v.Kind == where.Float && v.Text == nil && !o.decimal:
		number.SetFloat64(v.Float)
	default: // a float counts as the number that it is written as: 9.99 equals the decimal 9.99
		number.SetString(v.String())
	}
	number.Quo(number, o.unit)
	above = new(big.Int).Div(number.Num(), number.Denom()) // rounded down
	if above.Add(above, big.NewInt(1)); number.IsInt() {
		return number.Num(), above
	}
	return above, above
}

// single returns a value that compares with each float32 as the given one does with the decimal that the float32 is printed as.
func single(v where.Value) where.Value {
	nearest := float64(float32(v.Float))
	printed, err := strconv.ParseFloat(strconv.FormatFloat(nearest, 'e', -1, 32), 64)
	if err == nil && nearest != v.Float && nearest != math.Trunc(nearest) { // as in package exact, a whole number stands for itself
		v.Float = math.Nextafter(nearest, nearest+float64(cmp.Compare(v.Float, printed)))
	}
	return v
}

// keyAt returns a key that is a number.
func keyAt(keys *flat.Values, i int) int64 {
	if keys.Width == 4 {
		return int64(int32(binary.LittleEndian.Uint32(keys.Fixed[4*i:])))
	}
	return int64(binary.LittleEndian.Uint64(keys.Fixed[8*i:]))
}
