package state

import (
	"fmt"
	"iter"
	"slices"

	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
)

// Snapshot is all that a Machine holds at one moment. It does not change when the machine does.
type Snapshot struct {
	// Jobs holds the ended jobs in the order in which they ended, then the others in the order of their submission.
	Jobs    []*Job
	Workers []Worker
	Epoch   uint64       // the latest that a worker was given
	Audit   []AuditEntry // the latest last
	Tokens  []Token
	Quotas  map[string]QuotaSettings // by user
}

// Snapshot returns what the machine holds now. The cost grows with the number of jobs and workers.
func (m *Machine) Snapshot() Snapshot {
	return Snapshot{
		Jobs: slices.Concat(m.history.jobs, m.Active()), Workers: m.Workers(), Epoch: m.epoch,
		Audit: m.audit, Tokens: m.tokens, Quotas: m.quotas,
	}
}

// Saved is a job taken apart for storing. It leaves out what the job's methods derive, and exports the rest.
type Saved struct {
	Job    Job                  // its exported fields, except Stages and NextAction
	Splits map[int][]plan.Split // by node of a source
	Bytes  map[int][]int64      // what was written to each exchange, by partition; only the sum if the job has ended
	Stages []SavedStage
	// Only set if the job has ended:
	Counters map[string]int64
	Tallies  tally.Counts
	Outputs  []Output
}

// SavedStage is a stage of a Saved job.
type SavedStage struct {
	Stage Stage           // its exported fields
	Len   int             // number of tasks
	Tasks iter.Seq[*Task] // all of them in order; none if the job has ended
}

// Save takes a job apart. The result must not be changed.
func (j *Job) Save() Saved {
	s := Saved{Job: *j, Splits: j.splits, Bytes: map[int][]int64{}}
	s.Job.Stages, s.Job.NextAction, s.Job.splits, s.Job.exchanges, s.Job.summary = nil, NoAction, nil, nil, nil
	for _, x := range j.exchanges {
		if len(x.bytes) > 0 {
			s.Bytes[x.node] = x.bytes
		}
	}
	for _, stage := range j.Stages {
		bare := *stage
		bare.tasks = tree{}
		bare.checksums = nil
		s.Stages = append(s.Stages, SavedStage{Stage: bare, Len: stage.Len(), Tasks: stage.Tasks()})
	}
	if j.summary != nil {
		s.Counters, s.Outputs = j.summary.counters, j.summary.outputs
		s.Tallies = j.summary.tallies
	}
	return s
}

// Load rebuilds a job. The job refers to parts of s.
func Load(s Saved) (*Job, error) {
	j := s.Job
	if j.Graph == nil {
		return nil, fmt.Errorf("job %s has no graph", j.ID)
	}
	j.splits = s.Splits
	for i, saved := range s.Stages {
		if saved.Stage.ID != i {
			return nil, fmt.Errorf("job %s: stage %d has index %d", j.ID, saved.Stage.ID, i)
		}
		stage, err := j.load(saved)
		if err != nil {
			return nil, fmt.Errorf("job %s: stage %d %w", j.ID, i, err)
		}
		j.Stages = append(j.Stages, stage)
	}
	if err := j.Plan().Check(j.Graph); err != nil {
		return nil, err
	}
	j.exchanges = exchangesOf(j.Stages, j.Loops)
	for i := range j.exchanges {
		x := &j.exchanges[i]
		x.bytes = s.Bytes[x.node]
	}
	if j.Status.Ended() {
		j.summary = &summary{counters: s.Counters, tallies: s.Tallies, outputs: s.Outputs}
	}
	j.NextAction = j.nextAction()
	return &j, nil
}

func (j *Job) load(s SavedStage) (*Stage, error) {
	stage := s.Stage
	if j.Status.Ended() {
		stage.tasks = tree{len: s.Len}
		return &stage, nil
	}
	tasks := slices.Collect(s.Tasks)
	if len(tasks) != s.Len {
		return nil, fmt.Errorf("has %d of %d tasks", len(tasks), s.Len)
	}
	if len(tasks) > 0 {
		splits := j.splits[stage.Root]
		stage.tasks = newTree(len(tasks), func(i int) *Task {
			if t := shareSplit(tasks[i].Task, splits); t != tasks[i].Task {
				shared := *tasks[i]
				shared.Task = t
				return &shared
			}
			return tasks[i]
		})
	}
	stage.checksums = j.sumChecksums(&stage)
	return &stage, nil
}

// Restore returns a machine with the snapshot's contents.
func Restore(s Snapshot) (*Machine, error) {
	m := New()
	for _, j := range s.Jobs {
		if m.jobs[j.ID] != nil {
			return nil, fmt.Errorf("a snapshot has job %s twice", j.ID)
		}
		m.jobs[j.ID] = j
		if j.Status.Ended() {
			m.history.add(j) // the history had room for it before
		} else {
			m.active = append(m.active, j.ID)
		}
	}
	for user, settings := range s.Quotas {
		if err := (SetQuota{User: user, Settings: settings}).Check(); err != nil {
			return nil, fmt.Errorf("a snapshot has an invalid quota: %w", err)
		}
	}
	for _, w := range s.Workers {
		m.workers[w.ID] = w
	}
	m.epoch, m.audit, m.tokens, m.quotas = s.Epoch, s.Audit, s.Tokens, s.Quotas
	return m, nil
}
