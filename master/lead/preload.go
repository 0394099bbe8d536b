package lead

import (
	"cmp"
	"slices"
	"time"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// preload tells the workers that will probably get a job's tasks to fetch and open its plugin now. Otherwise each stage that is the first to
// use a worker would wait for that. It chooses workers as the scheduler does, and leaves out the one that performs the job's steps: that
// one opens the plugin as soon as it has begun the outputs.
func (l *Coordinator) preload(now time.Time, j *job) {
	free := func(w *worker) int { return w.slots() - len(w.running) }
	var workers []*worker
	for _, w := range l.workers {
		if free(w) > 0 && !w.kind.Dedicated && l.whyExcluded(now, j, w) == "" {
			workers = append(workers, w)
		}
	}
	slices.SortFunc(workers, func(a, b *worker) int { return cmp.Or(cmp.Compare(free(b), free(a)), cmp.Compare(a.id, b.id)) })
	for _, w := range workers[:min(len(workers), width(j.state), cmp.Or(l.users[j.state.Owner()].MaxSlots, len(workers)))] {
		if c := w.connection; w != j.home && c.jobs[j.state.ID] == nil {
			_, _ = l.describe(c, j, forPreload) //nolint:errcheck // the job's first step fails for the same reason
		}
	}
}

// width estimates how many tasks of a job run at a time. It takes the stages with the same distance from the sources together, each with a
// task for every split or slice, or with one, but with no more than its connectors allow.
func width(j *state.Job) (most int) {
	splits := j.Facts().Splits
	depth, tasks := make([]int, len(j.Stages)), make([]int, len(j.Stages)) // by stage, and by depth
	for i, s := range j.Stages {
		for _, parent := range s.Parents {
			depth[i] = max(depth[i], depth[parent]+1)
		}
		n := max(len(splits[s.Root]), 1)
		if s.Rule.Kind == plan.SlicedSplits {
			n = s.Rule.Tasks
		}
		for _, limit := range s.Policy.Limits {
			n = min(n, limit.Attempts)
		}
		tasks[depth[i]] += n
		most = max(most, tasks[depth[i]])
	}
	return most
}
