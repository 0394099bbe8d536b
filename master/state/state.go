// Package state is the replicated state of a master: which jobs exist, how they are planned, which attempt of each task
// won, and which workers hold what the winners wrote. Only commands change a Machine. Its owner applies them in one
// order: an event loop in one process, or a Raft log on a cluster. The package is pure. Times and identities arrive in
// the commands; there is no clock, I/O, goroutine or randomness. So every replica reaches the same state.
//
// The package does not plan. The owner does, with package planlog, and the commands carry the results. So the state
// does not depend on the planner of the build that applies them: see docs/format/plan.md.
//
// The owner applies a command, looks at the job that comes back, and performs the job's next action: it plans the next
// stages, decides the commit, or publishes the outputs. The result is again a command. Running attempts are not part of
// the state. Workers report them, and package schedule compares the two.
//
// A *Job is a snapshot. It and everything that it refers to never change once they are returned. A reader keeps it
// without a lock, and a persisted snapshot is a reference. A command copies what it changes: the Job, one Stage, and
// the path to one task in a tree of width 64. That is about two kilobytes, however many tasks a stage has.
//
// A job that has ended stays in the history for people, without its tasks. The history and the audit log are limited to
// the latest entries, so the size of a Machine follows from the jobs that run. This package is not an API.
package state

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"fletch/fault"
)

// ErrNoJob means that the command names a job that does not exist.
var ErrNoJob = errors.New("no such job")

// Command asks for a change: of a job (Submit, Listed, Plan, Commit, Fail, Publish, Published, Used, Abort, Cancel,
// Expire, Cleaned, Note, Move, Reencrypt), of a worker (Register, Lose), of a token (AddToken, RevokeToken), of a user
// (SetQuota), of the audit log (Audit), or of an empty cluster (Recover).
type Command interface {
	// apply changes the machine. If it returns an error, the machine is unchanged, unless the command was a malformed
	// Commit.
	apply(m *Machine) (Outcome, error)
}

// Outcome holds the job or worker that a command names, as it is after the command.
type Outcome struct {
	Job    *Job   // nil if the command names no job or an unknown one
	Worker Worker // for Register and Lose; zero if it is unknown
}

// Machine holds the jobs. It is not safe for concurrent use, but the snapshots that it returns are.
type Machine struct {
	jobs    map[string]*Job
	active  []string // the jobs that have not ended, in the order of their submission
	history history  // the jobs that have ended
	workers workers
	epoch   uint64 // the latest that a worker was given
	audit   []AuditEntry
	tokens  []Token
	quotas  map[string]QuotaSettings // by user; replaced, never changed

	observe func(c Command, changes []Change, err error) // nil: nobody
	changes []Change                                     // by the current command, for observe
}

// Change is what a command did to a job.
type Change struct {
	Before *Job // nil if the job is new
	After  *Job // with its tasks, even if it has ended
}

// Observe calls f after each command, also after one that was refused. It must not change anything.
func (m *Machine) Observe(f func(c Command, changes []Change, err error)) { m.observe = f }

// changed notes a change for the observer.
func (m *Machine) changed(before, after *Job) {
	if m.observe != nil && before != after {
		m.changes = append(m.changes, Change{before, after})
	}
}

// New returns a machine without jobs.
func New() *Machine {
	return &Machine{jobs: make(map[string]*Job), workers: make(workers)}
}

// Apply applies a command. A sender can't always know whether its command arrived, so it may send the command again.
// The second time changes nothing, and gives the same answer unless something else intervened. An error has class
// fault.Fenced if the sender has outdated knowledge, and fault.Permanent if the command can never be right.
func (m *Machine) Apply(c Command) (Outcome, error) {
	o, err := c.apply(m)
	if err != nil && fault.ClassOf(err) != fault.Fenced {
		err = fault.WithClass(fault.Permanent, err)
	}
	if m.observe != nil {
		m.observe(c, m.changes, err)
		m.changes = nil
	}
	return o, err
}

// change replaces a job by what f returns, which is the same job if nothing changes.
func (m *Machine) change(id string, f func(*Job) (*Job, error)) (Outcome, error) {
	before := m.jobs[id]
	if before == nil {
		return Outcome{}, fault.WithClass(fault.Fenced, fmt.Errorf("job %.*s: %w", maxJobID, id, ErrNoJob))
	}
	after, err := f(before)
	return Outcome{Job: m.replace(before, after)}, err
}

// replace makes after the job's current snapshot in place of before. It returns what the machine keeps: an ended job
// loses its tasks.
func (m *Machine) replace(before, after *Job) *Job {
	m.changed(before, after)
	if after.Status.Ended() && !before.Status.Ended() {
		m.active = slices.DeleteFunc(m.active, func(id string) bool { return id == after.ID })
		after = after.Compact()
		for _, j := range m.history.add(after) {
			delete(m.jobs, j.ID)
		}
	}
	m.jobs[after.ID] = after
	return after
}

// Job returns the job's current snapshot, or nil.
func (m *Machine) Job(id string) *Job { return m.jobs[id] }

// Active returns the jobs that have not ended, in the order of their submission.
func (m *Machine) Active() []*Job {
	jobs := make([]*Job, len(m.active))
	for i, id := range m.active {
		jobs[i] = m.jobs[id]
	}
	return jobs
}

// Jobs returns all jobs by the time of their submission.
func (m *Machine) Jobs() []*Job {
	return slices.SortedFunc(maps.Values(m.jobs), func(a, b *Job) int { return cmp.Or(a.Submitted.Compare(b.Submitted), cmp.Compare(a.ID, b.ID)) })
}

// Plugins returns the SHA-256 of each plugin and archive of files that a job still needs, and of each program that a known job has
// used: the same user is likely to need it again, and it is large.
func (m *Machine) Plugins() map[string]bool {
	needed := make(map[string]bool)
	for _, j := range append(m.Active(), m.Leftovers()...) {
		needed[j.Code.Plugin] = true
		if files := j.Environment.Files; files != "" {
			needed[files] = true
		}
	}
	for _, j := range m.jobs {
		if j.Code.Program != "" {
			needed[j.Code.Program] = true
		}
	}
	return needed
}
