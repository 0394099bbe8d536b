package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// wideLookups is by how much the inputs of a MultiJoin may exceed the usual limit of a lookup, if they are much smaller than the input that
// streams past them. That input would otherwise be shuffled for each of them, with ever wider records.
const wideLookups = 4

// addChain adds the transfers, lookups and key filters of a MultiJoin. It goes in the order of the reads: a stage must know all that write
// its sources, and have its transfers before lookups copy it.
func (vb *variantBuilder) addChain(o *joinOrder) {
	for _, r := range o.reads {
		if r.sources != nil || r.joins != nil || r.late {
			vb.repeatScans(o.chain.Exchange(o.tree, r.input))
		}
	}
	var transferred plan.InputSet // the inputs whose keys have reached another one
	for _, r := range o.reads {
		transferred |= vb.addTransfers(o, r)
		for i, j := range r.joins {
			// A transfer has done what the join's own filter would, unless the join compares more keys.
			needsFilter := i == 0 || j.closes || !transferred.Has(j.right.input)
			vb.addChainLookup(&vb.graph.Nodes[o.chain.Join(j.number)], r, j.right, needsFilter)
		}
	}
}

// addChainLookup adds the lookup variant of a join through which one input streams, and perhaps a key filter.
func (vb *variantBuilder) addChainLookup(join *plan.Node, left, right *inputRead, needsFilter bool) {
	if vb.exhausted() || vb.addLoopLookup(join) {
		return
	}
	small := 1
	if right.late {
		small = 0
		vb.addLookup(join, small, usualLimit)
	} else {
		usual := vb.rules.Lookup.Bytes
		vb.addLookup(join, small, min(max(left.size.kept/2, usual), wideLookups*usual))
	}
	if needsFilter {
		vb.filter(join, small, vb.sourceBytes(join.Inputs[1-small]))
	}
}

// sourceBytes returns the size up to which the keys of an exchange filter one of a MultiJoin. It should have clearly fewer rows than that
// one, whose rows take about four times the bytes of their compressed files.
func (vb *variantBuilder) sourceBytes(filtered int) int64 {
	return min(max(plan.MulCapped(vb.upstream[filtered], 2), vb.rules.Lookup.Bytes), vb.rules.Filter.Bytes)
}

// addTransfers filters an input by its sources, and returns those that it could use.
func (vb *variantBuilder) addTransfers(o *joinOrder, r *inputRead) (added plan.InputSet) {
	to, complete := o.chain.Exchange(o.tree, r.input), true
	add := func(source *inputRead) {
		from := o.chain.Exchange(o.tree, source.result)
		switch isFirstJoin := r.joins != nil && r.joins[0].right == source; {
		case isFirstJoin && all(vb.writers(to), (*linkedStage).alone): // its lookup or its own filter does the same
		case vb.transfer(from, to):
			added = added.With(source.input)
		default:
			complete = false
		}
	}
	for _, source := range r.sources {
		add(source)
	}
	if !complete {
		for _, source := range r.covered {
			add(source)
		}
	}
	return added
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
		if upstream[p] || len(p.stage.Transfers) == plan.MaxTransfers {
			complete = false
			continue
		}
		p.stage.Transfers = append(slices.Clip(p.stage.Transfers), plan.Transfer{From: from, To: to})
		p.stage.TransferBytes = max(p.stage.TransferBytes, vb.sourceBytes(to))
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

// markJoins sets Stage.JoinTree and Stage.PausesFilters.
func (sc *scaler) markJoins(stages []plan.Stage) {
	isHidden := func(f plan.Transfer) bool { return sc.refines(f.To) && !sc.shown[f.To] }
	for i := range stages {
		s := &stages[i]
		for _, o := range sc.joinOrders {
			if s.Root == o.chain.Last {
				s.JoinTree = o.tree
			}
		}
		filters := s.KeyFilters()
		s.PausesFilters = len(filters) > 0 && all(filters, isHidden)
	}
}
