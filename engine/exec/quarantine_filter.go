package exec

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// When a function fails on a record, some of the record's results may already have gone downstream and can't be recalled, so the
// run is discarded. A separate run, the search, finds the records to quarantine. Its output is dropped, so it can continue after a
// failure and find all failing records. The final run skips them, so its result is that of an input without them.
//
// A record is identified by its content, because its position may differ between runs, as after a join. But equal
// records can fare differently: Enumerate and Sample tell them apart, and a function can tell -0 from 0. So the ID
// says which occurrence of the content it is. A search can't count all contents, only the watched ones. For others it
// guesses that all equal records fail. If the next run can't confirm that, the search is repeated, and watches them.

// ErrWrongGuess ends a run that may have skipped other records than those that have failed.
var ErrWrongGuess = errors.New("only some of several equal records fail")

// RecordSet is a multiset of records. It watches their contents, and possibly others.
type RecordSet interface {
	Len() int64
	// Take removes one occurrence of a record, and reports whether there was one.
	Take(plan.RecordID) (bool, error)
	// Watches reports whether any content is watched.
	Watches() bool
	// Count counts a record, and returns how many have had its content so far, or 0 if that is not watched.
	Count(content plan.RecordID) (uint32, error)
}

// SearchIsOver reports whether the run is a search that has found more records than the job may quarantine.
func (t *Task) SearchIsOver() bool { return t.Search != nil && t.Search.Count > t.MaxFailed }

// tries is how often in a row a function has to fail on a record before the record is blamed. A single failure may have had
// another cause.
const tries = 2

// filterQuarantined returns the stream that feeds out with the records of a root, except those in Task.Quarantined. In a search, it survives
// failures of out.
func filterQuarantined(t *Task, typ *Type, out Stream) Stream {
	keyer, err := batch.RowKeyerOf(typ.Type)
	t.AbortOn(err) // cannot fail: jobs with types that have no columns do not run
	s := &quarantineFilter{task: t, typ: typ, keyer: keyer, out: out.Consume}
	return Stream{Consume: t.Each(typ, func(one Vector) bool {
		if s.current = one; t.Search != nil {
			return s.search()
		}
		return s.skips() || s.pass()
	})}
}

type quarantineFilter struct {
	task    *Task
	typ     *Type
	keyer   batch.RowKeyer
	out     func(Vector) bool
	current Vector // one record

	number     int64  // of records so far
	occurrence uint32 // of the current record's content; zero unless that is watched
	scratch    []byte
}

// skips reports whether the current record is quarantined.
func (s *quarantineFilter) skips() bool {
	s.number++
	t := s.task
	if t.Quarantined == nil || !t.Quarantined.Watches() {
		return false
	}
	content := s.content()
	n, err := t.Quarantined.Count(content)
	t.AbortOn(err)
	s.occurrence = n
	return n > 0 && (t.Skips(plan.Occurrence(content, n)) || t.Skips(content))
}

// content returns the ID of any record that equals the current one. It includes the partition, because each pass may
// stop reading the earlier partitions at another place, and so count other records there.
func (s *quarantineFilter) content() plan.RecordID {
	s.scratch = binary.LittleEndian.AppendUint32(s.scratch[:0], uint32(s.task.Ordinal))
	s.scratch = s.keyer.Append(s.scratch, s.current.First)
	return plan.Occurrence(xxh3.Hash128(s.scratch).Bytes(), 0)
}

// pass feeds out with the current record, in a run that is no search.
func (s *quarantineFilter) pass() bool {
	t := s.task
	if t.VerifiesGuess && s.occurrence > 0 {
		t.AbortOn(ErrWrongGuess)
	}
	more := s.out(s.current)
	// A wrong guess shifts a sample, so a Limit may end the run before the record that has failed.
	if t.VerifiesGuess && !more && slices.ContainsFunc(t.stage.Nodes, t.program.usesPositions) {
		t.AbortOn(ErrWrongGuess)
	}
	return more
}

// usesPositions reports whether a node is a narrow operator whose results depend on the positions of its records.
func (p Program) usesPositions(node int) bool {
	return p[node].Kind == plan.Narrow && p[node].Order == plan.UsesOrder
}

// IDOf returns the identity of a record from its bytes.
func IDOf(b []byte) plan.RecordID {
	sum := sha256.Sum256(b)
	return plan.RecordID(sum[:len(plan.RecordID{})])
}

// HasQuarantined reports whether records remain to be skipped. Otherwise they need no identity.
func (t *Task) HasQuarantined() bool { return t.Quarantined != nil && t.Quarantined.Len() > 0 }

// Skips reports whether a record is quarantined, and decrements its count.
func (t *Task) Skips(id plan.RecordID) bool {
	if !t.HasQuarantined() {
		return false
	}
	found, err := t.Quarantined.Take(id)
	t.AbortOn(err)
	return found
}

func (s *quarantineFilter) search() bool {
	if s.task.SearchIsOver() {
		return false
	}
	if s.skips() {
		return true
	}
	for _, m := range s.task.savepoints {
		m.save()
	}
	for try := 1; ; try++ {
		more, err := s.try()
		if err == nil {
			return more
		}
		if try == tries {
			s.found(err)
			return true
		}
	}
}

// try feeds out with the current record. It returns the error of a function that fails on the record. Other failures unwind the
// run.
func (s *quarantineFilter) try() (more bool, failure *OperatorError) {
	failure = s.task.try(func() { more = s.out(s.current) })
	if failure != nil {
		for _, m := range s.task.savepoints {
			m.restore()
		}
	}
	return more, failure
}

// try calls f, and returns its failure if that is due to the current record or group.
func (t *Task) try(f func()) (failure *OperatorError) {
	ended := false
	op, row := t.op, t.row
	defer func() {
		if ended && t.aborted == nil {
			return
		}
		t.row = row // an operator that collects records may have failed, but in a search it has collected only this one
		value := recover()
		err := t.recovered(value, ended)
		if value == nil && !ended { // runtime.Goexit, which cannot be stopped
			return
		}
		if failure = OfRecord(err); failure == nil {
			t.aborted = err
			panic(abort{err})
		}
		t.aborted, t.op = nil, op
	}()
	f()
	ended = true
	return nil
}

// savepoint saves and restores what a consumer keeps between records, if that decides which records functions see.
type savepoint struct{ save, restore func() }

// RestoreOnFailure makes a search restore state after a record on which functions fail. The next try and the next record must not see
// changes by such a record, as the final run skips it.
func RestoreOnFailure[S any](t *Task, state *S) {
	if t.Search != nil {
		var before S
		t.savepoints = append(t.savepoints, savepoint{func() { before = *state }, func() { *state = before }})
	}
}

// OfRecord returns the failure of a function that may be due to the record it worked on. It returns nil for any other error.
func OfRecord(err error) *OperatorError {
	if e, ok := errors.AsType[*OperatorError](err); ok && e.ofRecord && fault.ClassOf(err) == fault.User {
		return e
	}
	return nil
}

// found adds the current record to the failing ones.
func (s *quarantineFilter) found(failure *OperatorError) {
	t := s.task
	t.Search.Guessed = t.Search.Guessed || s.occurrence == 0
	f := NewFailedRecord(plan.Occurrence(s.content(), s.occurrence), failure, s.typ.shown(s.current.First))
	if failure.Position == "" { // the operator had collected the record, or the source did not have it
		failure.Position = cmp.Or(t.position(), fmt.Sprintf("%d of partition %d", s.number-1, t.Ordinal))
	}
	if placed, ok := t.source.(Placed); ok && t.row >= 0 {
		f.File, f.Offset = placed.Place(t.row)
	}
	if files, ok := t.source.(Indirect); ok {
		if size, whole := files.FileSize(); whole {
			f.Loss = Loss{Kind: LostFile, Bytes: size}
		}
	}
	t.AbortOn(t.Search.add(&f))
}

// countRecords returns a consumer that adds to Task.Records.
func (t *Task) countRecords(out func(Vector) bool) func(Vector) bool {
	return func(v Vector) bool {
		t.Records += int64(len(v.Rows))
		return out(v)
	}
}
