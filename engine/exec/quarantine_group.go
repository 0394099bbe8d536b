package exec

import (
	"unsafe"

	"github.com/zeebo/xxh3"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// A reducer that fails on a group may have emitted some of its results, and these must not be blamed for anything. So
// a task searches for failing groups before it searches for records, and that search runs only the reducer. The values
// of a group stream, so it can't be tried twice in a row. A second search tries the suspects again instead.

// Subject is what a search looks for.
type Subject uint8

// The values of Subject.
const (
	FailingRecords Subject = iota
	FailingGroups
	SuspectGroups // the watched ones
)

// searchesGroups reports whether the run is a search for groups.
func (t *Task) searchesGroups() bool { return t.Search != nil && t.Search.Subject != FailingRecords }

// GroupFilter is to the groups of a reducer what quarantineFilter is to records: it leaves out those that are
// quarantined, and in a search it finds those on which the reducer fails. A group is identified by its key.
type GroupFilter struct {
	task    *Task
	keyer   *batch.RowKeyer
	groups  int64 // so far
	scratch []byte
}

// NewGroupFilter returns the filter for the groups of one partition, or nil if the root's groups can't be quarantined.
// The task's SetKey names the current group.
func NewGroupFilter(t *Task, keyer *batch.RowKeyer) *GroupFilter {
	if t.MaxFailed == 0 || !t.program[t.root].QuarantinesGroups {
		return nil
	}
	f := &GroupFilter{task: t, keyer: keyer}
	before := t.Records
	// A share of failed records refers to the groups, if the reducer emits fewer records than that.
	t.AtEnd(func() { t.Records = max(t.Records, before+f.groups) })
	return f
}

// Pass calls reduce unless the group with a key is left out. Size returns the number of the group's values.
func (f *GroupFilter) Pass(key unsafe.Pointer, reduce func(), size func() int64) {
	t := f.task
	f.groups++
	var id plan.RecordID
	if t.Search != nil || t.HasQuarantined() {
		id = f.identify(key) // now, because the reducer may change the key
	}
	if t.Skips(id) || t.SearchIsOver() || f.isCleared(id) {
		return
	}
	t.inGroup = true
	var failure *OperatorError
	if t.searchesGroups() {
		failure = t.try(reduce)
	} else {
		reduce()
	}
	t.inGroup = false
	if failure != nil {
		failed := NewFailedRecord(id, failure, t.key())
		failed.Loss = Loss{Kind: LostGroup, Records: size()}
		failure.Record = "" // its Group has the key
		t.AbortOn(t.Search.add(&failed))
	}
}

// identify returns the ID of a group, which differs from that of a record with the same content.
func (f *GroupFilter) identify(key unsafe.Pointer) plan.RecordID {
	f.scratch = f.keyer.Append(append(f.scratch[:0], LostGroup...), key)
	return plan.Occurrence(xxh3.Hash128(f.scratch).Bytes(), 0)
}

// isCleared reports whether the run tries only the suspects again, and a group is none of them.
func (f *GroupFilter) isCleared(id plan.RecordID) bool {
	t := f.task
	if t.Search == nil || t.Search.Subject != SuspectGroups {
		return false
	}
	watched, err := t.Quarantined.Count(id)
	t.AbortOn(err)
	return watched == 0
}
