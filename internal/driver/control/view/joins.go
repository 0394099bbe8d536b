package view

import (
	"slices"
	"strings"

	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
	"fletch/report"
)

// describeJoins describes the joins of a job, except those for which no task has reported a count.
func describeJoins(declared *plan.Graph, stages []plan.Stage, counts tally.Counts) (joins []report.Join) {
	if len(counts) == 0 {
		return nil
	}
	rows := newJoinCounts(plan.Reordered(declared, stages), counts)
	var chain plan.Chain
	for _, n := range slices.Backward(declared.Nodes) { // only the last join of a chain knows the others
		switch {
		case n.MultiJoin != nil:
			chain = plan.NewChain(n.ID, n.MultiJoin.Len())
		case n.Kind == plan.Join && !chain.Has(n.ID):
			chain = plan.Chain{First: n.ID, Last: n.ID}
		default:
			continue
		}
		if rows.hasAny(chain) {
			joins = append(joins, rows.describe(chain, n.MultiJoin != nil))
		}
	}
	slices.Reverse(joins)
	return joins
}

// joinCounts are the counts of a job's joins, with the graph as it runs.
type joinCounts struct {
	graph  *plan.Graph
	counts tally.Counts
	byNode map[int][]tally.Key // ordered by kind, then by Key.By
}

func newJoinCounts(g *plan.Graph, counts tally.Counts) *joinCounts {
	c := &joinCounts{graph: g, counts: counts, byNode: map[int][]tally.Key{}}
	for _, id := range counts.Keys() {
		if id.Kind == tally.JoinResults || id.Kind == tally.JoinInput || id.Kind == tally.JoinDropped {
			c.byNode[id.Node] = append(c.byNode[id.Node], id)
		}
	}
	return c
}

func (c *joinCounts) hasAny(chain plan.Chain) bool {
	isCounted := func(node int) bool { return len(c.byNode[node]) > 0 }
	for id := chain.First; id <= chain.Last; id++ {
		if n := &c.graph.Nodes[id]; n.Kind == plan.Join && (isCounted(id) || slices.ContainsFunc(n.Inputs, isCounted)) {
			return true
		}
	}
	return false
}

// of never returns a negative count, which a job could fake with a counter of its own, and for which clients would refuse the whole report.
func (c *joinCounts) of(id tally.Key) int64 { return max(c.counts[id], 0) }

func (c *joinCounts) describe(chain plan.Chain, multiWay bool) report.Join {
	last, names := &c.graph.Nodes[chain.Last], c.exchangeNames(chain, multiWay)
	out := report.Join{Node: last.ID, Operator: last.Name(), Site: last.Site, MultiWay: multiWay}
	out.Inputs, _ = c.inputs(chain, last, names)
	out.Rows = c.of(tally.Key{Kind: tally.JoinResults, Node: last.ID})
	return out
}

// inputs returns those of a join of a chain, and which of them has the join's results as its JoinedRows.
func (c *joinCounts) inputs(chain plan.Chain, join *plan.Node, names map[int]string) (inputs []report.JoinInput, added int) {
	inputs = c.operand(chain, join.Inputs[0], names)
	right := c.operand(chain, join.Inputs[1], names)
	right[0].JoinedRows = c.of(tally.Key{Kind: tally.JoinResults, Node: join.ID})
	for i := range right[1:] {
		right[1+i].Depth++
	}
	return append(inputs, right...), len(inputs)
}

// operand returns the inputs whose records reach an exchange of a chain.
func (c *joinCounts) operand(chain plan.Chain, exchange int, names map[int]string) []report.JoinInput {
	from := c.graph.Nodes[exchange].Inputs[0]
	if !chain.Has(from) {
		rows := c.of(tally.Key{Kind: tally.JoinInput, Node: exchange})
		return []report.JoinInput{{Name: names[exchange], Rows: rows, Filters: c.filters(exchange, names, false)}}
	}
	inputs, added := c.inputs(chain, &c.graph.Nodes[from], names)
	inputs[added].Filters = append(inputs[added].Filters, c.filters(exchange, names, true)...)
	return inputs
}

// filters returns the key filters before an exchange.
func (c *joinCounts) filters(exchange int, names map[int]string, afterJoin bool) (out []report.JoinFilter) {
	for _, id := range c.byNode[exchange] {
		if name, ok := names[id.By]; ok && id.Kind == tally.JoinDropped {
			out = append(out, report.JoinFilter{KeysOf: name, Dropped: c.of(id), AfterJoin: afterJoin})
		}
	}
	return out
}

// exchangeNames names all exchanges of a chain, including those between its joins.
func (c *joinCounts) exchangeNames(chain plan.Chain, multiWay bool) map[int]string {
	if !multiWay {
		left, right := c.graph.Nodes[chain.Last].Inputs[0], c.graph.Nodes[chain.Last].Inputs[1]
		return map[int]string{left: "left: " + origin(c.graph, left), right: "right: " + origin(c.graph, right)}
	}
	names := map[int]string{}
	for id := chain.First; id < chain.Last; id++ {
		names[id] = strings.Join(chain.Names(c.graph, id), " + ")
	}
	return names
}

// origin names where the records of an exchange come from: an input of the job, or else the last operator that has regrouped or combined them.
func origin(g *plan.Graph, exchange int) string {
	n := &g.Nodes[g.Nodes[exchange].Inputs[0]]
	for n.Kind == plan.Narrow && len(n.Inputs) == 1 {
		n = &g.Nodes[n.Inputs[0]]
	}
	switch {
	case n.Connector != nil:
		return n.Connector.Name
	case n.Source != nil && len(n.Source.Patterns) > 0:
		return n.Source.Name()
	}
	return n.String()
}
