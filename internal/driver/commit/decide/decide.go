// Package decide says what a command does: go on, or stop before any change. It is pure. Package steps
// gathers the facts, and acts on the decision. The rules: docs/internals/runs.md.
package decide

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/repair"
	"fletch/internal/driver/commit/runs"
)

// Facts is all that a decision depends on.
type Facts struct {
	// The request.
	Graph   *plan.Graph
	Command ledger.Run
	Now     time.Time

	// The record of runs. Record says where it is, and is empty if the job keeps none.
	Record string
	Runs   []*runs.Run
	Dead   []string // the holders that are gone

	// The outputs.
	Ledgers map[int]*ledger.View // by sink; a job with neither a name nor a position looks at none
	// Histories has their entries if the job is a repair.
	Histories map[int]*ledger.History
	// Committed says which of the record's decided outputs a directory has, by ID.
	Committed map[string]bool
	// Erased has those that a table no longer has, although they were published.
	Erased map[string]bool
	// KeepsState has the sinks whose commits get an entry.
	KeepsState map[int]bool

	// The inputs.
	Sources  []Source    // those with one value as their position
	Declared []string    // their names, also of those that lead to no sink
	Roots    []plan.Root // of the sources of new files
	// Reloaded names the tables and connectors of a load, unless the job allows rereading them.
	Reloaded []string
	Listing  *Listing // nil in the first call of Decide
}

// Source is a table or a connector's source with a position.
type Source struct {
	*plan.Node
	Name string // under which outputs store its position
	// Latest is its present position, if --adopt may need that.
	Latest string
}

// Listing is what the job's sources have now.
type Listing struct {
	Tracked newfiles.Facts
	// Loaded has the inputs of the other sources without a position. It is incomplete if Unlisted.
	Loaded   []ledger.Input
	Unlisted bool
	// In a retry, Originals is what is left of the first try's files, and Late has the names of those that have appeared
	// since and that no later run would read.
	Originals runs.Files
	Late      []string
	// Present takes the place of Originals and Late if the job is a repair.
	Present repair.Listing
}

// Tracks reports whether a run compares its input with a sink's position, and adds it there.
func Tracks(g *plan.Graph, sink *plan.Node) bool {
	isNamedAppend := g.Exclusive() && sink.Appends() && g.Run.ID != ""
	return sink.StoresState() && (g.OnlyNew() || isNamedAppend)
}

// Action is what a job does for an output.
type Action int

// The actions.
const (
	Compute  Action = iota
	Complete        // it commits what an earlier try has staged
	Skip            // the output has the run, or that of a later one in its place
)

// Decision says how a job goes on.
type Decision struct {
	runs.Try
	Actions map[int]Action       // by sink
	Updates map[int]*plan.Update // likewise, without their IDs, entries and new positions
	Staged  []plan.StagedTotals
	// Supersedes has the labels of the failed runs of which the job replaces all outputs.
	Supersedes []string

	// Admitted says that neither the record nor the names in the outputs stop the run. It counts also with an error.
	Admitted bool
	Retries  bool // the record has the run
	Partial  bool // and the job keeps some outputs that an earlier try has staged or published
	Lags     bool // one that it does not compute lacks another run, so it does not leave them in agreement
	// Pinned is what the first try has listed, unless the job reads all that is there now.
	Pinned runs.Files
	Ranges map[int]Range // by source, of Facts.Sources
	// AdoptsLostRows says that --adopt applies to rows that a table no longer has, because it has not settled a position.
	AdoptsLostRows bool
	Files          newfiles.Result
	// Accepted has the arguments that --adopt makes equivalent to the run's.
	Accepted []ledger.Arguments
	// Of a repair:
	Target *repair.Target
	Choice repair.Choice

	// Stops wait for the listing, because a flag would also apply to what that finds.
	Stops           []error
	Warnings, Notes []string
}

// Sinks returns the sinks of a graph that have an action.
func (d *Decision) Sinks(g *plan.Graph, a Action) []*plan.Node {
	return slices.DeleteFunc(g.Sinks(), func(n *plan.Node) bool { return d.Actions[n.ID] != a })
}

// Decide decides what a job does. What it has to list depends on that, so the caller asks twice: without Facts.Listing,
// and then with it. The error is a stop, or one that rerun.Run acts on.
func Decide(facts Facts) (Decision, error) {
	d := &decider{facts: facts, graph: facts.Graph, spec: facts.Graph.Run, sinks: runs.Sinks(facts.Graph)}
	d.Actions, d.Updates, d.Ranges = map[int]Action{}, map[int]*plan.Update{}, map[int]Range{}
	rules := []func() error{d.chooseRun, d.checkLedgers, d.chooseRanges, d.chooseFiles}
	if d.graph.Repair() != "" {
		rules = []func() error{d.chooseRepair, d.chooseRepairRanges, d.chooseRepairFiles}
	}
	for _, rule := range rules {
		err := rule()
		if err != nil && len(d.Stops) > 0 {
			err = newfiles.Stop(append(d.Stops, err)...)
		}
		if err != nil {
			return d.Decision, d.withWayOut(err)
		}
	}
	if len(d.Stops) > 0 && facts.Listing != nil {
		return d.Decision, d.withWayOut(newfiles.Stop(d.Stops...))
	}
	return d.Decision, nil
}

// decider holds the state of one call of Decide.
type decider struct {
	facts Facts
	graph *plan.Graph
	spec  *plan.RunSpec
	sinks map[string]*plan.Node // by key

	Decision
	own   *runs.Run // nil in the first try
	label string    // of the run
}

func (d *decider) having(a Action) []*plan.Node { return d.Sinks(d.graph, a) }

func (d *decider) computes() bool { return len(d.having(Compute)) > 0 }

// ledgerOf returns an empty view for an output without a ledger.
func (d *decider) ledgerOf(n *plan.Node) *ledger.View {
	return cmp.Or(d.facts.Ledgers[n.ID], &ledger.View{})
}

func (d *decider) warn(format string, args ...any) {
	d.Warnings = append(d.Warnings, fmt.Sprintf(format, args...))
}

func (d *decider) note(format string, args ...any) {
	d.Notes = append(d.Notes, fmt.Sprintf(format, args...))
}

// startOver is the way to exact rows when no redo leads there.
func (d *decider) startOver() string {
	if d.graph.OnlyNew() {
		return newfiles.RebuildAdvice
	}
	return newfiles.RepeatAdvice
}

// Age says for people how old the data of a run is that was submitted at a time.
func Age(submitted int64, now time.Time) string {
	at := time.Unix(0, submitted)
	return fmt.Sprintf("%s (%v ago)", at.UTC().Format(time.RFC3339), max(now.Sub(at), 0).Round(time.Second))
}

func (d *decider) age(r *runs.Run) string { return Age(r.Submitted, d.facts.Now) }

// Paths lists some outputs for people.
func Paths(sinks []*plan.Node) string {
	paths := make([]string, len(sinks))
	for i, n := range sinks {
		paths[i] = n.Sink.Path
	}
	return strings.Join(paths, ", ")
}
