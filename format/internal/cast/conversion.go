package cast

import (
	"encoding/hex"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/flat"
	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/zerocopy"
)

// Conversion turns stored values into those of a field. It has no state, so tasks may share it.
type Conversion struct {
	Width int // of a converted value, as in flat.Values
	// Convert appends all of src to dst. It calls bad with the number of each value that the field can't hold, and appends a placeholder
	// for it. why continues a sentence that begins with the column. Convert is nil if the values stay as they are.
	Convert func(dst, src *flat.Values, bad func(i int, why string))
}

// Find returns how the values of a column become those of a field. It returns false if none of them can. A time becomes an Instant.
func Find(from Type, to arrow.DataType) (Conversion, bool) {
	same := Conversion{Width: from.Width}
	if size, ok := ByteArray(to); ok && size > 0 && from.Kind == Binary && from.Width == 0 {
		return Conversion{Width: size, Convert: joinFixed}, true
	} else if ok {
		return same, (from.Kind == Opaque || from.Kind == UUID) && from.Width == size
	}
	switch to := to.(type) {
	case *arrow.BooleanType:
		return same, from.Kind == Bool
	case *arrow.StringType:
		return toStrings(from)
	case *arrow.BinaryType:
		ok := from.Kind == Text || from.Kind == Binary || from.Kind == Opaque || from.Kind == UUID
		if from.Width > 0 {
			return Conversion{Convert: cutFixed}, ok
		}
		return same, ok
	case *arrow.DurationType:
		return toDurations(from)
	case *arrow.Date32Type:
		return toDates(from)
	case *arrow.StructType:
		times, ok := toTimes(from)
		return times, ok && jsontext.IsTime(to)
	}
	return toNumbers(from, to)
}

// ByteArray returns the length of a field that is an array of bytes.
func ByteArray(t arrow.DataType) (size int, ok bool) {
	list, isArray := t.(*arrow.FixedSizeListType)
	if !isArray || list.Elem().ID() != arrow.UINT8 || list.ElemField().Nullable {
		return 0, false
	}
	return int(list.Len()), true
}

// Each returns the conversion that calls f for each value. width is that of D.
func Each[S, D any](width int, f func(S) D) Conversion {
	return Conversion{Width: width, Convert: func(dst, src *flat.Values, _ func(int, string)) {
		in := zerocopy.Slice[S](src.Fixed)
		out := flat.Extend[D](dst, len(in))
		for i, v := range in {
			out[i] = f(v)
		}
	}}
}

// Then returns the conversion that applies c and then next. c must have no bad values.
func (c Conversion) Then(next Conversion) Conversion {
	switch {
	case c.Convert == nil:
		return next
	case next.Convert == nil:
		return c
	}
	return Conversion{Width: next.Width, Convert: func(dst, src *flat.Values, bad func(int, string)) {
		between := flat.NewValues(c.Width)
		c.Convert(between, src, nil)
		next.Convert(dst, between, bad)
	}}
}

func cutFixed(dst, src *flat.Values, _ func(int, string)) {
	for at := 0; at < len(src.Fixed); at += src.Width {
		dst.Append(src.Fixed[at : at+src.Width])
	}
}

func joinFixed(dst, src *flat.Values, bad func(int, string)) {
	for i := range src.Len() {
		if copy(dst.Extend(1), src.At(i)); len(src.At(i)) != dst.Width {
			bad(i, fmt.Sprintf("has %d bytes, which do not fit into [%d]byte: make the field a []byte", len(src.At(i)), dst.Width))
		}
	}
}

// toStrings reads text, and what has one form as text.
func toStrings(from Type) (Conversion, bool) {
	switch from.Kind {
	case Decimal, BigEndianDecimal:
		return decimalsToStrings(from), true
	case UUID:
		return Conversion{Convert: func(dst, src *flat.Values, _ func(int, string)) {
			for i := range src.Len() {
				dst.Bytes = AppendUUID(dst.Bytes, src.At(i))
				dst.Append(nil)
			}
		}}, true
	}
	return Conversion{}, from.Kind == Text || from.Kind == Binary
}

// AppendUUID appends the text of the UUID in the first 16 bytes of id.
func AppendUUID(dst, id []byte) []byte {
	start := 0
	for _, end := range [...]int{4, 6, 8, 10} {
		dst, start = append(hex.AppendEncode(dst, id[start:end]), '-'), end
	}
	return hex.AppendEncode(dst, id[start:16])
}
