package planner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"fletch/internal/base/plan"
)

// Stages cuts a valid graph at its exchanges: see plan.Stage. A stage comes after its parents; where that leaves a choice, stages are in the
// order of their roots. Nodes that lead to no sink are left out, so data that no job output needs is neither computed nor read. Settle
// fills in what depends on the size of the input.
//
// For example, a join of orders and customers whose result is counted by city,
//
//	0 read orders   1 shuffle   \
//	                             4 join   5 shuffle   6 write
//	2 read customers   3 shuffle /
//
// becomes four stages, one for each root (a source, an exchange that a narrow node or a sink reads, or a join):
//
//	stage 0: root 0, writes 1
//	stage 1: root 2, writes 3
//	stage 2: root 4, writes 5   (reads 1 and 3: its parents are 0 and 1)
//	stage 3: root 5, writes 6   (its parent is 2)
func (r *Rules) Stages(g *plan.Graph) ([]plan.Stage, error) {
	c := &cutter{rules: r, graph: g, users: liveUsers(g), ends: plan.LoopEnds(g), reached: make(map[int][]int), stages: make(map[reading]*draft), writers: make(map[int][]*draft)}
	for root := range g.Nodes {
		if begins(&g.Nodes[root]) && len(c.users[root]) > 0 {
			if err := c.reach(root); err != nil {
				return nil, err
			}
		}
	}
	// Outputs are placed in the order of their nodes, so all stages that write a side input exist before a stage that needs it.
	slices.SortStableFunc(c.branches, func(a, b branch) int { return cmp.Compare(a.output, b.output) })
	for _, b := range c.branches {
		if err := c.place(b); err != nil {
			return nil, err
		}
	}
	return c.number()
}

// begins reports whether a node is the root of stages.
func begins(n *plan.Node) bool {
	return n.Kind == plan.Source || n.Kind == plan.Exchange || n.Kind == plan.Join
}

// liveUsers returns, for each node, the users that take its records one by one and lead to a sink. The list is nil for a node that leads to
// no sink. It is empty for a sink, and for an exchange that is only read as a side input or by a join.
func liveUsers(g *plan.Graph) [][]int {
	users, ends := make([][]int, len(g.Nodes)), plan.LoopEnds(g)
	for i := len(g.Nodes) - 1; i >= 0; i-- {
		n := &g.Nodes[i]
		if other, isEnd := ends[i]; n.Kind == plan.Sink || isEnd && users[i] == nil && users[other] != nil {
			users[i] = []int{}
		}
		if users[i] == nil {
			continue
		}
		whole := n.Sides
		if n.Kind == plan.Join {
			whole = n.Inputs
		}
		for _, side := range whole {
			if users[side] == nil {
				users[side] = []int{}
			}
		}
		if n.Kind == plan.Join {
			continue
		}
		for _, in := range n.Inputs {
			// Users come in decreasing order, so a repeated input (the union of a dataset with itself) is the last one.
			if have := users[in]; len(have) == 0 || have[len(have)-1] != i {
				users[in] = append(have, i)
			}
		}
	}
	return users
}

// cutter cuts one graph.
type cutter struct {
	rules    *Rules
	graph    *plan.Graph
	users    [][]int
	ends     map[int]int   // see plan.LoopEnds
	reached  map[int][]int // by root: the narrow nodes that are reached from it, in increasing order
	branches []branch
	stages   map[reading]*draft
	writers  map[int][]*draft // by exchange
	fused    int
	examined int
	walk     int // the number of the latest passOf
}

// branch is one output as reached from one root.
type branch struct {
	root, output int
	sides        []int // the side inputs that the nodes on the path and the output need, in increasing order
}

// reading identifies a stage: its root, and which reading of the root it is.
type reading struct {
	root, pass int
	sampled    bool
}

// draft is a stage to which outputs may still be added.
type draft struct {
	reading
	outputs []int // in increasing order
	sides   []int
	parents []*draft // may contain duplicates until the stage is numbered
	walked  int      // the latest passOf that visited the draft

	numbered bool
	id       int
}

// reach finds the outputs of a root and the side inputs that each of them needs.
func (c *cutter) reach(root int) error {
	seen := map[int]bool{root: true}
	var found []int
	for todo := []int{root}; len(todo) > 0; {
		last := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		for _, u := range c.users[last] {
			if seen[u] {
				continue
			}
			seen[u] = true
			found = append(found, u)
			if c.graph.Nodes[u].Kind == plan.Narrow {
				todo = append(todo, u)
			}
		}
	}
	if err := c.fuse(1 + len(found)); err != nil {
		return err
	}
	slices.Sort(found)
	sides := make(map[int][]int, len(found)) // by node: the side inputs on all paths to it
	for _, id := range found {
		n := &c.graph.Nodes[id]
		needs := union(nil, n.Sides)
		for _, in := range n.Inputs {
			if c.graph.Nodes[in].Kind == plan.Narrow && seen[in] {
				needs = union(needs, sides[in])
			}
		}
		sides[id] = needs
		if err := c.fuse(len(needs)); err != nil {
			return err
		}
		if n.Kind == plan.Narrow {
			c.reached[root] = append(c.reached[root], id)
		} else {
			c.branches = append(c.branches, branch{root, id, needs})
		}
	}
	return nil
}

func (c *cutter) fuse(more int) error {
	if c.fused += more; c.fused > c.rules.MaxFused {
		return fmt.Errorf("job %s unites too many sources: its stages have more than %d operators in all; give all of them to one Union, or read their files with one pattern", c.graph.Job, c.rules.MaxFused)
	}
	return nil
}

// union returns the numbers that are in either of two increasing lists. It changes neither; if one list contains the other, it returns that
// list.
func union(a, b []int) []int {
	if len(a) < len(b) {
		a, b = b, a
	}
	for _, x := range b {
		if _, found := slices.BinarySearch(a, x); !found {
			return plan.SortedSet(a, b)
		}
	}
	return a
}

// place puts an output into its stage. This can't create a cycle: passOf chooses a stage that none of the output's side inputs depends on.
func (c *cutter) place(b branch) error {
	at := reading{root: b.root}
	if x := c.graph.Nodes[b.output].Exchange; x != nil {
		at.sampled = x.Thin
	}
	at.pass = c.passOf(at, b.sides)
	s := c.stages[at]
	if s == nil {
		s = &draft{reading: at}
		for _, x := range plan.InputsOf(&c.graph.Nodes[at.root]) {
			c.follow(s, x)
		}
		c.stages[at] = s
	}
	s.outputs = append(s.outputs, b.output)
	c.writers[b.output] = append(c.writers[b.output], s)
	for _, side := range b.sides {
		if i, found := slices.BinarySearch(s.sides, side); !found {
			s.sides = slices.Insert(s.sides, i, side)
			c.follow(s, side)
		}
	}
	if len(c.stages) > c.rules.MaxStages || c.examined > c.rules.MaxExamined {
		return fmt.Errorf("job %s has too many operators that read other datasets as a whole: write what they read in separate jobs", c.graph.Job)
	}
	return nil
}

// follow makes the stages that write an exchange parents of a stage.
func (c *cutter) follow(s *draft, exchange int) {
	s.parents = append(s.parents, c.writers[exchange]...)
	c.examined += len(c.writers[exchange])
	if other, isEnd := c.ends[exchange]; isEnd {
		s.parents = append(s.parents, c.writers[other]...)
	}
}

// passOf returns the first pass of a root such that the side inputs depend on neither that pass nor a later one. Sampling stages read the
// root separately, so they only count among themselves.
func (c *cutter) passOf(at reading, sides []int) int {
	c.walk++
	pass := 0
	var todo []*draft
	for _, side := range sides {
		todo = append(todo, c.writers[side]...)
	}
	for ; len(todo) > 0 && c.examined <= c.rules.MaxExamined; c.examined++ {
		s := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if s.walked == c.walk {
			continue
		}
		s.walked = c.walk
		if s.root == at.root && s.sampled == at.sampled {
			pass = max(pass, s.pass+1)
		}
		todo = append(todo, s.parents...)
	}
	return pass
}

// number puts the stages into their final order.
func (c *cutter) number() ([]plan.Stage, error) {
	drafts := slices.SortedFunc(maps.Values(c.stages), byReading)
	c.fused = 0 // a node counts once for each pass that contains it
	stages := make([]plan.Stage, 0, len(drafts))
	for _, s := range drafts {
		var err error
		if stages, err = c.add(stages, s); err != nil {
			return nil, err
		}
	}
	return stages, nil
}

func byReading(a, b *draft) int {
	return cmp.Or(cmp.Compare(a.root, b.root), cmp.Compare(a.pass, b.pass), trueFirst(a.sampled, b.sampled))
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	default:
		return 1
	}
}

// add appends a stage to the numbered ones, after its parents.
func (c *cutter) add(stages []plan.Stage, s *draft) (_ []plan.Stage, err error) {
	if s.numbered {
		return stages, nil
	}
	s.numbered = true
	slices.SortFunc(s.parents, byReading)
	s.parents = slices.Compact(s.parents)
	var parents []int
	for _, p := range s.parents {
		if stages, err = c.add(stages, p); err != nil {
			return nil, err
		}
		parents = append(parents, p.id)
	}
	slices.Sort(parents)
	s.id = len(stages)
	nodes := c.nodesOf(s)
	return append(stages, plan.Stage{
		ID: s.id, Root: s.root, Pass: s.pass, Sampled: s.sampled, Nodes: nodes, Outputs: s.outputs, Sides: s.sides, Parents: parents,
	}), c.fuse(len(nodes))
}

// nodesOf returns the nodes between a stage's root and its outputs, in the order of Stage.Nodes.
func (c *cutter) nodesOf(s *draft) []int {
	within := make(map[int]bool)
	for todo := slices.Clone(s.outputs); len(todo) > 0; {
		last := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		for _, in := range c.graph.Nodes[last].Inputs {
			if _, reached := slices.BinarySearch(c.reached[s.root], in); reached && !within[in] {
				within[in] = true
				todo = append(todo, in)
			}
		}
	}
	nodes := []int{s.root}
	for _, id := range c.reached[s.root] {
		if within[id] {
			nodes = append(nodes, id)
		}
	}
	return append(nodes, s.outputs...)
}
