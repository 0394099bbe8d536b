package plan

import (
	"encoding/json"
	"fmt"
	"slices"
)

// bare returns the node without what may differ between two builds of a job: its paths, which a client resolves, and
// what only the submitter's build decides, such as how files are listed. The number of paths stays.
func (n *Node) bare() Node {
	b := *n
	if c := b.Connector; c != nil {
		b.Connector = &Connector{Name: c.Name, Concurrency: c.Concurrency}
	}
	if b.Source != nil {
		in := *b.Source
		in.Patterns, in.Found, in.Cut, in.Multiline, in.Where = make([]string, len(in.Patterns)), nil, CutText, false, nil
		in.TablesAsFiles = false
		b.Source = &in
	}
	if b.Sink != nil {
		b.Sink = &Location{Suffix: b.Sink.Suffix, Dialect: b.Sink.Dialect}
	}
	if b.Calls != nil {
		b.Calls = &Calls{Concurrency: b.Calls.Concurrency}
	}
	return b
}

// why ends each message about two builds that differ.
const why = "a job must build the same graph from the same arguments"

// Diff compares two builds of one job: want was submitted, have was built here. It returns nil if a task that runs here does its part of
// what was submitted. Otherwise the error names the first operator that differs.
func Diff(want, have *Graph) error {
	if want.Job != have.Job {
		return fmt.Errorf("the job is named %s, it was submitted as %s: %s", have.Job, want.Job, why)
	}
	for i := range min(len(want.Nodes), len(have.Nodes)) {
		w, h := &want.Nodes[i], &have.Nodes[i]
		if what := differs(w.bare(), h.bare()); what != "" {
			return fmt.Errorf("operator %d is %s, it was submitted as %s: %s: %s", i, h, w, what, why)
		}
	}
	switch w, h := len(want.Nodes), len(have.Nodes); {
	case w > h:
		return fmt.Errorf("operator %d is missing, it was submitted as %s: %s", h, &want.Nodes[h], why)
	case w < h:
		return fmt.Errorf("operator %d is %s, it was not submitted: %s", w, &have.Nodes[w], why)
	}
	if err := swapped(want, have); err != nil {
		return err
	}
	return otherRecords(want, have)
}

// differs says how two bare nodes differ. It returns an empty string if they don't.
func differs(w, h Node) string {
	switch {
	case w.ID != h.ID || w.Kind != h.Kind || w.Op != h.Op:
		return "another operator"
	case !slices.Equal(w.Inputs, h.Inputs):
		return fmt.Sprintf("inputs %v instead of %v", h.Inputs, w.Inputs)
	case !slices.Equal(w.Sides, h.Sides):
		return fmt.Sprintf("side inputs %v instead of %v", h.Sides, w.Sides)
	case !slices.Equal(w.Lookup, h.Lookup):
		return fmt.Sprintf("inputs %v to look up instead of %v", h.Lookup, w.Lookup)
	case w.Order != h.Order:
		return fmt.Sprintf("order %d instead of %d", h.Order, w.Order)
	case w.Type != h.Type:
		return fmt.Sprintf("type %s instead of %s", h.Type, w.Type)
	case text(w.Source) != text(h.Source):
		return fmt.Sprintf("input %s instead of %s", text(h.Source), text(w.Source))
	case text(w.Exchange) != text(h.Exchange):
		return fmt.Sprintf("shuffle %s instead of %s", text(h.Exchange), text(w.Exchange))
	case text(w.Calls) != text(h.Calls):
		return fmt.Sprintf("calls %s instead of %s", text(h.Calls), text(w.Calls))
	case text(w.Connector) != text(h.Connector):
		return fmt.Sprintf("connector %s instead of %s", text(h.Connector), text(w.Connector))
	case text(w.Checkpoint) != text(h.Checkpoint):
		return fmt.Sprintf("checkpoint %s instead of %s", text(h.Checkpoint), text(w.Checkpoint))
	case text(w.Loop) != text(h.Loop):
		return fmt.Sprintf("loop %s instead of %s", text(h.Loop), text(w.Loop))
	case text(w.Sink) != text(h.Sink):
		return fmt.Sprintf("output %s instead of %s", text(h.Sink), text(w.Sink))
	}
	return ""
}

// text renders a description for comparing and for showing.
func text(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // impossible: a graph is made of strings, integers and slices of these
	}
	return string(b)
}
