package plan

import (
	"errors"
	"fmt"
	"slices"
)

// Check returns an error unless the plan refers only to what exists. Every master applies it to the log, so it must accept and refuse the same
// plans in every build.
func (p *Plan) Check(g *Graph) error {
	written := make([]bool, len(g.Nodes))
	for i := range p.Stages {
		s := &p.Stages[i]
		if err := s.check(g, i, written); err != nil {
			return fmt.Errorf("stage %d of job %s %w", i, g.Job, err)
		}
		for _, out := range s.Outputs {
			written[out] = true
		}
	}
	for i := range p.Stages {
		if head := p.Stages[i].Loop; head != 0 && !slices.ContainsFunc(p.Loops, func(l LoopSpec) bool { return l.Head == head }) {
			return fmt.Errorf("stage %d of job %s is in the loop of operator %d, which has none", i, g.Job, head)
		}
	}
	for _, l := range p.Loops {
		if slices.ContainsFunc([]int{l.Head, l.Next, l.Done}, func(x int) bool { return x < 0 || x >= len(written) || !written[x] }) {
			return fmt.Errorf("job %s: no stage writes an exchange of %s", g.Job, l.Name)
		}
	}
	return nil
}

// check checks the stage with an index. Written says which nodes the stages before it write.
func (s *Spec) check(g *Graph, index int, written []bool) error {
	outside := func(limit int, lists ...[]int) bool {
		return slices.ContainsFunc(slices.Concat(lists...), func(i int) bool { return i < 0 || i >= limit })
	}
	switch {
	case s.ID != index:
		return fmt.Errorf("has the number %d", s.ID)
	case outside(len(g.Nodes), []int{s.Root, s.Loop}, s.Nodes, s.Outputs, s.Sides, s.Inputs):
		return fmt.Errorf("has an operator that is not among the graph's %d", len(g.Nodes))
	case outside(index, s.Parents):
		return errors.New("waits for a stage that does not come before it")
	case len(s.OutputPartitions) != len(s.Outputs):
		return fmt.Errorf("has %d outputs and %d numbers of partitions", len(s.Outputs), len(s.OutputPartitions))
	case len(s.Writes) != len(s.Outputs):
		return fmt.Errorf("has %d outputs and %d kinds of them", len(s.Outputs), len(s.Writes))
	case s.Rule.Kind.ReadsSource() != (len(s.Inputs) == 0):
		return errors.New("has a task rule that does not fit its root")
	case s.Reuse.Stored && !s.fits(g.StoredOf(s.Root)):
		return errors.New("reads a checkpoint that is not complete, or has other partitions")
	case slices.ContainsFunc(s.Reads(), func(x int) bool { return !written[x] }):
		return errors.New("reads an exchange that no stage before it writes")
	}
	return nil
}

// fits reports whether the stage can read a checkpoint of an earlier run.
func (s *Spec) fits(c *Stored) bool {
	return c != nil && c.Seal != nil && !slices.ContainsFunc(c.Seal.Pieces, func(p Part) bool { return p.Partition < 0 || p.Partition >= s.Partitions })
}
