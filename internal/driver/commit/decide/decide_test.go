package decide_test

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// world builds the facts of a job whose first nodes are its sinks.
type world struct{ decide.Facts }

// change is one step in building a world.
type change func(*world)

// scenario is a world with its expected decision.
type scenario struct {
	name  string
	given []change
	want  string   // see summary
	warns []string // a phrase of each warning, in order
	stops string   // a phrase of the error
}

func given(changes ...change) []change { return changes }

func phrases(texts ...string) []string { return texts }

// submitted is the time of the command, and of the first try of its run.
const submitted = 100

// newWorld returns an unnamed job that appends to empty directories.
func newWorld(t *testing.T, outputs ...string) *world {
	t.Helper()
	g := &plan.Graph{Job: "job", Args: "args", Submitted: submitted, Run: &plan.RunSpec{}}
	g.Nodes = make([]plan.Node, 0, 8) // the facts point to them
	w := &world{decide.Facts{Graph: g, Record: "the record", Ledgers: map[int]*ledger.View{}}}
	w.KeepsState = map[int]bool{}
	w.Command = ledger.Run{Job: g.Job, Args: g.Args, Sources: "sources"}
	for _, path := range outputs {
		n := w.add(plan.Node{Kind: plan.Sink, Sink: &plan.Location{Path: path, Mode: plan.Append}})
		w.Command.Outputs = append(w.Command.Outputs, runs.OutputKey(g, n))
		w.KeepsState[n.ID] = true
		w.Ledgers[n.ID] = emptyView(t, path, w.Command)
	}
	return w
}

func emptyView(t *testing.T, path string, r ledger.Run) *ledger.View {
	t.Helper()
	l, err := ledger.Open(path, consumed.Output{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	v, err := l.View(t.Context(), r, ledger.Scope{})
	if err != nil {
		t.Fatal(err)
	}
	v.Positions = map[string]string{}
	return v
}

func (w *world) add(n plan.Node) *plan.Node {
	n.ID = len(w.Graph.Nodes)
	w.Graph.Nodes = append(w.Graph.Nodes, n)
	return &w.Graph.Nodes[n.ID]
}

func named(w *world)     { w.Graph.Run.ID, w.Command.Name = "monday", "monday" }
func adopt(w *world)     { w.Graph.Adopt = true }
func reread(w *world)    { w.Graph.Run.Reread = true }
func resume(w *world)    { w.Graph.Run.Resume = true }
func recompute(w *world) { w.Graph.Run.Recompute = true }
func finishes(w *world)  { w.Graph.Run.Finishes = true }

// writes makes the first output a connector.
func writes(effect plan.Effect) change {
	return func(w *world) { w.Graph.Nodes[0].Connector = &plan.Connector{Effect: effect, State: true} }
}

// tried records an earlier try of the command, which has left its outputs in these states.
func tried(states ...runs.State) change {
	return func(w *world) {
		g := w.Graph
		r := &runs.Run{Sinks: runs.SinkKeys(g)}
		r.Identity = runs.Identity{Name: g.Run.ID, Args: g.Args, Submitted: submitted}
		for i, state := range states {
			o := runs.Output{Key: runs.Key(g, &g.Nodes[i]), ID: fmt.Sprint("staged", i), State: state}
			r.Outputs = append(r.Outputs, o)
		}
		w.Runs = append(w.Runs, r)
	}
}

// committed gives the first output the commit of that try.
func committed(w *world) {
	if w.Command.Name == "" {
		w.Committed = map[string]bool{"staged0": true}
	} else {
		w.Ledgers[0].Runs = []string{w.Command.Label()}
	}
}

// decide asks twice, as a job does.
func (w *world) decide() (decide.Decision, error) {
	facts := w.Facts
	facts.Listing = nil
	if d, err := decide.Decide(facts); err != nil {
		return d, err
	}
	facts.Listing = cmp.Or(w.Listing, &decide.Listing{})
	return decide.Decide(facts)
}

// summary has the action for each output, the range of each source, and what else the job changes.
func (w *world) summary(d decide.Decision) string {
	actions := map[decide.Action]string{decide.Compute: "compute", decide.Complete: "complete", decide.Skip: "skip"}
	var parts []string
	add := func(applies bool, format string, args ...any) {
		if applies {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	for _, n := range w.Graph.Sinks() {
		parts = append(parts, actions[d.Actions[n.ID]])
		for _, a := range cmp.Or(d.Updates[n.ID], &plan.Update{}).Positions {
			add(a.To == "", "drops %s", a.Source)
		}
	}
	for _, s := range w.Sources {
		r := d.Ranges[s.ID]
		parts = append(parts, "from "+cmp.Or(r.From, "the start"))
		add(r.Pinned, "to %s", r.To)
		add(r.Mark != "", "mark %s", r.Mark)
		add(r.Keys[0] != "" && r.Keys[0] != s.Name, "as %s", r.Keys[0])
	}
	add(len(d.Accepted) > 0, "accepts arguments")
	add(d.AdoptsLostRows, "adopts lost rows")
	add(len(d.GivesUp) > 0, "gives up %v", d.GivesUp)
	add(len(d.Fences) > 0, "fences")
	add(len(d.InDoubt) > 0, "doubts %v", d.InDoubt)
	add(w.Listing != nil && d.Pinned == nil, "all files")
	return strings.Join(parts, ", ")
}

func check(t *testing.T, scenarios []scenario, outputs ...string) {
	t.Helper()
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			w := newWorld(t, outputs...)
			for _, apply := range s.given {
				apply(w)
			}
			switch d, err := w.decide(); {
			case err != nil:
				isStop := fault.IsStop(err) || errors.As(err, new(*plan.UnfinishedError))
				if s.stops == "" || !strings.Contains(err.Error(), s.stops) || !isStop {
					t.Errorf("error %q (a stop: %v), want %q", err, isStop, s.stops+s.want)
				}
			case w.summary(d) != s.want:
				t.Errorf("got %q, want %q", w.summary(d), s.stops+s.want)
			case !slices.EqualFunc(d.Warnings, s.warns, strings.Contains):
				t.Errorf("warnings %q, want %q", d.Warnings, s.warns)
			}
		})
	}
}
