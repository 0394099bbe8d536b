// Package repair is the part of decide.Decide that says what a redo or a rebuild replaces and reads, or why it can't be
// exact. Find chooses the ledger entries, and Target.Range and Target.Choose their inputs. It is pure. The rules:
// docs/guide/runs.md#redo-a-run, and the comments of Redo and Rebuild in local.Config.
package repair

import (
	"errors"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
)

// Request is a job with --redo or --rebuild.
type Request struct {
	Graph   *plan.Graph
	Command ledger.Run
	Outputs []*Output
	// Recorded says that the record has the run as unfinished.
	Recorded bool
}

// Output is a sink with its ledger.
type Output struct {
	*plan.Node
	Key     string // as in ledger.Run.Outputs
	View    *ledger.View
	History *ledger.History

	// Redone has the entries that a redo replaces. It is empty if the output lacks the run.
	Redone []*ledger.Entry
}

func (o *Output) String() string { return o.Sink.Path }

// Target is what a repair replaces.
type Target struct {
	Request // without the spared outputs
	// Submitted is the time that the job must have.
	Submitted int64
	// Listed is that of the redone run's entries.
	Listed int64
	// Spared has the sinks that a later run has replaced.
	Spared          []*plan.Node
	Warnings, Notes []string

	// origins has the entries that say what a redone run has read: those of all outputs, or else one that is undone.
	origins []*ledger.Entry
	// stops wait for the listing, because --adopt answers them all, and also gives up the inputs that are gone.
	stops []error
}

// Find returns the target of a repair.
func Find(r Request) (*Target, error) {
	t := &Target{Request: r, Submitted: r.Graph.Submitted}
	if t.rebuilds() {
		return t, t.findAll()
	}
	return t, t.findRun()
}

func (t *Target) rebuilds() bool { return t.Graph.Repair() == plan.Rebuild }

// Commits returns ledger.Entry.Redoes for a sink.
func (t *Target) Commits(sink int) (commits []string) {
	for _, o := range t.Outputs {
		for i := 0; o.ID == sink && i < len(o.Redone); i++ {
			commits = append(commits, o.Redone[i].Commit)
		}
	}
	return commits
}

// FormerLabels returns the labels of the commands that must count as done after the repair: the redone run with other
// arguments, or the runs that only some of the rebuilt outputs have. t may be nil.
func (t *Target) FormerLabels(present string) (labels []string) {
	if t == nil {
		return nil
	}
	for _, e := range t.origins {
		if labels = append(labels, e.Label()); e.Repair != "" {
			labels = append(labels, e.Supersedes...)
		}
	}
	outputs := map[string]int{} // by label
	for _, o := range t.Outputs {
		for _, label := range o.View.Runs {
			outputs[label]++
		}
	}
	for label, n := range outputs {
		if t.rebuilds() && n < len(t.Outputs) && t.Command.OwnsLabel(label) {
			labels = append(labels, label)
		}
	}
	slices.Sort(labels)
	return slices.DeleteFunc(slices.Compact(labels), func(label string) bool { return label == "" || label == present })
}

// Refuse returns the error of a repair that can't be exact.
func (t *Target) Refuse(why string, args ...any) error {
	return Refusal(t.Graph, fmt.Errorf(why, args...))
}

// Loses makes Choose stop a repair that would remove rows which it can't compute again. With --adopt, it only warns.
func (t *Target) Loses(why, remedy string) {
	if t.Graph.Adopt {
		t.warn("--adopt gives up the rows that the job can't compute again: %s", why)
		return
	}
	const text = "the %s would lose rows, so nothing has changed: %s: %s; or add --adopt, which gives up those rows"
	t.stops = append(t.stops, fmt.Errorf(text, t.Graph.Repair(), why, remedy))
}

// NewOutputs is the remedy that keeps the present outputs as they are.
const NewOutputs = "write the present input to new outputs"

// Refusal adds to the reason why a job's repair can't be exact what the user can do instead.
func Refusal(g *plan.Graph, why error) error {
	advice := newfiles.RepeatAdvice
	switch {
	case g.Repair() == plan.Rebuild:
		return refusal{fault.Stopf("the outputs can't be rebuilt, so nothing has changed: %w. Otherwise, %s", why, NewOutputs)}
	case g.OnlyNew():
		advice = newfiles.RebuildAdvice
	case !slices.ContainsFunc(g.Sinks(), (*plan.Node).Appends):
		advice = "run the job under a new name"
	}
	return refusal{fault.Stopf("run %s can't be redone exactly, so nothing has changed: %w. To compute all rows again, %s",
		g.Run.ID, why, advice)}
}

type refusal struct{ error }

func (e refusal) Unwrap() error { return e.error }

// IsRefusal reports whether an error is one of Refusal.
func IsRefusal(err error) bool { return errors.As(err, new(refusal)) }

func (t *Target) note(format string, args ...any) {
	t.Notes = append(t.Notes, fmt.Sprintf(format, args...))
}

func (t *Target) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(t.Warnings, text) {
		t.Warnings = append(t.Warnings, text)
	}
}
