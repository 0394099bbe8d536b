package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// A lookup or a key filter needs a stage that writes nothing but the large input of its join. A dataset that is used twice has no such
// stage, unless its root is read again. The planner does so if that runs no function twice, and costs less than the shuffle that it may spare.

// repeatForJoin gives the large input of a join its own scans, if the other one promises a lookup or a filter that drops much.
func (vb *variantBuilder) repeatForJoin(join *plan.Node, small int) {
	if !slices.Contains(join.Filtered, 1-small) && !slices.Contains(join.Lookup, small) || vb.sizes == nil {
		return
	}
	side, large := join.Inputs[small], join.Inputs[1-small]
	isTiny := slices.Contains(join.Lookup, small) && vb.upstream[side] <= vb.rules.Lookup.Bytes
	if isTiny || vb.sizes[side].kept <= vb.sizes[large].kept/2 {
		vb.repeatScans(large)
	}
}

// repeatScans moves an exchange out of the stages that also write others, as far as their roots may be read again. The new stage is no
// later pass: that would not count the records of nodes that both stages reach, although these are different ones.
func (vb *variantBuilder) repeatScans(exchange int) {
	for _, p := range vb.writers(exchange) {
		if vb.scaler.mayRepeat(p.stage.Root) {
			vb.detach(p, exchange)
		}
	}
}

// mayRepeat reports whether a node is a scan that yields the same records when it is repeated. Before a checkpoint no
// stage is added, because the stages are part of its layout. A record that a scan rejects would be quarantined twice.
func (sc *scaler) mayRepeat(node int) bool {
	if sc.Quarantines || !sc.refines(node) || sc.beforeCheckpoint[node] {
		return false
	}
	return isVersionedScan(&sc.Graph.Nodes[node], &sc.Facts)
}

// isVersionedScan reports whether a node reads files that can't change unnoticed, and runs none of the job's code.
func isVersionedScan(n *plan.Node, facts *plan.Facts) bool {
	return n.Role == plan.RolePlainScan && readsVersions(n, facts)
}

// readsVersions reports whether a node reads files that can't change unnoticed.
func readsVersions(n *plan.Node, facts *plan.Facts) bool {
	if n.Kind != plan.Source || len(n.Source.Patterns) == 0 || n.ReadsStdin() {
		return false
	}
	return all(facts.Splits[n.ID], func(s plan.Split) bool { return all(s.Files, plan.FileRange.HasVersion) })
}

// detach moves one output of a stage to a new stage that reads the same root, unless it is the only one or a function would run twice.
func (vb *variantBuilder) detach(p *linkedStage, output int) {
	others := slices.DeleteFunc(slices.Clone(p.stage.Outputs), func(out int) bool { return out == output })
	own, rest := p.stage.Without(vb.graph, others), p.stage.Without(vb.graph, []int{output})
	sharesOnlyRoot := len(own.Nodes)+len(rest.Nodes) == len(p.stage.Nodes)+1
	if len(others) == 0 || !sharesOnlyRoot || len(vb.stages) >= vb.rules.MaxStages {
		return
	}
	detached := &linkedStage{stage: *own, reads: own.Reads(vb.graph), parents: slices.Clone(p.parents)}
	sides := p.stage.Sides
	writesSide := func(parent *linkedStage) bool {
		return slices.ContainsFunc(parent.stage.Outputs, func(x int) bool { return slices.Contains(sides, x) })
	}
	p.stage, p.reads = *rest, rest.Reads(vb.graph)
	p.dropUnneededParents(writesSide)
	detached.dropUnneededParents(writesSide)
	vb.examined += len(vb.stages)
	for _, reader := range vb.stages {
		if slices.Contains(reader.reads, output) {
			reader.parents = append(reader.parents, detached)
			reader.dropUnneededParents(func(parent *linkedStage) bool { return parent == p })
		}
	}
	vb.stages = append(vb.stages, detached)
}

// dropUnneededParents removes those among some parents that write nothing that the stage needs. Otherwise a lookup that makes such a
// parent wait for this stage would close a cycle.
func (p *linkedStage) dropUnneededParents(among func(*linkedStage) bool) {
	p.parents = slices.DeleteFunc(p.parents, func(parent *linkedStage) bool {
		return among(parent) && !slices.ContainsFunc(parent.stage.Outputs, p.needs)
	})
}

// needs reports whether a stage reads an exchange, or depends on its size.
func (p *linkedStage) needs(exchange int) bool {
	isCondition := func(c plan.Condition) bool { return c.Exchange == exchange }
	return slices.Contains(p.reads, exchange) || slices.Contains(p.stage.Sides, exchange) || slices.ContainsFunc(p.stage.If, isCondition)
}
