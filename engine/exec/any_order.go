package exec

import (
	"slices"

	"fletch/internal/base/plan"
)

// OnlyJoinsSeeOrder reports whether the order in which records leave the stage's root reaches no operator but joins,
// which promise no order. The root may then choose any order that is the same in every run.
func (t *Task) OnlyJoinsSeeOrder() bool {
	if t.stage == nil || t.program.PinsPlacement() {
		return false
	}
	return t.program.endsInJoins(t.stage.Root)
}

// endsInJoins reports whether all paths from a node keep the order of records, up to a join or to an exchange whose
// result is the same for any order. It looks at the whole graph, so all passes over a root agree.
func (p Program) endsInJoins(node int) bool {
	ordered := map[int]bool{node: true} // the nodes whose records are in that order
	for _, op := range p[node+1:] {
		switch {
		case !slices.ContainsFunc(op.Inputs, func(in int) bool { return ordered[in] }):
		case op.Kind == plan.Narrow && op.Order == plan.KeepsOrder:
			ordered[op.ID] = true
		case op.Kind == plan.Exchange && (op.Order == plan.MakesOrder || p.feedsJoin(op.ID)):
		default:
			return false
		}
	}
	return true
}

// feedsJoin reports whether an exchange is the input of a join, and not of a CoGroup.
func (p Program) feedsJoin(exchange int) bool {
	return slices.ContainsFunc(p[exchange:], func(op *Operator) bool {
		return op.Kind == plan.Join && op.Order == plan.LosesOrder && slices.Contains(op.Inputs, exchange)
	})
}
