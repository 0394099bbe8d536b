package table

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/format/internal/exact"
	"fletch/internal/base/text/timetext"
)

// Value is a value of a field, encoded as its Kind says. That is also how Parquet encodes statistics. nil is null; an empty string is not nil.
type Value = []byte

// Int returns the value of a field whose kind is encoded as an integer of 4 or 8 bytes.
func (f *Field) Int(v int64) Value {
	return binary.LittleEndian.AppendUint64(nil, uint64(v))[:parquetTypes[f.Kind].Width()]
}

// Float returns the value of a Float32 or a Float64.
func (f *Field) Float(v float64) Value {
	if f.Kind == Float32 {
		return binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(v)))
	}
	return binary.LittleEndian.AppendUint64(nil, math.Float64bits(v))
}

// Unscaled returns the value of a Decimal, or nil if the number is too large.
func Unscaled(v *big.Int) Value {
	if v.BitLen() > 127 {
		return nil
	}
	return new(big.Int).Mod(v, new(big.Int).Lsh(big.NewInt(1), 128)).FillBytes(make([]byte, 16))
}

// Parse returns the value that a text stands for. Dates and times are those of ISO 8601, and bytes stand for themselves.
func (f *Field) Parse(text string) (Value, error) {
	v, ok := f.parse(text)
	if !ok || v == nil || !f.Fits(v) {
		return nil, fmt.Errorf("%.100q is no value of column %q, which has the type %s", text, f.Name, f.Type)
	}
	return v, nil
}

func (f *Field) parse(text string) (v Value, ok bool) {
	switch f.Kind {
	case Bool:
		if strings.EqualFold(text, "true") {
			return Value{1}, true
		}
		return Value{0}, strings.EqualFold(text, "false")
	case Int8, Int16, Int32, Int64:
		n, err := strconv.ParseInt(text, 10, 8<<(f.Kind-Int8))
		return f.Int(n), err == nil
	case Float32, Float64:
		n, err := strconv.ParseFloat(text, 32<<(f.Kind-Float32))
		return f.Float(n), err == nil
	case Decimal:
		return parseDecimal(text, f.Scale), true
	case Date:
		days, err := timetext.ParseDate([]byte(text))
		return f.Int(int64(days)), err == nil
	case Time:
		text = "1970-01-01T" + text
		fallthrough
	case Timestamp:
		t, err := timetext.Parse([]byte(text))
		return f.Int(t.UnixMicro()), err == nil
	case TimestampNanos:
		t, err := timetext.Parse([]byte(text))
		return f.Int(t.UnixNano()), err == nil && time.Unix(0, t.UnixNano()).Equal(t)
	case UUID:
		id, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
		return id, err == nil
	case String, Binary, Fixed:
		return append(Value{}, text...), true
	default:
		return nil, false
	}
}

// parseDecimal returns nil unless a text is a number that has at most so many places.
func parseDecimal(text string, scale int32) Value {
	_, exponent, _ := strings.Cut(strings.ToLower(text), "e")
	if len(text) > 100 || len(exponent) > 3 || strings.Trim(text, "0123456789+-.eE") != "" || scale < 0 || scale > exact.Digits {
		return nil
	}
	number, ok := new(big.Rat).SetString(text)
	if !ok || !number.Mul(number, exact.Power(scale)).IsInt() {
		return nil
	}
	return Unscaled(number.Num())
}

// Key returns a text that is the same only for equal values.
func Key(values []Value) string { return string(AppendKey(nil, values)) }

// AppendKey appends a Key.
func AppendKey(dst []byte, values []Value) []byte {
	for _, v := range values {
		if v == nil {
			dst = append(dst, 0)
		} else {
			dst = append(binary.AppendUvarint(dst, uint64(len(v))+1), v...)
		}
	}
	return dst
}

// SplitKey is the reverse of Key.
func SplitKey(key string) (values []Value) {
	for rest := []byte(key); len(rest) > 0; {
		length, n := binary.Uvarint(rest)
		if values, rest = append(values, nil), rest[n:]; length > 0 {
			values[len(values)-1], rest = rest[:length-1], rest[length-1:]
		}
	}
	return values
}

// Integer decodes a value of 4 or 8 bytes.
func Integer(v Value) (int64, bool) {
	switch len(v) {
	case 4:
		return int64(int32(binary.LittleEndian.Uint32(v))), true
	case 8:
		return int64(binary.LittleEndian.Uint64(v)), true
	}
	return 0, false
}

// DecimalBytes returns the least number of bytes that holds all values of a Decimal.
func (f *Field) DecimalBytes() int { return int(float64(f.Precision)*math.Log2(10)+1)/8 + 1 }

// FloatOf decodes a Float32 or a Float64.
func FloatOf(v Value) float64 {
	if len(v) == 4 {
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(v)))
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(v))
}

// IsNaN reports whether a value, which is not null, is a NaN.
func (f *Field) IsNaN(v Value) bool {
	return (f.Kind == Float32 || f.Kind == Float64) && math.IsNaN(FloatOf(v))
}

// Canonical returns the same value for all NaNs.
func (f *Field) Canonical(v Value) Value {
	if f.IsNaN(v) {
		return f.Float(math.NaN())
	}
	return v
}

// Time decodes a Date or a Timestamp.
func (f *Field) Time(v Value) time.Time {
	n, _ := Integer(v)
	if f.Kind == Date {
		return time.Unix(n*24*60*60, 0).UTC()
	}
	return time.UnixMicro(n).UTC()
}

// Quote returns a text as a JSON string.
func Quote(text string) string {
	quoted, _ := json.Marshal(text) //nolint:errcheck // a string has no errors
	return string(quoted)
}

// StringBelow returns a lower bound that holds even if its writer has replaced invalid bytes by U+FFFD.
func StringBelow(bound string) Value {
	prefix, _, _ := strings.Cut(bound, "\ufffd")
	return append(Value{}, prefix...)
}

// StringAbove returns an upper bound that holds even if its writer has truncated it, or nil. U+FFFD stands for invalid
// bytes, or marks a truncated maximum, as DEL does. Neither is the greatest character. A question mark may be half of a
// surrogate pair.
func StringAbove(bound string) Value {
	prefix, _, replaced := strings.Cut(bound, "\ufffd")
	v := Value(strings.TrimRight(prefix, "?\x7f"))
	if replaced {
		return BytesAfter(v)
	}
	return append(v, 0xff) // UTF-8 has no such byte
}

// BytesAfter returns a value that is greater than all with a prefix, or nil if there is none.
func BytesAfter(prefix Value) Value {
	for i, c := range slices.Backward(prefix) {
		if c != 0xff {
			return append(prefix[:i:i], c+1)
		}
	}
	return nil
}
