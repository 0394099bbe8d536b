// Package arrowconv converts between the Arrow columns of other programs and those of Fletch's records, which package
// internal/base/data/batch defines. Conversions are lossless: a row with a value that does not fit is reported as bad. A damaged column
// causes a panic, never an invalid result.
//
// Package cast converts the values. This package handles Arrow's layouts: nulls, dictionaries, the forms of strings, lists, maps and structs.
// docs/reference/types.md says what each field is read from.
package arrowconv

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/convert"
)

// Error says what is wrong with a column.
type Error struct {
	Column string // the path of its name
	Why    string
}

func (e *Error) Error() string { return fmt.Sprintf("column %s: %s", e.Column, e.Why) }

// BadRow says why a row can't be converted to a record: it has no value where a field needs one, or a value that is too large for its field.
type BadRow struct {
	Row int
	Error
}

// maxBadRows is how many rows Record reports for one field. It is more than a job may quarantine, so further ones are an error.
const maxBadRows = 20_000

// Match returns for each field of records the index of its column among those of a file. It is -1 if the file lacks the column and the field
// may be null. But the file must have one of them, as otherwise the names are probably wrong.
func Match(columns []string, records *arrow.Schema) ([]int, error) {
	places, err := match(columns, records.Fields(), "")
	if err != nil {
		return nil, err
	}
	return places, nil
}

func match(columns []string, wanted []arrow.Field, prefix string) ([]int, *Error) {
	out := make([]int, len(wanted))
	var first *Error
	found := false
	for i, f := range wanted {
		at, err := find(columns, f.Name, prefix)
		if err != nil && at != absentColumn {
			return nil, err
		}
		if err != nil && !f.Nullable {
			err.Why += ", or make the field an Optional if only some files have it"
			return nil, err
		}
		out[i], first, found = at, cmp.Or(first, err), found || err == nil
	}
	if !found && first != nil {
		return nil, first
	}
	return out, nil
}

// Has reports whether a file has the column that Match would take for a field.
func Has(columns []string, name string) bool {
	_, err := find(columns, name, "")
	return err == nil
}

const absentColumn = -1

// find returns the index of a column. If no name matches exactly, one that differs only in case is used, or else
// convert.FallbackName.
func find(columns []string, name, prefix string) (int, *Error) {
	for _, same := range []func(a, b string) bool{func(a, b string) bool { return a == b }, strings.EqualFold} {
		matches := func(column string) bool { return same(column, name) }
		if at := slices.IndexFunc(columns, matches); at >= 0 {
			if slices.ContainsFunc(columns[at+1:], matches) {
				return at, &Error{prefix + name, "there are two columns of this name: rename one"}
			}
			return at, nil
		}
	}
	if plain, ok := convert.FallbackName(name); ok {
		return find(columns, plain, prefix)
	}
	return absentColumn, &Error{prefix + name, fmt.Sprintf("there is none; there are %.200s: name one of them in a tag such as `fletch:\"total\"`",
		strings.Join(columns, ", "))}
}

// Record makes n records of columns, one for each field of a schema; nil stands for a column that the file lacks. It may share the memory of the
// columns, which must never be changed or used again. What it needs itself comes from mem. Bad rows stay in the result with arbitrary values.
// All are reported, in order and once each. The error is an *Error: a struct lacks a column, or there are too many bad rows to report.
func Record(columns []arrow.Array, n int, schema *arrow.Schema, mem memory.Allocator) (arrow.Record, []BadRow, error) {
	c := &converter{mem: mem, leastShared: leastSharedBytes(columns), row: func(i int) int { return i }}
	arrays := make([]arrow.Array, len(columns))
	for i, f := range schema.Fields() {
		arrays[i] = array.MakeFromData(c.field(columns[i], n, f, f.Name, never))
	}
	if c.err != nil {
		return nil, nil, c.err
	}
	slices.SortStableFunc(c.badRows, func(a, b BadRow) int { return cmp.Compare(a.Row, b.Row) })
	badRows := slices.CompactFunc(c.badRows, func(a, b BadRow) bool { return a.Row == b.Row })
	return array.NewRecord(schema, arrays, int64(n)), badRows, nil
}

// converter converts the columns of one record.
type converter struct {
	mem     memory.Allocator
	row     func(i int) int // the row of the record that has the element i of the current column
	badRows []BadRow
	err     *Error // the first one that no quarantine helps with

	leastShared int64 // see leastSharedBytes
}

// reportBad reports an element of a column that does not fit. Only the first one of a row counts.
func (c *converter) reportBad(column string, i int, why string) {
	row := c.row(i)
	switch n := len(c.badRows); {
	case c.err != nil, n > 0 && c.badRows[n-1].Row == row && c.badRows[n-1].Column == column:
	case n > maxBadRows && c.badRows[n-maxBadRows].Column == column:
		c.err = &Error{column, why + " (more rows fail than a job may quarantine)"}
	default:
		c.badRows = append(c.badRows, BadRow{row, Error{column, why}})
	}
}

// field converts n elements of a column, which is nil if the file lacks it.
func (c *converter) field(a arrow.Array, n int, f arrow.Field, name string, below func(int) bool) arrow.ArrayData {
	if a == nil {
		a = array.NewNull(n)
	}
	return c.column(a, f, name, below)
}

// column converts a column to the type of a field. The values decide whether a column of another type fits: programs that infer types give a
// column without values an arbitrary one.
func (c *converter) column(a arrow.Array, f arrow.Field, name string, below func(int) bool) arrow.ArrayData {
	if e, ok := a.(array.ExtensionArray); ok {
		a = e.Storage()
	}
	if inner, ok := jsontext.Boxed(f); ok {
		data := c.column(a, inner, name, below)
		return array.NewData(f.Type, a.Len(), []*memory.Buffer{data.Buffers()[0]}, []arrow.ArrayData{data}, data.NullN(), 0)
	}
	valid, absent, nulls := c.validity(a, f, name, below)
	buffers, children, unfit := c.values(a, f.Type, name, absent)
	if unfit != nil {
		for i := range a.Len() {
			if !absent(i) {
				c.reportBad(unfit.Column, i, unfit.Why)
			}
		}
		b := array.NewBuilder(c.mem, f.Type)
		defer b.Release()
		b.AppendEmptyValues(a.Len())
		empty := b.NewArray().Data()
		buffers, children = empty.Buffers()[1:], empty.Children()
	}
	return array.NewData(f.Type, a.Len(), append([]*memory.Buffer{valid}, buffers...), children, nulls, 0)
}

// noValue says why a null in a column is bad.
func noValue(name string) string {
	if strings.HasSuffix(name, "[]") {
		return "it has no value: make the elements of the list an Optional"
	}
	return "it has no value: make its field an Optional"
}

// validity returns the bitmap of a column, or nil if all rows have a value, and which rows have none.
func (c *converter) validity(a arrow.Array, f arrow.Field, name string, below func(int) bool) (valid *memory.Buffer, absent func(int) bool, nulls int) {
	isNull := a.IsNull
	if a.DataType().ID() == arrow.NULL {
		isNull = func(int) bool { return true }
	} else if d, ok := a.(*array.Dictionary); ok && d.Dictionary().NullN() > 0 {
		isNull = func(i int) bool { return d.IsNull(i) || d.Dictionary().IsNull(d.GetValueIndex(i)) }
	} else if a.NullN() == 0 {
		return nil, below, 0
	}
	bits := c.mem.Allocate(int(bitutil.BytesForBits(int64(a.Len()))))
	clear(bits)
	for i := range a.Len() {
		switch {
		case !isNull(i):
			bitutil.SetBit(bits, i)
			continue
		case !f.Nullable && !below(i):
			c.reportBad(name, i, noValue(name))
		}
		nulls++
	}
	absent = func(i int) bool { return isNull(i) || below(i) }
	if !f.Nullable || nulls == 0 {
		return nil, absent, 0
	}
	return memory.NewBufferBytes(bits), absent, nulls
}
