package state

import (
	"iter"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
)

// Stage is a snapshot of one stage of a job.
type Stage struct {
	plan.Spec
	// Committed is the number of tasks with a winner. Invariant: at most Len.
	Committed int
	// Failed is the number of attempts that failed, except with FetchFailed, or whose output was lost. The summary
	// shows it.
	Failed int
	// Skew is a partition that the stage reads and that is much larger than the others; nil if there is none.
	Skew *plan.Skew
	// Metrics sums those of the winners.
	Metrics plan.Metrics
	// Skipped says that the stage is not needed, because another one does its work. It has no tasks and counts as
	// complete.
	Skipped  bool
	Started  time.Time // when it was planned; zero before
	Finished time.Time // when its last task was committed; zero while it is not complete

	// FirstAttempt is the stage attempt of its tasks when they are planned. It rises with each round of a loop, and when the job starts over.
	FirstAttempt int
	// EarlierTasks were committed before that, in EarlierTime. Metrics and Failed include them.
	EarlierTasks int
	EarlierTime  time.Duration

	tasks tree // without its nodes once the job has ended
	// checksums caches Job.sumChecksums, which the orders of every task downstream need.
	checksums plan.Checksums
}

// Len returns the number of tasks. It is zero if the stage is skipped or not planned yet.
func (s *Stage) Len() int { return s.tasks.len }

// Complete reports whether every task is committed, or none is needed. If output is lost, a complete stage becomes
// incomplete again.
func (s *Stage) Complete() bool { return s.Skipped || s.tasks.len > 0 && s.Committed == s.tasks.len }

// Task returns a task by its index. The job must not have ended.
func (s *Stage) Task(i int) *Task { return s.tasks.at(i) }

// Tasks yields all tasks by index. It yields none if the job has ended.
func (s *Stage) Tasks() iter.Seq[*Task] {
	return func(yield func(*Task) bool) {
		for i := 0; s.tasks.root != nil && i < s.tasks.len; i++ {
			if !yield(s.tasks.at(i)) {
				return
			}
		}
	}
}

// Changed yields the tasks that differ from an earlier snapshot of the stage, or all of them if the stage was not
// planned then. It skips what the snapshots share, so its cost follows the number of changes.
func (s *Stage) Changed(since *Stage) iter.Seq[*Task] {
	return func(yield func(*Task) bool) {
		if s.tasks.root != nil {
			s.tasks.root.changed(since.tasks.root, yield)
		}
	}
}

// NextPending returns the first pending task at or after an index, or nil. It skips committed tasks without looking at
// each.
func (s *Stage) NextPending(from int) *Task { return s.tasks.pending(from) }

// addCounters adds the counters of the winners to sums, which may be nil.
func (s *Stage) addCounters(sums map[string]int64) map[string]int64 {
	for t := range s.Tasks() {
		sums = addCounters(sums, t.Counters)
	}
	return sums
}

// addTallies is like addCounters.
func (s *Stage) addTallies(sums tally.Counts) tally.Counts {
	for t := range s.Tasks() {
		sums = sums.Add(t.Tallies)
	}
	return sums
}

func addCounters(sums, more map[string]int64) map[string]int64 {
	if sums == nil && len(more) > 0 {
		sums = map[string]int64{}
	}
	for name, n := range more {
		sums[name] += n
	}
	return sums
}

// Task is a snapshot of one task. It is either pending or committed. Only workers know whether it is running.
type Task struct {
	plan.Task
	// StageAttempt is the stage attempt that the task's attempts must belong to. It grows when the task's output is
	// lost, and when its input is lost and can't be made again as it was.
	StageAttempt int
	// Lost are the holders whose blocks readers could not read. A holder that was itself lost before the next such loss
	// is removed. See Settings.MaxLost.
	Lost      []Holder
	Committed bool
	Measured  bool // whether the sizes of its output are known, because it was committed at some time
	// Winner is the attempt whose output counts. Invariants: it is set if, and only if, Committed is;
	// Winner.StageAttempt == StageAttempt; it is not among Failures.
	Winner AttemptID
	// Holder holds the winner's blocks.
	Holder Holder
	// Parts are the winner's, by sink and partition. Invariant: there is a part for each sink of the stage and each
	// run of the task.
	Parts    []plan.Part
	Counters map[string]int64 // the winner's
	Tallies  tally.Counts     // the winner's
	Metrics  plan.Metrics     // the winner's
	Folded   []plan.Folded    // the winner's
	// Checksums are those of the last winner. They outlast its loss, until the task's readers restart.
	Checksums plan.Checksums
	// Continues says that the winner asks for another round of its loop.
	Continues bool
	// Failures are those of attempts since the task was planned or last lost a winner, the oldest first. They leave out
	// FetchFailed.
	Failures []Failure
	// RetryAt is the earliest time of the next attempt after a failure.
	RetryAt time.Time
	// CutOff are the workers on which the task's attempts could not read what other workers held.
	CutOff []string
}

// ordinals returns the range of the splits or partitions that the task reads.
func (t *Task) ordinals() (lo, hi int) {
	if t.Split != nil {
		return t.Index, t.Index + 1
	}
	return t.Lo, t.Hi
}

// Avoids reports whether the task should rather run on another worker: it failed on this one, or could not read its input
// there.
func (t *Task) Avoids(worker string) bool {
	return slices.Contains(t.CutOff, worker) || slices.ContainsFunc(t.Failures, func(f Failure) bool { return f.Worker == worker })
}

// Failure says why an attempt or a job failed.
type Failure struct {
	Attempt AttemptID // zero if no attempt is to blame
	Worker  string    // where it ran; empty in one process
	Class   fault.Class
	Message string
	At      time.Time
	// ExceededBytes is the memory of the worker if the attempt was killed for using too much, and otherwise zero.
	ExceededBytes int64
	Ending        Ending
}

// Ending marks the failures of jobs that are shown in a special way. It is zero for all others. The numbers are stored.
type Ending uint32

// The endings.
const (
	// RolledBack is that of Cancel.AfterRollback. A commit that was stopped in doubt has the same class.
	RolledBack Ending = iota + 1
	// BackedUp is that of a job that was unfinished in Snapshot.Backup.
	BackedUp
	// Stopped is that of an error that fault.Stop has marked.
	Stopped
)

// EndingOf returns the ending of a job that fails with an error.
func EndingOf(err error) Ending {
	if fault.IsStop(err) {
		return Stopped
	}
	return 0
}

// failed returns an attempt's failure, or nil.
func (t *Task) failed(id AttemptID) *Failure {
	i := slices.IndexFunc(t.Failures, func(f Failure) bool { return f.Attempt == id })
	if i < 0 {
		return nil
	}
	return &t.Failures[i]
}

// countOf returns how many failures have the class.
func (t *Task) countOf(class fault.Class) int {
	n := 0
	for _, f := range t.Failures {
		if f.Class == class {
			n++
		}
	}
	return n
}

// wonBy reports whether the task is committed with the result of that attempt. t may be nil.
func (t *Task) wonBy(id AttemptID) bool { return t != nil && t.Committed && t.Winner == id }
