package planner

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/plan"
	"fletch/internal/text/units"
)

// explainChains returns a paragraph for each MultiJoin of the declared graph, with the order of its inputs and their key filters.
func (e *explainer) explainChains(declared *plan.Graph) string {
	var b strings.Builder
	for last := range declared.Nodes {
		m := declared.Nodes[last].MultiJoin
		if m == nil || !e.live[last] {
			continue
		}
		chain, join := plan.NewChain(last, m.Len()), &e.graph.Nodes[last]
		fmt.Fprintf(&b, "\n%s (%s) joins %s\n", join.Op, place(join), e.order(chain, last))
		name := func(exchange int) string { return strings.Join(chain.Names(e.graph, exchange), " + ") }
		for _, f := range e.filtersWithin(chain) {
			fmt.Fprintf(&b, "  the keys of %s filter %s%s\n", name(f.From), name(f.To), e.dropped(f))
		}
	}
	return b.String()
}

// order lists the inputs that have been joined at a node, from left to right. Those that are joined with each other first are in parentheses.
func (e *explainer) order(chain plan.Chain, node int) string {
	n := &e.graph.Nodes[node]
	switch {
	case !chain.Has(n.Inputs[0]):
		return chain.Names(e.graph, node)[0]
	case n.Kind != plan.Join:
		return e.order(chain, n.Inputs[0])
	case len(chain.Names(e.graph, n.Inputs[1])) > 1:
		return fmt.Sprintf("%s, (%s)", e.order(chain, n.Inputs[0]), e.order(chain, n.Inputs[1]))
	}
	return e.order(chain, n.Inputs[0]) + ", " + e.order(chain, n.Inputs[1])
}

// filtersWithin returns the key filters between the exchanges of a chain, in the order of their stages.
func (e *explainer) filtersWithin(chain plan.Chain) (filters []plan.Transfer) {
	for i := range e.stages {
		for _, f := range e.stages[i].KeyFilters() {
			if chain.Has(f.To) && !slices.Contains(filters, f) {
				filters = append(filters, f)
			}
		}
	}
	return filters
}

// dropped says how many rows a key filter has dropped so far, if that is known.
func (e *explainer) dropped(f plan.Transfer) string {
	rows, known := e.facts.Dropped[f]
	if !known {
		return ""
	}
	return " (" + units.Plural(rows, "row") + " dropped)"
}

// transfersTo says which keys filter the records of an exchange in a stage.
func transfersTo(s *plan.Stage, exchange int) []string {
	var sources []int
	for _, t := range s.Transfers {
		if t.To == exchange {
			sources = append(sources, t.From)
		}
	}
	if sources == nil {
		return nil
	}
	return []string{"filtered by the keys of " + join(sources)}
}
