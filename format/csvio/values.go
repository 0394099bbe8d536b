package csvio

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"math/bits"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/jsontext"
)

// values are the values of a column in the current batch. The common types are written inline, because calling an encoder costs as
// much as writing a short value.
type values struct {
	dialect
	kind    kind
	offsets []int32 // of texts in data, and of the last one's end
	data    []byte
	clean   bool // data has no special bytes, and not the null word
	ints32  []int32
	ints64  []int64
	floats  []float64
	encoder jsontext.Encoder // of all other types
}

type kind uint8

const (
	encoded kind = iota
	text
	int32s
	int64s
	float64s
)

func (v *values) reset(c arrow.Array) {
	switch c := c.(type) {
	case *array.String:
		v.kind = text
		v.resetTexts(c)
	case *array.Int32:
		v.kind, v.ints32 = int32s, c.Int32Values()
	case *array.Int64:
		v.kind, v.ints64 = int64s, c.Int64Values()
	case *array.Float64:
		v.kind, v.floats = float64s, c.Float64Values()
	default:
		v.kind = encoded
		v.encoder.Reset(c)
	}
}

// resetTexts looks for special bytes in all texts at once.
func (v *values) resetTexts(c *array.String) {
	v.offsets, v.data, v.clean = nil, nil, !v.inert
	if c.Len() == 0 {
		return
	}
	v.offsets = c.ValueOffsets()
	if buf := c.Data().Buffers()[2]; buf != nil {
		v.data = buf.Bytes()
	}
	texts := v.data[v.offsets[0]:v.offsets[c.Len()]]
	for _, mark := range []byte{v.delimiter, '"', '\n', '\r'} {
		v.clean = v.clean && bytes.IndexByte(texts, mark) < 0
	}
	if v.null != "" {
		v.clean = v.clean && !bytes.Contains(texts, []byte(v.null))
	}
}

func (v *values) appendText(dst []byte, row int) []byte {
	from, to := int(v.offsets[row]), int(v.offsets[row+1])
	if from == to {
		return dst
	}
	if first := v.data[from]; !v.clean || first <= ' ' || first == '\\' || first >= utf8.RuneSelf {
		field := v.data[from:to]
		if v.inert {
			field = inert(field)
		}
		if v.null != "" && string(bytes.TrimSpace(field)) == v.null { // as in dropNulls
			return appendQuoted(dst, field)
		}
		return appendField(dst, field, v.delimiter)
	}
	return append(dst, v.data[from:to]...)
}

// inert returns the text of a cell, after an apostrophe if a spreadsheet would take it for a formula.
func inert(cell []byte) []byte {
	if len(cell) == 0 || strings.IndexByte("=+-@\t\r", cell[0]) < 0 {
		return cell
	}
	if cell[0] == '-' && len(bytes.TrimLeft(cell, "0123456789.eE+-")) == 0 { // -Inf is no number there
		if _, err := strconv.ParseFloat(string(cell), 64); !errors.Is(err, strconv.ErrSyntax) {
			return cell
		}
	}
	return append([]byte{'\''}, cell...)
}

func appendInt(dst []byte, v int64) []byte {
	if v < 0 {
		dst, v = append(dst, '-'), -v // negating MinInt64 overflows to the right unsigned value
	}
	return appendDigits(dst, uint64(v))
}

// appendDigits appends a number. It always writes eight bytes and keeps as many as the number has digits, because the
// exit branch of a loop over the digits would be mispredicted.
func appendDigits(dst []byte, v uint64) []byte {
	const zeros = '0' * ones
	if v >= 1e8 {
		dst = appendDigits(dst, v/1e8)
		return binary.LittleEndian.AppendUint64(dst, digitsOf(v%1e8)|zeros)
	}
	digits := digitsOf(v)
	leading := bits.TrailingZeros64(digits|1<<56) / 8
	return binary.LittleEndian.AppendUint64(dst, (digits|zeros)>>(8*leading))[:len(dst)+8-leading]
}

// digitsOf returns the eight digits of a number below 1e8, the first one in the lowest byte. It divides all parts of
// the number at once: first by 100 and then by 10.
func digitsOf(v uint64) uint64 {
	v = v/1e4 | v%1e4<<32
	high := v * 10486 >> 20 & 0x0000007f0000007f
	v = high | (v-100*high)<<16
	high = v * 103 >> 10 & 0x000f000f000f000f
	return high | (v-10*high)<<8
}

// appendFloat appends the shortest text that is read as v again. A number with at most six decimals has at most fifteen digits here, and
// no two such numbers are the same float, so its digits are the shortest text. Finding that text for any other float takes five times as
// long.
func appendFloat(dst []byte, v float64) []byte {
	const decimals = 1e6
	if size := math.Abs(v); size >= 1e-4 && size < 1e9 {
		millionths := uint64(size*decimals + 0.5)
		if float64(millionths)/decimals == size {
			if v < 0 {
				dst = append(dst, '-')
			}
			dst = appendDigits(dst, millionths/decimals)
			return appendFraction(dst, millionths%decimals)
		}
	}
	return jsontext.AppendFloat(dst, v, 64)
}

// appendFraction appends a number of millionths after a point, without the zeros at its end.
func appendFraction(dst []byte, millionths uint64) []byte {
	digits := digitsOf(millionths) >> 16
	n := (bits.Len64(digits) + 7) / 8
	if n > 0 {
		n++ // the point
	}
	return binary.LittleEndian.AppendUint64(dst, (digits|'0'*ones)<<8|'.')[:len(dst)+n]
}
