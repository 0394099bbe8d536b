package schedule

import (
	"cmp"
	"container/heap"
	"maps"
	"slices"

	"fletch/master/state"
)

// user is the owner of jobs that have not ended. All but served is computed anew for each decision.
type user struct {
	jobs     []*queue
	weight   int
	maxSlots int // zero: no limit
	running  int // of all jobs
	// served orders users by their latest start. It breaks ties, so that users take turns if there are fewer slots than users.
	served uint64

	// During a pass:
	ready minHeap[*queue] // the jobs that may have a task to start
	load  int             // of all jobs
}

func (u *user) atLimit() bool { return u.maxSlots > 0 && u.running >= u.maxSlots }

// compare orders users by who gets the next slot.
func (u *user) compare(v *user) int {
	return cmp.Or(cmp.Compare(u.load*v.weight, v.load*u.weight), cmp.Compare(u.served, v.served), cmp.Compare(u.jobs[0].rank, v.jobs[0].rank))
}

// yieldsLastSlot reports whether the last slot within a user's limit is due to a job without labels.
func (s *Scheduler) yieldsLastSlot(q *queue) bool {
	return q.user.running == q.user.maxSlots-1 &&
		slices.ContainsFunc(q.user.jobs, func(r *queue) bool { return !r.hasLabels && r.Compare(q) < 0 && s.competes(r) })
}

// groupByUser returns the owners of jobs whose queues are up to date.
func (s *Scheduler) groupByUser(jobs []*state.Job, args Args) (users []*user) {
	for _, u := range s.users {
		*u = user{jobs: u.jobs[:0], served: u.served}
	}
	for _, j := range jobs {
		q, name := s.queues[j.ID], j.Owner()
		if s.users[name] == nil {
			s.users[name] = &user{}
		}
		u := s.users[name]
		if len(u.jobs) == 0 {
			u.weight, u.maxSlots = max(args.Quotas[name].Weight, 1), args.Quotas[name].MaxSlots
			users = append(users, u)
		}
		q.user, u.jobs = u, append(u.jobs, q)
		u.running += q.running
	}
	maps.DeleteFunc(s.users, func(_ string, u *user) bool { return len(u.jobs) == 0 })
	return users
}

// pass is one walk through the pending tasks in the order of the fair shares.
type pass struct {
	// labelled limits the pass to the stages that ask for labels, and compares users and jobs by such attempts only.
	labelled bool
	hasRoom  func() bool       // whether a worker is left
	start    func(*queue) bool // starts one task of the job, or reports that the job is done for this pass
}

// run offers each start to the user with the fewest attempts for their weight, and there to the job with the fewest for its priority.
func (p pass) run(all []*user) {
	if !p.hasRoom() {
		return
	}
	users := slices.Clone(all)
	for _, u := range users {
		u.ready, u.load = u.ready[:0], 0
		for _, q := range u.jobs {
			if q.onlyLabelled = p.labelled; q.hasLabels || !p.labelled {
				u.ready, u.load = append(u.ready, q), u.load+q.load()
			}
		}
		heap.Init(&u.ready)
	}
	for p.hasRoom() {
		if users = slices.DeleteFunc(users, func(u *user) bool { return len(u.ready) == 0 || u.atLimit() }); len(users) == 0 {
			break
		}
		u := slices.MinFunc(users, (*user).compare)
		for len(u.ready) > 0 && !p.start(u.ready[0]) {
			heap.Pop(&u.ready)
		}
		if len(u.ready) > 0 {
			u.load++
			heap.Fix(&u.ready, 0)
		}
	}
	for _, u := range all {
		for _, q := range u.jobs {
			q.rewind()
		}
	}
}
