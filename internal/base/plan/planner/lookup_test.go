package planner

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"fletch/internal/base/plan"
)

// TestEveryWayMovesTheSame runs random plans with numbers in place of datasets. A source is a number, a union the sum, and a join the
// product, as each record of one input meets all of the other. Whichever joins are looked up, each output gets what the graph says. So each
// record comes there once.
func TestEveryWayMovesTheSame(t *testing.T) {
	var seen features
	rapid.Check(t, func(t *rapid.T) {
		g := drawChains(t)
		seen.add(checkMoves(t, &rules, g, drawFacts(t, g)))
	})
	if seen.conditions == 0 || seen.filters == 0 {
		t.Errorf("the plans had only %+v", seen)
	}
}

// TestEveryOrderMovesTheSame is the same for multi-way joins, and for scans that may be repeated.
func TestEveryOrderMovesTheSame(t *testing.T) {
	var seen features
	rapid.Check(t, func(t *rapid.T) {
		g := drawMultiJoins(t)
		if err := g.Validate(); err != nil {
			t.Fatal(err)
		}
		seen.add(checkMoves(t, &scaled, g, drawFacts(t, g)))
	})
	if seen.conditions == 0 || seen.filters == 0 || seen.transfers == 0 || seen.orders == 0 || seen.repeats == 0 {
		t.Errorf("the plans had only %+v", seen)
	}
}

// features counts what random plans have.
type features struct{ conditions, filters, transfers, orders, repeats int }

func (f *features) add(stages []plan.Stage) {
	for _, s := range stages {
		f.conditions, f.transfers = f.conditions+len(s.If), f.transfers+len(s.Transfers)
		isRepeated := func(o plan.Stage) bool {
			return o.ID < s.ID && o.Root == s.Root && o.Pass == s.Pass && o.Sampled == s.Sampled && len(o.If) == 0
		}
		if slices.ContainsFunc(stages, isRepeated) {
			f.repeats++
		}
		if s.Filter != nil {
			f.filters++
		}
		if s.JoinTree != nil && !slices.Equal(s.JoinTree, plan.DeclaredTree(s.JoinTree.Inputs())) {
			f.orders++
		}
	}
}

// checkMoves plans a graph, runs one choice of variants, and returns the stages.
func checkMoves(t *rapid.T, r *Rules, declared *plan.Graph, facts plan.Facts) []plan.Stage {
	stages, err := r.Stages(declared)
	if err == nil {
		stages, err = r.Settle(declared, stages, facts)
	}
	if err != nil {
		t.Fatal(err)
	}
	g, small := plan.Reordered(declared, stages), make(map[int]bool) // by exchange that decides
	for _, s := range stages {
		for _, c := range s.If {
			if _, drawn := small[c.Exchange]; !drawn {
				small[c.Exchange] = rapid.Bool().Draw(t, "small")
			}
		}
	}
	written, running := make(map[int]uint64), []plan.Stage(nil)
	for i := range stages {
		s := &stages[i]
		if s.ID != i || len(s.Parents) > 0 && slices.Max(s.Parents) >= i {
			t.Fatalf("stage %d stands at %d, behind its parents %v", s.ID, i, s.Parents)
		}
		checkParents(t, g, stages, s)
		if s.Filter != nil {
			checkFilter(t, g, s)
		}
		if !slices.ContainsFunc(s.If, func(c plan.Condition) bool { return small[c.Exchange] != c.Small }) {
			move(g, s, written)
			running = append(running, *s)
		}
	}
	want, wantDeclared := numbers(g), numbers(declared)
	for i := range g.Nodes {
		if have, live := written[i]; live && have != want[i] {
			t.Fatalf("%d of %d come to node %d, where %v are small:\n%s", have, want[i], i, small, explain(declared, stages, facts))
		} else if g.Nodes[i].Kind == plan.Sink && (!live || have != wantDeclared[i]) {
			t.Fatalf("%d of %d come to the sink %d", have, wantDeclared[i], i)
		}
	}
	checkNothingRepeats(t, r, g, running)
	return stages
}

// numbers returns the number of each node.
func numbers(g *plan.Graph) []uint64 {
	all := make([]uint64, len(g.Nodes))
	for i := range g.Nodes {
		all[i] = number(&g.Nodes[i], func(in int) uint64 { return all[in] })
	}
	return all
}

// checkNothingRepeats checks that a root is read again only if it is a plain scan, and that no function gets its records again.
func checkNothingRepeats(t *rapid.T, r *Rules, g *plan.Graph, running []plan.Stage) {
	plain, err := r.Stages(g)
	if err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(plain, func(s plan.Stage) bool { return s.Pass > 0 || s.Sampled }) {
		return // side inputs repeat some work in any plan
	}
	type reading struct{ root, node int }
	seen := map[reading]bool{}
	for _, s := range running {
		for _, id := range s.Nodes {
			n := &g.Nodes[id]
			isJoined := slices.ContainsFunc(s.If, func(c plan.Condition) bool { return c.Small && c.Exchange < id })
			if seen[reading{s.Root, id}] && !isJoined && n.Role != plan.RolePlainScan {
				t.Fatalf("node %d gets the records of %d again in stage %d", id, s.Root, s.ID)
			}
			seen[reading{s.Root, id}] = seen[reading{s.Root, id}] || !isJoined
		}
	}
}

// checkFilter checks that a filter drops only records that nothing needs, by the keys of the other input of their join.
func checkFilter(t *rapid.T, g *plan.Graph, s *plan.Stage) {
	join := g.Nodes[slices.IndexFunc(g.Nodes, func(n plan.Node) bool { return slices.Contains(n.Inputs, s.Filter.Exchange) })]
	large := 1 - slices.Index(join.Inputs, s.Filter.Exchange)
	if !slices.Contains(join.Filtered, large) || !slices.Equal(s.Outputs, []int{join.Inputs[large]}) || !slices.Contains(s.Sides, s.Filter.Exchange) {
		t.Fatalf("stage %+v is filtered by %d, for the join %+v", s, s.Filter.Exchange, join)
	}
}

// TestOlderGraphsKeepTheirPlans checks that estimates have no effect unless a join has Filtered. Older masters must plan the same.
func TestOlderGraphsKeepTheirPlans(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := drawChains(t)
		facts := drawFacts(t, g)
		for i := range g.Nodes {
			g.Nodes[i].Filtered = nil
		}
		stages, err := rules.Stages(g)
		if err == nil {
			stages, err = rules.Settle(g, stages, facts)
		}
		if err != nil {
			t.Fatal(err)
		}
		upstream, _ := upstreamBytes(g, stages, &facts)
		for _, s := range stages {
			if s.Filter != nil {
				t.Fatalf("stage %d has a filter", s.ID)
			}
			for _, c := range s.If {
				join := g.Nodes[slices.IndexFunc(g.Nodes, func(n plan.Node) bool { return slices.Contains(n.Inputs, c.Exchange) })]
				left, right := join.Inputs[0], join.Inputs[1]
				if (c.Exchange == left) != (upstream[left] < upstream[right]) {
					t.Fatalf("%d is looked up, of inputs %v with %d and %d bytes", c.Exchange, join.Inputs, upstream[left], upstream[right])
				}
			}
		}
	})
}

// number returns the number of a node that is not a stage's root.
func number(n *plan.Node, in func(int) uint64) (sum uint64) {
	switch n.Kind {
	case plan.Source:
		return uint64(n.ID)*0x9e3779b97f4a7c15 + 1
	case plan.Join:
		return in(n.Inputs[0]) * in(n.Inputs[1])
	default:
		for _, input := range n.Inputs {
			sum += in(input)
		}
		return sum
	}
}

// move runs a stage.
func move(g *plan.Graph, s *plan.Stage, written map[int]uint64) {
	within := map[int]uint64{}
	for _, id := range s.Nodes {
		n := &g.Nodes[id]
		if n.Kind == plan.Exchange && id == s.Root {
			within[id] = written[id]
			continue
		}
		within[id] = number(n, func(in int) uint64 {
			switch value, here := within[in]; {
			case in != s.Root && slices.Contains(s.Outputs, in):
				return 0 // it leaves the stage there
			case here || n.Kind != plan.Join:
				return value
			default:
				return written[in]
			}
		})
	}
	for _, out := range s.Outputs {
		written[out] += within[out]
	}
}

// checkParents checks that a stage waits for all that writes what it reads and that decides whether it runs, and for no
// others.
func checkParents(t *rapid.T, g *plan.Graph, stages []plan.Stage, s *plan.Stage) {
	needs := s.Reads(g)
	for _, c := range s.If {
		needs = append(needs, c.Exchange)
	}
	var want []int
	for i := range stages {
		if slices.ContainsFunc(stages[i].Outputs, func(out int) bool { return slices.Contains(needs, out) }) {
			want = append(want, i)
		}
	}
	if !slices.Equal(s.Parents, want) {
		t.Fatalf("stage %d waits for %v, want %v", s.ID, s.Parents, want)
	}
}

// TestLookupsLookAtEachStageOnce adds the lookup variant of a join between a union of many sources and a web of operators.
func TestLookupsLookAtEachStageOnce(t *testing.T) {
	g := &plan.Graph{Job: "wide"}
	add := func(n plan.Node, inputs ...int) int {
		n.ID, n.Op, n.Inputs = len(g.Nodes), "Op", inputs
		g.Nodes = append(g.Nodes, n)
		return n.ID
	}
	shuffle := func(in int) int { return add(plan.Node{Kind: plan.Exchange, Exchange: &plan.Shuffle{}}, in) }
	var sources []int
	for range rules.MaxLookupStages {
		sources = append(sources, add(plan.Node{Source: &plan.Input{Items: 10, ItemBytes: 1 << 20}}))
	}
	large := add(plan.Node{Kind: plan.Narrow}, sources...)
	for range 1000 {
		large = add(plan.Node{Kind: plan.Narrow}, large)
	}
	small := add(plan.Node{Source: &plan.Input{Items: 1, ItemBytes: 1}})
	last := add(plan.Node{Kind: plan.Join, Lookup: []int{1}}, shuffle(large), shuffle(small))
	for range 1000 {
		last = add(plan.Node{Kind: plan.Narrow}, slices.Repeat([]int{last}, 20)...)
	}
	add(plan.Node{Kind: plan.Sink, Sink: &plan.Location{Path: "out"}}, shuffle(last))
	stages, err := rules.Stages(g)
	if err != nil {
		t.Fatal(err)
	}
	f := rules.newVariantBuilder(g, stages, &scaler{upstream: make([]int64, len(g.Nodes))})
	f.addLookups()
	if f.lookups != 1 || f.examined > rules.MaxLookupStages*(1000+1000*21)+1000 {
		t.Errorf("%d joins have a lookup variant, after %d looks", f.lookups, f.examined)
	}
	f = rules.newVariantBuilder(g, stages, &scaler{upstream: make([]int64, len(g.Nodes))})
	f.examined = rules.MaxExamined - 1000
	if f.addLookups(); f.lookups != 0 || f.examined > rules.MaxExamined+1000 {
		t.Errorf("near the limit, %d joins have a lookup variant, after %d looks", f.lookups, f.examined)
	}
}
