package lead

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/text/units"
	"fletch/master/state"
)

// freeingTime is how long a worker may take to delete the temporary files of a job that has filled its disk.
const freeingTime = 5 * time.Second

// hearFiller keeps a job from the worker whose disk it has filled. That disk may just be small, so the job fails only if no other is left.
func (l *Coordinator) hearFiller(now time.Time, c *Connection) {
	if j := l.jobs[c.last.GetDiskFiller()]; j != nil && j.abortable() {
		l.avoid(now, j, c.worker, j, "the job has filled its disk")
		if !l.hasSubstitute(now, j, c.worker) {
			l.abortFiller(now, j, c, "no other worker has room for it")
		}
	}
}

// excuseCrowdedOut ends an attempt that found the disk filled by another job. Nothing counts against its task or its worker.
func (l *Coordinator) excuseCrowdedOut(now time.Time, c *Connection, a *attempt) {
	j, filler := l.jobs[a.id.Job], l.jobs[c.last.GetDiskFiller()]
	switch {
	case j == nil || filler == nil:
	case l.hasSubstitute(now, j, c.worker):
		l.avoid(now, j, c.worker, filler, "another job has filled its disk")
	case a.ordered.Sub(filler.machineFaults[c.worker.id].since) > freeingTime:
		l.abortFiller(now, filler, c, "another job can't go on without that space")
	}
	delete(c.jobs, a.id.Job) // perhaps the worker could not start the job
	l.acknowledge(a, refused, true)
}

// hasSubstitute reports whether other workers may be able to do all that w could still do for a job.
func (l *Coordinator) hasSubstitute(now time.Time, j *job, w *worker) bool {
	return !slices.ContainsFunc(j.state.Stages, func(s *state.Stage) bool {
		for _, o := range l.workers {
			if o != w && (o.connection == nil || o.state() != "aside" && o.kind.Meets(s.Policy.Needs) && l.whyExcluded(now, j, o) == "") {
				return false
			}
		}
		return !s.Complete() && w.kind.Meets(s.Policy.Needs)
	})
}

func (l *Coordinator) abortFiller(now time.Time, j *job, c *Connection, why string) {
	l.abortRunning(now, j, fmt.Sprintf("no space left on worker %s: its disk is full, this job is the largest of the user who has most there, and %s: "+
		"free some space, add workers, give them larger disks (or --disk), or make the job shuffle and store less", c.worker.id, why))
}

// enforceDiskQuotas fails the largest job of each user who has too much on the workers' disks.
func (l *Coordinator) enforceDiskQuotas(now time.Time) {
	var jobs []*job
	bytes := map[string]int64{} // by user
	for _, j := range l.jobs {
		if u := l.users[j.state.Owner()]; u != nil && u.MaxDiskBytes > 0 && j.abortable() {
			jobs = append(jobs, j)
			bytes[j.state.Owner()] += j.diskBytes
		}
	}
	slices.SortFunc(jobs, func(a, b *job) int {
		return cmp.Or(cmp.Compare(b.diskBytes, a.diskBytes), cmp.Compare(b.state.ID, a.state.ID))
	})
	for _, j := range jobs {
		user := j.state.Owner()
		if limit := l.users[user].MaxDiskBytes; bytes[user] > limit {
			l.abortRunning(now, j, fmt.Sprintf("the jobs of %s have %s on the workers' disks, but that user's limit is %s, and this is the largest, with %s: "+
				"run fewer or smaller jobs, or ask an administrator for more (fletch user set --max-disk)", user, units.Memory(bytes[user]), units.Memory(limit), units.Memory(j.diskBytes)))
			bytes[user] -= j.diskBytes
		}
	}
}

// abortable is false for a job that is ending anyway. The state would accept an Abort even while outputs are being published.
func (j *job) abortable() bool {
	return !j.aborting && !j.state.Status.Ended() && !j.state.Decided && j.state.NextAction != state.ActionCommit
}

// abortRunning fails a job if it is abortable.
func (l *Coordinator) abortRunning(now time.Time, j *job, message string) {
	if j.abortable() {
		j.aborting = true
		l.host.Propose(state.Abort{Job: j.state.ID, Class: fault.Permanent, Message: message, At: now}, func(_ time.Time, _ state.Outcome, err error) { j.aborting = err == nil })
	}
}
