package look

import (
	"context"
	"encoding/base64"
	"errors"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine"
	"fletch/engine/batch/decimal"
	"fletch/engine/exec"
	"fletch/internal/probe"
)

// Record is one of the first records.
type Record struct {
	in      *Input
	columns []arrow.Array
	row     int
}

// Head returns the first n records, as a job with the input's type and options gets them. If reading fails, it also returns those before
// the error. skipped is a note about the records among them that can't be read, or empty.
func (in *Input) Head(ctx context.Context, n int) (records []Record, skipped string, err error) {
	schema := in.Record.schema(in.Format)
	var bad rejects
	for _, f := range in.files {
		if len(records) == n || err != nil {
			break
		}
		var reader engine.Reader
		f.Blocks = in.Format == Parquet || in.Format == Arrow
		reader, err = in.reader.Open(&probe.Request{Context: ctx, File: f, Schema: schema, Scalar: in.Record.isScalar(), Arrays: in.arrays, Reject: bad.add})
		if err != nil {
			break
		}
		for len(records) < n && err == nil {
			var rec arrow.Record
			if rec, err = reader.Next(); err != nil {
				break
			}
			rows := min(int(rec.NumRows()), n-len(records))
			for row := range rows {
				records = append(records, Record{in, rec.Columns(), row})
			}
			if placed, ok := reader.(exec.Placed); ok && len(records) == n { // the reader has gone beyond the last record
				_, last := placed.Place(rows - 1)
				bad = slices.DeleteFunc(bad, func(r reject) bool { return r.file == f.Path && r.offset > last })
			}
		}
		if err == io.EOF { //nolint:errorlint // a wrapped io.EOF is damage
			err = nil
		}
		err = errors.Join(err, reader.Close())
	}
	if len(bad) > 0 {
		skipped = bad.note(in.Format)
	}
	return records, skipped, err
}

// Columns returns the columns that records have.
func (in *Input) Columns() []*Column {
	if in.Record.isScalar() {
		return []*Column{in.Record}
	}
	return in.Record.readable()
}

// JSON returns the record as JSON, in one line.
func (r Record) JSON() []byte {
	if r.in.Record.isScalar() {
		return r.in.appendJSON(nil, r.in.Record, r.columns[0], r.row)
	}
	return r.in.appendObject(nil, r.in.Record, func(i int) arrow.Array { return r.columns[i] }, r.row)
}

// cell returns the text of one of the record's values.
func (r Record) cell(c *Column, index int) string {
	a := r.columns[index]
	if a.IsNull(r.row) || len(c.Inner) > 0 || c.Type == anyType {
		return string(r.in.appendJSON(nil, c, a, r.row))
	}
	if b, ok := a.(*array.Binary); ok && utf8.Valid(b.Value(r.row)) { // old programs store text as bytes
		return b.ValueString(r.row)
	} else if d, ok := a.(*array.Duration); ok {
		return time.Duration(d.Value(r.row)).String()
	}
	text, _ := leafText(a, r.row)
	return text
}

// leafText returns a value without parts as text, and whether JSON has it in quotes.
func leafText(a arrow.Array, row int) (text string, quoted bool) {
	switch a := a.(type) {
	case *array.String:
		return a.Value(row), true
	case *array.Binary:
		return base64.StdEncoding.EncodeToString(a.Value(row)), true
	case *array.Date32:
		return engine.Date(a.Value(row)).String(), true
	case *array.Struct:
		seconds, nanos := arrow.GetValues[int64](a.Field(0).Data(), 1), arrow.GetValues[int32](a.Field(1).Data(), 1)
		return time.Unix(seconds[row], int64(nanos[row])).UTC().Format(time.RFC3339Nano), true
	case *array.Duration:
		return strconv.FormatInt(int64(a.Value(row)), 10), false
	case *array.Decimal128:
		return string(decimal.Append(nil, a.Value(row), int(a.DataType().(arrow.DecimalType).GetScale()))), false
	case *array.Float32:
		return floatText(float64(a.Value(row)), 32)
	case *array.Float64:
		return floatText(a.Value(row), 64)
	}
	return a.ValueStr(row), false
}

// floatText uses exponents where encoding/json does. JSON has no NaN and no infinity, so they are strings.
func floatText(v float64, bits int) (text string, quoted bool) {
	if size := math.Abs(v); size == 0 || size >= 1e-6 && size < 1e21 {
		return strconv.FormatFloat(v, 'f', -1, bits), false
	}
	return strconv.FormatFloat(v, 'e', -1, bits), math.IsNaN(v) || math.IsInf(v, 0)
}

func (in *Input) appendJSON(dst []byte, c *Column, a arrow.Array, row int) []byte {
	switch {
	case a.IsNull(row):
		return append(dst, "null"...)
	case c.isRaw(in.Format):
		v, _, _ := parseJSON([]byte(a.(*array.String).Value(row)), math.MaxInt)
		return appendValue(dst, &v)
	case c.Type == structType:
		return in.appendObject(dst, c, a.(*array.Struct).Field, row)
	case c.Type == listType:
		from, to := a.(*array.List).ValueOffsets(row)
		return appendAll(dst, '[', int(to-from), func(dst []byte, i int) []byte {
			return in.appendJSON(dst, c.Inner[0], a.(*array.List).ListValues(), int(from)+i)
		})
	case c.Type == mapType:
		from, to := a.(*array.List).ValueOffsets(row)
		entries := a.(*array.List).ListValues().(*array.Struct)
		return appendAll(dst, '{', int(to-from), func(dst []byte, i int) []byte {
			key := in.appendJSON(nil, c.Inner[0], entries.Field(0), int(from)+i)
			if key[0] != '"' {
				key = appendString(nil, string(key))
			}
			return in.appendJSON(append(append(dst, key...), ':'), c.Inner[1], entries.Field(1), int(from)+i)
		})
	}
	text, quoted := leafText(a, row)
	if quoted {
		return appendString(dst, text)
	}
	return append(dst, text...)
}

func (in *Input) appendObject(dst []byte, c *Column, column func(int) arrow.Array, row int) []byte {
	fields := c.readable()
	return appendAll(dst, '{', len(fields), func(dst []byte, i int) []byte {
		return in.appendJSON(append(appendString(dst, fields[i].Name), ':'), fields[i], column(i), row)
	})
}

// appendValue appends JSON of a file without its spaces, and without what only Fletch takes for JSON.
func appendValue(dst []byte, v *probe.Value) []byte {
	switch kind := kindOf(v); {
	case kind == '{' || kind == '[':
		return appendAll(dst, kind, len(v.Inner), func(dst []byte, i int) []byte {
			if kind == '{' {
				dst = append(appendString(dst, v.Inner[i].Name), ':')
			}
			return appendValue(dst, &v.Inner[i])
		})
	case kind == '"':
		return appendEscaped(dst, string(v.Text), "")
	case strings.ContainsAny(string(v.Text), "NI"):
		return appendString(dst, string(v.Text))
	}
	return append(dst, v.Text...)
}

// appendAll appends n elements or members in their brackets.
func appendAll(dst []byte, open byte, n int, element func(dst []byte, i int) []byte) []byte {
	dst = append(dst, open)
	for i := range n {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = element(dst, i)
	}
	return append(dst, open+2) // ] and } follow [ and { after one other character
}

func appendString(dst []byte, text string) []byte {
	return append(appendEscaped(append(dst, '"'), text, `"\`), '"')
}

// appendEscaped escapes what JSON does not allow in a string, and the special characters. Bytes that are not UTF-8 become U+FFFD.
func appendEscaped(dst []byte, text, special string) []byte {
	for _, r := range text {
		switch short := strings.IndexRune("\n\r\t", r); {
		case short >= 0:
			dst = append(dst, '\\', "nrt"[short])
		case r < ' ' || r == 0x7f:
			dst = append(dst, '\\', 'u', '0', '0', "01234567"[r>>4], "0123456789abcdef"[r&15])
		case strings.ContainsRune(special, r):
			dst = append(dst, '\\', byte(r))
		default:
			dst = utf8.AppendRune(dst, r)
		}
	}
	return dst
}
