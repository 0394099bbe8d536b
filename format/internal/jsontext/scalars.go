package jsontext

import (
	"math"
	"strconv"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/decimal"
	"fletch/internal/base/data/zerocopy"
)

// scalars are values of a fixed width.
type scalars[E any] struct {
	buffer[E]
	typ  arrow.DataType
	name string // what messages call a valid value
	// parse parses the value at an offset. next is at if it is of another type. A value in quotes is given without them.
	parse func(t *Text, at int) (v E, next int)
}

func newScalars[E any](typ arrow.DataType, name string, reserve Reserve, parse func(*Text, int) (E, int)) *scalars[E] {
	return &scalars[E]{reserve: reserve, typ: typ, name: name, parse: parse}
}

func (c *scalars[E]) read(t *Text, at int) (int, error) {
	v, next := c.parse(t, at)
	if next == at {
		return c.readQuoted(t, at)
	}
	return next, c.add(v)
}

func (c *scalars[E]) take(n int) *array.Data { return newData(c.typ, n, c.buffer.take()) }

// readQuoted reads a value in quotes. Many programs write large numbers so, because JavaScript has no 64-bit integers.
func (c *scalars[E]) readQuoted(t *Text, at int) (int, error) {
	if t.Bytes[at] == '"' {
		s, next, err := t.text(at)
		if err != nil {
			return at, err
		}
		inner := Text{Bytes: append(append([]byte(nil), s...), '\n'), Lines: true}
		if from := inner.Space(0); from < len(s) {
			if v, to := c.parse(&inner, from); to > from && inner.Space(to) == len(s) {
				return next, c.add(v)
			}
		}
	}
	return at, t.typeError(at, c.name)
}

// integers are integers of any width.
type integers[E anyInteger] struct{ scalars[E] }

func newIntegers[E anyInteger](typ arrow.DataType, reserve Reserve) *integers[E] {
	return &integers[E]{*newScalars(typ, typ.String(), reserve, integerAt[E])}
}

// read parses common integers inline, because a call would cost more than the parsing.
func (c *integers[E]) read(t *Text, at int) (int, error) {
	const few = 18 // digits that always fit
	i, v := at, int64(0)
	if t.Bytes[i] == '-' {
		i++
	}
	first := i
	for ; t.Bytes[i]-'0' <= 9; i++ {
		v = 10*v + int64(t.Bytes[i]-'0')
	}
	if first > at {
		v = -v
	}
	e, end := E(v), t.Bytes[i]
	if n := uint(i - first); n-1 >= few || int64(e) != v || (e < 0) != (v < 0) || end == '.' || end|' ' == 'e' || t.Bytes[first] == '0' && n > 1 {
		return c.scalars.read(t, at)
	}
	return i, c.add(e)
}

func integerAt[E anyInteger](t *Text, at int) (E, int) {
	n, next := t.number(at)
	magnitude, ok := n.whole()
	v := E(magnitude)
	if n.negative {
		v = -v
		ok = ok && v <= 0 && uint64(-int64(v)) == magnitude
	} else {
		ok = ok && v >= 0 && uint64(v) == magnitude
	}
	if !ok {
		return 0, at
	}
	return v, next
}

// powers are the powers of ten that a float64 represents exactly. A float32 represents those up to 1e10.
var powers = [...]float64{
	1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11,
	1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22,
}

// floatAt rounds as strconv does. A number with few digits is one product or one division of two exact numbers, so it
// is rounded only once: W. D. Clinger, How to Read Floating Point Numbers Accurately, 1990.
func floatAt[F float32 | float64](t *Text, at int) (v F, next int) {
	size := 8 * int(unsafe.Sizeof(v))
	mostDigits, mostExp := uint64(1<<53), 22
	if size == 32 {
		mostDigits, mostExp = 1<<24, 10
	}
	n, next := t.number(at)
	if next == at || n.digits > mostDigits || max(n.exp, -n.exp) > mostExp {
		v, next := anyFloat(t, at, next, size)
		return F(v), next
	}
	if v = F(n.digits); n.exp < 0 {
		v /= F(powers[-n.exp])
	} else {
		v *= F(powers[n.exp])
	}
	if n.negative {
		v = -v
	}
	return v, next
}

// anyFloat parses the number between two offsets, or one of the words that Python and JavaScript write for floats that
// JSON lacks.
func anyFloat(t *Text, at, next, size int) (float64, int) {
	if next > at {
		v, err := strconv.ParseFloat(zerocopy.String(t.Bytes[at:next]), size)
		if err != nil {
			return 0, at
		}
		return v, next
	}
	switch {
	case t.has(at, "NaN"):
		return math.NaN(), at + len("NaN")
	case t.has(at, "Infinity"):
		return math.Inf(1), at + len("Infinity")
	case t.has(at, "-Infinity"):
		return math.Inf(-1), at + len("-Infinity")
	}
	return 0, at
}

// durationAt parses a number of nanoseconds, or what a duration's String method writes.
func durationAt(t *Text, at int) (int64, int) {
	if v, next := integerAt[int64](t, at); next > at {
		return v, next
	}
	end := at
	for t.Bytes[end] > ' ' {
		end++
	}
	v, err := time.ParseDuration(string(t.Bytes[at:end]))
	if err != nil {
		return 0, at
	}
	return int64(v), end
}

// bools are collected as bytes and packed into bits at the end.
type bools struct{ scalars[bool] }

func boolAt(t *Text, at int) (v bool, next int) {
	switch {
	case t.has(at, "true"):
		return true, at + len("true")
	case t.has(at, "false"):
		return false, at + len("false")
	}
	return false, at
}

func (c *bools) take(n int) *array.Data {
	bits, _ := pack(&c.buffer)
	return newData(c.typ, n, bits)
}

// pack hands over flags as bits, and returns how many are set.
func pack(f *buffer[bool]) (bits *memory.Buffer, set int) {
	packed := make([]byte, bitutil.BytesForBits(int64(len(f.values))))
	for i, v := range f.values {
		if v {
			bitutil.SetBit(packed, i)
			set++
		}
	}
	f.hint, f.values = len(f.values), nil
	return memory.NewBufferBytes(packed), set
}

// decimalAt parses exact decimals with a number of places. A number that needs more places is rejected.
func decimalAt(places int) func(t *Text, at int) (decimal128.Num, int) {
	return func(t *Text, at int) (decimal128.Num, int) {
		_, next := t.number(at)
		if next == at {
			return decimal128.Num{}, at
		}
		units, err := decimal.Parse(zerocopy.String(t.Bytes[at:next]), places)
		if err != nil {
			return decimal128.Num{}, at
		}
		return units, next
	}
}
