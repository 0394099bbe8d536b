package local_test

import (
	"maps"
	"math/rand/v2"
	"testing"

	"fletch/engine"
	"fletch/local"
	"fletch/test/seed"
)

// pair is an edge, or a node with its value.
type pair = engine.KV[int64, int64]

func sameNode(a, b *pair) engine.Match { return engine.Equal(&a.Key, &b.Key) }

// graphLoop is a loop in which some nodes send their values along their edges, and each adds up what it receives.
type graphLoop struct {
	nodes, edges []pair
	quiet        int64 // one node in so many sends
	shuffles     bool  // the edges can't be looked up
	forgets      bool  // the sums are added to the first values, not to the current ones
}

const graphRounds, graphModulus = 7, 1009

func randomGraphLoop(r *rand.Rand) *graphLoop {
	const nodes, edges = 30_000, 300_000
	g, stride := new(graphLoop), []int64{1, 3, 1 << 30}[r.IntN(3)]
	for i := range int64(nodes) {
		g.nodes = append(g.nodes, engine.Pair(i*stride, r.Int64N(graphModulus)))
	}
	for range edges {
		g.edges = append(g.edges, engine.Pair(r.Int64N(nodes)*stride, r.Int64N(nodes)*stride))
	}
	return g
}

func (g *graphLoop) declare() engine.Dataset[pair] {
	job := engine.NewJob("graph")
	first, edges := engine.FromSlice(job, g.nodes), engine.FromSlice(job, g.edges)
	round := func(nodes engine.Dataset[pair]) (engine.Dataset[pair], engine.Dataset[bool]) {
		sums := sumByKey(g.send(engine.Filter(nodes, func(n pair) bool { return n.Value%g.quiet == 0 }), edges))
		if g.forgets {
			nodes = first
		}
		next := engine.LeftJoinOn(nodes, sums, sameNode, func(n pair, sum engine.Optional[pair]) pair {
			return engine.Pair(n.Key, (n.Value+sum.Value.Value)%graphModulus)
		})
		return next, engine.Map(next, func(pair) bool { return false })
	}
	last, _ := engine.Iterate(first, graphRounds, round)
	return last
}

func (g *graphLoop) send(nodes, edges engine.Dataset[pair]) engine.Dataset[pair] {
	if !g.shuffles {
		return engine.JoinOn(edges, nodes, sameNode, func(e, n pair) pair { return engine.Pair(e.Value, n.Value) })
	}
	// A second reader of the filter rules out a lookup.
	none := sumByKey(engine.Filter(nodes, func(pair) bool { return false }))
	sent := engine.JoinOn(nodes, edges, sameNode, func(n, e pair) pair { return engine.Pair(e.Value, n.Value) })
	return engine.Union(sent, none)
}

func byNode(nodes []pair) map[int64]int64 {
	values := map[int64]int64{}
	for _, n := range nodes {
		values[n.Key] = n.Value
	}
	return values
}

func (g *graphLoop) naive() map[int64]int64 {
	values := byNode(g.nodes)
	for range graphRounds {
		next := maps.Clone(values)
		if g.forgets {
			next = byNode(g.nodes)
		}
		for _, e := range g.edges {
			if sent := values[e.Key]; sent%g.quiet == 0 {
				next[e.Value] = (next[e.Value] + sent) % graphModulus
			}
		}
		values = next
	}
	return values
}

// TestGraphLoops has enough edges for several runs in each task, and enough rounds for their tables to be kept.
func TestGraphLoops(t *testing.T) {
	r := seed.Rand(t)
	for _, shuffles := range []bool{false, true} {
		g := randomGraphLoop(r)
		g.shuffles, g.forgets, g.quiet = shuffles, r.IntN(2) == 0, 4+r.Int64N(4)
		want := g.naive()
		for _, config := range []local.Config{
			{Parallelism: 2, MemoryBytes: 2 << 30},
			{Parallelism: 1, MemoryBytes: 64 << 20},
			{Parallelism: 3, MemoryBytes: 256 << 20, Partitions: 7},
		} {
			got, err := local.CollectWith(t.Context(), g.declare(), config)
			if err != nil || len(got) != len(want) || !maps.Equal(byNode(got), want) {
				t.Errorf("shuffles %t, forgets %t, %+v: %d nodes: %v", g.shuffles, g.forgets, config, len(got), err)
			}
		}
	}
}
