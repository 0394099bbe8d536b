package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// Commit reports a finished attempt. The first commit of a task wins. The output of a refused attempt must be
// discarded. If a result does not fit its task, the engine that made it is broken: the commit is refused and the job
// fails.
type Commit struct {
	Attempt AttemptID
	Result  plan.Result // the job keeps its Counters and Tallies: they must not change any more
	// Worker ran the attempt and holds its blocks. The commit is refused if the worker is no longer in Epoch. Both are
	// zero in one process.
	Worker string
	Epoch  uint64
	At     time.Time
	// Ordered is when the attempt was ordered; zero if that is unknown. It is for the job's journal.
	Ordered time.Time
}

func (c Commit) apply(m *Machine) (Outcome, error) {
	return m.change(c.Attempt.Job, func(j *Job) (*Job, error) { return c.change(j, m.workers) })
}

// Foresee returns the snapshot that a job will have if these commits are the next commands. It changes nothing.
func (m *Machine) Foresee(j *Job, commits []Commit) *Job {
	for _, c := range commits {
		j, _ = c.change(j, m.workers) //nolint:errcheck // like Apply, it keeps what a refused commit returns
	}
	return j
}

func (c Commit) change(j *Job, ws workers) (*Job, error) {
	t := j.task(c.Attempt)
	// A worker repeats its report to a new leader. Refusing the winner would make it discard blocks that the job counts on.
	if t.wonBy(c.Attempt) || j.carries(c.Attempt) {
		return j, nil
	}
	if err := cmp.Or(j.fence(t, c.Attempt), ws.fence(Holder{c.Worker, c.Epoch})); err != nil {
		return j, err
	}
	s := j.Stages[c.Attempt.Stage]
	if err := j.checkResult(s, t, c.Result); err != nil {
		failed, err := Fail{Attempt: c.Attempt, Worker: c.Worker, Epoch: c.Epoch, Class: fault.Permanent, Message: err.Error(), At: c.At}.change(j, ws)
		return failed, cmp.Or(err, failed.Fence(c.Attempt))
	}
	if !t.Measured {
		j = j.measure(s, &c.Result)
	}
	// Use the state's own copies of names. Those of a decoded command would take memory for each task.
	c.Attempt.Job, c.Worker = j.ID, ws[c.Worker].ID
	after := j.win(t, &c).quarantine(&c).checkShare(&c).countVotes(&c).comparePasses(&c)
	after = after.restartIfChanged(t, &c, ws).rerunEarlierPasses(&c, ws)
	err := after.Fence(c.Attempt)
	if s.Loop != 0 && after.Stages[s.ID].Complete() {
		after = after.nextRounds(ws, c.At)
	}
	return after, err
}

// checkResult compares a result with what the task must write: every partition of each exchange, and for each sink and
// checkpoint one part for each run of the task. Whatever is missing here would be missing in the output.
func (j *Job) checkResult(s *Stage, t *Task, r plan.Result) error {
	if err := j.checkQuarantine(r.Quarantine); err != nil {
		return err
	}
	var sinks, exchanges, partitions []int
	for i, out := range s.Outputs {
		if slices.Contains(s.Reuse.Omit, out) {
			continue
		}
		stored := s.Writes[i] != plan.Blocks
		if stored || s.Loop != 0 && out == j.loop(s.Loop).Next && j.loop(s.Loop).Saves {
			sinks = append(sinks, out)
		}
		if !stored {
			exchanges, partitions = append(exchanges, out), append(partitions, s.OutputPartitions[i])
		}
	}
	ok := len(r.Shuffles) == len(exchanges)
	shuffles := slices.SortedFunc(slices.Values(r.Shuffles), byExchange)
	for i := 0; ok && i < len(exchanges); i++ {
		out := shuffles[i]
		ok = out.Exchange == exchanges[i] && len(out.Bytes) == partitions[i] && slices.Min(out.Bytes) >= 0
	}
	if !ok {
		return fmt.Errorf("its shuffle output does not cover the exchanges %v and their partitions once each", exchanges)
	}
	if s.Loop != 0 && r.Quarantine != nil {
		return errors.New("it has quarantined records in a loop")
	}
	runs := plan.Runs(&t.Task)
	ok = len(r.Parts) == len(sinks)*len(runs)
	parts := slices.SortedFunc(slices.Values(r.Parts), bySink)
	for i := 0; ok && i < len(parts); i++ {
		ok = parts[i].Sink == sinks[i/len(runs)] && parts[i].Partition == runs[i%len(runs)].Lo
	}
	if slices.ContainsFunc(parts, func(p plan.Part) bool { return len(p.Receipt) > plan.MaxReceiptBytes }) {
		return fmt.Errorf("a receipt has more than %d bytes", plan.MaxReceiptBytes)
	}
	if !ok {
		lo, hi := t.ordinals()
		return fmt.Errorf("its parts do not cover the sinks %v and the partitions [%d, %d) once each", sinks, lo, hi)
	}
	return nil
}

func byExchange(a, b plan.ShuffleOutput) int { return cmp.Compare(a.Exchange, b.Exchange) }

func bySink(a, b plan.Part) int {
	return cmp.Or(cmp.Compare(a.Sink, b.Sink), cmp.Compare(a.Partition, b.Partition))
}

// win makes the attempt the winner of task t.
func (j *Job) win(t *Task, c *Commit) *Job {
	won := *t
	won.Committed, won.Measured, won.Winner, won.Holder = true, true, c.Attempt, Holder{c.Worker, c.Epoch}
	won.Parts = slices.SortedFunc(slices.Values(c.Result.Parts), bySink)
	won.Counters, won.Metrics = c.Result.Counters, c.Result.Metrics
	won.Tallies = c.Result.Tallies
	won.Checksums = c.Result.Checksums
	stage := *j.Stages[t.Stage]
	if len(c.Result.Folded) <= len(stage.Outputs) { // the job's own process has sent them
		won.Folded = c.Result.Folded
	}
	won.Continues = stage.Loop != 0 && slices.ContainsFunc(c.Result.Shuffles, func(out plan.ShuffleOutput) bool {
		return out.Exchange == j.loop(stage.Loop).Done && plan.Sum(out.Bytes) > 0
	})
	stage.tasks = stage.tasks.set(t.Index, &won)
	stage.Committed++
	stage.Metrics.Add(won.Metrics)
	if stage.Complete() {
		stage.Finished = c.At
		stage.checksums = j.sumChecksums(&stage)
	}
	return j.with(&stage)
}

// failAt fails the job because of what an attempt has committed.
func (j *Job) failAt(c *Commit, class fault.Class, message string) *Job {
	return j.end(Failed, &Failure{Attempt: c.Attempt, Worker: c.Worker, Class: class, Message: message, At: c.At}, c.At)
}
