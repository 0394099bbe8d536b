package planner

import (
	"slices"

	"fletch/internal/plan"
)

// addChain adds the transfers, lookups and key filters of a MultiJoin.
func (vb *variantBuilder) addChain(o *joinOrder) {
	for input, sources := range o.sources {
		if len(sources) > 0 || input == o.order[0] || o.late.Has(input) {
			vb.repeatScans(o.exchange(input))
		}
	}
	var filtering plan.InputSet // the inputs whose keys have reached another one
	for _, input := range o.order {
		for _, source := range o.sources[input] {
			isFirstJoin := input == o.order[0] && source == o.order[1] // its lookup or its own filter does the same
			if !isFirstJoin && vb.transfer(o.exchange(source), o.exchange(input)) {
				filtering = filtering.With(source)
			}
		}
	}
	for step, id := range o.chain.Joins {
		join, input, small := &vb.graph.Nodes[id], o.order[step+1], 1
		if vb.exhausted() || vb.addLoopLookup(join) {
			continue
		}
		if o.late.Has(input) {
			small = 0
		}
		vb.addLookup(join, small)
		if step == 0 || !filtering.Has(input) || o.closing.Has(input) {
			vb.filter(join, small)
		}
	}
}

// transfer makes the stages that write one exchange wait for another, and filter by its keys. It reports whether all of them do. A stage
// can't if the other exchange is computed from what it writes, as when both have the results of one function.
func (vb *variantBuilder) transfer(from, to int) (complete bool) {
	sources := vb.writers(from)
	if vb.exhausted() || vb.mostBlocks(sources, from) > vb.mostFilterBlocks(to) {
		return false
	}
	upstream := vb.ancestors(sources)
	complete = true
	for _, p := range vb.writers(to) {
		if upstream[p] {
			complete = false
			continue
		}
		p.stage.Transfers = append(slices.Clip(p.stage.Transfers), plan.Transfer{From: from, To: to})
		p.stage.Sides, p.reads = union(p.stage.Sides, []int{from}), union(p.reads, []int{from})
		p.parents = append(p.parents, sources...)
		vb.fused += len(sources)
	}
	return complete
}

// ancestors returns some stages and all that they wait for.
func (vb *variantBuilder) ancestors(stages []*linkedStage) map[*linkedStage]bool {
	found := map[*linkedStage]bool{}
	for todo := slices.Clone(stages); len(todo) > 0; vb.examined++ {
		p := todo[len(todo)-1]
		if todo = todo[:len(todo)-1]; !found[p] {
			found[p], todo = true, append(todo, p.parents...)
		}
	}
	return found
}

// markJoins sets Stage.JoinOrder and Stage.PausesFilters.
func (sc *scaler) markJoins(stages []plan.Stage) {
	isHidden := func(f plan.Transfer) bool { return sc.refines(f.To) && !sc.shown[f.To] }
	for i := range stages {
		s := &stages[i]
		for _, o := range sc.joinOrders {
			if s.Root == o.chain.Last() {
				s.JoinOrder = o.order
			}
		}
		filters := s.KeyFilters()
		s.PausesFilters = sc.Graph.PlanVersion >= joinsVersion && len(filters) > 0 && all(filters, isHidden)
	}
}
