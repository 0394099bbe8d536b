package runs

import (
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// Try is how a job changes the record when it claims its run. It travels with the job.
type Try struct {
	Run Identity `json:"run"`
	// Corrects is the run as the record has it, if that is with other arguments.
	Corrects *Identity `json:"corrects,omitempty"`
	Dead     []string  `json:"dead,omitempty"` // the holders that it takes over from
	Seen     string    `json:"seen"`           // see Decisions

	// These have the IDs of decided outputs.
	Found   []string `json:"found,omitempty"`    // have turned out to be published
	Gone    []string `json:"gone,omitempty"`     // were published, but the output has lost them
	GivesUp []string `json:"gives_up,omitempty"` // are removed without a commit
	InDoubt []string `json:"in_doubt,omitempty"` // may have been committed by an earlier try
	// Fences has the sinks of those that are given up although they could still be published, by ID.
	Fences map[string]int `json:"fences,omitempty"`

	// Follows counts only in the run's first try. Overtaken are the sinks that a later run has replaced.
	Follows   Predecessors `json:"follows,omitempty"`
	Overtaken []int        `json:"overtaken,omitempty"`

	// Moves has the new keys of the outputs whose address has changed, by ID.
	Moves map[string]string `json:"moves,omitempty"`
}

func (t Try) corrects(r *Run) bool { return t.Corrects != nil && r.Identity == *t.Corrects }

func (t Try) hasCommandOf(r *Run) bool { return r.Name == t.Run.Name && r.Args == t.Run.Args }

// Predecessors has the labels of the runs whose result a run may replace, by the key of the sink: the one that its
// first try has found there, and the failed ones before it.
type Predecessors map[string][]string

// CheckIdle returns a plan.BusyError if a holder that is alive is in the way of a job. own may be nil.
func CheckIdle(g *plan.Graph, all []*Run, dead []string, own *Run) error {
	for _, other := range all {
		h := other.Holder
		if h == nil || slices.Contains(dead, h.Job) {
			continue
		}
		sameCommand := other.Args == g.Args
		mayBeOwn := other == own || g.Run.Resume && sameCommand
		if mayBeOwn || h.Exclusive && g.Exclusive() || other.PendingIn(Sinks(g)) {
			isNamedTry := g.Run.ID != "" && !g.Run.Finishes
			repairs := other.Repair != "" || g.Repair() != "" // another repair may have other code
			same := other == own && sameCommand && isNamedTry && !repairs
			return fault.WithClass(fault.Permanent, &plan.BusyError{Job: h.Job, Same: same})
		}
	}
	return nil
}

// ErrOutdated makes the submitter list the job again, because another one has changed what its decision rests on.
var ErrOutdated = fault.WithClass(fault.Permanent, &plan.BusyError{Job: "of another command"})

// Decisions returns a hash of the decided outputs that a try depends on.
func Decisions(g *plan.Graph, all []*Run, t Try) string {
	text, sinks := "", Sinks(g)
	for _, run := range all {
		for _, o := range run.Outputs {
			isOwn := run.Identity == t.Run || t.corrects(run)
			matters := isOwn || slices.Contains(t.GivesUp, o.ID) || o.Pending() && g.Exclusive()
			if matters && o.State != Begun && sinks[o.Key] != nil {
				text += fmt.Sprintln(o.ID, o.State)
			}
		}
	}
	return hash(text)
}
