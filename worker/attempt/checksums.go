package attempt

import (
	"slices"

	"fletch/engine/exec"
	"fletch/internal/plan"
	"fletch/internal/plan/planner"
)

// checks returns which checksums the job's attempts report.
func (j *Job) checks() *planner.Checks {
	j.checksOnce.Do(func() {
		g := &plan.Graph{Nodes: make([]plan.Node, len(j.Program))}
		for i, op := range j.Program {
			g.Nodes[i] = op.Node
		}
		j.checksOfJob = planner.NewChecks(g, j.Stages)
	})
	return j.checksOfJob
}

// checksOf returns the checks of a stage that has perhaps lost some of its outputs.
func (j *Job) checksOf(stage *plan.Stage) []planner.Check {
	return slices.DeleteFunc(slices.Clone(j.checks().Stages[stage.ID]), func(c planner.Check) bool {
		if c.Fork {
			return !slices.Contains(stage.Nodes, c.Node)
		}
		return !slices.Contains(stage.Outputs, c.Node) || j.Program[c.Node].Covers.Nothing
	})
}

// beginChecksums makes the task hash what a stage computes from the current split or partition.
func (r *run) beginChecksums(stage *plan.Stage) {
	r.task.Summers = nil
	for _, c := range r.job.checksOf(stage) {
		if r.task.Search == nil && (c.Stored || !r.job.OneProcess) {
			s := &exec.Summer{Summed: plan.Summed{Dataset: c.Dataset, Checksum: plan.NoRows()}, Ordered: c.Ordered}
			r.task.Summers = append(r.task.Summers, s)
		}
	}
}

// computedChecksums returns what the task has hashed since beginChecksums.
func (r *run) computedChecksums() (computed plan.Checksums) {
	for _, s := range r.task.Summers {
		computed = append(computed, s.Summed)
	}
	return computed
}

// addChecksums adds the checksums of the current split or partition to those of the run. Any that are missing are
// unknown.
func (r *run) addChecksums(found plan.Checksums) {
	var all plan.Checksums
	for _, c := range r.job.checksOf(r.stage) {
		all = append(all, plan.Summed{Dataset: c.Dataset, Checksum: found.Of(c.Dataset)})
	}
	r.checksums = r.checksums.Then(all)
}
