package parquetio

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/cast"
	"fletch/format/internal/jsontext"
)

// entries are what a column stores for the rows of an array: a value, a null or an empty list each, with their levels.
type entries struct {
	n        int
	lists    uint8   // around the field
	def, rep []uint8 // nil: all are zero
	rows     []int32 // by entry, -1 where there is none; nil: entry i is row i
}

func (e *entries) row(i int) int {
	if e.rows == nil {
		return i
	}
	return int(e.rows[i])
}

// shredder divides the columns of batches into the columns of a file.
type shredder struct {
	columns []*chunkWriter
	next    int // column
}

// record adds the rows of a batch.
func (s *shredder) record(rec arrow.Record) error {
	s.next = 0
	all := entries{n: int(rec.NumRows())}
	for i, f := range rec.Schema().Fields() {
		if err := s.field(f, rec.Column(i), all); err != nil {
			return err
		}
	}
	return nil
}

func (s *shredder) field(f arrow.Field, a arrow.Array, e entries) error {
	if inner, ok := jsontext.Boxed(f); ok {
		box := a.(*array.Struct)
		return s.field(inner, box.Field(0), without(box, e))
	}
	if f.Nullable {
		e = present(a, e)
	}
	if _, ok := cast.ByteArray(f.Type); !ok {
		switch a := a.(type) {
		case *array.List:
			return s.list(f, a.ListValues(), a.ValueOffsets, e)
		case *array.FixedSizeList:
			return s.list(f, a.ListValues(), a.ValueOffsets, e)
		case *array.Struct:
			if jsontext.IsTime(f.Type.(*arrow.StructType)) {
				break
			}
			for i, inner := range f.Type.(*arrow.StructType).Fields() {
				if err := s.field(inner, a.Field(i), e); err != nil {
					return err
				}
			}
			return nil
		}
	}
	c := s.columns[s.next]
	s.next++
	return c.add(a, e)
}

// without drops the rows where the box of an Optional has no value. The column in it then has none either.
func without(box arrow.Array, e entries) entries {
	if box.NullN() == 0 {
		return e
	}
	out := entries{n: e.n, lists: e.lists, def: e.def, rep: e.rep, rows: make([]int32, e.n)}
	for i := range out.rows {
		if out.rows[i] = int32(e.row(i)); out.rows[i] >= 0 && box.IsNull(int(out.rows[i])) {
			out.rows[i] = -1
		}
	}
	return out
}

// present raises the definition level of entries that have a value, and drops the rows of the others.
func present(a arrow.Array, e entries) entries {
	out := entries{n: e.n, lists: e.lists, def: make([]uint8, e.n), rep: e.rep, rows: e.rows}
	copy(out.def, e.def)
	if a.NullN() == 0 && e.rows == nil {
		for i := range out.def {
			out.def[i]++
		}
		return out
	}
	out.rows = make([]int32, e.n)
	for i := range out.def {
		row := e.row(i)
		if row >= 0 && a.IsValid(row) {
			out.def[i]++
		} else {
			row = -1
		}
		out.rows[i] = int32(row)
	}
	return out
}

// list adds the entries for the elements of lists. An empty list has one entry, too.
func (s *shredder) list(f arrow.Field, values arrow.Array, offsets func(i int) (start, end int64), e entries) error {
	element, _ := elementOf(f.Type)
	out := entries{lists: e.lists + 1}
	add := func(i int, rep, def uint8, row int64) {
		if e.def != nil {
			def += e.def[i]
		}
		out.n++
		out.rep, out.def, out.rows = append(out.rep, rep), append(out.def, def), append(out.rows, int32(row))
	}
	for i := range e.n {
		rep := uint8(0)
		if e.rep != nil {
			rep = e.rep[i]
		}
		row := e.row(i)
		if row < 0 {
			add(i, rep, 0, -1)
			continue
		}
		start, end := offsets(row)
		if start == end {
			add(i, rep, 0, -1)
		}
		for at := start; at < end; at++ {
			add(i, rep, 1, at)
			rep = out.lists
		}
	}
	return s.field(element, values, out)
}
