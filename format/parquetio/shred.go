package parquetio

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/flat"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// entries are what a column stores for the rows of an array: a value, a null or an empty list each, with their levels.
type entries struct {
	n        int
	def, rep []uint8 // nil: all are zero
	rows     []int32 // by entry, -1 where there is none; nil: entry i is row i
}

func (e *entries) row(i int) int { return rowAt(e.rows, i) }

// levelAt returns the level of an entry.
func levelAt(levels []uint8, i int) uint8 {
	if levels == nil {
		return 0
	}
	return levels[i]
}

// shredder divides the columns of batches into the columns of a file.
type shredder struct {
	root     *parquet.Node
	columns  []*chunkWriter
	borrowed [][]byte // for the entries of the current field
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
	for i := range int(rec.NumCols()) {
		if err := s.column(rec, i); err != nil {
			return err
		}
	}
	return nil
}

// column adds one column of a batch.
func (s *shredder) column(rec arrow.Record, i int) error {
	err := s.field(s.root.Children[i], rec.Schema().Field(i), rec.Column(i), entries{n: int(rec.NumRows())})
	for _, b := range s.borrowed {
		bufpool.Put(b)
	}
	s.borrowed = slices.Delete(s.borrowed, 0, len(s.borrowed))
	return err
}

// borrow returns n bytes with any content, which are valid until column returns.
func (s *shredder) borrow(n int) []byte {
	s.borrowed = append(s.borrowed, bufpool.Get(n))
	return s.borrowed[len(s.borrowed)-1]
}

// equalLevels is borrow for n times one level.
func (s *shredder) equalLevels(level uint8, n int) []uint8 {
	levels := s.borrow(n)
	for done := copy(levels, []uint8{level}); done < n; done *= 2 {
		copy(levels[done:], levels[:done])
	}
	return levels
}

// field adds an array to the columns of its node. A table's node may be required although the field is nullable, or the reverse.
func (s *shredder) field(n *parquet.Node, f arrow.Field, a arrow.Array, e entries) error {
	if n.Repetition == parquet.Required && f.Nullable && hasNull(a, e) {
		return fmt.Errorf("column %q has no value, but the table requires one", f.Name)
	}
	if inner, ok := jsontext.Boxed(f); ok {
		box := a.(*array.Struct)
		return s.field(n, inner, box.Field(0), s.without(box, e))
	}
	if n.Repetition == parquet.Optional {
		e = s.present(a, e)
	}
	if !n.IsGroup() {
		return s.columns[n.Column].add(a, e)
	}
	if lists, ok := a.(array.ListLike); ok {
		return s.list(n, f, lists, e)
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

// without drops the rows where an array has no value.
func (s *shredder) without(a arrow.Array, e entries) entries {
	if a.NullN() == 0 {
		return e
	}
	rows, valid, first := zerocopy.Slice[int32](s.borrow(4*e.n)), a.NullBitmapBytes(), a.Data().Offset()
	for i := range rows {
		row := e.row(i)
		rows[i] = int32(row) | (int32(bitAt(valid, first+max(row, 0))) - 1) // a branch on nulls would be mispredicted
	}
	e.rows = rows
	return e
}

// present raises the definition level of entries that have a value, and drops the rows of the others.
func (s *shredder) present(a arrow.Array, e entries) entries {
	if e = s.without(a, e); e.rows == nil && e.n > 0 {
		e.def = s.equalLevels(levelAt(e.def, 0)+1, e.n) // all are equal, because each entry has a row
		return e
	}
	def := s.borrow(e.n)
	for i, row := range e.rows {
		def[i] = levelAt(e.def, i) + uint8(one(row >= 0))
	}
	e.def = def
	return e
}

// list adds the entries for the elements of lists. A null or an empty list has one entry, too.
func (s *shredder) list(n *parquet.Node, f arrow.Field, lists array.ListLike, e entries) error {
	if e.n == 0 {
		return nil
	}
	element := f.Type.(arrow.ListLikeType).ElemField()
	repeated, inner := n.Children[0], n.Children[0] // the entries of a map
	if n.Logical.Kind == parquet.List {
		inner = inner.Children[0]
	}
	var first, last int64 // the range of the lists' elements
	if lists.Len() > 0 {
		first, _ = lists.ValueOffsets(0)
		_, last = lists.ValueOffsets(lists.Len() - 1)
	}
	room := int(last-first) + e.n
	def, rep := s.equalLevels(repeated.MaxDef, room), s.equalLevels(repeated.MaxRep, room)
	starts := zerocopy.Slice[listStart](s.borrow(8 * (e.n + 1)))
	at, dense := 0, true
	for i := range e.n {
		var start, end int64
		if row := e.row(i); row >= 0 {
			start, end = lists.ValueOffsets(row)
		}
		rep[at], starts[i] = levelAt(e.rep, i), listStart{int32(at), int32(start - first)}
		if start == end {
			def[at], starts[i].row, dense = levelAt(e.def, i), -1, false
		}
		at += max(int(end-start), 1)
	}
	out := entries{n: at, def: def[:at], rep: rep[:at]}
	if starts[e.n].entry = int32(at); !dense || at != int(last-first) {
		out.rows = s.elementRows(starts)
	}
	values := array.NewSlice(lists.ListValues(), first, last)
	defer values.Release()
	return s.field(inner, element, values, out)
}

// listStart is the first entry of a list, and its row among the elements, or -1.
type listStart struct{ entry, row int32 }

// elementRows returns the rows of all entries. The last start is the end of the lists.
func (s *shredder) elementRows(starts []listStart) []int32 {
	rows := zerocopy.Slice[int32](s.borrow(4 * int(starts[len(starts)-1].entry)))
	for i, start := range starts[:len(starts)-1] {
		for j := range starts[i+1].entry - start.entry {
			rows[start.entry+j] = start.row + j
		}
	}
	return rows
}
