package planner

import (
	"fmt"
	"slices"

	"pgregory.net/rapid"

	"fletch/internal/base/plan"
)

// drawGraph draws a valid graph: any node may use any earlier one, so diamonds, dead code and chains of shuffles are
// common. Sides are as common, where the draw says that there are any.
func drawGraph(t *rapid.T) *plan.Graph { return drawAround(t, 0) }

// drawChains draws a graph like drawGraph's around chains of joins.
func drawChains(t *rapid.T) *plan.Graph { return drawAround(t, rapid.IntRange(1, 2).Draw(t, "chains")) }

func drawAround(t *rapid.T, chains int) *plan.Graph {
	d := &drawer{graph: &plan.Graph{Job: "random"}, sides: rapid.Bool().Draw(t, "sides")}
	n := rapid.IntRange(0, 24).Draw(t, "nodes")
	d.usable = append(d.usable, d.source())
	for range chains {
		d.chain(t)
	}
	for range n {
		d.node(t)
	}
	d.sink(t)
	return d.graph
}

// drawMultiJoins draws a graph with multi-way joins between the other nodes. Most of its sources may be read again.
func drawMultiJoins(t *rapid.T) *plan.Graph {
	d := &drawer{graph: &plan.Graph{Job: "random"}, sides: rapid.IntRange(0, 3).Draw(t, "sides") == 3}
	d.usable = append(d.usable, d.source())
	for range rapid.IntRange(1, 3).Draw(t, "joins") {
		for range rapid.IntRange(0, 8).Draw(t, "nodes") {
			d.node(t)
		}
		d.usable = append(d.usable, d.multiJoin(t))
		d.add(t, plan.Node{Kind: plan.Sink, Sink: &plan.Location{Path: fmt.Sprint("joined", len(d.usable))}}, d.usable[len(d.usable)-1:])
	}
	for i := range d.graph.Nodes {
		if n := &d.graph.Nodes[i]; n.Kind == plan.Source && rapid.IntRange(0, 3).Draw(t, "runs code") < 3 {
			n.Role = plan.RolePlainScan
		}
	}
	return d.graph
}

// multiJoin adds a chain, whose inputs may be used elsewhere, or twice.
func (d *drawer) multiJoin(t *rapid.T) (last int) {
	inputs, m := make([]int, rapid.IntRange(2, 6).Draw(t, "inputs")), &plan.MultiJoin{}
	for i := range inputs {
		if rapid.Bool().Draw(t, "new") {
			d.usable = append(d.usable, d.source())
			inputs[i] = d.usable[len(d.usable)-1]
		} else {
			inputs[i] = rapid.SampledFrom(d.usable).Draw(t, "input")
		}
		if rapid.Bool().Draw(t, "narrow") {
			inputs[i] = d.add(t, plan.Node{Kind: plan.Narrow}, []int{inputs[i]})
		}
		for range min(i, rapid.IntRange(1, 2).Draw(t, "keys")) {
			m.Keys = append(m.Keys, plan.InputSet(rapid.IntRange(1, 1<<i-1).Draw(t, "earlier")).With(i))
		}
	}
	add := func(n plan.Node, inputs ...int) int {
		n.ID, n.Op, n.Inputs = len(d.graph.Nodes), "Op", inputs
		d.graph.Nodes = append(d.graph.Nodes, n)
		return n.ID
	}
	last = inputs[0]
	for _, in := range inputs[1:] {
		left := add(plan.Node{Kind: plan.Exchange, Exchange: &plan.Shuffle{}}, last)
		right := add(plan.Node{Kind: plan.Exchange, Exchange: &plan.Shuffle{}}, in)
		last = add(plan.Node{Kind: plan.Join, Order: plan.LosesOrder, Lookup: []int{0, 1}, Filtered: []int{0, 1}}, left, right)
	}
	d.graph.Nodes[last].MultiJoin = m
	return last
}

// node adds nodes of a kind.
func (d *drawer) node(t *rapid.T) {
	switch kind := plan.Kind(rapid.IntRange(int(plan.Source), int(plan.Join)).Draw(t, "kind")); kind {
	case plan.Source:
		d.usable = append(d.usable, d.source())
	case plan.Join:
		d.usable = append(d.usable, d.join(t, nil, nil))
	case plan.Exchange:
		x := &plan.Shuffle{Partitions: rapid.IntRange(0, 40).Draw(t, "partitions"), Thin: d.sides && rapid.Bool().Draw(t, "sample")}
		x.Partitioning = rapid.SampledFrom([]plan.Partitioning{plan.ByHash, plan.ByRow, plan.ByRange}).Draw(t, "partitioning")
		id := d.add(t, plan.Node{Kind: plan.Exchange, Exchange: x}, nil)
		d.usable, d.exchanges = append(d.usable, id), append(d.exchanges, id)
	case plan.Narrow:
		d.usable = append(d.usable, d.add(t, plan.Node{Kind: plan.Narrow}, nil))
	case plan.Sink:
		d.sink(t)
	}
}

type drawer struct {
	graph     *plan.Graph
	sides     bool
	usable    []int // the nodes that may be inputs
	exchanges []int // those that may be sides
}

func (d *drawer) source() (id int) {
	id = len(d.graph.Nodes)
	d.graph.Nodes = append(d.graph.Nodes, plan.Node{ID: id, Op: "Op", Source: &plan.Input{Patterns: []string{"in"}}})
	return id
}

// join adds two joined exchanges, of given inputs or of any.
func (d *drawer) join(t *rapid.T, left, right []int) (id int) {
	x := plan.Shuffle{Partitions: rapid.IntRange(0, 40).Draw(t, "partitions")}
	y := x
	a, b := d.add(t, plan.Node{Kind: plan.Exchange, Exchange: &x}, left), d.add(t, plan.Node{Kind: plan.Exchange, Exchange: &y}, right)
	lookup := rapid.SampledFrom([][]int{{0, 1}, {0}, {1}, nil}).Draw(t, "lookup")
	filtered := rapid.SampledFrom([][]int{{0, 1}, {0}, {1}, nil}).Draw(t, "filtered")
	d.graph.Nodes = append(d.graph.Nodes, plan.Node{ID: b + 1, Op: "Op", Kind: plan.Join, Inputs: []int{a, b}, Lookup: lookup, Filtered: filtered})
	return b + 1
}

// chain adds a source that is joined with other datasets one after the other, and shuffles of the results. Mostly nothing else reads the
// datasets on the way.
func (d *drawer) chain(t *rapid.T) {
	at := []int{d.source()}
	for range rapid.IntRange(1, 3).Draw(t, "joins") {
		other := []int{d.source()}
		if rapid.IntRange(0, 2).Draw(t, "known") == 0 {
			other = nil
		}
		if rapid.Bool().Draw(t, "left") {
			at = []int{d.join(t, at, other)}
		} else {
			at = []int{d.join(t, other, at)}
		}
		if rapid.IntRange(0, 3).Draw(t, "more") == 0 {
			at = append(at, rapid.SampledFrom(d.usable).Draw(t, "united"))
		}
		if rapid.Bool().Draw(t, "narrow") {
			at = []int{d.add(t, plan.Node{Kind: plan.Narrow}, at)}
		}
	}
	for range rapid.IntRange(1, 2).Draw(t, "outputs") {
		x := &plan.Shuffle{Thin: d.sides && rapid.Bool().Draw(t, "sample")}
		id := d.add(t, plan.Node{Kind: plan.Exchange, Exchange: x}, at)
		d.usable, d.exchanges = append(d.usable, id), append(d.exchanges, id)
	}
}

func (d *drawer) sink(t *rapid.T) {
	d.add(t, plan.Node{Kind: plan.Sink, Sink: &plan.Location{Path: fmt.Sprintf("out%d", len(d.graph.Nodes))}}, nil)
}

// add adds a node with sides, and with inputs if none are given.
func (d *drawer) add(t *rapid.T, n plan.Node, inputs []int) (id int) {
	most := 3
	if n.Kind == plan.Sink {
		most = 1
	}
	n.ID, n.Op, n.Reduces = len(d.graph.Nodes), "Op", rapid.Uint8Range(0, 2).Draw(t, "reduces")
	if n.Inputs = inputs; inputs == nil {
		n.Inputs = rapid.SliceOfN(rapid.SampledFrom(d.usable), 1, most).Draw(t, "inputs")
	}
	if d.sides && len(d.exchanges) > 0 {
		n.Sides = rapid.SliceOfNDistinct(rapid.SampledFrom(d.exchanges), 0, 2, rapid.ID).Draw(t, "sides")
		slices.Sort(n.Sides)
	}
	d.graph.Nodes = append(d.graph.Nodes, n)
	return n.ID
}

// drawFacts draws what is known at submission.
func drawFacts(t *rapid.T, g *plan.Graph) plan.Facts {
	f := plan.Facts{Splits: make(map[int][]plan.Split), Partitions: rapid.IntRange(0, 3).Draw(t, "setting")}
	for i, n := range g.Nodes {
		if n.Kind == plan.Source {
			sizes := rapid.SliceOfN(rapid.Int64Range(0, 100<<20), 0, 5).Draw(t, "splits")
			f.Splits[i] = []plan.Split{}
			for _, bytes := range sizes {
				f.Splits[i] = append(f.Splits[i], plan.Split{Files: []plan.FileRange{{Path: "in", Length: bytes, Size: bytes, Stamp: "1"}}, Bytes: bytes})
			}
		}
	}
	return f
}
