package parquetio

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/cast"
	"fletch/format/internal/exact"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
)

// conversionOf returns how the values of a column become those of an Arrow type. It returns false if none of them can.
func conversionOf(n *parquet.Node, to arrow.DataType, hasArrowSchema bool) (cast.Conversion, bool) {
	from := storedType(n)
	_, toArray := cast.ByteArray(to)
	switch d := n.Declared; {
	case d != nil && d.Logical.Kind == parquet.Decimal && to.ID() == arrow.STRING && (n.Logical.Kind != parquet.Decimal || n.Logical.Scale != d.Logical.Scale):
		return widenedText(from, d.Logical.Scale)
	case from.Kind == cast.Time:
		c, ok := cast.Find(from, to)
		return cast.Each(cast.InstantBytes, int96).Then(c), ok
	case from.Kind == cast.Float && from.Width == 2 && (toArray || to.ID() == arrow.BINARY): // like any FIXED_LEN_BYTE_ARRAY
		from.Kind = cast.Opaque
	case n.Type == parquet.Int64 && n.Logical.Kind == parquet.Plain && to.ID() == arrow.DURATION && !hasArrowSchema:
		// A plain number may be nanoseconds, as Write stores a duration. With an Arrow schema it may also have another unit.
		from.Kind, from.Nanos = cast.Duration, 1
	}
	return cast.Find(from, to)
}

// widenedText converts numbers to text with the places that their table has now, so that equal values have equal texts in all its files.
func widenedText(from cast.Type, scale int32) (cast.Conversion, bool) {
	widen, ok := cast.Find(from, &arrow.Decimal128Type{Precision: exact.Digits, Scale: scale})
	text, _ := cast.Find(cast.Type{Kind: cast.Decimal, Width: 16, Scale: scale}, arrow.BinaryTypes.String)
	return cast.Conversion{Convert: func(dst, src *flat.Values, bad func(int, string)) {
		text.Convert(dst, convertValues(widen, src, bad), bad)
	}}, ok
}

func int96(v [12]byte) cast.Instant { return cast.InstantOf(parquet.Int96Time(v)) }

// storedType describes the values of a column. Those of INT96 have to go through int96 first. An annotation may be on a physical type that
// can't have it.
func storedType(n *parquet.Node) cast.Type {
	l, t := n.Logical, cast.Type{Width: n.Width()}
	isInteger, isBytes := n.Type == parquet.Int32 || n.Type == parquet.Int64, n.Type == parquet.ByteArray || n.Type == parquet.FixedLenByteArray
	isPlain := l.Kind == parquet.Plain || l.Kind == parquet.Unknown
	switch {
	case l.Kind == parquet.Null, l.Kind == parquet.Decimal && (l.Scale < 0 || l.Scale > cast.MaxScale):
	case n.Type == parquet.Boolean:
		t.Kind = cast.Bool
	case n.Type == parquet.Int96:
		t.Kind, t.Width = cast.Time, cast.InstantBytes
	case l.Kind == parquet.Decimal && isInteger:
		t.Kind, t.Scale = cast.Decimal, l.Scale
	case l.Kind == parquet.Decimal && isBytes:
		// Some files have a digit more than they declare, and those values are read.
		t.Kind, t.Scale, t.Trusted = cast.BigEndianDecimal, l.Scale, l.Precision <= exact.Digits
	case l.Kind == parquet.Date && n.Type == parquet.Int32:
		t.Kind = cast.Date
	case l.Kind == parquet.Timestamp && n.Type == parquet.Int64:
		t.Kind, t.Nanos = cast.Timestamp, l.Nanos
	case l.Kind == parquet.Time && isInteger:
		t.Kind, t.Nanos = cast.Duration, l.Nanos
	case l.Kind == parquet.Integer && isInteger && l.Bits >= 8 && int(l.Bits) <= 8*t.Width:
		if t.Kind, t.Bits = cast.Uint, int(l.Bits); l.Signed {
			t.Kind = cast.Int
		}
	case isPlain && isInteger:
		t.Kind, t.Bits = cast.Int, 8*t.Width
	case isPlain && (n.Type == parquet.Float || n.Type == parquet.Double), l.Kind == parquet.Float16 && t.Width == 2:
		t.Kind, t.Bits = cast.Float, 8*t.Width
	case l.Kind == parquet.UUID && t.Width == 16:
		t.Kind = cast.UUID
	case n.Type == parquet.FixedLenByteArray, n.Type == parquet.ByteArray && l.Kind == parquet.BSON:
		t.Kind = cast.Opaque
	case n.Type == parquet.ByteArray && (l.Kind == parquet.String || l.Kind == parquet.Enum || l.Kind == parquet.JSON):
		t.Kind = cast.Text
	case n.Type == parquet.ByteArray:
		t.Kind = cast.Binary
	}
	return t
}

// convertValues returns the values after a conversion: the given ones if they stay as they are, and otherwise borrowed ones.
func convertValues(c cast.Conversion, stored *flat.Values, bad func(i int, why string)) *flat.Values {
	if c.Convert == nil {
		return stored
	}
	out := borrowValues(c.Width, stored.Len())
	c.Convert(out, stored, bad)
	return out
}
