package planner

import (
	"cmp"
	"slices"

	"fletch/internal/base/plan"
)

// A join has two variants. In the shuffle variant, both inputs are shuffled, and each task joins some partitions of the two. In the lookup
// variant, one input turns out to be small. Then the large one is not shuffled: each task that would write it reads the whole small input
// instead, and goes on with the join and the operators downstream of it. The plan therefore has two sets of stages with the same outputs,
// and the job runs one of them. Which input may be looked up is decided at submission: the one that is estimated to be smaller. It is
// written first. If the large input is shuffled after all, the keys of the small one may filter it: see KeyFilter.
//
// The choice shows in the output if a sink takes the result: the shuffle variant writes a part for each partition, and the lookup variant
// one for each task that reads the large input. So the choice must be the same in every run. It depends on the rows of the small input, and
// in a join that Scale does not refine also on the number of blocks that it consists of: see sameBlocks.

// usualLimit stands for the size up to which the rules let an input be looked up, or filter another one.
const usualLimit = 0

// addVariants adds the lookup variant and key filters to the joins that can have them. It goes in the order of the nodes, so the result of one join
// can be looked up by the next.
func (r *Rules) addVariants(g *plan.Graph, stages []plan.Stage, sc *scaler) []plan.Stage {
	f, facts := r.newVariantBuilder(g, stages, sc), &sc.Facts
	f.noLookupToSinks = facts.Partitions > 0
	if g.Filters() {
		f.sizes = r.estimates(g, facts)
	}
	f.addLookups()
	f.seal()
	return f.order()
}

// linkedStage is a stage with its parents.
type linkedStage struct {
	stage   plan.Stage
	reads   []int // exchanges
	parents []*linkedStage
	ordered bool
}

// alone reports whether the stage has one output, and writes all of its records.
func (p *linkedStage) alone() bool { return len(p.stage.Outputs) == 1 && !p.stage.Sampled }

type variantBuilder struct {
	rules    *Rules
	graph    *plan.Graph
	scaler   *scaler
	lookups  int
	fused    int // nodes of all stages together; beyond Rules.MaxFused no more variants are added
	examined int // nodes and their inputs, and stages, that were examined; beyond Rules.MaxExamined no more variants are added
	stages   []*linkedStage

	upstream        []int64    // by exchange
	sizes           []estimate // by node; nil if no join has Node.Filtered
	heads           []int      // by node: see plan.LoopHeads
	noLookupToSinks bool       // a join whose result a sink takes gets no lookup variant
}

func (r *Rules) newVariantBuilder(g *plan.Graph, stages []plan.Stage, sc *scaler) *variantBuilder {
	vb := &variantBuilder{rules: r, graph: g, scaler: sc, upstream: sc.upstream, heads: plan.LoopHeads(g)}
	for i := range stages {
		vb.stages = append(vb.stages, &linkedStage{stage: stages[i], reads: stages[i].Reads(g)})
		vb.fused += len(stages[i].Nodes)
	}
	for i := range vb.stages {
		for _, parent := range stages[i].Parents {
			vb.stages[i].parents = append(vb.stages[i].parents, vb.stages[parent])
		}
	}
	return vb
}

func (vb *variantBuilder) addLookups() {
	chains := vb.scaler.joinOrders // in the order of their nodes
	for i := 0; i < len(vb.graph.Nodes) && !vb.exhausted(); i++ {
		if len(chains) > 0 && i == chains[0].chain.First {
			vb.addChain(chains[0])
			i, chains = chains[0].chain.Last, chains[1:]
			continue
		}
		n := &vb.graph.Nodes[i]
		if n.Kind != plan.Join || vb.addLoopLookup(n) {
			continue
		}
		small := 1
		if vb.upstream[n.Inputs[0]] < vb.upstream[n.Inputs[1]] {
			small = 0
		}
		if !vb.reverse(n, small) {
			vb.repeatForJoin(n, small)
			vb.addLookup(n, small, usualLimit)
			vb.filter(n, small, usualLimit)
		}
	}
}

// exhausted reports whether the plan is so large that it gets no more variants and filters.
func (vb *variantBuilder) exhausted() bool {
	return vb.lookups == vb.rules.MaxLookups || vb.fused > vb.rules.MaxFused || vb.examined > vb.rules.MaxExamined
}

// reverse plans a join so that the input with more source bytes is written first, and reports whether it did. That input must be estimated
// to be the smaller one, and the plan must gain from it. Usual is the other input, 0 or 1.
func (vb *variantBuilder) reverse(join *plan.Node, usual int) bool {
	// An input with tiny sources is almost sure to be looked up.
	if len(join.Filtered) == 0 || slices.Contains(join.Lookup, usual) && vb.upstream[join.Inputs[usual]] <= vb.rules.Lookup.Bytes {
		return false
	}
	small := 1 - usual
	size, other := vb.sizes[join.Inputs[small]].kept, vb.sizes[join.Inputs[usual]].kept
	if size >= other {
		return false
	}
	if vb.repeatForJoin(join, small); vb.addLookup(join, small, usualLimit) {
		vb.filter(join, small, usualLimit)
		return true
	}
	// A filter alone saves less than the lookup that it may displace, so it needs a clear difference.
	return size < other/2 && vb.filter(join, small, usualLimit)
}

// addLookup adds the variant of a join that looks up an input, 0 or 1, if that has at most so many bytes. It returns false if the join or
// the stages around it rule that out.
func (vb *variantBuilder) addLookup(join *plan.Node, input int, bytes int64) bool {
	if !slices.Contains(join.Lookup, input) {
		return false
	}
	small, large := join.Inputs[input], join.Inputs[1-input]
	after := vb.rootedAt(join.ID)
	before, smallWriters := vb.writers(large), vb.writers(small)
	if !vb.canLookUp(before, after) || vb.repeatsInvariant(join, before) || !vb.partsMayDiffer(join, after, smallWriters) || vb.shortcut(before, after) {
		return false
	}
	if vb.scaler.refines(join.ID) && vb.mostBlocks(smallWriters, small) > vb.rules.Scale.MaxBlocks {
		return false
	}
	vb.lookups++
	isLarge := plan.Condition{Exchange: small, Bytes: bytes}
	lookup := make([][]*linkedStage, len(after)) // by stage of after: those with the same outputs
	for i, a := range after {
		for _, b := range before {
			lookup[i] = append(lookup[i], vb.through(b, a, large, isLarge, smallWriters))
		}
	}
	for _, p := range before {
		p.stage.If = append(slices.Clip(p.stage.If), isLarge)
		p.parents = append(p.parents, smallWriters...)
	}
	for _, p := range after {
		p.stage.If = append(slices.Clip(p.stage.If), isLarge)
	}
	vb.stages = append(vb.stages, slices.Concat(lookup...)...)
	vb.await(after, lookup)
	return true
}

// canLookUp reports whether a join may have a lookup variant. It may not if the stages that write the large exchange have other outputs too, as
// those would be computed twice.
func (vb *variantBuilder) canLookUp(before, after []*linkedStage) bool {
	room := len(before)*len(after) <= vb.rules.MaxLookupStages && len(vb.stages)+vb.rules.MaxLookupStages <= vb.rules.MaxStages
	return room && len(after) > 0 && all(before, (*linkedStage).alone)
}

// partsMayDiffer reports whether no sink takes the result of a join, or whether the number of parts was not set explicitly and the variant is
// the same in every run. An exchange that forwards its input counts as a sink, because the variant shows in its partitions.
func (vb *variantBuilder) partsMayDiffer(join *plan.Node, after, smallWriters []*linkedStage) bool {
	isShuffled := func(out int) bool {
		return vb.graph.Nodes[out].Kind == plan.Exchange && !vb.graph.Nodes[out].Forwards() && !vb.scaler.keeps(out)
	}
	isAsked := func(in int) bool { return vb.graph.Nodes[in].Exchange.Partitions > 0 }
	return !vb.noLookupToSinks && !slices.ContainsFunc(join.Inputs, isAsked) && (vb.scaler.refines(join.ID) || vb.sameBlocks(smallWriters)) ||
		all(after, func(p *linkedStage) bool { return all(p.stage.Outputs, isShuffled) })
}

// sameBlocks reports whether the number of blocks that stages write leads to the same choice in every run. For sources, it follows from
// their splits. Other stages group partitions by their size, and a combiner writes more if it has little memory. So these stages must have
// too few partitions to affect the choice.
func (vb *variantBuilder) sameBlocks(writers []*linkedStage) bool {
	blocks, sources := 0, 0
	for _, w := range writers {
		if vb.graph.Nodes[w.stage.Root].Kind == plan.Source {
			sources++
			continue
		}
		for _, partitions := range w.stage.OutputPartitions {
			blocks += w.stage.Partitions * partitions
		}
	}
	return sources == len(writers) || sources == 0 && blocks <= vb.rules.Lookup.Blocks
}

// shortcut reports whether records also go from a stage before the join to one after it without passing the join. Other stages write these
// records. They must not come twice when the lookup variant makes the two stages one. If there is too much to examine, the answer is yes.
func (vb *variantBuilder) shortcut(before, after []*linkedStage) bool {
	for _, b := range before {
		within := make([]bool, len(vb.graph.Nodes))
		for _, id := range b.stage.Nodes {
			within[id] = true
		}
		vb.examined += len(b.stage.Nodes)
		for _, a := range after {
			if vb.enters(a.stage.Nodes[1:], within) {
				return true
			}
		}
	}
	return false
}

// enters reports whether one of the nodes has an input that is within the given set.
func (vb *variantBuilder) enters(nodes []int, within []bool) bool {
	isWithin := func(in int) bool { return within[in] }
	for _, id := range nodes {
		inputs := vb.graph.Nodes[id].Inputs
		vb.examined += 1 + len(inputs)
		if vb.examined > vb.rules.MaxExamined || slices.ContainsFunc(inputs, isWithin) {
			return true
		}
	}
	return false
}

// await makes the stages that read the result of a join wait for both variants. One of the two is skipped.
func (vb *variantBuilder) await(after []*linkedStage, lookup [][]*linkedStage) {
	vb.examined += len(vb.stages)
	for _, p := range vb.stages {
		for i, a := range after {
			if slices.ContainsFunc(a.stage.Outputs, func(out int) bool { return slices.Contains(p.reads, out) }) {
				p.parents = append(p.parents, lookup[i]...)
			}
		}
	}
}

// rootedAt returns the stages with a root.
func (vb *variantBuilder) rootedAt(root int) (rooted []*linkedStage) {
	vb.examined += len(vb.stages)
	for _, p := range vb.stages {
		if p.stage.Root == root {
			rooted = append(rooted, p)
		}
	}
	return rooted
}

// writers returns the stages that write an exchange.
func (vb *variantBuilder) writers(exchange int) (writers []*linkedStage) {
	vb.examined += len(vb.stages)
	for _, p := range vb.stages {
		if slices.Contains(p.stage.Outputs, exchange) {
			writers = append(writers, p)
		}
	}
	return writers
}

func all[T any](list []T, ok func(T) bool) bool {
	return !slices.ContainsFunc(list, func(v T) bool { return !ok(v) })
}

// through returns the stage that reads what before reads, joins it with the small exchange, and writes what after writes.
func (vb *variantBuilder) through(before, after *linkedStage, large int, isLarge plan.Condition, smallWriters []*linkedStage) *linkedStage {
	b, a, small := &before.stage, &after.stage, isLarge.Exchange
	s := plan.Stage{
		Root: b.Root, Pass: b.Pass + a.Pass, Sampled: a.Sampled, Nodes: slices.Concat(b.Nodes, a.Nodes), Outputs: a.Outputs,
		Sides: plan.SortedSet(b.Sides, a.Sides, []int{small}), Partitions: b.Partitions, OutputPartitions: a.OutputPartitions,
		If:        slices.Concat(b.If, a.If, []plan.Condition{{Exchange: small, Small: true, Bytes: isLarge.Bytes}}),
		Transfers: slices.Concat(b.Transfers, a.Transfers), TransferBytes: max(b.TransferBytes, a.TransferBytes),
	}
	vb.fused += len(s.Nodes)
	p := &linkedStage{stage: s, reads: s.Reads(vb.graph), parents: slices.Concat(before.parents, smallWriters)}
	for _, parent := range after.parents {
		if !slices.Contains(parent.stage.Outputs, large) {
			p.parents = append(p.parents, parent)
		}
	}
	return p
}

// order numbers the stages so that parents come before the stages that wait for them. Otherwise they are in the order that Stages gives
// them.
func (vb *variantBuilder) order() []plan.Stage {
	slices.SortStableFunc(vb.stages, func(a, b *linkedStage) int {
		return cmp.Or(cmp.Compare(a.stage.Root, b.stage.Root), cmp.Compare(a.stage.Pass, b.stage.Pass), trueFirst(a.stage.Sampled, b.stage.Sampled))
	})
	stages := make([]plan.Stage, 0, len(vb.stages))
	var add func(p *linkedStage)
	add = func(p *linkedStage) {
		if p.ordered {
			return
		}
		p.ordered = true
		for _, parent := range p.parents {
			add(parent)
		}
		p.stage.ID, p.stage.Parents = len(stages), nil
		for _, parent := range p.parents {
			p.stage.Parents = append(p.stage.Parents, parent.stage.ID)
		}
		p.stage.Parents = plan.SortedSet(p.stage.Parents)
		stages = append(stages, p.stage)
	}
	for _, p := range vb.stages {
		add(p)
	}
	return stages
}
