package join

import (
	"testing"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/keyset"
	"fletch/internal/base/diag/tally"
)

// TestFilterPauses filters two clusters of records: the keys of the first are in the set but for one in eight, and those of the second are not.
func TestFilterPauses(t *testing.T) {
	const cluster = 2 * (trialRows + pausedRows)
	keys, set := make([]int64, 2*cluster), keyset.New(filterLog)
	for i := range keys {
		if keys[i] = int64(i); i < cluster && i%8 != 0 {
			set.Add(keys[i])
		}
	}
	typ := optest.TypeFor[int64]()
	side := optest.Must(keyed.NewSide(typ, []batch.KeyField{{Type: typ.Type}}, nil))
	for pauses, want := range map[bool]int64{false: cluster/8 + cluster, true: 2*trialRows/8 + cluster} {
		passed, dropped := int64(0), int64(0)
		err := optest.RunOnCoroutine(t, &exec.Task{}, 64<<20, func(task *exec.Task) error {
			task.Stage().PausesFilters = pauses
			f := &keyFilter{task: task, node: 1, other: 2, in: side, sets: &filterSets{whole: set}}
			s := f.feed(counted(exec.Stream{Consume: func(exec.Vector) bool { return true }}, &passed))
			for at := 0; at < len(keys); at += exec.VectorRows {
				s.Consume(exec.NewVector(unsafe.Pointer(&keys[at]), exec.VectorRows))
			}
			dropped = *task.JoinRows.Of(tally.Key{Kind: tally.JoinDropped, Node: 1, By: 2})
			return nil
		})
		if err != nil || dropped != want || passed+dropped != int64(len(keys)) {
			t.Errorf("it pauses: %t: %d records are dropped and %d pass, want %d dropped; error %v", pauses, dropped, passed, want, err)
		}
	}
}
