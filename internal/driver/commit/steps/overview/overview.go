// Package overview merges what a job's outputs and its record know of its runs into one list. It is pure. Package steps
// gathers the facts, and package render prints the result.
package overview

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
	"fletch/report"
)

// Facts is what is stored about the runs of a job.
type Facts struct {
	Graph   *plan.Graph
	Outputs []Output
	// Recorded is from the record. Running has the IDs of its holders that are not known to have ended.
	Recorded []*runs.Run
	Running  []string
}

// Output is what one output stores.
type Output struct {
	Sink    *plan.Node
	Path    string          // without credentials
	History *ledger.History // nil if the output can't be read, or stores nothing
	State   manifest.State
}

// Runs returns the runs that the facts mention, the oldest first. Those without a time precede the others. With
// details, they have their inputs and files.
func Runs(facts Facts, details bool) []report.Run {
	m := merger{Facts: facts, byName: map[runName]*run{}}
	for i := range facts.Outputs {
		if facts.Outputs[i].History != nil {
			m.addLabels(i)
			m.addEntries(i)
		}
	}
	m.addRecord()
	var moves moves
	if details {
		moves = movesIn(&facts)
	}
	replaced := make([]replacements, len(facts.Outputs))
	for i := range facts.Outputs {
		replaced[i] = replacementsIn(facts.Outputs[i].History)
	}
	all := make([]report.Run, len(m.runs))
	for i, r := range m.runs {
		if all[i] = r.describe(&facts, replaced); details {
			r.addDetails(&all[i], moves)
		}
	}
	slices.SortStableFunc(all, func(a, b report.Run) int { return a.Submitted.Compare(b.Submitted) })
	return all
}

// merger sorts the facts by run.
type merger struct {
	Facts
	runs   []*run
	byName map[runName]*run
}

// runName leaves out the arguments, which a redo may change.
type runName struct{ job, id string }

// run returns the run with a name. submitted is zero if it is unknown.
func (m *merger) run(job, id string, submitted int64) *run {
	name := runName{job, id}
	r := m.byName[name]
	if r == nil {
		r = &run{runName: name, traces: make([]trace, len(m.Outputs))}
		m.runs, m.byName[name] = append(m.runs, r), r
	}
	if r.submitted == 0 || submitted != 0 && submitted < r.submitted {
		r.submitted = submitted
	}
	return r
}

// addLabels adds the names of runs, which is all that is known of a run without an entry, as in a replaced directory.
func (m *merger) addLabels(output int) {
	state := &m.Outputs[output].State
	replacer := slices.Index(state.Runs, state.Replacer)
	for i, label := range state.Runs {
		name, ok := parseLabel(label)
		if !ok {
			continue
		}
		t := &m.run(name.job, name.id, 0).traces[output]
		if t.byLabel = report.OutputPublished; i < replacer {
			t.byLabel = report.OutputReplaced
		}
	}
}

// parseLabel is the opposite of ledger.Run.Label. The run's name may contain slashes.
func parseLabel(label string) (_ runName, ok bool) {
	escaped, rest, _ := strings.Cut(label, "/")
	job, err := url.PathUnescape(escaped)
	end := strings.LastIndexByte(rest, '/')
	return runName{job, rest[:max(end, 0)]}, err == nil && end > 0
}

func (m *merger) addEntries(output int) {
	h := m.Outputs[output].History
	for _, e := range h.Entries {
		t := &m.run(e.Job, e.ID(), e.Submitted).traces[output]
		switch {
		case len(t.entries) == 0 || !h.Has(t.entries[0]):
			t.entries = []*ledger.Entry{e}
		case h.Has(e):
			t.entries = append(t.entries, e)
		}
	}
}

func (m *merger) addRecord() {
	isOwn := func(key string) bool { return runs.Output{Key: key}.SinkIn(m.Graph) != nil }
	for _, recorded := range m.Recorded {
		// Commands with other outputs may share the record.
		if slices.ContainsFunc(recorded.Sinks, isOwn) || recorded.IsPending() {
			if r := m.run(m.Graph.Job, recorded.ID(), recorded.Submitted); !r.recorded.IsPending() {
				r.recorded = recorded
			}
		}
	}
}

func timeOf(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}
