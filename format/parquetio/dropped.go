package parquetio

import "slices"

// This file counts the rows that the keys of a join leave out, for exec.Restriction.Dropped. A row counts for the first filter that rejects
// it. Statistics reject rows before any batch is tested.

// droppedBy returns the count of the rows that a filter leaves out, or nil if it has none.
func droppedBy(f filter) *int64 {
	if m, ok := f.(*member); ok {
		return m.dropped
	}
	return nil
}

// prune is filter.prune for some rows of a group. The result is a part of these.
func (s *scan) prune(g *group, wanted spans[int64]) (spans[int64], filter, error) {
	_, open, err := s.filter.pruneParts(s.file, g.Group, func(part filter, match spans[int64]) {
		if dropped := droppedBy(part); dropped != nil {
			*dropped += g.liveRows(wanted.and(match.not()))
		}
		wanted = wanted.and(match)
	})
	return wanted, open, err
}

// liveRows returns how many of some rows of the group are not deleted.
func (g *group) liveRows(set spans[int64]) (n int64) {
	for _, run := range rangesOf(set) {
		n += run.to - run.from
		if deleted := g.scan.deleted; deleted != nil {
			n -= deleted.Count(g.first+run.from, g.first+run.to)
		}
	}
	return n
}

// keyTests are the tests of a window's rows against the keys of joins. They are counted only when the window is complete: a later column may
// shorten it, and the rows beyond its end are then tested again.
type keyTests struct {
	tests  []keyTest
	copies []uint32 // the memory of their rows
}

type keyTest struct {
	dropped       *int64
	before, after []uint32
}

// match drops the rows of a window that a filter rejects.
func (r *reader) match(w *window, f filter) (err error) {
	test := keyTest{dropped: droppedBy(f)}
	if test.dropped != nil {
		test.before = r.remember(w)
	}
	if w.rows, err = f.match(w.batches, w.rows); err == nil && len(w.rows) < len(test.before) {
		test.after = r.remember(w)
		r.keyTests.tests = append(r.keyTests.tests, test)
	}
	return err
}

// remember returns the current rows of a window, in memory that later filters don't change.
func (r *reader) remember(w *window) []uint32 {
	if len(w.rows) == w.n {
		return r.all[:w.n]
	}
	k := &r.keyTests
	k.copies = append(k.copies, w.rows...)
	return k.copies[len(k.copies)-len(w.rows):]
}

// count counts what the tests have dropped of the first n rows, and forgets them.
func (k *keyTests) count(n int) {
	for _, test := range k.tests {
		before, _ := slices.BinarySearch(test.before, uint32(n))
		after, _ := slices.BinarySearch(test.after, uint32(n))
		*test.dropped += int64(before - after)
	}
	k.tests, k.copies = k.tests[:0], k.copies[:0]
}
