package format3

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

const maxStages = 10_000

// stage is a stage of a job without a plan.
type stage struct {
	record     *api.SnapshotRecord_Stage // its operators are missing unless a snapshot had it
	metrics    plan.Metrics
	tasks      map[int32]*task  // by index; only those of which something is known
	measured   map[int32]bool   // the tasks that have had a winner, in any turn
	turn       int64            // of the command that has planned it last
	partitions int              // that its tasks read
	outputs    []int            // that a winner has written
	counters   map[string]int64 // of earlier rounds
}

type task struct {
	stageAttempt int32
	result       *api.Result // of its winner; nil while it is pending
	failures     []*api.SnapshotRecord_Failure
}

// planned follows a command that gives stages their tasks, and skips others.
func (j *job) planned(m *api.LogCommand_Plan, at int64) error {
	tasks := map[int32][]*plan.Task{} // by stage
	for _, value := range oldField(m, planTasks) {
		var message api.Task
		if err := proto.Unmarshal(value, &message); err != nil {
			return err
		}
		t, err := message.Plan()
		if err != nil {
			return err
		}
		tasks[message.GetStage()] = append(tasks[message.GetStage()], t)
	}
	for _, id := range m.GetSkip() {
		tasks[id] = nil
	}
	for id := range tasks {
		if id < 0 || id >= maxStages {
			return fmt.Errorf("job %s has no stage %d", j.record.GetId(), id)
		}
		for int(id) >= len(j.stages) {
			j.stages = append(j.stages, newStage())
		}
		s := j.stages[id]
		if s.record.GetTasks() > 0 {
			if m.GetTurn() <= s.turn {
				continue // the command was sent again
			}
			j.endRound(s)
		}
		s.plan(tasks[id], m.GetTurn(), at)
	}
	if j.record.GetStatus() == uint32(state.Waiting) {
		j.record.Status = uint32(state.Running)
		j.record.StartedUnixNanos = at
	}
	return nil
}

func newStage() *stage {
	return &stage{record: &api.SnapshotRecord_Stage{}, tasks: map[int32]*task{}, measured: map[int32]bool{}}
}

// plan gives the stage its tasks, or skips it.
func (s *stage) plan(tasks []*plan.Task, turn, at int64) {
	r := s.record
	s.turn = turn
	r.Tasks = int32(len(tasks))
	r.Skipped = len(tasks) == 0
	if len(tasks) > 0 {
		r.StartedUnixNanos = at
		r.InputBytes = 0
	}
	for _, t := range tasks {
		s.partitions = max(s.partitions, t.Hi)
		if t.Split != nil {
			r.InputBytes += t.Split.Length()
		}
	}
}

// endRound removes the tasks of a stage, because a loop has another round, or the job has started over.
func (j *job) endRound(s *stage) {
	r := s.record
	r.EarlierTasks += int64(r.GetCommitted())
	r.EarlierNanos += max(r.GetFinishedUnixNanos()-r.GetStartedUnixNanos(), 0)
	for _, t := range s.tasks {
		r.FirstAttempt = max(r.GetFirstAttempt(), t.stageAttempt+1)
	}
	r.Committed = 0
	r.StartedUnixNanos = 0
	r.FinishedUnixNanos = 0
	if j.graph.HasLoops() {
		s.counters = s.allCounters() // without a loop, the next tasks count everything again
	}
	s.tasks = map[int32]*task{}
}

// pending returns the task of an attempt whose end counts, and otherwise nil. A later stage attempt shows that the
// task's earlier winner was lost.
func (j *job) pending(id *api.ReplicatedAttempt) (*stage, *task) {
	if id.GetStage() < 0 || int(id.GetStage()) >= len(j.stages) {
		return nil, nil
	}
	s := j.stages[id.GetStage()]
	if id.GetTask() < 0 || id.GetTask() >= s.record.GetTasks() {
		return nil, nil
	}
	t := s.tasks[id.GetTask()]
	if t == nil {
		t = &task{stageAttempt: s.record.GetFirstAttempt()}
		s.tasks[id.GetTask()] = t
	}
	if id.GetStageAttempt() > t.stageAttempt {
		t.stageAttempt = id.GetStageAttempt()
		s.loseWinner(t)
	}
	hasFailed := slices.ContainsFunc(t.failures, func(f *api.SnapshotRecord_Failure) bool {
		return proto.Equal(f.GetAttempt(), id)
	})
	if id.GetStageAttempt() < t.stageAttempt || t.result != nil || hasFailed {
		return nil, nil
	}
	return s, t
}

func (s *stage) win(t *task, m *api.Result, at int64) error {
	result, err := m.Plan()
	if err != nil {
		return err
	}
	t.result = &api.Result{Parts: m.GetParts(), Counters: m.GetCounters(), Metrics: m.GetMetrics()}
	s.metrics.Add(result.Metrics)
	s.record.Committed++
	if s.record.GetCommitted() == s.record.GetTasks() {
		s.record.FinishedUnixNanos = at
	}
	for _, out := range result.Shuffles {
		s.outputs = append(s.outputs, out.Exchange)
	}
	for _, p := range result.Parts {
		s.outputs = append(s.outputs, p.Sink)
	}
	s.outputs = plan.SortedSet(s.outputs)
	return nil
}

func (s *stage) loseWinner(t *task) {
	if t.result == nil {
		return
	}
	if metrics, err := t.result.GetMetrics().Plan(); err == nil {
		s.metrics.Sub(metrics)
	}
	s.record.Committed--
	s.record.Failed++
	s.record.FinishedUnixNanos = 0
	t.result = nil
	t.failures = nil
}

// blame adds a failure to a task, and returns how many of its class the task has.
func (s *stage) blame(t *task, why *api.SnapshotRecord_Failure) (times int32) {
	s.record.Failed++
	t.failures = append(t.failures, why)
	for _, f := range t.failures {
		if f.GetClass() == why.GetClass() {
			times++
		}
	}
	return times
}

// allCounters returns the sums over the winners of all rounds.
func (s *stage) allCounters() map[string]int64 {
	sums := map[string]int64{}
	add(sums, s.counters)
	for _, t := range s.tasks {
		add(sums, t.result.GetCounters())
	}
	return sums
}

// counters returns those of a job that has succeeded.
func (j *job) counters() map[string]int64 {
	sums := map[string]int64{}
	for _, s := range j.stages {
		add(sums, s.allCounters())
	}
	for _, l := range j.record.GetLoops() { // the rounds before the snapshot
		add(sums, l.GetCurrent().GetCounters())
	}
	return sums
}

func add(sums, counters map[string]int64) {
	for name, n := range counters {
		sums[name] += n
	}
}

// outputs returns what a job that has succeeded has published. A sink has at least one part, even without records.
func (j *job) outputs() (outputs []*api.SnapshotRecord_Output) {
	omitsEmpty := j.omitsEmpty && j.record.GetSettings().GetPartitions() == 0
	var parts []*api.Part
	for _, s := range j.stages {
		for _, index := range slices.Sorted(maps.Keys(s.tasks)) {
			parts = append(parts, s.tasks[index].result.GetParts()...)
		}
	}
	for _, sink := range j.graph.Sinks() {
		o := &api.SnapshotRecord_Output{Sink: int32(sink.ID)}
		own := slices.DeleteFunc(slices.Clone(parts), func(p *api.Part) bool { return p.GetSink() != o.GetSink() })
		if len(own) == 0 {
			continue // an earlier run has published it
		}
		kept := slices.DeleteFunc(slices.Clone(own), func(p *api.Part) bool {
			return omitsEmpty && p.GetRows() == 0 && len(p.GetReceipt()) == 0
		})
		if len(kept) == 0 {
			kept = own[:1]
		}
		for _, p := range kept {
			o.Parts += max(p.GetFiles(), 1)
			o.Rows += p.GetRows()
			o.Bytes += p.GetBytes()
		}
		outputs = append(outputs, o)
	}
	return outputs
}
