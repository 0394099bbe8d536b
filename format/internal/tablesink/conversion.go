package tablesink

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/cast"
	"fletch/format/internal/exact"
	"fletch/format/internal/flat"
	"fletch/format/internal/table"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/data/zerocopy"
)

// conversion appends a field's values to those of a column. It stops at a value that the column can't hold exactly, and describes that. It
// is nil if all values stay as they are.
type conversion func(dst, src *flat.Values) (unfit string)

// after returns the encoding that converts the result of another one, whose values have a width.
func (c conversion) after(encode tablescan.Encode, width int, path string, f *table.Field) tablescan.Encode {
	if c == nil {
		return encode
	}
	src := flat.NewValues(width)
	return func(dst *flat.Values, a arrow.Array, rows []int32) error {
		src.Reset()
		if err := encode(src, a, rows); err != nil {
			return err
		}
		if unfit := c(dst, src); unfit != "" {
			return fmt.Errorf("column %q has the type %s, which can't hold %s", path, f.Type, unfit)
		}
		return nil
	}
}

var numberTypes = map[table.Kind]arrow.DataType{
	table.Int8: arrow.PrimitiveTypes.Int8, table.Int16: arrow.PrimitiveTypes.Int16, table.Int32: arrow.PrimitiveTypes.Int32,
	table.Int64: arrow.PrimitiveTypes.Int64, table.Float32: arrow.PrimitiveTypes.Float32, table.Float64: arrow.PrimitiveTypes.Float64,
}

// conversionTo returns false if the column can hold no value of a type.
func conversionTo(f *table.Field, from cast.Type) (_ conversion, fits bool) {
	isBytes := from.Kind == cast.Text || from.Kind == cast.Binary || from.Kind == cast.Opaque
	switch f.Kind {
	case table.Bool:
		return nil, from.Kind == cast.Bool
	case table.Date:
		return nil, from.Kind == cast.Date
	case table.Timestamp:
		return nil, from.Kind == cast.Timestamp
	case table.Time:
		return toTimesOfDay, from.Kind == cast.Duration
	case table.String:
		return toText(f.MaxChars), isBytes && from.Width == 0
	case table.Binary:
		return casting(from, arrow.BinaryTypes.Binary, nil)
	case table.Fixed, table.UUID:
		return toFixed(f, from.Kind == cast.Text), isBytes
	case table.Decimal:
		return casting(from, &arrow.Decimal128Type{Precision: exact.Digits, Scale: f.Scale}, narrowDecimals(f))
	case table.Int8, table.Int16:
		widen, _ := casting(cast.Type{Kind: cast.Int, Width: 1 << (f.Kind - table.Int8), Bits: 8 << (f.Kind - table.Int8)}, numberTypes[table.Int32], nil)
		return casting(from, numberTypes[f.Kind], widen)
	case table.Int32, table.Int64, table.Float32, table.Float64:
		if from.Kind == cast.Duration {
			return nil, f.Kind == table.Int64
		}
		return casting(from, numberTypes[f.Kind], nil)
	default:
		return nil, false
	}
}

// casting converts as a reader would, and then applies next, unless that is nil.
func casting(from cast.Type, to arrow.DataType, next conversion) (_ conversion, fits bool) {
	c, fits := cast.Find(from, to)
	if c.Convert == nil {
		return next, fits
	}
	first := func(dst, src *flat.Values) (unfit string) {
		c.Convert(dst, src, func(_ int, why string) { unfit, _, _ = strings.Cut(strings.TrimPrefix(why, "has "), ", which") })
		return unfit
	}
	if next == nil {
		return first, fits
	}
	between := flat.NewValues(c.Width)
	return func(dst, src *flat.Values) string {
		between.Reset()
		if unfit := first(between, src); unfit != "" {
			return unfit
		}
		return next(dst, between)
	}, fits
}

// narrowDecimals stores decimals as setType has chosen.
func narrowDecimals(f *table.Field) conversion {
	limit := decimal128.GetScaleMultiplier(int(f.Precision))
	least := limit.Negate()
	return func(dst, src *flat.Values) string {
		out, width := dst.Extend(src.Len()), dst.Width
		for i, v := range zerocopy.Slice[decimal128.Num](src.Fixed) {
			switch {
			case !v.Less(limit) || !least.Less(v):
				return "the value " + cast.DecimalText(v.BigInt(), f.Scale)
			case f.Precision <= int32Digits:
				binary.LittleEndian.PutUint32(out[i*width:], uint32(v.LowBits()))
			case f.Precision <= int64Digits:
				binary.LittleEndian.PutUint64(out[i*width:], v.LowBits())
			default: // the second word overwrites what the first has too much
				binary.BigEndian.PutUint64(out[i*width:], uint64(v.HighBits())<<(128-8*width))
				binary.BigEndian.PutUint64(out[(i+1)*width-8:], v.LowBits())
			}
		}
		return ""
	}
}

func toTimesOfDay(dst, src *flat.Values) string {
	out := flat.Extend[int64](dst, src.Len())
	for i, d := range zerocopy.Slice[time.Duration](src.Fixed) {
		if out[i] = d.Microseconds(); d < 0 || d >= 24*time.Hour || d%time.Microsecond != 0 {
			return "the duration " + d.String()
		}
	}
	return ""
}

// toText refuses invalid UTF-8, for which other programs would refuse the whole column.
func toText(maxChars int) conversion {
	return func(dst, src *flat.Values) string {
		splitsRune := func(at int32) bool { return int(at) < len(src.Bytes) && !utf8.RuneStart(src.Bytes[at]) }
		if maxChars > 0 || !utf8.Valid(src.Bytes) || slices.ContainsFunc(src.Offsets, splitsRune) {
			for i := range src.Len() {
				if s := src.At(i); !utf8.Valid(s) {
					return fmt.Sprintf("%.100q, as that is not UTF-8: name the encoding of the input with source.Encoding", s)
				} else if maxChars > 0 && utf8.RuneCount(s) > maxChars {
					return fmt.Sprintf("%.100q, as that has more than %d characters", s, maxChars)
				}
			}
		}
		for _, end := range src.Offsets[1:] {
			dst.Offsets = append(dst.Offsets, int32(len(dst.Bytes))+end)
		}
		dst.Bytes = append(dst.Bytes, src.Bytes...)
		return ""
	}
}

func toFixed(f *table.Field, parse bool) conversion {
	return func(dst, src *flat.Values) string {
		for i := range src.Len() {
			v, err := src.At(i), error(nil)
			if parse {
				v, err = f.Parse(string(v))
			}
			if err != nil || len(v) != dst.Width {
				return fmt.Sprintf("the value %.100q", src.At(i))
			}
			dst.Fixed = append(dst.Fixed, v...)
		}
		return ""
	}
}
