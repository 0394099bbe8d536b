package lead

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"fletch/internal/units"
	"fletch/master/state"
)

// jobBytes is the least worker memory that a job needs: its tasks' share, its blocks, and what its process itself uses.
// With less, a worker would blame the job's functions for the memory of the process.
const jobBytes = 20 << 20

// smallWorker says when a worker's memory is too small to limit the others: if the largest worker has more than this
// many times as much.
const smallWorker = 4

// jobsAtOnce returns how many jobs may run at a time: as many as every worker has memory for, ignoring workers that are much
// smaller than others, and at least one. Until workers connect it is one, as they may be small.
func (l *Coordinator) jobsAtOnce() int {
	var all []int64
	for _, w := range l.workers {
		if w.slots() == 0 {
			continue
		}
		all = append(all, cmp.Or(w.connection.hello.GetMemoryBytes(), math.MaxInt64)) // zero: the worker did not report its memory
	}
	if len(all) == 0 {
		return 1
	}
	most := slices.Max(all)
	all = slices.DeleteFunc(all, func(bytes int64) bool { return bytes < most/smallWorker })
	return int(max(slices.Min(all)/jobBytes, 1))
}

// holdBack marks the active jobs that have to wait until others have ended. Jobs start in the order of their
// priority, then of their submission. A job that no worker can run takes no memory.
func (l *Coordinator) holdBack(active []*state.Job) {
	running, limit := 0, l.jobsAtOnce()
	for _, s := range active {
		if j := l.jobs[s.ID]; (j.actionRunning || s.Status != state.Waiting) && !s.Unlisted && l.whyNoWorker(j) == "" {
			running++
		}
	}
	byPriority := func(a, b *state.Job) int { return cmp.Compare(b.Settings.Priority, a.Settings.Priority) }
	for _, s := range slices.SortedStableFunc(slices.Values(active), byPriority) {
		j := l.jobs[s.ID]
		next := s.Status == state.Waiting && !j.actionRunning && !s.Unlisted
		if j.heldBack = next && running >= limit; next && !j.heldBack {
			running++
		}
	}
}

// whyHeldBack explains why a job may not start yet.
func (l *Coordinator) whyHeldBack() string {
	return fmt.Sprintf("the workers have memory for %s at a time: it starts when another job has ended (give the workers more with --memory)", units.Plural(l.jobsAtOnce(), "job"))
}
