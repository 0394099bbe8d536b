package lead

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"fletch/internal/base/text/units"
	"fletch/master/state"
)

// jobBytes is the least worker memory that a job needs: its tasks' share, its blocks, and what its process itself uses.
// With less, a worker would blame the job's functions for the memory of the process.
const jobBytes = 20 << 20

// smallWorker says when a worker's memory is too small to limit the others: if the largest worker has more than this
// many times as much.
const smallWorker = 4

// jobsAtOnce returns how many jobs may run at a time: as many as every worker has memory for, ignoring workers that are much
// smaller than others, and at least one. Until workers connect it is one, as they may be small.
func (l *Coordinator) jobsAtOnce() int {
	var all []int64
	for _, w := range l.workers {
		if w.slots() == 0 {
			continue
		}
		all = append(all, cmp.Or(w.connection.hello.GetMemoryBytes(), math.MaxInt64)) // zero: the worker did not report its memory
	}
	if len(all) == 0 {
		return 1
	}
	most := slices.Max(all)
	all = slices.DeleteFunc(all, func(bytes int64) bool { return bytes < most/smallWorker })
	return int(max(slices.Min(all)/jobBytes, 1))
}

// applicant is a user during the admission of jobs.
type applicant struct {
	*user
	running  int
	stranded []*job
	waiting  []*job // by submission
}

// holdBack marks the active jobs that have to wait until others have ended. The user who runs the fewest jobs for their weight starts the next
// one. Jobs are not preempted, so a user's only job may exceed the limit while fewer users than that run jobs.
// A job that no worker can run does not count.
func (l *Coordinator) holdBack(now time.Time, active []*state.Job) {
	running, served, limit := 0, 0, l.jobsAtOnce() // jobs, and their users
	run := func(a *applicant) { running, served, a.running = running+1, served+count(a.running == 0), a.running+1 }
	var applicants []*applicant
	byName := map[string]*applicant{}
	for _, s := range active {
		j, a := l.jobs[s.ID], byName[s.Owner()]
		if a == nil {
			a = &applicant{user: l.users[s.Owner()]}
			byName[s.Owner()], applicants = a, append(applicants, a)
		}
		if j.heldBack = s.Status == state.Waiting && !j.actionRunning && !s.Unlisted; j.heldBack {
			a.waiting = append(a.waiting, j)
		} else if j.stranded {
			if a.stranded = append(a.stranded, j); j.unmet == "" { // its worker may not have found this leader yet
				run(a)
			}
		} else if !s.Unlisted && l.whyNoWorker(j) == "" {
			run(a)
		}
	}
	for _, a := range applicants {
		l.holdBehindStranded(a)
	}
	for {
		applicants = slices.DeleteFunc(applicants, func(a *applicant) bool {
			a.full = a.MaxSlots > 0 && a.running >= a.MaxSlots // more jobs than slots would only take memory
			return len(a.waiting) == 0 || a.full || running >= limit && (a.running > 0 || served >= limit)
		})
		if len(applicants) == 0 {
			return
		}
		a := slices.MinFunc(applicants, func(a, b *applicant) int {
			return cmp.Or(cmp.Compare(a.running*b.Weight, b.running*a.Weight), a.admitted.Compare(b.admitted))
		})
		next := slices.MaxFunc(a.waiting, func(j, k *job) int { return cmp.Compare(j.state.Settings.Priority, k.state.Settings.Priority) })
		a.waiting = slices.DeleteFunc(a.waiting, func(j *job) bool { return j == next })
		next.heldBack, a.admitted = false, now
		run(a)
	}
}

// holdBehindStranded keeps the jobs back that would only wait for the same worker as an earlier one. They would all start at once when it arrives.
func (l *Coordinator) holdBehindStranded(a *applicant) {
	a.waiting = slices.DeleteFunc(a.waiting, func(j *job) bool {
		j.behind = nil
		if i := slices.IndexFunc(a.stranded, func(s *job) bool { return l.wouldStrand(j, s) }); i >= 0 {
			j.behind = a.stranded[i]
		}
		return j.behind != nil
	})
}

// whyHeldBack explains why a job may not start yet.
func (l *Coordinator) whyHeldBack() string {
	return fmt.Sprintf("the workers have memory for %s at a time: it starts when another job has ended (give the workers more with --memory)", units.Plural(l.jobsAtOnce(), "job"))
}
