package view

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"fletch/internal/diag/joinrows"
	"fletch/internal/plan"
	"fletch/master/state"
	"fletch/report"
)

// Joins describes the joins of a job, from the sums of its counters. It leaves out those for which no task has reported a count.
func Joins(j *state.Job, counters map[string]int64) []report.Join {
	return describeJoins(j.Graph, j.Executed(), counters)
}

func describeJoins(declared *plan.Graph, stages []plan.Stage, counters map[string]int64) (joins []report.Join) {
	counts, _ := joinrows.Split(counters)
	if len(counts) == 0 {
		return nil
	}
	rows := newJoinCounts(plan.Reordered(declared, stages), counts)
	for id := len(declared.Nodes) - 1; id >= 0; id-- { // backwards, because only the last join of a chain knows the others
		n := &declared.Nodes[id]
		if n.Kind != plan.Join {
			continue
		}
		chain, multiWay := chainOf(declared, n)
		if rows.hasAny(chain) {
			joins = append(joins, rows.describe(chain, multiWay))
		}
		id = chain.Joins[0]
	}
	slices.Reverse(joins)
	return joins
}

// chainOf returns the chain that ends at a join. That of an ordinary join has only the join itself.
func chainOf(g *plan.Graph, join *plan.Node) (chain plan.Chain, multiWay bool) {
	if join.MultiJoin != nil {
		return plan.NewChain(join.ID, join.MultiJoin.Len()), true
	}
	return plan.Chain{Joins: []int{join.ID}, Exchanges: join.Inputs}, false
}

// joinCounts are the counts of a job's joins, with the graph as it runs.
type joinCounts struct {
	graph  *plan.Graph
	counts map[joinrows.ID]int64
	byNode map[int][]joinrows.ID // ordered by ID.By
}

func newJoinCounts(g *plan.Graph, counts map[joinrows.ID]int64) *joinCounts {
	c := &joinCounts{graph: g, counts: counts, byNode: map[int][]joinrows.ID{}}
	for _, id := range slices.SortedFunc(maps.Keys(counts), func(a, b joinrows.ID) int { return cmp.Compare(a.By, b.By) }) {
		c.byNode[id.Node] = append(c.byNode[id.Node], id)
	}
	return c
}

func (c *joinCounts) hasAny(chain plan.Chain) bool {
	return slices.ContainsFunc(slices.Concat(chain.Joins, chain.Exchanges), func(node int) bool { return len(c.byNode[node]) > 0 })
}

// of never returns a negative count, which a job could fake with a counter of its own, and for which clients would refuse the whole report.
func (c *joinCounts) of(id joinrows.ID) int64 { return max(c.counts[id], 0) }

func (c *joinCounts) describe(chain plan.Chain, multiWay bool) report.Join {
	last := &c.graph.Nodes[chain.Joins[len(chain.Joins)-1]]
	out := report.Join{Node: last.ID, Operator: last.Op, Site: last.Site, MultiWay: multiWay}
	names := c.exchangeNames(chain, multiWay)
	for i, x := range chain.Exchanges {
		in := report.JoinInput{Name: names[x], Rows: c.of(joinrows.ID{Kind: joinrows.Input, Node: x}), Filters: c.filters(x, names, false)}
		if i > 0 {
			in.JoinedRows = c.of(joinrows.ID{Kind: joinrows.Results, Node: chain.Joins[i-1]})
		}
		if i > 0 && i < len(chain.Joins) {
			in.Filters = append(in.Filters, c.filters(c.leftOf(chain.Joins[i]), names, true)...)
		}
		out.Inputs, out.Rows = append(out.Inputs, in), in.JoinedRows
	}
	return out
}

func (c *joinCounts) leftOf(join int) (exchange int) { return c.graph.Nodes[join].Inputs[0] }

// filters returns the key filters before an exchange.
func (c *joinCounts) filters(exchange int, names map[int]string, afterJoin bool) (out []report.JoinFilter) {
	for _, id := range c.byNode[exchange] {
		if name, ok := names[id.By]; ok && id.Kind == joinrows.Dropped {
			out = append(out, report.JoinFilter{KeysOf: name, Dropped: c.of(id), AfterJoin: afterJoin})
		}
	}
	return out
}

// exchangeNames names all exchanges of a chain, including those between its joins.
func (c *joinCounts) exchangeNames(chain plan.Chain, multiWay bool) map[int]string {
	if !multiWay {
		left, right := chain.Exchanges[0], chain.Exchanges[1]
		return map[int]string{left: "left: " + origin(c.graph, left), right: "right: " + origin(c.graph, right)}
	}
	names, prefix := map[int]string{}, c.graph.Nodes[chain.Joins[0]].Op+"."
	var fields []string
	for i, x := range chain.Exchanges {
		names[x] = strings.TrimPrefix(c.graph.Nodes[x].Op, prefix)
		if fields = append(fields, names[x]); i > 0 && i < len(chain.Joins) {
			names[c.leftOf(chain.Joins[i])] = strings.Join(fields, " + ")
		}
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
	case n.Site == "":
		return n.Op
	}
	return n.Op + " (" + n.Site + ")"
}
