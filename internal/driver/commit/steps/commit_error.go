package steps

import (
	"errors"
	"fmt"

	"fletch/fault"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
)

// unfinishedCommit says how far a try has come.
type unfinishedCommit struct {
	published, rest []*plan.Node
	inDoubt         bool // rest may be published too
	recorded        bool // the record of runs lets another job complete the commit
	uncommitted     int  // as in outcome.Commit
	cause           error
}

func (j *Job) outcomeOf(u unfinishedCommit) outcome.Commit {
	c := outcome.Commit{Uncommitted: u.uncommitted, Cause: u.cause, Err: j.commitError(u)}
	if len(u.published) > 0 {
		c.Published = outcome.Partly
	} else if u.inDoubt {
		c.Published = outcome.Maybe
	}
	return c
}

// commitError puts the states of the outputs before the cause, because the end of a long message is cut off.
func (j *Job) commitError(u unfinishedCommit) error {
	var states error
	switch rest := decide.Paths(u.rest); {
	case len(u.published) > 0:
		states = fmt.Errorf("the job's result %w in %s", publish.ErrPublished, decide.Paths(u.published))
		if u.inDoubt {
			states = fmt.Errorf("%w, and %w in %s", states, publish.ErrMaybePublished, rest)
		} else if len(u.rest) > 0 {
			states = fmt.Errorf("%w, but not in %s", states, rest)
		}
	case u.inDoubt:
		states = fmt.Errorf("%s %w", rest, publish.ErrMaybePublished)
	case u.refused() && len(u.rest) < len(j.Graph.Sinks()):
		states = fmt.Errorf("an earlier try has published the other outputs, but not %s", rest)
	default:
		return u.cause
	}
	cause := u.cause
	if fault.IsStop(cause) { // the mark would say that nothing has changed
		cause = fault.Permanentf("%s", cause.Error())
	}
	return fmt.Errorf("%w: %s: %w", states, j.commitAdvice(u), cause)
}

// refused reports whether repeating the recorded commit would fail again.
func (u unfinishedCommit) refused() bool {
	return u.recorded && fault.ClassOf(u.cause) == fault.Permanent
}

func (j *Job) commitAdvice(u unfinishedCommit) string {
	advice := "repeat the command"
	switch {
	case j.Graph.Exclusive():
	case u.recorded:
		advice += " with --resume"
	case u.inDoubt:
		return j.Graph.CheckAdvice(j.ID)
	default:
		return "running the job again would write the published records a second time"
	}
	if u.inDoubt {
		advice += " to find out, and"
	}
	advice += " to complete the commit"
	unseen := u.recorded && j.mayBeOnCluster() && errors.Is(u.cause, publish.ErrNotVisible)
	if j.Graph.Run.Finishes {
		advice += ", or give it up with fletch runs abandon"
	}
	switch {
	case j.Graph.Repair() != "" && unseen:
		return advice + " (if the staged files were removed, first give it up with fletch runs abandon)"
	case j.Graph.Repair() != "":
		return advice
	case u.inDoubt && unseen:
		return advice + " (if the staged files were removed, add --recompute)"
	case u.inDoubt || unseen || !u.refused():
		return advice
	case isLost(u.cause):
		return advice + " (it computes the lost records again)"
	}
	return advice + " (if the records are wrong, first fix the code, or fix the input and add --redo)"
}
