package plan

import (
	"slices"
	"strings"
)

// Loop describes the exchange that has the state of a loop at the beginning of a round: its head. The body is what depends on the head, up to
// two other exchanges, the loop's ends:
//
//	initial --> head --> body --+--> Next --> the result
//	              ^             '--> Done --> the outcome
//	              '------------------ Next of the previous round
//
// The stages that read an exchange of the body run once in each round. All others run once, even if they write such an exchange.
type Loop struct {
	Rounds int `json:"rounds"` // the most that run
	Next   int `json:"next"`   // the state after a round
	Done   int `json:"done"`   // a task writes a record to it if it wants another round
}

// MaxRounds caps the rounds of a loop.
const MaxRounds = 1_000_000

// HasLoops reports whether the graph has a loop.
func (g *Graph) HasLoops() bool {
	return g.hasNode(func(n *Node) bool { return n.Loop != nil })
}

// hasNode copies no node, because the listings of several sources set their nodes' Source concurrently.
func (g *Graph) hasNode(is func(*Node) bool) bool {
	for i := range g.Nodes {
		if is(&g.Nodes[i]) {
			return true
		}
	}
	return false
}

// Forwards reports whether the node is an exchange that is partitioned ByInput.
func (n *Node) Forwards() bool { return n.Exchange != nil && n.Exchange.Partitioning == ByInput }

// SpreadingGrain ends the Grain of a stage that spreads its state.
const SpreadingGrain = ", spread"

// MaxSpreadBytes is the size up to which a state is spread, in Arrow columns. In a shuffle's measure, it stays far below
// the size at which a small job's result gets several runs.
const MaxSpreadBytes = 2 << 20

// SpreadsState reports whether a stage divides the next state of its loop into consecutive partitions, if a single run
// makes all of it. Such a state stays sorted, and several tasks can share the next round anyway.
func (s *Stage) SpreadsState() bool { return strings.HasSuffix(s.Grain, SpreadingGrain) }

// LoopEnds maps each end of a loop to the other one. A stage that reads one of them waits for the writers of both.
func LoopEnds(g *Graph) map[int]int {
	ends := map[int]int{}
	for i := range g.Nodes {
		if l := g.Nodes[i].Loop; l != nil {
			ends[l.Next], ends[l.Done] = l.Done, l.Next
		}
	}
	return ends
}

// LoopHeads returns for each node the head of the loop in which its records change from round to round, or zero. An end counts as outside, as
// those who read it are. A node that depends on two heads gets the later one.
func LoopHeads(g *Graph) []int {
	heads, ends := make([]int, len(g.Nodes)), LoopEnds(g)
	for i := range g.Nodes {
		if _, isEnd := ends[i]; g.Nodes[i].Loop != nil {
			heads[i] = i
		} else if !isEnd {
			heads[i] = HeadAmong(heads, slices.Concat(g.Nodes[i].Inputs, g.Nodes[i].Sides))
		}
	}
	return heads
}

// HeadAmong returns the latest head that LoopHeads gives to one of the nodes, or zero.
func HeadAmong(heads, nodes []int) (head int) {
	for _, id := range nodes {
		head = max(head, heads[id])
	}
	return head
}

// loops checks that only its ends leave a loop. The graph must be valid otherwise.
func (p *problems) loops(g *Graph) {
	for i := range g.Nodes {
		if n, l := &g.Nodes[i], g.Nodes[i].Loop; l != nil {
			p.check(l.Rounds >= 1 && l.Rounds <= MaxRounds, "%s: the maximum is %d rounds: use 0 to %d", n, l.Rounds, MaxRounds)
			p.check(n.Forwards() && l.Next > i && l.Done > l.Next && l.Done < len(g.Nodes) && g.Nodes[l.Next].Forwards() && g.Nodes[l.Done].Exchange != nil,
				"%s: its exchanges are not those of a loop", n)
		}
	}
	if len(p.found) > 0 {
		return
	}
	heads := LoopHeads(g)
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if l := n.Loop; l != nil {
			p.check(HeadAmong(heads, g.Nodes[l.Next].Inputs) == i && HeadAmong(heads, g.Nodes[l.Done].Inputs) == i,
				"%s: each dataset that the loop's body returns must be computed from the state that it gets", n)
		}
		for _, in := range slices.Concat(n.Inputs, n.Sides) {
			head := heads[in]
			if head == 0 {
				continue
			}
			loop := &g.Nodes[head]
			p.check(i <= loop.Loop.Done && n.Kind != Sink && n.Checkpoint == nil,
				"%s: its input changes in each round of %s: use the loop's result, or carry the records in its state", n, loop)
			p.check(n.Loop == nil && (heads[i] == head || i == loop.Loop.Next || i == loop.Loop.Done), "%s: it makes a loop inside %s, which is not supported", n, loop)
			if len(p.found) > 0 {
				return // the nodes downstream would repeat it
			}
		}
	}
}
