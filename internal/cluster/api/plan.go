package api

import (
	"errors"
	"math"

	"fletch/internal/base/plan"
)

// errUnknownStage means that a later version has planned a stage.
var errUnknownStage = errors.New("its task rule or the kind of an output is unknown, perhaps because a newer version of fletch has written it: run the newer version")

// JobPlanOf returns the message for a plan, or nil.
func JobPlanOf(p *plan.Plan) *JobPlan {
	if p == nil {
		return nil
	}
	m := &JobPlan{RulesId: p.RulesID, Notes: Each(p.Notes, Text)}
	for i := range p.Stages {
		m.Stages, m.Specs = append(m.Stages, StageOf(&p.Stages[i].Stage)), append(m.Specs, StageSpecOf(&p.Stages[i]))
	}
	for _, l := range p.Loops {
		m.Loops = append(m.Loops, &LoopSpec{Loop: &Loop{Rounds: narrow(l.Rounds), Next: narrow(l.Next), Done: narrow(l.Done)}, Head: narrow(l.Head), Name: Text(l.Name)})
	}
	return m
}

// Plan returns the plan in a message, or nil. What can only be checked with the graph is left to plan.Plan.Check.
func (m *JobPlan) Plan() (*plan.Plan, error) {
	if m == nil {
		return nil, nil
	}
	stages, err := PlanStages(m.GetStages())
	if err != nil {
		return nil, err
	}
	if len(stages) != len(m.GetSpecs()) {
		return nil, errors.New("message JobPlan: its stages and their specifications differ in number")
	}
	p := &plan.Plan{Stages: make([]plan.Spec, len(stages)), Notes: m.GetNotes(), RulesID: m.GetRulesId()}
	for i, spec := range m.GetSpecs() {
		if p.Stages[i], err = spec.Plan(&stages[i]); err != nil {
			return nil, err
		}
	}
	c := &checker{message: "JobPlan"}
	for _, l := range m.GetLoops() {
		loop := plan.Loop{Rounds: c.number(l.GetLoop().GetRounds()), Next: c.index("a loop's end", l.GetLoop().GetNext(), maxNodes), Done: c.index("a loop's end", l.GetLoop().GetDone(), maxNodes)}
		p.Loops = append(p.Loops, plan.LoopSpec{Loop: loop, Head: c.index("a loop's head", l.GetHead(), maxNodes), Name: l.GetName()})
	}
	return p, c.err
}

// StageSpecOf returns the message for what masters know of a stage besides its plan.Stage.
func StageSpecOf(s *plan.Spec) *StageSpec {
	r := &s.Rule
	m := &StageSpec{
		Inputs: narrowAll(s.Inputs), Connector: []byte(s.Connector), OmitEmpty: s.OmitEmpty,
		Policy: &Policy{Slotless: s.Policy.Slotless, SingleAttempts: s.Policy.SingleAttempts, Costly: s.Policy.Costly, Patience: narrow(s.Policy.Patience), Needs: needsOf(s.Policy.Needs)},
		Rule: &TaskRule{
			Kind: uint32(r.Kind), Tasks: narrow(r.Tasks), Items: r.Items, ItemBytes: r.ItemBytes, GroupBytes: r.GroupBytes, GroupPartitions: narrow(r.GroupPartitions),
			SampleRuns: narrow(r.Sampling.Runs), SampleRunBytes: r.Sampling.RunBytes, SampleWholeBytes: r.Sampling.WholeBytes,
		},
		LookupBytes: s.Lookup.Bytes, LookupBlocks: narrow(s.Lookup.Blocks), InputBytes: s.InputBytes,
		Unneeded: s.Reuse.Unneeded, Omit: narrowAll(s.Reuse.Omit), Stored: s.Reuse.Stored, Upstream: narrowAll(s.Reuse.Upstream), Volatile: s.Reuse.Volatile,
	}
	if r.Kind == plan.CoalescedPartitions {
		g, f := r.Runs, r.Folding
		m.Rule.Runs = &TaskRule_Grain{SingleBytes: g.SingleBytes, Count: narrow(g.Count), MinBytes: g.MinBytes, MaxBytes: g.MaxBytes}
		m.Rule.StripesLeft, m.Rule.StripesRight, m.Rule.StripeBytes = r.Striped[0], r.Striped[1], r.StripeBytes
		m.Rule.FewRuns = narrow(r.FewRuns)
		m.Rule.Folding = &TaskRule_Folding{Copies: f.Copies, KeyBytes: f.KeyBytes, GrowingBytes: f.GrowingBytes, InputBytes: f.InputBytes}
	}
	m.Writes = Each(s.Writes, func(kind plan.OutputKind) uint32 { return uint32(kind) })
	for _, l := range s.Policy.Limits {
		m.Policy.Limits = append(m.Policy.Limits, &Policy_Limit{Node: narrow(l.Node), Attempts: narrow(l.Attempts)})
	}
	return m
}

// Plan returns a stage with what a message says about it.
func (m *StageSpec) Plan(stage *plan.Stage) (plan.Spec, error) {
	c := &checker{message: "StageSpec"}
	s := plan.Spec{
		Stage:      *stage,
		Inputs:     c.nodes("inputs", m.GetInputs()),
		Connector:  string(m.GetConnector()),
		OmitEmpty:  m.GetOmitEmpty(),
		Policy:     c.policy(m.GetPolicy()),
		Rule:       c.taskRule(m.GetRule()),
		Lookup:     plan.LookupLimits{Bytes: c.size("a lookup's bytes", m.GetLookupBytes()), Blocks: c.index("a lookup's blocks", m.GetLookupBlocks(), math.MaxInt32)},
		InputBytes: c.size("its input", m.GetInputBytes()),
		Reuse: plan.StageReuse{
			Unneeded: m.GetUnneeded(), Omit: c.nodes("outputs to omit", m.GetOmit()), Stored: m.GetStored(),
			Upstream: c.nodes("stages upstream", m.GetUpstream()), Volatile: m.GetVolatile(),
		},
	}
	for _, kind := range m.GetWrites() {
		if kind < uint32(plan.Blocks) || kind > uint32(plan.Receipts) {
			c.keep(errUnknownStage)
		}
		s.Writes = append(s.Writes, plan.OutputKind(kind))
	}
	return s, c.err
}

func (c *checker) policy(m *Policy) plan.Policy {
	p := plan.Policy{Slotless: m.GetSlotless(), SingleAttempts: m.GetSingleAttempts(), Costly: m.GetCostly(), Patience: c.number(m.GetPatience()), Needs: c.needs(m.GetNeeds())}
	for _, l := range m.GetLimits() {
		p.Limits = append(p.Limits, plan.Limit{Node: c.index("a connector", l.GetNode(), maxNodes), Attempts: c.number(l.GetAttempts())})
	}
	return p
}

func (c *checker) taskRule(m *TaskRule) plan.TaskRule {
	if kind := m.GetKind(); kind < uint32(plan.EachSplit) || kind > uint32(plan.CoalescedPartitions) {
		c.keep(errUnknownStage)
	}
	g, f := m.GetRuns(), m.GetFolding()
	return plan.TaskRule{
		Kind: plan.RuleKind(m.GetKind()), Tasks: c.index("its tasks", m.GetTasks(), maxTasks+1),
		Items: c.size("its items", m.GetItems()), ItemBytes: c.size("an item's size", m.GetItemBytes()),
		GroupBytes: c.size("a group's size", m.GetGroupBytes()), GroupPartitions: c.index("a group's partitions", m.GetGroupPartitions(), math.MaxInt32),
		Sampling: plan.Sampling{
			Runs: c.index("a sample's runs", m.GetSampleRuns(), math.MaxInt32), RunBytes: c.size("a run's size", m.GetSampleRunBytes()),
			WholeBytes: c.size("what is read whole", m.GetSampleWholeBytes()),
		},
		Striped: [2]bool{m.GetStripesLeft(), m.GetStripesRight()}, StripeBytes: c.size("a stripe's size", m.GetStripeBytes()),
		FewRuns: c.index("its few runs", m.GetFewRuns(), math.MaxInt32),
		Runs: plan.Grain{
			SingleBytes: c.size("a run's size", g.GetSingleBytes()), Count: c.index("its runs", g.GetCount(), math.MaxInt32),
			MinBytes: c.size("a run's size", g.GetMinBytes()), MaxBytes: c.size("a run's size", g.GetMaxBytes()),
		},
		Folding: plan.Folding{
			Copies: c.size("a key's copies", f.GetCopies()), KeyBytes: c.size("a key's size", f.GetKeyBytes()),
			GrowingBytes: c.size("an accumulator's size", f.GetGrowingBytes()), InputBytes: c.size("its sources", f.GetInputBytes()),
		},
	}
}
