package schedule

import (
	"slices"

	"fletch/fault"
	"fletch/master/state"
)

// How many times its slots a worker runs at most, with extra attempts. The many jobs of one user can't use up the room for other users.
const (
	JobOvercommit  = 2 // for a job below its share of its user's slots
	UserOvercommit = 3 // for a user below their share
)

// shares is the job's weight when its user's slots are divided.
func (q *queue) shares() int { return 1 << (q.job.Settings.Priority + state.MaxPriority) }

// startExtra starts tasks of users, and then of jobs, that have less than their fair share of the slots, on workers whose slots other jobs fill.
// The attempts share the cores, so nothing is preempted. Such a worker has no free slot until it is back within its limit.
func (s *Scheduler) startExtra(users []*user, args Args, d *Decision) {
	slots, weights := 0, 0
	for _, w := range s.workers {
		if !w.Dedicated {
			slots += w.slots
		}
	}
	shares := map[*user]int{} // of the jobs that want slots
	for _, u := range users {
		for _, q := range u.jobs {
			if q.shared() > 0 || s.competes(q) {
				shares[u] += q.shares()
			}
		}
		if shares[u] > 0 {
			weights += u.weight
		}
	}
	ofUser := func(u *user) int { return max(slots*u.weight/max(weights, 1), 1) }
	ofJob := func(q *queue) int { return max(ofUser(q.user)*q.shares()/max(shares[q.user], 1), 1) }
	if len(shares) > 1 {
		s.overcommit(users, UserOvercommit, args, d, func(q *queue) bool { return q.user.load < ofUser(q.user) })
	}
	// Beside others, a user may exceed their share only by what some of their jobs have too much, and will give back. Otherwise more jobs would
	// mean more slots.
	surplus := map[*user]int{}
	for _, u := range users {
		for _, q := range u.jobs {
			surplus[u] += max(q.shared()-ofJob(q), 0)
		}
	}
	s.overcommit(users, JobOvercommit, args, d, func(q *queue) bool {
		return q.shared() < ofJob(q) && (len(users) == 1 || q.user.load < ofUser(q.user)+surplus[q.user])
	})
}

// overcommit starts extra attempts of jobs while they are entitled to them, on the least busy workers.
func (s *Scheduler) overcommit(users []*user, factor int, args Args, d *Decision, entitled func(*queue) bool) {
	isFull := func(w *worker) bool { return w.running-len(w.ahead) >= factor*w.slots }
	hosts := s.hosts(func(w *worker) bool { return !isFull(w) })
	own := map[*queue]map[*worker]int{}
	pass{hasRoom: func() bool { return len(hosts) > 0 }, start: func(q *queue) bool {
		if !entitled(q) || !s.competes(q) {
			return false
		}
		if own[q] == nil {
			own[q] = q.filled()
		}
		t, w := s.place(q, args, func(t *state.Task, matches func(*worker) bool) *worker {
			for _, f := range t.Failures { // where it was interrupted, it may have had to give way, as would the tasks after it
				if w := s.workers[f.Worker]; w != nil && f.Class == fault.Interrupted {
					own[q][w] = w.slots
				}
			}
			// An executor runs as many attempts at a time as its worker has slots.
			return leastBusy(hosts, func(w *worker) bool { return own[q][w] < w.slots && matches(w) })
		})
		if t == nil {
			return false
		}
		s.start(q, t, w, args, d)
		d.Starts[len(d.Starts)-1].Extra = true
		if own[q][w]++; isFull(w) {
			hosts = slices.DeleteFunc(hosts, isFull)
		}
		return true
	}}.run(users)
}

// filled returns how many slots of each worker the job's attempts fill.
func (q *queue) filled() map[*worker]int {
	own := map[*worker]int{}
	for a := range q.allAttempts {
		if a.fillsSlot() {
			own[a.worker]++
		}
	}
	return own
}

// hosts returns the workers without a free slot that may run attempts beyond their slots.
func (s *Scheduler) hosts(hasRoom func(*worker) bool) (hosts []*worker) {
	for _, w := range s.workers {
		if w.free() <= 0 && !w.noExtra && hasRoom(w) {
			hosts = append(hosts, w)
		}
	}
	return hosts
}
