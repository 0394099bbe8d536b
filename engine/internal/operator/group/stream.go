package group

import (
	"bytes"
	"iter"
	"reflect"
	"unsafe"

	"fletch/engine/exec"
)

// groupStream is the current group of one input. The zero value has no groups.
type groupStream struct {
	task   *exec.Task
	value  reflect.StructField // of the records, which are KVs
	cursor groupCursor
	first  []unsafe.Pointer // the first records of the group; none after the last group
	number int              // of the group
	read   int64            // how many of its records the cursor has returned
	ranged bool             // the group's values have been asked for

	reader  *exec.SerialReader // nil unless the values are serialized
	decoded unsafe.Pointer     // the record that reader has decoded last
}

// newGroupStream returns a stream at its first group. Serial may be nil.
func newGroupStream(t *exec.Task, typ *exec.Type, serial *exec.Serial, cursor groupCursor) *groupStream {
	s := &groupStream{task: t, cursor: cursor}
	if serial != nil {
		typ = serial.Records
		s.reader, s.decoded = serial.NewReader(t), typ.Make(1).First
	}
	s.value = typ.Type.Field(1)
	s.next()
	return s
}

// valueOf returns the value of one of the cursor's records. It is valid until the next call.
func (s *groupStream) valueOf(rec unsafe.Pointer) unsafe.Pointer {
	if s.reader != nil {
		return s.decode(rec)
	}
	return unsafe.Add(rec, s.value.Offset)
}

func (s *groupStream) decode(rec unsafe.Pointer) unsafe.Pointer {
	s.reader.Records.Clear(s.decoded, 1)
	s.reader.Read(s.decoded, rec)
	return unsafe.Add(s.decoded, s.value.Offset)
}

// next moves to the next group. It skips values of this one that have not been ranged over.
func (s *groupStream) next() {
	s.first, s.ranged = s.cursor.nextGroup(), false
	s.read = int64(len(s.first))
	s.number++
}

// more returns the next records of the group; none at its end.
func (s *groupStream) more() []unsafe.Pointer {
	recs := s.cursor.more()
	s.read += int64(len(recs))
	return recs
}

func (s *groupStream) ended() bool { return len(s.first) == 0 }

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
		s := v.stream
		for recs := v.begin(); len(recs) > 0; recs = s.more() {
			for _, rec := range recs {
				if s.task.Advance(); !yield(*(*V)(s.valueOf(rec))) {
					return
				}
				v.mustBeCurrent()
			}
		}
	}
}

// mustBeCurrent panics if the stream has left the group, whose records may have been recycled. With iter.Pull, a range
// that began in time can get there too.
func (v Values) mustBeCurrent() {
	if v.number != v.stream.number {
		panic("the values of a group are ranged over after its function has returned; collect them (slices.Collect) to keep them")
	}
}

// begin returns the first records, if the values may be ranged over.
func (v Values) begin() []unsafe.Pointer {
	s := v.stream
	v.mustBeCurrent()
	if s.ranged {
		panic("the values of a group can be ranged over once; collect them (slices.Collect) to use them again")
	}
	s.ranged = true
	return s.first
}

// Each calls f with the values in their order.
func (v Values) Each(f func(value unsafe.Pointer) bool) {
	s, recs := v.stream, v.begin()
	for ; len(recs) > 0; recs = s.more() {
		for _, rec := range recs {
			s.task.Advance()
			if !f(s.valueOf(rec)) {
				return
			}
			v.mustBeCurrent()
		}
	}
}

// drain skips the rest of the values, and returns the number of all.
func (v Values) drain() int64 {
	if !v.Exists() {
		return 0
	}
	for len(v.stream.more()) > 0 {
		v.stream.task.Advance()
	}
	return v.stream.read
}

// compareStreams compares the keys of the groups that two streams are at. A stream without another group comes last.
func compareStreams(a *groupStream, b *groupStream) int {
	switch {
	case b.ended():
		return -1
	case a.ended():
		return 1
	default:
		return bytes.Compare(a.cursor.key(), b.cursor.key())
	}
}
