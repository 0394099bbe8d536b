// Package checks decides which checksums the attempts of a job report. A job's functions may give other records each
// time that they run, and the checksums show whether the results of two executions fit together. Executors derive the
// checks from the stages, so these are no part of the logged plan. See docs/internals/planner.md#checksums.
package checks

import (
	"slices"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/planner"
)

// Check is a checksum that the tasks of a stage report.
type Check struct {
	plan.Dataset
	// Ordered is set if the checksum covers the order of the rows.
	Ordered bool
	// Stored is set if a checkpoint needs the checksum. The others are needed only if a committed task runs again.
	Stored bool
	// Compared is set for a fork that several passes compute. The job fails if they disagree.
	Compared bool
}

// Job has the checks of a job.
type Job struct {
	// Stages has those that each stage reports.
	Stages [][]Check
	// Forks has, by checkpoint, the datasets upstream that something else is computed from as well.
	Forks map[int][]plan.Dataset
}

// New returns the checks of a job with the stages of a plan. The graph is reordered for these.
func New(g *plan.Graph, stages []plan.Stage) *Job {
	c := &checker{graph: g, stages: stages, readers: map[int][]*plan.Stage{}, stored: map[int][]plan.Dataset{}}
	for i := range stages {
		for _, x := range stages[i].Reads(g) {
			c.readers[x] = append(c.readers[x], &stages[i])
		}
	}
	checks := &Job{Stages: make([][]Check, len(stages)), Forks: map[int][]plan.Dataset{}}
	for i := range stages {
		if checkpoint := stages[i].Root; stages[i].Seals {
			checks.Forks[checkpoint] = c.addCheckpoint(checkpoint)
		}
	}
	for i := range stages {
		c.compared = append(c.compared, c.recomputed(&stages[i])...)
	}
	for i, unstable := range planner.UnstableOrders(g, stages) {
		checks.Stages[i] = c.checksOf(&stages[i], unstable)
	}
	return checks
}

type checker struct {
	graph   *plan.Graph
	stages  []plan.Stage
	readers map[int][]*plan.Stage  // by exchange
	stored  map[int][]plan.Dataset // by stage: what checkpoints need
	// compared are the forks at which a later pass leaves the nodes of an earlier one.
	compared []int
}

// addCheckpoint notes the checksums that a checkpoint needs, and returns its forks.
func (c *checker) addCheckpoint(checkpoint int) (forks []plan.Dataset) {
	g := c.graph
	runsBefore, writtenBefore := planner.Upstream(g, c.stages, checkpoint)
	forked := c.forksOf(g.Ancestors(checkpoint), c.stages)
	var inputs []int // of the stages that write the pieces
	for i := range c.stages {
		if s := &c.stages[i]; slices.Contains(s.Outputs, checkpoint) {
			others := slices.DeleteFunc(slices.Clone(s.Outputs), func(out int) bool { return out == checkpoint })
			own := s.Without(g, others)
			inputs = append(inputs, own.Reads(g)...)
			forked = append(forked, c.forksOf(own.Nodes, c.stages[i:i+1])...)
		}
	}
	// A later pass that leads elsewhere does not run before the seal, so what it reads stands in for its forks.
	leadsElsewhere := func(s *plan.Stage) bool { return !runsBefore[s.ID] && !s.Sampled }
	for i := range c.stages {
		s := &c.stages[i]
		if !runsBefore[i] || s.Seals || s.Sampled {
			continue
		}
		for _, id := range s.Nodes {
			d := plan.Dataset{Node: id, Fork: !slices.Contains(s.Outputs, id)}
			isFork := d.Fork && s.Loop == 0 && slices.Contains(forked, id)
			isShared := !d.Fork && writtenBefore[id] && slices.ContainsFunc(c.readers[id], leadsElsewhere)
			if isFork || isShared {
				forks = append(forks, d)
			}
			if isFork || isShared || !d.Fork && slices.Contains(inputs, id) {
				c.stored[i] = append(c.stored[i], d)
			}
		}
	}
	return forks
}

// forksOf returns those of some nodes whose records also go to another node in one of some stages. It leaves out the
// sources of files and connectors, whose versions show whether they change.
func (c *checker) forksOf(nodes []int, stages []plan.Stage) (forks []int) {
	for i := range stages {
		for _, id := range stages[i].Nodes[1:] {
			user := &c.graph.Nodes[id]
			if slices.Contains(nodes, id) || user.Optional() {
				continue
			}
			for _, in := range user.Inputs {
				n := &c.graph.Nodes[in]
				versioned := n.Kind == plan.Source && (n.Connector != nil || len(n.Source.Patterns) > 0)
				if !versioned && slices.Contains(nodes, in) {
					forks = append(forks, in)
				}
			}
		}
	}
	return forks
}

// recomputed returns the forks that a stage computes again, because it has waited for a side input.
func (c *checker) recomputed(s *plan.Stage) []int {
	hasSideInput := func(id int) bool { return c.graph.Nodes[id].Kind == plan.Narrow && len(c.graph.Nodes[id].Sides) > 0 }
	if s.Pass == 0 || s.Sampled || !slices.ContainsFunc(s.Nodes, hasSideInput) {
		return nil
	}
	forks := c.forksOf(plan.CountedElsewhere(c.stages, s), []plan.Stage{*s})
	return slices.DeleteFunc(forks, func(id int) bool { return planner.IsReadAlike(&c.graph.Nodes[id]) })
}

// isStored reports whether a checkpoint needs the checksum of a dataset from any stage.
func (c *checker) isStored(d plan.Dataset) bool {
	for _, stored := range c.stored {
		if slices.Contains(stored, d) {
			return true
		}
	}
	return false
}

// checksOf returns the checks of a stage. Unstable are the nodes whose order the engine itself may change.
func (c *checker) checksOf(s *plan.Stage, unstable []int) (checks []Check) {
	for _, id := range s.Nodes {
		d := plan.Dataset{Node: id, Fork: !slices.Contains(s.Outputs, id)}
		n := &c.graph.Nodes[id]
		stored := n.Checkpoint != nil && !d.Fork || slices.Contains(c.stored[s.ID], d)
		stored = stored && !s.OrderDependent // its results are never mixed with another run's
		compared := !s.Sampled && slices.Contains(c.compared, id)
		switch {
		case d.Fork && (stored || compared):
			ordered := c.isStored(d) && !slices.Contains(unstable, id)
			checks = append(checks, Check{Dataset: d, Ordered: ordered, Stored: stored, Compared: compared})
		case d.Fork || n.Kind != plan.Exchange:
		case s.OrderDependent: // its readers always start over with it
		case stored || !c.hasOneReader(s):
			ordered := c.showsOrder(n) && (!slices.Contains(unstable, id) || c.isShared(id))
			checks = append(checks, Check{Dataset: d, Ordered: ordered, Stored: stored})
		}
	}
	return checks
}

// hasOneReader reports whether a single task reads all that a stage writes. It can't mix two attempts of a task.
func (c *checker) hasOneReader(s *plan.Stage) bool {
	if len(s.Outputs) != 1 || s.OutputPartitions[0] != 1 || c.isShared(s.Outputs[0]) {
		return false
	}
	x := s.Outputs[0]
	readsOtherwise := func(r *plan.Stage) bool { return r.Root != x || r.Loop != s.Loop } // in a join, or in each round
	return len(c.readers[x]) > 0 && !slices.ContainsFunc(c.readers[x], readsOtherwise)
}

// isShared reports whether several tasks read the same blocks of an exchange: as a side input, or in several passes.
func (c *checker) isShared(exchange int) bool {
	passes := map[int]bool{}
	for _, r := range c.readers[exchange] {
		if slices.Contains(r.Sides, exchange) {
			return true
		}
		if !r.Sampled && !r.Seals {
			passes[r.Pass] = true
		}
	}
	return len(passes) > 1
}

// showsOrder reports whether the readers of an exchange can see the order of its rows. A join promises no order.
func (c *checker) showsOrder(x *plan.Node) bool {
	joinsIt := func(n plan.Node) bool {
		return n.Kind == plan.Join && n.Order == plan.LosesOrder && slices.Contains(n.Inputs, x.ID)
	}
	return x.Order != plan.MakesOrder && !slices.ContainsFunc(c.graph.Nodes[x.ID:], joinsIt)
}
