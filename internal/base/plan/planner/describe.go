package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// Job is what the planner knows of a job whose sources are listed. Its graph is valid.
type Job struct {
	Graph       *plan.Graph
	Facts       plan.Facts
	Quarantines bool // it may skip records on which its functions fail
}

// Plan returns the plan of a job.
func (r *Rules) Plan(j Job) (*plan.Plan, error) {
	stages, err := r.Stages(j.Graph)
	var sc *scaler
	if err == nil {
		stages, sc, err = r.settle(j, stages)
	}
	if err == nil {
		err = j.Graph.CheckListed(stages)
	}
	if err != nil {
		return nil, err
	}
	return r.describe(j, stages, sc.taskRules), nil
}

// describe returns the plan with the stages that Settle has returned, and the task rules that Rules.Scale gives some.
func (r *Rules) describe(j Job, stages []plan.Stage, scaled map[int]plan.TaskRule) *plan.Plan {
	p := &plan.Plan{Stages: make([]plan.Spec, len(stages)), RulesID: r.ID()}
	for i := range stages {
		p.Stages[i] = r.specOf(j, &stages[i])
		if rule, ok := scaled[i]; ok {
			p.Stages[i].Rule = rule
		}
		if head := stages[i].Loop; head != 0 && !slices.ContainsFunc(p.Loops, func(l plan.LoopSpec) bool { return l.Head == head }) {
			n := &j.Graph.Nodes[head]
			p.Loops = append(p.Loops, plan.LoopSpec{Loop: *n.Loop, Head: head, Name: n.String()})
		}
	}
	if j.Quarantines {
		alignPasses(p.Stages)
	}
	return WithReuse(j.Graph, p, j.Facts.Damaged)
}

func (r *Rules) specOf(j Job, stage *plan.Stage) plan.Spec {
	g := j.Graph
	s := plan.Spec{Stage: *stage, Inputs: stage.Inputs(g), Rule: r.taskRule(g, stage), Policy: r.policy(g, stage)}
	s.InputBytes = inputBytes(&s.Rule, j.Facts.Splits[s.Root])
	if c := g.Nodes[s.Root].Connector; c != nil {
		s.Connector = c.Name
	}
	for _, out := range s.Outputs {
		s.Writes = append(s.Writes, outputKind(&g.Nodes[out]))
	}
	// Whoever asks for a number of partitions gets as many parts.
	s.OmitEmpty = j.Facts.Partitions == 0 && all(s.Inputs, func(x int) bool { return g.Nodes[x].Exchange.Partitions == 0 })
	if len(s.If) > 0 {
		s.Lookup = r.Lookup
	}
	if decidesBounds(g, stage) {
		s.Lookup.Bytes = r.Scale.Parts.SingleBytes
	}
	return s
}

func outputKind(n *plan.Node) plan.OutputKind {
	switch {
	case n.Kind == plan.Sink && n.Connector != nil:
		return plan.Receipts
	case n.Kind == plan.Sink:
		return plan.Parts
	case n.Checkpoint != nil:
		return plan.Pieces
	}
	return plan.Blocks
}

// policy says how the attempts of a stage are run.
func (r *Rules) policy(g *plan.Graph, s *plan.Stage) plan.Policy {
	calls := s.MakesCalls(g)
	// A task that writes files of a size reads on beyond its partitions, so their sizes don't tell whether it is slow.
	readsOn := g.Nodes[s.Root].Keeps() && slices.Contains(s.Sides, s.Root)
	p := plan.Policy{Slotless: calls, SingleAttempts: calls || readsOn, Costly: calls, Patience: 1}
	for _, id := range s.Nodes {
		if c := g.Nodes[id].Connector; c != nil {
			if p.Patience = r.ConnectorPatience; c.Concurrency > 0 {
				p.Limits = append(p.Limits, plan.Limit{Node: id, Attempts: c.Concurrency})
			}
		}
	}
	return p
}

// WithReuse returns a copy of a plan that says what its stages take from earlier runs, except from the checkpoints that have proved damaged.
// That decides which operators run, and so what the stages need of their workers.
func WithReuse(g *plan.Graph, p *plan.Plan, damaged []int) *plan.Plan {
	stages := plan.Executed(p.Stages)
	g = plan.Reordered(g, stages)
	r := NewReuse(g, stages, p.RulesID, damaged)
	out := &plan.Plan{Stages: slices.Clone(p.Stages), Loops: p.Loops, RulesID: p.RulesID, Notes: Notes(g, r)}
	for i := range out.Stages {
		s := &out.Stages[i]
		s.Reuse = plan.StageReuse{Unneeded: r.Skipped[i], Omit: r.Omitted[i], Stored: r.Used[s.Root] != nil}
		s.Policy.Needs = needsOf(g, s.Without(g, s.Reuse.Omit))
		if s.Seals {
			s.Reuse.Upstream, s.Reuse.Volatile = r.Before(s.Root), r.Volatile(s.Root) != ""
		}
		if s.Seals && len(r.sealedForks(s.Root)) > 0 { // it compares them, even if the checkpoint's writers are skipped
			others := slices.DeleteFunc(r.Before(s.Root), func(id int) bool { return id == i })
			s.Parents = plan.SortedSet(s.Parents, others)
		}
	}
	return out
}

// needsOf returns what the operators that a stage runs ask of its workers.
func needsOf(g *plan.Graph, s *plan.Stage) (needs plan.Needs) {
	for _, id := range s.Nodes {
		n := &g.Nodes[id]
		if sort := plan.SortAt(g, id); sort != nil { // keeping its input computes the keys
			n = &g.Nodes[sort.Ranges]
		}
		// The writers of an exchange call the job's functions only to fold records, or to choose their partitions.
		x := n.Exchange
		chooses := x != nil && (x.Partitioning == plan.ByRange || x.Partitioning == plan.ByFunction)
		if x == nil || x.Combine || x.Thin || chooses || id == s.Root {
			needs = needs.With(n.Needs)
		}
	}
	return needs
}
