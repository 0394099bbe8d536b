package sorting

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/spill"
	"fletch/internal/base/data/mergesort"
)

// Sort feeds the records of src to a stream in the order of their keys. Records with equal keys keep the order of the input. They are
// sorted in memory if the task's share has room for them, and otherwise by a merge of spilled runs.
func Sort(t *exec.Task, node int, src exec.Source, typ *exec.Type, order held.Order, to exec.Stream) error {
	s := newSorter(t, node, typ, order)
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
		recs := s.fetch(rows)
		for i, rec := range recs {
			typ.Copy(s.vector.At(i), rec)
		}
		if len(recs) == 0 || !to.Consume(exec.NewVector(s.vector.First, len(recs))) {
			return nil
		}
	}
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
		recs := s.fetch(rows)
		for _, rec := range recs {
			if !f(rec) {
				return
			}
		}
		if len(recs) == 0 {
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
	open, err := s.runs.OpenWith(s.cursor, s.spillAll)
	if err != nil {
		return err
	}
	return spill.Merge(s.task, open, func(rec unsafe.Pointer, _ []byte) bool { return f(rec) })
}

// cursor returns the cursor over the records in memory.
func (s *sorter) cursor() mergesort.Cursor {
	rows := s.sorted()
	return held.NewCursor(func() []unsafe.Pointer { return s.fetch(rows) }, s.runs.Key)
}
