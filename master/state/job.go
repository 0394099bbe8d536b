package state

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
)

// Status says how far a job is. A job passes through the statuses in this order, and ends with one of the last three.
type Status uint8

// The statuses of a job.
const (
	Waiting   Status = iota // submitted, not planned
	Running                 // its tasks run, or its outputs are being published
	Succeeded               // every output is published
	Failed                  // see Job.Err
	Cancelled               // a user cancelled it
)

var statuses = [...]string{"waiting", "running", "succeeded", "failed", "cancelled"}

// String returns the status as messages and JSON show it.
func (s Status) String() string { return statuses[s] }

// MarshalText makes the status a word in JSON.
func (s Status) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Ended reports whether the job has ended. Nothing changes it any more.
func (s Status) Ended() bool { return s >= Succeeded }

// Action is what the machine's owner must do for a job next, besides running the attempts of its pending tasks. It
// follows from the state, so a new leader continues where the old one stopped.
type Action uint8

// The next actions.
const (
	// NoAction means that there is nothing to do: attempts have to finish first, or the job has ended.
	NoAction Action = iota
	// ActionPlan asks the owner to plan the next stages, and to apply Plan, or Abort.
	ActionPlan
	// ActionCommit asks the owner to apply Publish: every task is committed.
	ActionCommit
	// ActionPublish asks the owner to publish Job.Parts, and to apply Published, or Abort. An earlier owner may have
	// published some of them.
	ActionPublish
	// ActionList asks the owner to list the job's sources, and to apply Listed, or Abort.
	ActionList
)

// Settings are a job's own limits. Zero means the default.
type Settings struct {
	// Partitions is the number of partitions where an operator names none. If it is zero, the number follows the
	// input's size.
	Partitions int `json:"partitions,omitempty"`
	// MaxRetryable is how many failures of class fault.Retryable one task may have before the job fails. The default is
	// 3.
	MaxRetryable int `json:"max_retryable,omitempty"`
	// MaxUser is the same for fault.User. The default is 3; use 1 where all attempts run in one process.
	MaxUser int `json:"max_user,omitempty"`
	// MaxLost is how many times one task's committed output may be lost before the job fails. Losses with a lost worker
	// do not count. The default is 3.
	MaxLost int `json:"max_lost,omitempty"`
	// MaxLineBytes is the length of the longest text line that the job accepts. If it is zero, the workers decide.
	MaxLineBytes int64 `json:"max_line_bytes,omitempty"`
	// Deadline is how long the job may take from its submission. Zero means no limit.
	Deadline time.Duration `json:"deadline,omitempty"`
	// SingleAttempts keeps slow tasks from getting a second attempt beside the first.
	SingleAttempts bool `json:"single_attempts,omitempty"`
	// MaxFailedRecords is how many records the job may quarantine because a function fails on them or a source can't
	// read them. One more fails the job.
	MaxFailedRecords int `json:"max_failed_records,omitempty"`
	// MaxFailedShare, unless it is zero, is the share of each stage's input that the job may quarantine.
	MaxFailedShare float64 `json:"max_failed_share,omitempty"`
	// Profile makes the executors record CPU profiles, which stay with their workers.
	Profile bool `json:"profile,omitempty"`
	// Priority is from -MaxPriority to MaxPriority. Each step up doubles the job's share of the slots.
	Priority int `json:"priority,omitempty"`
	// LogLevel is the lowest slog.Level that the job's log keeps.
	LogLevel int `json:"log_level,omitempty"`
}

// MaxPriority limits Settings.Priority.
const MaxPriority = 10

// maxFailures limits these settings, and with them what a task remembers of its failures.
const maxFailures = 100

func (s Settings) withDefaults() (Settings, error) {
	if s.Deadline < 0 {
		return s, fmt.Errorf("the deadline is %v: it can't be negative", s.Deadline)
	}
	if s.Priority < -MaxPriority || s.Priority > MaxPriority {
		return s, fmt.Errorf("the priority is %d: use %d to %d", s.Priority, -MaxPriority, MaxPriority)
	}
	var err error
	if s.MaxFailedRecords, err = plan.MaxFailed(s.MaxFailedRecords, s.MaxFailedShare); err != nil {
		return s, err
	}
	for _, limit := range []*int{&s.MaxRetryable, &s.MaxUser, &s.MaxLost} {
		if *limit < 0 || *limit > maxFailures {
			return s, fmt.Errorf("a limit is %d failures: use 1 to %d, or 0 for the default", *limit, maxFailures)
		}
		if *limit == 0 {
			*limit = 3
		}
	}
	return s, nil
}

// Job is a snapshot of one job. It and everything that it refers to are immutable.
type Job struct {
	ID       string
	Graph    *plan.Graph
	Settings Settings // with the defaults filled in
	Code     Code
	Args     []string
	User     string // the user who submitted it
	Status   Status
	// RulesID and Notes are those of its plan.
	RulesID string
	Notes   []string
	// Unlisted says that the job was submitted without its splits, and has no stages yet.
	Unlisted bool
	// Replans is how often a source was planned again.
	Replans int
	// Loops are in the order of their first stages.
	Loops []*Loop
	// Resets is how often the job has started over for a damaged piece. Damaged are the checkpoints of earlier runs that had one.
	Resets  int
	Damaged []int
	// Restarts is how often the readers of a stage have restarted, if the job has a checkpoint directory: see plan.Seal.Origin.
	Restarts int
	// Moves is how many Move commands have changed the job.
	Moves int
	// Leftovers says that the job has ended, and that its sinks may still have what it staged: see Cleaned.
	Leftovers bool

	// Environment is zero once the job has ended and has no leftovers.
	Environment Environment
	// Decided says that the job's commit is decided: its outputs are being published, or were. Invariant: every task is
	// committed, and no task changes any more.
	Decided bool
	// Failure is why the job failed or was cancelled; nil otherwise.
	Failure *Failure
	// Stages are in topological order; Stages[i].ID == i.
	Stages     []*Stage
	NextAction Action  // invariant: nextAction() of this snapshot
	Events     []Event // the oldest first
	// Quarantined holds the records that the job's tasks have quarantined, in the order of their commits. Of an ended job
	// only the number for each stage is kept.
	Quarantined []*Quarantined
	// Usage is recorded when the job ends.
	Usage Usage

	Submitted time.Time
	Started   time.Time // zero while it waits
	Finished  time.Time // zero until it has ended

	splits    map[int][]plan.Split // nil if the job has ended and they take much memory
	exchanges []exchange           // those that a stage writes, in the order of nodes
	summary   *summary             // set once the job has ended, when its tasks are dropped
	// lastCounters are those of the command that has ended the job, if that has any. Compact moves them to the summary.
	lastCounters map[string]int64
}

// Name returns the name that the author gave the job.
func (j *Job) Name() string { return j.Graph.Job }

// Err returns why the job failed or was cancelled, with its class; nil otherwise.
func (j *Job) Err() error {
	if j.Failure == nil {
		return nil
	}
	err := errors.New(j.Failure.Message)
	if j.Failure.Ending == Stopped {
		err = fault.Stop(err)
	}
	return fault.WithClass(j.Failure.Class, err)
}

// Facts returns what the planner needs.
func (j *Job) Facts() plan.Facts {
	f := plan.Facts{
		Splits:     j.splits,
		Partitions: j.Settings.Partitions,
		Tasks:      make([]int, len(j.Stages)),
		Complete:   make([]bool, len(j.Stages)),
		Bytes:      make(map[int][]int64),
		Damaged:    j.Damaged,
	}
	for i, s := range j.Stages {
		f.Tasks[i], f.Complete[i] = s.Len(), s.Complete()
		if s.Rule.Folding != (plan.Folding{}) && s.Len() == 0 && !s.Skipped {
			if f.Folded == nil {
				f.Folded = map[int]*plan.Folded{}
			}
			f.Folded[s.Root] = j.foldedInto(s.Root)
		}
	}
	for _, x := range j.exchanges {
		if bytes := j.bytesOf(x.node); len(bytes) > 0 {
			f.Bytes[x.node] = bytes
		}
	}
	return f
}

// CountSplits returns the number of splits of all sources.
func (j *Job) CountSplits() (n int) {
	for _, splits := range j.splits {
		n += len(splits)
	}
	return n
}

// Plan returns the job's plan. It has no stages while the job is unlisted.
func (j *Job) Plan() *plan.Plan {
	p := &plan.Plan{Stages: make([]plan.Spec, len(j.Stages)), Loops: j.LoopSpecs(), Notes: j.Notes, RulesID: j.RulesID}
	for i, s := range j.Stages {
		p.Stages[i] = s.Spec
	}
	return p
}

// Executed returns the stages as executors know them.
func (j *Job) Executed() []plan.Stage {
	stages := make([]plan.Stage, len(j.Stages))
	for i, s := range j.Stages {
		stages[i] = s.Stage
	}
	return stages
}

// Runnable reports whether the stage's pending tasks can run: everything that they read is committed.
func (j *Job) Runnable(stage int) bool {
	return !slices.ContainsFunc(j.Stages[stage].Parents, func(parent int) bool { return !j.Stages[parent].Complete() })
}

// Producer is an attempt whose output is read, and the worker that holds the output.
type Producer struct {
	Attempt AttemptID
	Holder  Holder // zero in one process
}

// Producers returns what the stage reads, by exchange. Each list is in the order of the blocks: by stage, then task.
// The stage must be runnable. The cost grows with the number of producers.
func (j *Job) Producers(stage int) map[int][]Producer {
	s := j.Stages[stage]
	all := make(map[int][]Producer)
	for _, x := range s.Reads() {
		if s.Filter != nil && s.Filter.Exchange == x && s.Len() > 0 && !s.Task(0).FiltersJoin {
			continue // it is too large, so no task reads it
		}
		if l := j.loop(x); l != nil && x == l.Head && l.Current.Round > 0 {
			all[x] = l.Current.Blocks
			continue
		}
		for _, parent := range s.Parents {
			if !j.readsBlocks(x) || !slices.Contains(j.Stages[parent].Outputs, x) {
				continue
			}
			for t := range j.Stages[parent].Tasks() {
				all[x] = append(all[x], Producer{t.Winner, t.Holder})
			}
		}
	}
	return all
}

// Parts returns the parts of every sink, in the order of their numbers: by stage, task and partition. The job must not
// have ended, and all its tasks must be committed. A sink has at least one part, even if there are no records.
func (j *Job) Parts() map[int][]plan.Part {
	parts, empty := make(map[int][]plan.Part), make(map[int]plan.Part)
	for _, s := range j.Stages {
		for t := range s.Tasks() {
			for _, p := range t.Parts {
				if !s.KindOf(p.Sink).IsSink() {
					continue // a piece
				}
				if !s.OmitEmpty || p.Rows > 0 || p.Receipt != "" {
					parts[p.Sink] = append(parts[p.Sink], p)
				} else if _, more := empty[p.Sink]; !more {
					empty[p.Sink] = p
				}
			}
		}
	}
	for sink, p := range empty {
		if len(parts[sink]) == 0 {
			parts[sink] = []plan.Part{p}
		}
	}
	return parts
}

// Tallies returns the sums of warnings, votes and the rows of joins over the committed attempts. Of ended jobs, only
// those that succeeded have them. The cost grows with the number of tasks.
func (j *Job) Tallies() (sums tally.Counts) {
	if j.summary != nil {
		return j.summary.tallies
	}
	for _, s := range j.Stages {
		sums = s.addTallies(sums)
	}
	for _, l := range j.Loops {
		sums = sums.Add(l.Current.Tallies)
	}
	return sums
}

// with returns the job with one stage replaced.
func (j *Job) with(s *Stage) *Job {
	was := j.Stages[s.ID]
	after := *j
	after.Stages = slices.Clone(j.Stages)
	after.Stages[s.ID] = s
	if s.Len() != was.Len() || s.Complete() != was.Complete() {
		after.NextAction = after.nextAction()
	}
	return &after
}

// nextAction derives Job.NextAction.
func (j *Job) nextAction() Action {
	switch {
	case j.Status.Ended():
		return NoAction
	case j.Decided:
		return ActionPublish
	case j.Unlisted:
		return ActionList
	}
	complete := 0
	for i, s := range j.Stages {
		switch {
		case s.Complete():
			complete++
		case s.Len() == 0 && j.Runnable(i):
			return ActionPlan
		}
	}
	if complete == len(j.Stages) && j.Status == Waiting { // all are skipped, but the outputs have to begin
		return ActionPlan
	}
	if complete == len(j.Stages) {
		return ActionCommit
	}
	return NoAction
}

// end returns the job with this final status.
func (j *Job) end(status Status, why *Failure, at time.Time) *Job {
	after := *j
	after.Status, after.Failure, after.Finished, after.NextAction = status, why, at, NoAction
	if after.Leftovers = status != Succeeded || j.writes(plan.Receipts) || j.Graph.Checkpoints != nil || j.Graph.KeepsRecord(); !after.Leftovers {
		after.Environment = Environment{}
	}
	return &after
}

// writes reports whether a stage has an output of a kind.
func (j *Job) writes(kind plan.OutputKind) bool {
	return slices.ContainsFunc(j.Stages, func(s *Stage) bool { return slices.Contains(s.Writes, kind) })
}

// TaskBytes estimates what a task reads, without the side inputs that every task of its stage reads in full.
func (j *Job) TaskBytes(t *Task) int64 {
	if t.Split != nil {
		return t.Split.Bytes
	}
	var n int64
	for _, x := range j.Stages[t.Stage].Inputs {
		if bytes := j.bytesOf(x); len(bytes) >= t.Hi {
			n += plan.Sum(bytes[t.Lo:t.Hi])
		}
	}
	return n / int64(max(plan.StripeOf(&t.Task).Of, 1))
}
