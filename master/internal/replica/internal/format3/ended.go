package format3

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

const (
	upgradedMessage  = "the masters were upgraded while this job was unfinished, and its program can't run any more"
	undecidedMessage = upgradedMessage + ". It has published nothing: rebuild the job, and submit it again"
	decidedMessage   = upgradedMessage + ". Its commit was decided, so some or all of its outputs may be published: " +
		"check them before you rebuild the job, and submit it again"
)

// Jobs returns the records of the jobs without a plan, each with a plan that serves only to show it. Those that are
// unfinished fail at the given time. The Reader does not change.
func (r *Reader) Jobs(now time.Time) (records []*api.SnapshotRecord, err error) {
	for _, original := range r.jobs {
		j := *original
		j.record = proto.CloneOf(j.record)
		if !j.ended() {
			message := undecidedMessage
			if j.record.GetDecided() {
				message = decidedMessage
			}
			j.end(state.Failed, failure(fault.Permanent, message, now.UnixNano()), now.UnixNano())
		}
		own, err := j.records()
		if err != nil {
			return nil, fmt.Errorf("job %s: %w", j.record.GetId(), err)
		}
		records = append(records, own...)
	}
	return records, nil
}

// Merge returns the migrated state. It adds the jobs of Reader.Jobs to the snapshot of the machine that has applied
// everything else.
//
// A job without a run can't complete a commit that it has decided, because it has no record of what is published. The
// other unfinished jobs are left to the leader, which completes such a commit and otherwise refuses their protocol.
func (r *Reader) Merge(s state.Snapshot, jobs []*state.Job, now time.Time) (state.Snapshot, error) {
	var ended, active []*state.Job
	var aborts []state.Abort
	for _, j := range slices.Concat(api.Each(jobs, (*state.Job).Compact), s.Jobs) {
		if j.Status.Ended() {
			ended = append(ended, j)
			continue
		}
		active = append(active, j)
		if j.Decided && r.withoutRun[j.ID] {
			aborts = append(aborts, state.Abort{Job: j.ID, Class: fault.Permanent, Message: decidedMessage, At: now})
		}
	}
	slices.SortStableFunc(ended, func(a, b *state.Job) int { return a.Finished.Compare(b.Finished) })
	s.Jobs = slices.Concat(ended, active)
	m, err := state.Restore(s)
	if err != nil {
		return s, err
	}
	for _, abort := range aborts {
		if _, err := m.Apply(abort); err != nil {
			return s, err
		}
	}
	return m.Snapshot(), nil
}

// records returns the records of a job that has ended. It changes j.record.
func (j *job) records() ([]*api.SnapshotRecord, error) {
	stages, known, err := j.executedStages()
	if err != nil {
		return nil, err
	}
	p := &plan.Plan{}
	if !known {
		p.Notes = []string{unknownStagesNote}
	}
	if p.Loops, err = j.loopSpecs(); err != nil {
		return nil, err
	}
	restoreTallies(j.record)
	j.record.Plan = api.JobPlanOf(p)
	j.record.Graph = api.GraphOf(j.graph)
	records := []*api.SnapshotRecord{{Record: &api.SnapshotRecord_Job_{Job: j.record}}}
	for _, splits := range j.splits {
		records = append(records, &api.SnapshotRecord{Record: &api.SnapshotRecord_Splits{Splits: splits}})
	}
	for i := range stages {
		s := newStage()
		if i < len(j.stages) {
			s = j.stages[i]
		}
		record, err := s.endedRecord(j.graph, &stages[i], known)
		if err != nil {
			return nil, err
		}
		records = append(records, &api.SnapshotRecord{Record: &api.SnapshotRecord_Stage_{Stage: record}})
	}
	for _, node := range slices.Sorted(maps.Keys(j.written)) {
		exchange := &api.SnapshotRecord_Exchange{Node: node, Bytes: []int64{j.written[node]}}
		records = append(records, &api.SnapshotRecord{Record: &api.SnapshotRecord_Exchange_{Exchange: exchange}})
	}
	return records, nil
}

// loopSpecs returns what the graph says about the loops of a snapshot.
func (j *job) loopSpecs() (specs []plan.LoopSpec, err error) {
	for _, l := range j.record.GetLoops() {
		head := int(l.GetHead())
		if head < 0 || head >= len(j.graph.Nodes) || j.graph.Nodes[head].Loop == nil {
			return nil, fmt.Errorf("operator %d is not the head of a loop", head)
		}
		n := &j.graph.Nodes[head]
		specs = append(specs, plan.LoopSpec{Loop: *n.Loop, Head: head, Name: n.String()})
	}
	return specs, nil
}

// endedRecord returns the stage's record with as much of a specification as it takes to show the stage.
func (s *stage) endedRecord(g *plan.Graph, executed *plan.Stage, known bool) (*api.SnapshotRecord_Stage, error) {
	nodes := append([]int{executed.Root}, executed.Outputs...)
	if slices.Min(nodes) < 0 || slices.Max(nodes) >= len(g.Nodes) {
		return nil, fmt.Errorf("stage %d does not fit the graph", executed.ID)
	}
	spec := plan.Spec{Stage: *executed, InputBytes: s.record.GetInputBytes(), Rule: plan.TaskRule{Kind: plan.EachSplit}}
	if inputs := executed.Inputs(g); known && len(inputs) > 0 {
		spec.Inputs = inputs
		spec.Rule.Kind = plan.EqualPartitions
	}
	if len(executed.If) > 0 {
		spec.Lookup = plan.LookupLimits{Bytes: 16 << 20, Blocks: 4096}
	} else {
		spec.Reuse.Unneeded = known && s.record.GetSkipped()
	}
	for _, out := range executed.Outputs {
		spec.Writes = append(spec.Writes, outputKind(&g.Nodes[out]))
	}
	record := proto.CloneOf(s.record)
	record.Stage = cmp.Or(record.GetStage(), api.StageOf(executed))
	record.Spec = api.StageSpecOf(&spec)
	record.Metrics = api.MetricsOf(s.metrics)
	return record, nil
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
