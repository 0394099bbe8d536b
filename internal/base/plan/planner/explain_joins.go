package planner

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// findChains notes the multi-way joins of the declared graph.
func (e *explainer) findChains(declared *plan.Graph) {
	for last := range declared.Nodes {
		if m := declared.Nodes[last].MultiJoin; m != nil {
			e.chains = append(e.chains, plan.NewChain(last, m.Len()))
		}
	}
}

func (e *explainer) chainOf(node int) (plan.Chain, bool) {
	i := slices.IndexFunc(e.chains, func(c plan.Chain) bool { return c.Has(node) })
	if i < 0 {
		return plan.Chain{}, false
	}
	return e.chains[i], true
}

// name returns the inputs whose records are in an exchange of a chain.
func (e *explainer) name(exchange int) string {
	chain, _ := e.chainOf(exchange)
	return strings.Join(chain.Names(e.graph, exchange), " + ")
}

// hides reports whether a stage is a variant of a multi-way join that is not shown. Their number grows with the square of the inputs. Those
// that are shown have run, or will if each input whose size is not known yet can be looked up.
func (e *explainer) hides(s *plan.Spec) bool {
	if isPlanned(e.facts, s.ID) {
		return false
	}
	return slices.ContainsFunc(s.If, func(c plan.Condition) bool {
		_, inChain := e.chainOf(c.Exchange)
		return inChain && (isComplete(e.facts, s.ID) || c.Small != (plan.Sum(e.facts.Bytes[c.Exchange]) <= s.SmallBytes(c)))
	})
}

// chainConditions says which inputs of multi-way joins have to be small or large for a stage to run.
func (e *explainer) chainConditions(s *plan.Spec) (words []string) {
	names := map[bool][]string{}
	for _, c := range s.If {
		if _, inChain := e.chainOf(c.Exchange); inChain {
			names[c.Small] = append(names[c.Small], e.name(c.Exchange))
		}
	}
	if small := names[true]; small != nil {
		words = append(words, "only if it can look up "+strings.Join(small, " and "))
	}
	if large := names[false]; large != nil {
		words = append(words, "only if it can't look up "+strings.Join(large, " or "))
	}
	return words
}

// explainChains returns a paragraph for each multi-way join, with the order of its inputs and their key filters.
func (e *explainer) explainChains() string {
	var b strings.Builder
	for _, chain := range e.chains {
		if !e.live[chain.Last] {
			continue
		}
		join := &e.graph.Nodes[chain.Last]
		fmt.Fprintf(&b, "\n%s (%s) joins %s\n", join.Op, place(join), e.order(chain, chain.Last))
		for _, f := range e.filtersWithin(chain) {
			fmt.Fprintf(&b, "  the keys of %s filter %s%s\n", e.name(f.From), e.name(f.To), e.dropped(f))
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

// dropped says how many rows a key filter has dropped so far, or why it has no count although its stage is complete.
func (e *explainer) dropped(f plan.Transfer) string {
	if rows, known := e.facts.Dropped[f]; known {
		return " (" + units.Plural(rows, "row") + " dropped)"
	}
	hasSkipped := func(s plan.Spec) bool {
		hasRun := isPlanned(e.facts, s.ID) && isComplete(e.facts, s.ID)
		return hasRun && slices.Contains(s.Transfers, f) && plan.Sum(e.facts.Bytes[f.From]) > s.TransferBytes
	}
	if slices.ContainsFunc(e.stages, hasSkipped) {
		return " (not applied: too many keys)"
	}
	return ""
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
