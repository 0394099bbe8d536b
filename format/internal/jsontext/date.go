package jsontext

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/text/timetext"
)

// Dates writes dates as 2026-05-01, without quotes.
type Dates struct {
	Name string // of the column

	days []int32
}

// Reset implements Encoder.
func (e *Dates) Reset(c arrow.Array) { e.days = arrow.GetValues[int32](c.Data(), 1) }

// Append implements Encoder.
func (e *Dates) Append(dst []byte, row int) ([]byte, error) {
	dst, err := batch.Date(e.days[row]).AppendText(dst)
	if err != nil {
		return dst, fmt.Errorf("column %s: %w", e.Name, err)
	}
	return dst, nil
}

// dates collects dates from strings.
type dates struct{ buffer[int32] }

func (c *dates) read(t *Text, at int) (int, error) {
	if t.Bytes[at] != '"' {
		return at, t.typeError(at, `date such as "2026-05-01"`)
	}
	s, next, err := t.text(at)
	if err != nil {
		return at, err
	}
	v, err := timetext.ParseDate(s)
	if err != nil {
		return at, t.typeError(at, "date: "+err.Error())
	}
	return next, c.add(v)
}

func (c *dates) take(n int) *array.Data {
	return newData(arrow.FixedWidthTypes.Date32, n, c.buffer.take())
}
