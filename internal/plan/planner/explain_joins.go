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
		var names []string
		for _, x := range chain.Exchanges {
			names = append(names, e.inputName(chain, x))
		}
		fmt.Fprintf(&b, "\n%s (%s) joins in this order: %s\n", join.Op, place(join), strings.Join(names, ", "))
		for _, f := range e.filtersWithin(chain) {
			fmt.Fprintf(&b, "  the keys of %s filter %s%s\n", e.inputName(chain, f.From), e.inputName(chain, f.To), e.dropped(f))
		}
	}
	return b.String()
}

// inputName returns the name of the input that feeds an exchange of a chain.
func (e *explainer) inputName(chain plan.Chain, exchange int) string {
	if !slices.Contains(chain.Exchanges, exchange) {
		return "the result so far"
	}
	_, name, _ := strings.Cut(e.graph.Nodes[exchange].Op, ".")
	return name
}

// filtersWithin returns the key filters between the exchanges of a chain, in the order of their stages.
func (e *explainer) filtersWithin(chain plan.Chain) (filters []plan.Transfer) {
	for i := range e.stages {
		for _, f := range e.stages[i].KeyFilters() {
			if chain.Exchanges[0] <= f.To && f.To < chain.Last() && !slices.Contains(filters, f) {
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
