package exec

import (
	"bytes"
	"cmp"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec/hashtable"
	"fletch/engine/exec/mergesort"
)

// mergeJoin joins two inputs that are too large for the share. It sorts both by the hashes of their keys and by key, spills them as
// sorted runs, and merges these. It keeps the right records of the current key, in memory or spilled, and reads them again for
// the left records. So neither input needs to fit into memory, nor the records of one key.
type mergeJoin struct {
	task        *Task
	node        int
	keyer       *batch.RowKeyer
	left, right mergeInput
	// The functions of the Join, for records by their addresses. pair is given the encoded key as well.
	pair                           func(key []byte, left, right unsafe.Pointer) bool
	matched, leftAlone, rightAlone func(rec unsafe.Pointer) bool

	of    []byte     // the current key
	group *joinGroup // the right records of the current key
	block *joinGroup // some left records of the current key, if group is spilled
}

func (m *mergeJoin) join(l, r *joinInput) error {
	t, order := m.task, rankOrder(hashtable.Of(m.node), m.keyer)
	left, right := newSorter(t, m.node, m.left.typ, order), newSorter(t, m.node, m.right.typ, order)
	defer left.release()
	defer right.release()
	// Spill what is in memory first, so that the task holds little when it waits for memory.
	if err := spillHeld(left, l); err != nil {
		return err
	}
	if err := spillHeld(right, r); err != nil {
		return err
	}
	if err := collectRest(left, l); err != nil {
		return err
	}
	if err := collectRest(right, r); err != nil {
		return err
	}
	t.row = -1
	lc, rc, err := openBoth(&left.runs, &right.runs)
	if err != nil {
		return err
	}
	m.left.cursor, m.right.cursor = lc, rc
	defer lc.Close()
	defer rc.Close()
	m.group, m.block = newJoinGroup(t, m.node, m.right.typ), newJoinGroup(t, m.node, m.left.typ)
	m.block.small = true
	defer m.group.clear()
	defer m.block.clear()
	return m.run()
}

// spillHeld sorts and spills the batches that an input has in memory. It counts their rows, which nothing has done yet.
func spillHeld(s *sorter, in *joinInput) error {
	must := func(n, held int64) (bool, error) { // Task.grant, without waiting
		switch {
		case s.task.Share.Take(n):
		case held > 0 && !s.task.small(held+n):
			return false, nil
		default:
			s.task.Share.Must(n)
		}
		return true, nil
	}
	for len(in.batches) > 0 {
		rec := in.batches[0]
		in.batches = in.batches[1:]
		taken := min(batch.SizeOf(rec), in.taken) // the share may have refused the last batch
		in.taken -= taken
		s.task.countRows(int(rec.NumRows()))
		if err := s.addTaken(rec, taken, must); err != nil {
			return err
		}
	}
	return s.spillAll()
}

// collectRest sorts and spills the rest of an input.
func collectRest(s *sorter, in *joinInput) error {
	if in.ended {
		return nil
	}
	if err := s.collect(in.src); err != nil {
		return err
	}
	return s.spillAll()
}

// openBoth opens the runs of two sorters at the same time: as many as the share has room for, and at least two of each.
func openBoth(a *runs, b *runs) (mergesort.Cursor, mergesort.Cursor, error) {
	ra, rb := a.reading(), b.reading()
	if err := a.task.awaitReading(&ra, &rb); err != nil {
		return nil, nil, err
	}
	var first mergesort.Cursor
	bytes := rb.bytes()
	defer func() { // deferred, as merging runs may panic
		a.task.Share.Give(bytes)
		if first != nil {
			first.Close()
		}
	}()
	open, err := a.openRead(ra)
	if err != nil {
		return nil, nil, err
	}
	first = mergesort.NewMerger(open)
	bytes = 0
	second, err := b.openRead(rb)
	if err != nil {
		return nil, nil, err
	}
	merged := first
	first = nil
	return merged, mergesort.NewMerger(second), nil
}

// mergeInput is one sorted input of a merge join.
type mergeInput struct {
	typ    *recordType
	cursor mergesort.Cursor
	more   bool
}

func (in *mergeInput) next() (err error) {
	in.more, err = in.cursor.Next()
	return err
}

// blockBytes is about how many bytes of left records are joined at a time with a spilled group.
const blockBytes = 1 << 20

func (m *mergeJoin) run() error {
	if err := m.left.next(); err != nil {
		return err
	}
	if err := m.right.next(); err != nil {
		return err
	}
	for m.left.more || m.right.more {
		m.task.advance()
		m.task.Enter(m.node) // again, after the functions that took results
		wanted, err := m.step()
		if err != nil || !wanted {
			return err
		}
	}
	return nil
}

// step passes on the record with the smaller key, or joins all records of a key that is in both inputs.
func (m *mergeJoin) step() (wanted bool, err error) {
	var c int
	switch {
	case !m.right.more:
		c = -1
	case !m.left.more:
		c = 1
	default:
		c = bytes.Compare(m.left.cursor.Key(), m.right.cursor.Key())
	}
	switch {
	case c < 0:
		wanted = m.leftAlone == nil || m.leftAlone(m.left.cursor.Record())
		return wanted, m.left.next()
	case c > 0:
		wanted = m.rightAlone == nil || m.rightAlone(m.right.cursor.Record())
		return wanted, m.right.next()
	}
	m.of = append(m.of[:0], m.left.cursor.Key()...)
	if err := m.keep(); err != nil {
		return false, err
	}
	return m.pairs()
}

// keep keeps the right records of the current key.
func (m *mergeJoin) keep() error {
	m.group.clear()
	for m.right.more && bytes.Equal(m.right.cursor.Key(), m.of) {
		m.task.advance()
		if m.pair != nil {
			m.group.add(m.right.cursor.Record())
		}
		if err := m.right.next(); err != nil {
			return err
		}
	}
	return m.group.end()
}

// pairs joins the left records of the current key with the right ones.
func (m *mergeJoin) pairs() (wanted bool, err error) {
	for m.left.more && bytes.Equal(m.left.cursor.Key(), m.of) {
		m.task.advance()
		left := m.left.cursor.Record()
		if m.matched != nil && !m.matched(left) {
			return false, nil
		}
		if m.pair != nil {
			if wanted, err = m.pairOne(left); err != nil || !wanted {
				return false, err
			}
		}
		if err := m.left.next(); err != nil {
			return false, err
		}
	}
	return m.pairBlock()
}

// pairOne joins a left record: at once if the right records are in memory, otherwise together with other left records.
func (m *mergeJoin) pairOne(left unsafe.Pointer) (wanted bool, err error) {
	if m.group.spilled() {
		m.block.add(left)
		if m.block.bytes < blockBytes {
			return true, nil
		}
		return m.pairBlock()
	}
	wanted = true
	err = m.group.each(func(right unsafe.Pointer) bool {
		m.task.maybeYield()
		wanted = m.pair(m.of[rankBytes:], left, right)
		m.task.Enter(m.node)
		return wanted
	})
	return wanted, err
}

// pairBlock joins a block of left records with all right records, which are read once for the whole block.
func (m *mergeJoin) pairBlock() (wanted bool, err error) {
	if m.block.empty() {
		return true, nil
	}
	if err := m.block.end(); err != nil {
		return false, err
	}
	defer m.block.clear()
	wanted = true
	var inner error
	err = m.group.each(func(right unsafe.Pointer) bool {
		inner = m.block.each(func(left unsafe.Pointer) bool {
			m.task.maybeYield()
			wanted = m.pair(m.of[rankBytes:], left, right)
			m.task.Enter(m.node)
			return wanted
		})
		return wanted && inner == nil
	})
	return wanted, cmp.Or(inner, err)
}
