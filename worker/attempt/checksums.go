package attempt

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/checks"
)

// jobChecks is what the attempts of a job share about their checksums.
type jobChecks struct {
	once sync.Once
	*checks.Job
	sealed plan.Checksums // in the seals of earlier runs
}

// checks returns which checksums the job's attempts report.
func (j *Job) checks() *jobChecks {
	c := &j.sharedChecks
	c.once.Do(func() {
		g := &plan.Graph{Nodes: make([]plan.Node, len(j.Program))}
		for i, op := range j.Program {
			g.Nodes[i] = op.Node
		}
		c.Job = checks.New(g, j.Stages)
		for _, s := range j.Stages {
			if s.Seals {
				c.sealed = c.sealed.Or(plan.SealedChecksums(j.Graph, s.Root))
			}
		}
	})
	return c
}

// checksOf returns the checks of a stage that has perhaps lost some of its outputs.
func (j *Job) checksOf(stage *plan.Stage) []checks.Check {
	return slices.DeleteFunc(slices.Clone(j.checks().Stages[stage.ID]), func(c checks.Check) bool {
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
		// In a loop, the readers of a task that runs again repeat one round, or all that follows the last one.
		// That is rare, and costs less than hashing each round.
		guardsRerun := !c.Fork && !r.job.OneProcess && stage.Loop == 0
		if r.task.Search != nil || !c.Stored && !c.Compared && !guardsRerun {
			continue
		}
		r.task.Summers = append(r.task.Summers, &exec.Summer{
			Dataset: c.Dataset, Checksum: plan.NoRows(),
			Ordered: c.Ordered,
			Drains:  c.Compared || r.latest.Has(c.Dataset) || r.job.checks().sealed.Has(c.Dataset),
		})
	}
}

// errOtherRecords ends a run that has taken a piece, and then computed other records than the piece was made of.
var errOtherRecords = errors.New("a function gave other records than in the run that wrote a piece")

// endChecksums adds the checksums of the current split or partition to those of the run. Any that were neither computed
// nor in a reused piece are unknown.
func (r *run) endChecksums() error {
	var computed, all plan.Checksums
	for _, s := range r.task.Summers {
		computed = append(computed, s.Summed)
	}
	r.task.Summers = nil
	if _, differs := computed.Conflict(r.latest); differs {
		return errOtherRecords
	}
	r.latest = r.latest.Or(computed)
	for _, c := range r.job.checksOf(r.stage) {
		all = append(all, plan.Summed{Dataset: c.Dataset, Checksum: r.latest.Of(c.Dataset)})
	}
	r.checksums = r.checksums.Then(all)
	return nil
}

// ofPiece returns those checksums of a split or partition that describe a piece, and not the whole input of its stage.
func ofPiece(all plan.Checksums, checkpoint int) plan.Checksums {
	return all.Only(func(d plan.Dataset) bool { return d.Fork || d.Node == checkpoint })
}

// pieceChecksums returns what the piece of the current split or partition stores.
func (r *run) pieceChecksums(node int) plan.Checksums {
	if r.job.Program[node].Checkpoint == nil { // no later run reads the state of a loop
		return nil
	}
	return r.orders.Checksums.Or(ofPiece(r.latest, node)).Ranked(r.job.Graph.Ancestors(node))
}

// sealChecksums returns what the seal of the stage's checkpoint stores. That includes the forks in the seals
// upstream, but not the checksums of ordinary exchanges, which may depend on the slots.
func (r *run) sealChecksums() plan.Checksums {
	root := r.stage.Root
	isFork := func(d plan.Dataset) bool { return d.Fork || slices.Contains(r.job.checks().Forks[root], d) }
	return r.orders.Checksums.Only(isFork).Ranked(r.job.Graph.Ancestors(root))
}

// compareSeal checks that what this run has computed for other parts of the job fits the seal of an earlier one.
func (r *run) compareSeal() error {
	d, differs := r.orders.Checksums.Conflict(plan.SealedChecksums(r.job.Graph, r.stage.Root))
	if !differs {
		return nil
	}
	name := r.job.Program[r.stage.Root].Checkpoint.Name
	// Masters handle an outdated checkpoint like a damaged one.
	err := fmt.Errorf("%v gave other records than in the run that wrote checkpoint %s%.0w",
		r.job.Program[d.Node], name, plan.ErrDamaged)
	return fault.WithClass(fault.FetchFailed, err)
}
