// Package outcome says how a try of a job's commit has ended, what is known after several tries, and when a step is
// tried again. Package steps produces the outcomes; package local and a cluster's leader act on them. Masters link it,
// so it knows no sink, and time is an argument. The protocol: docs/internals/steps.md.
package outcome

// Published says how much readers see of one output, or of all outputs of a job. The values are those of
// api.StepResult_Published.
type Published int

// The values of Published.
const (
	No       Published = iota // there is proof that nothing is visible
	Maybe                     // there is no proof either way
	Partly                    // some records are visible, but the commit is not finished
	Complete                  // at most temporary files remain to be removed
)

// Commit is the outcome of one try to commit a job's outputs. A try that has not answered counts as Maybe.
type Commit struct {
	Published Published
	// Uncommitted is the number of sinks, from the last one back, that all tries so far have rolled back or not reached.
	Uncommitted int
	// Cause is what has failed, or nil.
	Cause error
	// Err is the job's error if this try is the last one. It adds to Cause what is published, and what to do about it.
	Err error
}

// Tries is what is known after some tries of a commit. The zero value stands for none.
type Tries struct {
	// MayHaveCommitted says that one of them has published something, or may have. Otherwise the job can still be
	// cancelled after a rollback.
	MayHaveCommitted bool
	// Uncommitted is that of the latest try. MayHaveCommitted does not apply to these sinks.
	Uncommitted int
}

// After returns what is known after one more try.
func (t Tries) After(c Commit) Tries {
	return Tries{MayHaveCommitted: t.MayHaveCommitted || c.Published != No, Uncommitted: c.Uncommitted}
}

// Reached returns how many of a job's sinks, from the first one on, the tries may have committed.
func (t Tries) Reached(sinks int) int {
	if !t.MayHaveCommitted {
		return 0
	}
	return max(sinks-t.Uncommitted, 0)
}
