package state

import (
	"fmt"
	"time"

	"fletch/fault"
)

// Publish decides the job's commit. After that the job only moves forward: it can't be cancelled, and no task changes.
type Publish struct {
	Job string
	At  time.Time
}

func (c Publish) apply(m *Machine) (Outcome, error) { return m.change(c.Job, c.change) }

func (c Publish) change(j *Job) (*Job, error) {
	if j.Decided {
		return j, nil
	}
	if err := j.open(); err != nil {
		return j, err
	}
	if j.NextAction != ActionCommit {
		return j, fmt.Errorf("job %s can't be committed: some tasks are not finished", j.ID)
	}
	after := *j
	after.Decided, after.NextAction = true, ActionPublish
	return &after, nil
}

// Published reports that all outputs of the job are published.
type Published struct {
	Job   string
	At    time.Time
	Usage Usage
}

// Usage is what a job has used on a cluster.
type Usage struct {
	CPU       time.Duration // of its executors and the programs that they start
	PeakBytes int64         // the sum of each worker's peak
}

func (c Published) apply(m *Machine) (Outcome, error) { return m.change(c.Job, c.change) }

func (c Published) change(j *Job) (*Job, error) {
	switch {
	case j.Status == Succeeded:
		return j, nil
	case j.Status.Ended():
		return j, j.open()
	case !j.Decided:
		return j, fmt.Errorf("the commit of job %s is not decided", j.ID)
	}
	after := j.end(Succeeded, nil, c.At)
	after.Usage = c.Usage
	return after, nil
}

// Used records the usage of a job that is about to fail or be cancelled.
type Used struct {
	Job   string
	Usage Usage
}

func (c Used) apply(m *Machine) (Outcome, error) { return m.change(c.Job, c.change) }

func (c Used) change(j *Job) (*Job, error) {
	if j.Status.Ended() {
		return j, nil
	}
	after := *j
	after.Usage = c.Usage
	return &after, nil
}

// Abort fails the job for a reason outside its attempts: it can't be planned, or its outputs can't be published.
type Abort struct {
	Job     string
	Class   fault.Class
	Message string
	Ending  Ending
	At      time.Time
}

func (c Abort) apply(m *Machine) (Outcome, error) { return m.change(c.Job, c.change) }

func (c Abort) change(j *Job) (*Job, error) {
	why := Failure{Class: c.Class, Message: cut(c.Message, maxMessage), Ending: c.Ending, At: c.At}
	switch {
	case j.Status == Failed && *j.Failure == why:
		return j, nil
	case j.Status.Ended():
		return j, j.open()
	}
	return j.end(Failed, &why, c.At), nil
}

// Cancel ends the job at a user's request. It is refused once the commit is decided.
type Cancel struct {
	Job    string
	Reason string // such as "interrupted"
	User   string // the user who asks, for the audit log
	At     time.Time
	// Running are the attempts that end with the job. They are for its journal.
	Running []Ordered
	// Counters are Job.Counters with those attempts. Without them, the job keeps those of its committed tasks.
	Counters map[string]int64
}

func (c Cancel) apply(m *Machine) (Outcome, error) {
	before := m.jobs[c.Job]
	o, err := m.change(c.Job, c.change)
	if o.Job != before && c.User != "" {
		m.noteAboutJob(AuditEntry{User: c.User, Action: "cancel", Subject: c.Job, At: c.At})
	}
	return o, err
}

func (c Cancel) change(j *Job) (*Job, error) {
	if j.Status == Cancelled {
		return j, nil
	}
	if err := j.open(); err != nil && !j.Status.Ended() {
		return j, fmt.Errorf("%w: it is too late to cancel it, and the job ends when its outputs are published", err)
	} else if err != nil {
		return j, err
	}
	why := Failure{Class: fault.Cancelled, Message: cut(c.Reason, maxMessage), At: c.At}
	return j.end(Cancelled, &why, c.At).keepCounters(c.Counters), nil
}

// Expire fails a job whose deadline has passed. It is refused once the commit is decided.
type Expire struct {
	Job      string
	At       time.Time
	Running  []Ordered        // as in Cancel
	Counters map[string]int64 // likewise
}

func (c Expire) apply(m *Machine) (Outcome, error) { return m.change(c.Job, c.change) }

func (c Expire) change(j *Job) (*Job, error) {
	why := Failure{Class: fault.Permanent, Message: fmt.Sprintf("the job did not finish within its deadline of %v", j.Settings.Deadline), At: c.At}
	if j.Status == Failed && *j.Failure == why {
		return j, nil
	}
	if err := j.open(); err != nil {
		return j, err
	}
	return j.end(Failed, &why, c.At).keepCounters(c.Counters), nil
}

// The machine refuses Cancel and Expire once a commit is decided. But the owner may know that every try of the commit
// has rolled back. It then ends the job with Abort.

// AfterRollback returns the command that cancels a job whose commit is decided, has published nothing, and is not being tried.
func (c Cancel) AfterRollback() Abort {
	message := cut(c.Reason, maxMessage/2) + ": its commit was rolled back, and nothing is published"
	return Abort{Job: c.Job, Class: fault.Cancelled, Message: message, Ending: RolledBack, At: c.At}
}

// Shown returns the status that users see. It differs from Status only after Cancel.AfterRollback.
func (j *Job) Shown() Status {
	if j.Decided && j.Failure != nil && j.Failure.Ending == RolledBack {
		return Cancelled
	}
	return j.Status
}
