package jsontext

import (
	"encoding/base64"
	"math/bits"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/text/timetext"
)

// varlen are values of varying length.
type varlen struct {
	typ     arrow.DataType
	offsets offsets
	data    buffer[byte]
}

func newVarlen(t arrow.DataType, reserve Reserve) varlen {
	return varlen{typ: t, offsets: newOffsets(reserve), data: buffer[byte]{reserve: reserve}}
}

func (c *varlen) resize(n int) error {
	size, err := c.offsets.keep(n)
	c.data.values = c.data.values[:size]
	return err
}

func (c *varlen) take(n int) *array.Data { return newData(c.typ, n, c.offsets.take(), c.data.take()) }

// texts are strings. A value of another type becomes its JSON, so a field of any shape can be read as a string.
type texts struct{ varlen }

func (c *texts) read(t *Text, at int) (next int, err error) {
	var s []byte
	switch t.Bytes[at] {
	case '"':
		s, next, err = t.text(at)
	case 'n':
		return at, t.typeError(at, "string")
	default:
		if next, err = t.Skip(at); err == nil {
			s = t.Bytes[at:next]
			err = t.checkUTF8(s, s)
		}
	}
	if err == nil {
		err = c.data.grow(len(s))
	}
	if err != nil {
		return at, err
	}
	c.data.values = append(c.data.values, s...)
	return next, c.offsets.end(len(c.data.values))
}

// blobs are bytes in base64.
type blobs struct{ varlen }

func (c *blobs) read(t *Text, at int) (next int, err error) {
	const name = "base64 string"
	if t.Bytes[at] != '"' {
		return at, t.typeError(at, name)
	}
	s, next, err := t.text(at)
	if err == nil {
		err = c.data.grow(base64.StdEncoding.DecodedLen(len(s)))
	}
	if err != nil {
		return at, err
	}
	if IsDigest(s) {
		return at, t.typeError(at, name+": it is hexadecimal, so read the field as a string, and decode it in the job if necessary")
	}
	if c.data.values, err = base64.StdEncoding.AppendDecode(c.data.values, s); err != nil {
		return at, t.typeError(at, name)
	}
	return next, c.offsets.end(len(c.data.values))
}

// IsDigest reports whether a text is probably a digest in hexadecimal and not base64, which contains the same characters.
// The base64 of 24 random bytes consists only of hexadecimal digits once in 2^64 times. That of repeated bytes may do so,
// as www becomes d3d3, but it has few different digits: at most eight if up to three bytes repeat. A digest has more,
// except for one in 300,000.
func IsDigest(text []byte) bool {
	if len(text) < 32 {
		return false
	}
	seen := uint16(0)
	for _, c := range text {
		digit := strings.IndexByte(hexDigits, c)
		if digit < 0 {
			return false
		}
		seen |= 1 << digit
	}
	return bits.OnesCount16(seen) > 8
}

// times are in RFC 3339.
type times struct {
	typ     *arrow.StructType
	seconds buffer[int64]
	nanos   buffer[int32]
}

func (c *times) read(t *Text, at int) (int, error) {
	if t.Bytes[at] != '"' {
		return at, t.typeError(at, "time: if it is a count of seconds or milliseconds, read the field as a number, and convert it in the job with time.Unix or time.UnixMilli")
	}
	s, next, err := t.text(at)
	if err != nil {
		return at, err
	}
	v, err := timetext.Parse(s)
	if err != nil {
		return at, t.typeError(at, "time: "+err.Error())
	}
	if err := c.seconds.add(v.Unix()); err != nil {
		return at, err
	}
	return next, c.nanos.add(int32(v.Nanosecond()))
}

func (c *times) resize(n int) error {
	old := len(c.seconds.values)
	if err := c.seconds.resize(n); err != nil {
		return err
	}
	for i := old; i < n; i++ {
		c.seconds.values[i] = time.Time{}.Unix()
	}
	return c.nanos.resize(n)
}

func (c *times) take(n int) *array.Data {
	children := []arrow.ArrayData{newData(c.typ.Field(0).Type, n, c.seconds.take()), newData(c.typ.Field(1).Type, n, c.nanos.take())}
	return array.NewData(c.typ, n, []*memory.Buffer{nil}, children, 0, 0)
}
