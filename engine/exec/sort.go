package exec

import (
	"unsafe"

	"fletch/engine/exec/mergesort"
)

// Sort feeds the records of src to a stream in the order of their keys. Records with equal keys keep the order of the input. They are
// sorted in memory if the task's share has room for them, and otherwise by a merge of spilled runs.
func Sort(t *Task, node int, src Source, typ *Type, key SortKey, to Stream) error {
	s := newSorter(t, node, typ, key)
	defer s.release()
	if err := s.collect(src); err != nil {
		return err
	}
	if len(s.runs.all) > 0 {
		return t.feedAll(node, typ, to, s.feed)
	}
	for rows := s.sorted(); ; {
		t.advance()
		t.enterMany(node)
		if n := s.decode(rows); n == 0 || !to.Consume(Vector{s.vector.First, noRows[:n]}) {
			return nil
		}
	}
}

// feedAll feeds a stream with the records for which each calls its argument.
func (t *Task) feedAll(node int, typ *Type, to Stream, each func(f func(rec unsafe.Pointer) bool) error) error {
	t.enterMany(node)
	out := newOutput(t, node, typ, to)
	err := each(func(rec unsafe.Pointer) bool {
		t.advance()
		return out.add(rec, -1)
	})
	if err == nil {
		out.flush()
	}
	return err
}

// emit calls f with each record in memory, in order, until f returns false.
func (s *sorter) emit(f func(rec unsafe.Pointer) bool) {
	for rows := s.sorted(); ; {
		n := s.decode(rows)
		for i := range n {
			if !f(s.vector.At(i)) {
				return
			}
		}
		if n == 0 {
			return
		}
	}
}

// feed calls f with each record in order, until f returns false.
func (s *sorter) feed(f func(rec unsafe.Pointer) bool) error {
	if len(s.runs.all) == 0 {
		s.emit(f)
		return nil
	}
	open, err := s.open(s.runs.key)
	if err != nil {
		return err
	}
	return merge(s.task, open, func(rec unsafe.Pointer, _ []byte) bool { return f(rec) })
}

// open returns the cursors of the runs and of the records in memory. The latter has the keys that key makes.
func (s *sorter) open(key SortKey) ([]mergesort.Cursor, error) {
	return s.runs.openWith(func() mergesort.Cursor { return &sorterCursor{sorter: s, rows: s.sorted(), key: key} }, s.spillAll)
}

// sorterCursor is the cursor over the records in memory.
type sorterCursor struct {
	sorter *sorter
	rows   *mergesort.Lists
	key    SortKey
	n, at  int    // the number of records that are decoded, and the current one
	buf    []byte // its key
}

func (c *sorterCursor) Next() (bool, error) {
	if c.at++; c.at >= c.n {
		if c.n, c.at = c.sorter.decode(c.rows), 0; c.n == 0 {
			return false, nil
		}
	}
	c.buf = c.key(c.buf[:0], c.Record())
	return true, nil
}

func (c *sorterCursor) Key() []byte            { return c.buf }
func (c *sorterCursor) Record() unsafe.Pointer { return c.sorter.vector.At(c.at) }
func (c *sorterCursor) Close()                 {} // the sorter owns the records
