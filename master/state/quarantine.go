package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// Quarantined holds the records that a task has quarantined: the task left them out of its input, and no task had
// quarantined them before. Every other attempt that reads the same input leaves them out as well. That is true of one that
// runs again after a loss, so that it writes the same records. It is also true of other stages with the same root,
// whose tasks are the same. So each record takes part in all of a job or in none of it, unless that would repeat
// calls: see earlierPasses.
type Quarantined struct {
	Stage, Task int
	plan.Quarantine
}

const (
	// shownFailed is how many failing records the error shows if a job has too many.
	shownFailed = 3
	// maxFailedText limits the text that says why a record fails, in bytes.
	maxFailedText = 500
	// maxQuarantined limits Job.Quarantined, which has to fit into one record of a snapshot.
	maxQuarantined = 150_000
)

// skippedBy returns what attempts of a task leave out. Records that a later pass over the same root has quarantined are not
// among them until rerunEarlierPasses runs, because that pass has read what this stage wrote with them.
func (j *Job) skippedBy(stage, task int) (skipped []*Quarantined) {
	s := j.Stages[stage]
	if s.Sampled { // bounds are made from the sample, so it must be the same each time
		return nil
	}
	for _, q := range j.Quarantined {
		if by := j.Stages[q.Stage]; q.Task == task && !by.Seals && by.Root == s.Root && by.Pass <= s.Pass {
			skipped = append(skipped, q)
		}
	}
	return skipped
}

// QuarantinedRecords returns the records that attempts of a task leave out, if the state has them: see plan.MaxInlineRecords.
func (j *Job) QuarantinedRecords(stage, task int) (records []plan.RecordID) {
	for _, q := range j.skippedBy(stage, task) {
		records = append(records, q.Records...)
	}
	return records
}

// quarantinedIDs returns the files with these records otherwise.
func (j *Job) quarantinedIDs(stage, task int) (parts []plan.Part) {
	for _, q := range j.skippedBy(stage, task) {
		if q.IDs.Rows > 0 {
			parts = append(parts, q.IDs)
		}
	}
	return parts
}

// Lost returns the files and long records that a stage has quarantined.
func (j *Job) Lost(stage int) (lost plan.Lost) {
	for _, q := range j.Quarantined {
		if q.Stage == stage {
			lost.Add(q.Lost)
		}
	}
	return lost
}

// FailedRecords returns how many records a stage has quarantined.
func (j *Job) FailedRecords(stage int) (n int64) {
	for i := range j.Quarantined {
		if j.Quarantined[i].Stage == stage {
			n += j.Quarantined[i].Part.Rows
		}
	}
	return n
}

// QuarantineParts returns the parts of the quarantine by the sink that publishes them, in the order of stages and tasks.
func (j *Job) QuarantineParts() map[int][]plan.Part {
	parts := make(map[int][]plan.Part)
	for _, p := range j.quarantineParts(func(int) bool { return true }) {
		parts[p.Sink] = append(parts[p.Sink], p)
	}
	return parts
}

// quarantineParts returns the parts of some stages, in the order of stages and tasks.
func (j *Job) quarantineParts(wanted func(stage int) bool) (parts []plan.Part) {
	all := slices.DeleteFunc(slices.Clone(j.Quarantined), func(q *Quarantined) bool { return !wanted(q.Stage) })
	slices.SortStableFunc(all, func(a, b *Quarantined) int { return cmp.Or(cmp.Compare(a.Stage, b.Stage), cmp.Compare(a.Task, b.Task)) })
	for _, q := range all {
		parts = append(parts, q.Part)
	}
	return parts
}

// checkQuarantine returns an error if a quarantine can't be counted or published.
func (j *Job) checkQuarantine(q *plan.Quarantine) error {
	if q == nil {
		return nil
	}
	switch named := int64(len(q.Records)) + q.IDs.Rows; {
	case named == 0 || named != q.Part.Rows:
		return fmt.Errorf("its quarantine names %d records but has %d lines", named, q.Part.Rows)
	case !slices.ContainsFunc(j.Stages, func(s *Stage) bool { return s.KindOf(q.Part.Sink).IsSink() }):
		return fmt.Errorf("its quarantine belongs to operator %d, which is not a sink", q.Part.Sink)
	}
	return nil
}

// quarantine adds the records that the winner of a task has quarantined. The job fails if there are too many.
func (j *Job) quarantine(c *Commit) *Job {
	q := c.Result.Quarantine
	if q == nil {
		return j
	}
	kept := &Quarantined{c.Attempt.Stage, c.Attempt.Task, *q}
	kept.First = cut(q.First, maxFailedText)
	// A share is exceeded by one stage, so its error needs an example of that one.
	if len(j.Quarantined) >= shownFailed && (j.Settings.MaxFailedShare == 0 || j.FailedRecords(kept.Stage) > 0) {
		kept.First = ""
	}
	after := *j
	after.Quarantined = append(slices.Clip(j.Quarantined), kept)
	total := int64(0)
	for i := range after.Quarantined {
		total += after.Quarantined[i].Part.Rows
	}
	if total > int64(j.Settings.MaxFailedRecords) {
		return after.failAt(c, fault.User, after.tooManyFailed())
	}
	if len(after.Quarantined) > maxQuarantined {
		message := fmt.Sprintf("records fail in more than %d tasks: raise --split-size, or run the job on one part of the input at a time", maxQuarantined)
		return after.failAt(c, fault.Permanent, message)
	}
	if len(j.Quarantined) > 0 {
		return &after
	}
	line, _, _ := strings.Cut(kept.First, "\n")
	return after.note(c.At, "the first record was set aside: "+line) // replicated state, so it can't be reworded
}

// tooManyFailed returns the error of the job. Like the texts of events, it is replicated state, so all masters
// must word it alike.
func (j *Job) tooManyFailed() string {
	var first []string
	for i := range j.Quarantined[:min(len(j.Quarantined), shownFailed)] {
		first = append(first, j.Quarantined[i].First)
	}
	return fmt.Sprintf("too many records fail: the job may set %d aside (--max-failed-records). Among them are\n%s",
		j.Settings.MaxFailedRecords, strings.Join(first, "\n"))
}

// rerunEarlierPasses runs when a pass over a root is complete and has quarantined records. Earlier passes over the same root have
// taken these records in. So their tasks run again without the records, even those that still have an attempt running.
// Everything that reads what they write restarts, including the later pass.
func (j *Job) rerunEarlierPasses(c *Commit, ws workers) *Job {
	s := j.Stages[c.Attempt.Stage]
	if !s.Complete() || j.Status.Ended() || j.FailedRecords(s.ID) == 0 {
		return j
	}
	earlier := j.earlierPasses(s)
	if len(earlier) == 0 {
		return j
	}
	after := *j
	after.Quarantined = slices.Clone(j.Quarantined)
	var tasks []int
	for i, q := range j.Quarantined {
		if q.Stage == s.ID {
			tasks = append(tasks, q.Task)
			after.Quarantined[i] = &Quarantined{earlier[0], q.Task, q.Quarantine}
		}
	}
	why := Failure{Attempt: c.Attempt, Worker: c.Worker, At: c.At, Message: fmt.Sprintf("functions of stage %d fail on records that earlier stages have used", s.ID)}
	l := newLoss(&after, ws, why)
	for _, e := range earlier {
		for _, task := range tasks {
			switch t := l.job.Stages[e].Task(task); {
			case l.job.Status.Ended():
			case t.Committed:
				l.rerun(t, t.Lost)
			default:
				l.replace(t, t.next())
			}
		}
		l.restartReaders(e)
		l.forgetChecksums(e)
	}
	l.restoreInvariants(len(j.Stages) - 1)
	return l.withEvent()
}

// earlierPasses returns the stages that have read all of a stage's root before it, and have to run again without the records that it
// has quarantined. That would repeat the calls that such a pass leads to, unless these wait for the stage. So the last pass that leads to
// other calls keeps the records, and so do the passes before it.
func (j *Job) earlierPasses(s *Stage) (earlier []int) {
	waiting, kept := j.downstream(s.ID), -1
	for _, o := range j.Stages {
		if o.Root != s.Root || o.Pass >= s.Pass || o.Sampled || o.Seals || s.Sampled || o.Len() == 0 {
			continue
		}
		earlier = append(earlier, o.ID)
		for id, reads := range j.downstream(o.ID) {
			if reads && !waiting[id] && j.Stages[id].Policy.Costly {
				kept = max(kept, o.Pass)
			}
		}
	}
	return slices.DeleteFunc(earlier, func(id int) bool { return j.Stages[id].Pass <= kept })
}

// downstream reports for each stage whether it reads from this one, directly or not.
func (j *Job) downstream(stage int) []bool {
	reads := make([]bool, len(j.Stages))
	for todo := j.readers(stage); len(todo) > 0; todo = todo[1:] {
		if !reads[todo[0]] {
			reads[todo[0]] = true
			todo = append(todo, j.readers(todo[0])...)
		}
	}
	return reads
}

// forgetQuarantine forgets what the tasks of a restarted stage have quarantined. Their input may differ now, and the same records
// may reach other tasks.
func (j *Job) forgetQuarantine(stage int) *Job {
	if j.FailedRecords(stage) == 0 {
		return j
	}
	after := *j
	after.Quarantined = slices.DeleteFunc(slices.Clone(j.Quarantined), func(q *Quarantined) bool { return q.Stage == stage })
	return &after
}

// compactQuarantine reduces the quarantine to the number of records that each stage has quarantined.
func (j *Job) compactQuarantine() (counts []*Quarantined) {
	for _, s := range j.Stages {
		if n := j.FailedRecords(s.ID); n > 0 {
			counts = append(counts, &Quarantined{Stage: s.ID, Part: plan.Part{Rows: n}, Lost: j.Lost(s.ID)})
		}
	}
	return counts
}
