package exec

import (
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec/mergesort"
)

// OrderKey appends bytes to dst that compare as records are ordered. If the keys of two records differ, neither is a prefix of
// the other.
type OrderKey[T any] func(dst []byte, rec *T) []byte

// Sort feeds the records of src to out in the order of their keys. Records with equal keys keep the order of the input. They are
// sorted in memory if the task's share has room for them, and otherwise by a merge of spilled runs.
func Sort[T any](t *Task, node int, src Source, codec *batch.Codec[T], key OrderKey[T], out func(T) bool) error {
	s := newSorter(t, node, typeOf(codec), key.byAddress())
	defer s.release()
	if err := s.collect(src); err != nil {
		return err
	}
	return s.feed(func(rec unsafe.Pointer) bool {
		t.advance()
		return out(*(*T)(rec))
	})
}

// emit calls f with each record in memory, in order, until f returns false.
func (s *sorter) emit(f func(rec unsafe.Pointer) bool) {
	for rows := s.sorted(); ; {
		n := s.decode(rows)
		for i := range n {
			if !f(s.vector.at(i)) {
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
	open, err := s.runs.openWith(func() mergesort.Cursor { return &sorterCursor{sorter: s, rows: s.sorted()} }, s.spillAll)
	if err != nil {
		return err
	}
	return merge(s.task, open, func(rec unsafe.Pointer, _ []byte) bool { return f(rec) })
}

// sorterCursor is the cursor over the records in memory.
type sorterCursor struct {
	sorter *sorter
	rows   *mergesort.Lists
	n, at  int    // the number of records that are decoded, and the current one
	buf    []byte // its key
}

func (c *sorterCursor) Next() (bool, error) {
	if c.at++; c.at >= c.n {
		if c.n, c.at = c.sorter.decode(c.rows), 0; c.n == 0 {
			return false, nil
		}
	}
	c.buf = c.sorter.runs.key(c.buf[:0], c.Record())
	return true, nil
}

func (c *sorterCursor) Key() []byte            { return c.buf }
func (c *sorterCursor) Record() unsafe.Pointer { return c.sorter.vector.at(c.at) }
func (c *sorterCursor) Close()                 {} // the sorter owns the records
