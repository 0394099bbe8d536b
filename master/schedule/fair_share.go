package schedule

import (
	"cmp"
	"container/heap"
	"slices"

	"fletch/fault"
	"fletch/master/state"
)

// Overcommit is how many times its slots a worker runs at most, with extra attempts.
const Overcommit = 2

// shares is the job's weight when the slots are divided.
func (q *queue) shares() int { return 1 << (q.job.Settings.Priority + state.MaxPriority) }

// startExtra starts tasks of jobs that have less than their fair share of the slots, on workers whose slots other jobs fill. The attempts
// share the cores, so nothing is preempted. Such a worker has no free slot until it is back within its limit.
func (s *Scheduler) startExtra(jobs []*state.Job, args Args, d *Decision) {
	if len(jobs) < 2 {
		return
	}
	var waiting queues
	shares := 0
	for _, j := range jobs {
		q := s.queues[j.ID]
		pending := q.pending()
		if q.running+pending > 0 {
			shares += q.shares()
		}
		if pending > 0 {
			waiting = append(waiting, q)
		}
	}
	for heap.Init(&waiting); waiting.Len() > 0; {
		q := heap.Pop(&waiting).(*queue)
		if fair := max(s.slots*q.shares()/shares, 1); q.running < fair {
			s.fill(q, fair, args, d)
		}
	}
}

// fill starts extra attempts of a job until it has that many, on the least busy workers in turn.
func (s *Scheduler) fill(q *queue, fair int, args Args, d *Decision) {
	own := q.filled()
	// An executor runs as many attempts at a time as its worker has slots.
	hasRoom := func(w *worker) bool {
		return w.free() <= 0 && w.running-len(w.ahead) < Overcommit*w.slots && own[w] < w.slots
	}
	hosts := s.hosts(q, args, hasRoom)
	for q.stage, q.open = len(q.job.Stages), false; q.running < fair && len(hosts) > 0; {
		t := q.take(args.Now)
		if t == nil {
			return
		}
		if hosts = s.suitable(hosts, t, args.Excluded[q.job.ID]); len(hosts) == 0 {
			q.offer(t.Stage, t.Index)
			return
		}
		w := hosts[0]
		s.start(q, t, w, args, d)
		d.Starts[len(d.Starts)-1].Extra = true
		own[w]++
		if hosts = hosts[1:]; hasRoom(w) {
			hosts = append(hosts, w)
		}
	}
}

// filled returns how many slots of each worker the job's attempts fill.
func (q *queue) filled() map[*worker]int {
	own := map[*worker]int{}
	for _, a := range q.attempts {
		for ; a != nil; a = a.next {
			if a.fillsSlot() {
				own[a.worker]++
			}
		}
	}
	return own
}

// hosts returns the workers that may run attempts of a job beyond their slots, the least busy one first.
func (s *Scheduler) hosts(q *queue, args Args, hasRoom func(*worker) bool) (hosts []*worker) {
	for _, w := range s.workers {
		if hasRoom(w) && !w.noExtra && !args.Excluded[q.job.ID][w.id] {
			hosts = append(hosts, w)
		}
	}
	slices.SortFunc(hosts, func(a, b *worker) int { return cmp.Or(cmp.Compare(b.free(), a.free()), cmp.Compare(a.id, b.id)) })
	return hosts
}

// suitable removes the hosts that a task should not get. Where it was interrupted, it may have had to give way, as would the tasks after it.
func (s *Scheduler) suitable(hosts []*worker, t *state.Task, excluded map[string]bool) []*worker {
	if len(t.Failures)+len(t.CutOff) == 0 {
		return hosts
	}
	choosy := s.hasUnavoided(t, excluded)
	return slices.DeleteFunc(hosts, func(w *worker) bool {
		return choosy && t.Avoids(w.id) || slices.ContainsFunc(t.Failures, func(f state.Failure) bool { return f.Worker == w.id && f.Class == fault.Interrupted })
	})
}

// pending returns about how many more slots the job could fill now.
func (q *queue) pending() (n int) {
	for i, s := range q.job.Stages {
		if q.startable(i) && !q.makesCalls(i) {
			n += max(min(s.Len()-s.Committed-q.byStage[i], q.room(i)), 0)
		}
	}
	return n
}

// Tasks returns how many tasks fill a slot, and how many wait for one, as of the last decision.
func (s *Scheduler) Tasks() (running, pending int) {
	for _, q := range s.queues {
		if q.job != nil {
			running, pending = running+q.running, pending+q.pending()
		}
	}
	return running, pending
}

// TasksOf is Tasks for one job.
func (s *Scheduler) TasksOf(job string) (running, pending int) {
	if q := s.queues[job]; q != nil && q.job != nil {
		return q.running, q.pending()
	}
	return 0, 0
}
