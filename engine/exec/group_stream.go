package exec

import (
	"bytes"
	"iter"

	"fletch/engine/batch"
	"fletch/engine/exec/mergesort"
)

// groupStream splits records that are sorted by key into groups. It begins at the first group. After the last one, more is false.
type groupStream[K, V any] struct {
	task    *Task
	records mergesort.Cursor
	more    bool
	encoded []byte          // the group's key
	number  int             // of the group
	at      bool            // the current record belongs to the group
	rec     *batch.KV[K, V] // the current record if it has been asked for
	ended   bool            // there is no current record
	ranged  bool            // the group's values have been asked for
}

// newGroupStream returns the groups of a cursor. The caller closes the cursor.
func newGroupStream[K, V any](t *Task, records mergesort.Cursor) (*groupStream[K, V], error) {
	s := &groupStream[K, V]{task: t, records: records}
	if err := s.step(); err != nil {
		return nil, err
	}
	s.begin()
	return s, nil
}

// step moves to the next record.
func (s *groupStream[K, V]) step() error {
	more, err := s.records.Next()
	s.rec, s.ended = nil, !more
	s.at = more && s.number > 0 && bytes.Equal(s.records.Key(), s.encoded)
	return err
}

// begin begins the group of the current record, if there is one.
func (s *groupStream[K, V]) begin() {
	s.more, s.at, s.ranged = !s.ended, !s.ended, false
	s.number++
	if s.more {
		s.encoded = append(s.encoded[:0], s.records.Key()...)
	}
}

// next moves to the next group. It skips values of this one that have not been ranged over.
func (s *groupStream[K, V]) next() error {
	for s.at {
		s.task.advance()
		if err := s.step(); err != nil {
			return err
		}
	}
	s.begin()
	return nil
}

func (s *groupStream[K, V]) record() *batch.KV[K, V] {
	if s.rec == nil {
		s.rec = (*batch.KV[K, V])(s.records.Record())
	}
	return s.rec
}

// key returns the group's key. It must be called before its values are ranged over.
func (s *groupStream[K, V]) key() K { return s.record().Key }

// values returns the group's values in the order in which they came.
func (s *groupStream[K, V]) values() iter.Seq[V] {
	number := s.number
	values := func(yield func(V) bool) {
		if number != s.number {
			panic("the values of a group are ranged over after its function has returned; collect them (slices.Collect) to keep them")
		}
		if s.ranged {
			panic(rangedTwice)
		}
		s.ranged = true
		for s.at {
			s.task.advance()
			if !yield(s.record().Value) {
				return
			}
			s.task.check(s.step())
		}
	}
	if s.task.Check {
		return checkValues(s.task, values)
	}
	return values
}

const rangedTwice = "the values of a group can be ranged over once; collect them (slices.Collect) to use them again"

// noValues returns the values of a key that an input does not have. They can be ranged over once, like others.
func noValues[V any]() iter.Seq[V] {
	ranged := false
	return func(func(V) bool) {
		if ranged {
			panic(rangedTwice)
		}
		ranged = true
	}
}

// compareStreams compares the keys of the groups that two streams are at. A stream without another group comes last.
func compareStreams[K, V, W any](a *groupStream[K, V], b *groupStream[K, W]) int {
	switch {
	case !b.more:
		return -1
	case !a.more:
		return 1
	default:
		return bytes.Compare(a.encoded, b.encoded)
	}
}
