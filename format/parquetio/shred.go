package parquetio

import (
	"bytes"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/flat"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/parquet"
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
	root    *parquet.Node
	columns []*chunkWriter
}

func newShredder(root *parquet.Node, encodings []encode) *shredder {
	s := &shredder{root: root}
	for i, n := range leavesOf(nil, root) {
		s.columns = append(s.columns, &chunkWriter{node: n, encode: encodings[i], values: flat.NewValues(n.Width())})
	}
	return s
}

// record adds the rows of a batch.
func (s *shredder) record(rec arrow.Record) error {
	all := entries{n: int(rec.NumRows())}
	for i, f := range rec.Schema().Fields() {
		if err := s.field(s.root.Children[i], f, rec.Column(i), all); err != nil {
			return err
		}
	}
	return nil
}

// field adds an array to the columns of its node. A table's node may be required although the field is nullable, or the reverse.
func (s *shredder) field(n *parquet.Node, f arrow.Field, a arrow.Array, e entries) error {
	if n.Repetition == parquet.Required && f.Nullable && hasNull(a, e) {
		return fmt.Errorf("column %q has no value, but the table requires one", f.Name)
	}
	if inner, ok := jsontext.Boxed(f); ok {
		box := a.(*array.Struct)
		return s.field(n, inner, box.Field(0), without(box, e))
	}
	if n.Repetition == parquet.Optional {
		e = present(a, e)
	}
	if !n.IsGroup() {
		return s.columns[n.Column].add(a, e)
	}
	if lists, ok := a.(array.ListLike); ok {
		return s.list(n, f, lists.ListValues(), lists.ValueOffsets, e)
	}
	for i, inner := range f.Type.(*arrow.StructType).Fields() {
		if err := s.field(n.Children[i], inner, a.(*array.Struct).Field(i), e); err != nil {
			return err
		}
	}
	return nil
}

// hasNull reports whether an entry is null. A nil slice or map counts as an empty one.
func hasNull(a arrow.Array, e entries) bool {
	if id := a.DataType().ID(); a.NullN() == 0 || id == arrow.LIST || id == arrow.BINARY {
		return false
	}
	for i := range e.n {
		if row := e.row(i); row >= 0 && a.IsNull(row) {
			return true
		}
	}
	return false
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
func (s *shredder) list(n *parquet.Node, f arrow.Field, values arrow.Array, offsets func(i int) (start, end int64), e entries) error {
	element, _ := elementOf(f.Type)
	inner := n.Children[0] // the entries of a map
	if n.Logical.Kind == parquet.List {
		inner = inner.Children[0]
	}
	if dense, ok := denseElements(offsets, e); ok {
		first, _ := offsets(0)
		used := array.NewSlice(values, first, first+int64(dense.n))
		defer used.Release()
		return s.field(inner, element, used, dense)
	}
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
	return s.field(inner, element, values, out)
}

// denseElements returns the entries for the elements of lists of which none is null or empty, such as embeddings. They are adjacent values.
func denseElements(offsets func(i int) (start, end int64), e entries) (out entries, ok bool) {
	if e.rows != nil || e.n == 0 {
		return out, false
	}
	first, _ := offsets(0)
	_, last := offsets(e.n - 1)
	out = entries{n: int(last - first), lists: e.lists + 1}
	out.rep = bytes.Repeat([]byte{out.lists}, out.n)
	for i := range e.n {
		start, end := offsets(i)
		if start == end {
			return out, false
		}
		if out.rep[start-first] = 0; e.rep != nil {
			out.rep[start-first] = e.rep[i]
		}
	}
	def := uint8(1)
	if e.def != nil {
		def += e.def[0] // all are equal, because each entry has a row
	}
	out.def = bytes.Repeat([]byte{def}, out.n)
	return out, true
}
