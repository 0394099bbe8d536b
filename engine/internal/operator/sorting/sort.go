package sorting

import (
	"bytes"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/exec/mergesort"
	"fletch/engine/internal/operator/spill"
)

// Sort feeds the records of src to a stream in the order of their keys. Records with equal keys keep the order of the input. They are
// sorted in memory if the task's share has room for them, and otherwise by a merge of spilled runs.
func Sort(t *exec.Task, node int, src exec.Source, typ *exec.Type, key exec.SortKey, to exec.Stream) error {
	s := newSorter(t, node, typ, key)
	defer s.release()
	if err := s.collect(src); err != nil {
		return err
	}
	if len(s.runs.All) > 0 {
		return feedAll(t, node, typ, to, s.feed)
	}
	for rows := s.sorted(); ; {
		t.Advance()
		t.EnterMany(node)
		if n := s.decode(rows); n == 0 || !to.Consume(exec.NewVector(s.vector.First, n)) {
			return nil
		}
	}
}

// WithSorted sorts as Sort does, and calls f with a cursor over the records. Prefix makes the beginning of each key. The cursor's keys are
// only sure to begin with that.
func WithSorted(t *exec.Task, node int, src exec.Source, typ *exec.Type, key, prefix exec.SortKey, f func(mergesort.Cursor) error) error {
	s := newSorter(t, node, typ, key)
	defer s.release()
	if err := s.collect(src); err != nil {
		return err
	}
	var records mergesort.Cursor
	if len(s.runs.All) == 0 {
		records = &sorterCursor{sorter: s, rows: s.sorted(), key: prefix} // without a merge, nothing needs the rest of the keys
	} else {
		open, err := s.open(key)
		if err != nil {
			return err
		}
		records = mergesort.NewMerger(open)
	}
	defer s.runs.Drop()
	defer records.Close()
	return f(records)
}

// feedAll feeds a stream with the records for which each calls its argument.
func feedAll(t *exec.Task, node int, typ *exec.Type, to exec.Stream, each func(f func(rec unsafe.Pointer) bool) error) error {
	t.EnterMany(node)
	out := exec.NewOutput(t, node, typ, to)
	err := each(func(rec unsafe.Pointer) bool {
		t.Advance()
		return out.Add(rec, -1)
	})
	if err == nil {
		out.Flush()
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
	if len(s.runs.All) == 0 {
		s.emit(f)
		return nil
	}
	open, err := s.open(s.runs.Key)
	if err != nil {
		return err
	}
	return spill.Merge(s.task, open, func(rec unsafe.Pointer, _ []byte) bool { return f(rec) })
}

// open returns the cursors of the runs and of the records in memory. The latter has the keys that key makes.
func (s *sorter) open(key exec.SortKey) ([]mergesort.Cursor, error) {
	return s.runs.OpenWith(func() mergesort.Cursor { return &sorterCursor{sorter: s, rows: s.sorted(), key: key} }, s.spillAll)
}

// sorterCursor is the cursor over the records in memory.
type sorterCursor struct {
	sorter *sorter
	rows   *mergesort.Lists
	key    exec.SortKey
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

// Skip leaves out some of the next records whose keys begin with a prefix. Of a vector that has no others, it decodes only the last one. The
// current record is invalid afterwards.
func (c *sorterCursor) Skip(prefix []byte) {
	for s := c.sorter; c.at == c.n-1; s.task.MaybeYield() {
		n := s.readSome(c.rows)
		if n == 0 {
			return
		}
		last := s.some[n-1].At
		s.held[last>>32].decoder.Read(s.vector.First, int(uint32(last)), 1)
		if c.buf = c.key(c.buf[:0], s.vector.First); !bytes.HasPrefix(c.buf, prefix) {
			c.n, c.at = s.decodeSome(n), -1
		}
	}
}

func (c *sorterCursor) Key() []byte            { return c.buf }
func (c *sorterCursor) Record() unsafe.Pointer { return c.sorter.vector.At(c.at) }
func (c *sorterCursor) Close()                 {} // the sorter owns the records
