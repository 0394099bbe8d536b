package group

import (
	"bytes"
	"iter"
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/exec/mergesort"
	"fletch/engine/internal/operator/check"
)

// groupStream splits records that are sorted by key into groups. It begins at the first group. After the last one, more is false.
type groupStream struct {
	task    *exec.Task
	value   reflect.StructField // of the records, which are KVs
	records mergesort.Cursor
	table   *groupTableCursor // is records if that is the only cursor, which knows the groups; otherwise nil
	// prefix makes the group's key if the cursor's keys only begin with it. Otherwise it is nil.
	prefix  exec.SortKey
	more    bool
	encoded []byte // the group's key
	number  int    // of the group
	at      bool   // the current record belongs to the group
	ended   bool   // there is no current record
	ranged  bool   // the group's values have been asked for
}

// newGroupStream returns the groups of a cursor. The caller closes the cursor.
func newGroupStream(t *exec.Task, typ *exec.Type, records mergesort.Cursor, prefix exec.SortKey) (*groupStream, error) {
	s := &groupStream{task: t, value: typ.Type.Field(1), records: records, prefix: prefix}
	if s.table, _ = records.(*groupTableCursor); s.table != nil {
		s.table.alone = true
	}
	if err := s.advance(); err != nil {
		return nil, err
	}
	s.begin()
	return s, nil
}

// advance moves to the next record.
func (s *groupStream) advance() error {
	if c := s.table; c != nil {
		s.ended = !c.advance()
		s.at = !s.ended && c.keyOf[c.at] == s.number-1
		return nil
	}
	more, err := s.records.Next()
	s.ended, s.at = !more, false
	if more && s.number > 0 {
		key := s.records.Key()
		s.at = (len(key) == len(s.encoded) || s.prefix != nil) && bytes.HasPrefix(key, s.encoded)
	}
	return err
}

// begin begins the group of the current record, if there is one.
func (s *groupStream) begin() {
	s.more, s.at, s.ranged = !s.ended, !s.ended, false
	s.number++
	switch {
	case !s.more:
	case s.prefix != nil:
		s.encoded = s.prefix(s.encoded[:0], s.records.Record())
	default:
		s.encoded = append(s.encoded[:0], s.records.Key()...)
	}
}

// next moves to the next group. It skips values of this one that have not been ranged over.
func (s *groupStream) next() error {
	for s.at {
		s.task.Advance()
		if sorted, ok := s.records.(interface{ Skip(prefix []byte) }); ok && s.prefix != nil {
			sorted.Skip(s.encoded)
		}
		if err := s.advance(); err != nil {
			return err
		}
	}
	s.begin()
	return nil
}

// Values are those of one key in one input.
type Values struct {
	stream *groupStream // nil if the input does not have the key
	number int          // of the group
}

// values returns the group's values.
func (s *groupStream) values() Values { return Values{s, s.number} }

// Exists reports whether the input has the key.
func (v Values) Exists() bool { return v.stream != nil }

// Seq returns the values as a sequence, which can be ranged over once.
//
//go:noinline
func Seq[V any](v Values) iter.Seq[V] {
	if v.stream == nil {
		v.stream = new(groupStream)
	}
	return func(yield func(V) bool) {
		v.Each(func(value unsafe.Pointer) bool { return yield(*(*V)(value)) })
	}
}

// Each calls f with the values in the order in which they came.
func (v Values) Each(f func(value unsafe.Pointer) bool) {
	s := v.stream
	if v.number != s.number {
		panic("the values of a group are ranged over after its function has returned; collect them (slices.Collect) to keep them")
	}
	if s.ranged {
		panic("the values of a group can be ranged over once; collect them (slices.Collect) to use them again")
	}
	if s.ranged = true; s.at && s.task.Check {
		f = check.Values(s.task, s.value.Type, f)
	}
	for s.at {
		s.task.Advance()
		if !f(unsafe.Add(s.records.Record(), s.value.Offset)) {
			return
		}
		s.task.AbortOn(s.advance())
	}
}

// compareStreams compares the keys of the groups that two streams are at. A stream without another group comes last.
func compareStreams(a *groupStream, b *groupStream) int {
	switch {
	case !b.more:
		return -1
	case !a.more:
		return 1
	default:
		return bytes.Compare(a.encoded, b.encoded)
	}
}
