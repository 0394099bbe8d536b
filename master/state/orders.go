package state

import (
	"fmt"
	"slices"

	"fletch/internal/base/plan"
)

// Order returns a task with what an attempt that starts now has to know about the job's checkpoints, loops and quarantine. Its stage must be runnable.
func (j *Job) Order(t plan.Task) plan.Task {
	skip := j.quarantinedIDs(t.Stage, t.Index)
	if len(skip) == 0 && j.Graph.Earlier == nil && len(j.Graph.Published()) == 0 && len(j.Loops) == 0 {
		return t
	}
	s := j.Stages[t.Stage]
	o := &plan.Orders{Omit: s.Reuse.Omit, Resets: j.Resets, Reusable: true, RulesID: j.RulesID, Skip: skip}
	t.Orders = o
	for _, out := range s.Outputs {
		// A piece that lacks quarantined records must not outlive the list of them.
		if sealer := j.sealer(out); sealer != nil && (sealer.Reuse.Volatile || len(j.quarantinedBefore(sealer, s.ID)) > 0) {
			o.Reusable = false
		}
	}
	if s.Seals {
		o.Checksums = j.checksumsOf(s.Reuse.Upstream)
	} else if slices.Contains(s.Writes, plan.Pieces) {
		o.Checksums = j.inputChecksums(s)
	}
	switch seal := j.storedSeal(s); {
	case s.Seals && seal != nil:
		o.Restores, o.Quarantine = true, seal.Quarantine
	case s.Seals:
		o.Pieces, o.Quarantine = j.piecesOf(s, t.Lo, t.Hi), j.quarantinedBefore(s, s.ID)
		o.Origin = fmt.Sprintf("%s.%d.%d", j.ID, j.Resets, j.Restarts)
	case j.sealer(s.Root) != nil:
		o.Stored, o.Pieces = true, j.piecesOf(s, t.Lo, t.Hi)
	}
	if s.Loop == 0 {
		if l := j.loop(s.Root); l != nil {
			o.Round, o.Done = l.Current.Round+1, l.Converged
		}
		return t
	}
	l := j.loop(s.Loop)
	o.Round, o.Turn, o.Saves, o.BlocksFrom, o.PiecesFrom = l.Current.Round, s.FirstAttempt, l.Saves, l.Current.FirstAttempt, l.Saved.FirstAttempt
	if s.Root == l.Head && l.Current.Round > 0 && len(l.Current.Blocks) == 0 {
		o.Stored, o.Pieces = true, within(l.Current.Pieces, t.Lo, t.Hi)
	}
	for _, other := range j.Stages {
		if other.Loop == s.Loop {
			o.Stages = append(o.Stages, other.ID)
		}
	}
	return t
}
