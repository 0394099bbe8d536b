package exec

import (
	"unsafe"

	"github.com/zeebo/xxh3"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// GroupFilter is to the groups of a reducer what quarantineFilter is to records: it leaves out those that are
// quarantined, and in a search it finds those on which the reducer fails. A group is identified by its key.
//
// The values of a group stream, so a search can't try a group twice in a row. It marks a first failure as unconfirmed.
// The attempt then searches again, and watches these keys.
type GroupFilter struct {
	task    *Task
	keyer   *batch.RowKeyer
	groups  int64 // so far
	scratch []byte
}

// NewGroupFilter returns the filter for the groups of one partition. The task's SetKey names the current one.
func NewGroupFilter(t *Task, keyer *batch.RowKeyer) *GroupFilter {
	f := &GroupFilter{task: t, keyer: keyer}
	before := t.Records
	// A share of failed records refers to the groups, if the reducer emits fewer records than that.
	t.AtEnd(func() { t.Records = max(t.Records, before+f.groups) })
	return f
}

// Pass calls reduce unless the group with a key is quarantined. Size returns the number of the group's values.
func (f *GroupFilter) Pass(key unsafe.Pointer, reduce func(), size func() int64) {
	t := f.task
	f.groups++
	var id plan.RecordID
	if t.Search != nil || t.HasQuarantined() {
		id = f.identify(key) // now, because the reducer may change the key
	}
	if t.Skips(id) || t.SearchIsOver() {
		return
	}
	t.inGroup = true
	var failure *OperatorError
	if t.Search == nil {
		reduce()
	} else {
		failure = t.try(reduce)
	}
	t.inGroup = false
	if failure != nil {
		f.found(id, failure, size())
	}
}

// identify returns the ID of a group, which differs from that of a record with the same content.
func (f *GroupFilter) identify(key unsafe.Pointer) plan.RecordID {
	f.scratch = f.keyer.Append(append(f.scratch[:0], LostGroup...), key)
	return plan.Occurrence(xxh3.Hash128(f.scratch).Bytes(), 0)
}

// found adds the current group to the failing ones.
func (f *GroupFilter) found(id plan.RecordID, failure *OperatorError, values int64) {
	t := f.task
	watched, err := t.Quarantined.Count(id)
	t.AbortOn(err)
	if watched == 0 {
		t.Search.Unconfirmed = true
	}
	failed := NewFailedRecord(id, failure, t.key())
	failed.Loss = Loss{Kind: LostGroup, Records: values}
	failure.Record = "" // its Group has the key
	t.AbortOn(t.Search.add(&failed))
}
