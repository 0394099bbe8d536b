package schedule

import (
	"time"

	"fletch/internal/plan"
	"fletch/master/state"
)

// A short task that reads from a store spends most of its time waiting for the first bytes. So a worker gets several such attempts for each
// slot. Its executor lets them all wait at once, and still lets only one for each slot compute. Long tasks gain nothing from that, and
// would queue on one worker while another one is idle.
const (
	// aheadPerSlot is how many attempts are started ahead for each slot. With one, a stage would often have a few tasks left for a second wave.
	aheadPerSlot = 2
	// shortTime is how long a short task takes at most.
	shortTime = time.Second
	// shortBytes is the size up to which a task counts as short, until one of its stage has finished.
	shortBytes = 32 << 20
)

// startAhead starts short tasks that read from a store on workers without a free slot, unless several jobs compete for the slots.
func (s *Scheduler) startAhead(jobs []*state.Job, args Args, d *Decision) {
	var q *queue
	for _, j := range jobs {
		if other := s.queues[j.ID]; other.pending() > 0 {
			if q != nil {
				return
			}
			q = other
		}
	}
	if q == nil {
		return
	}
	q.stage, q.open = len(q.job.Stages), false
	t := q.takeShort(args.Now)
	if t == nil {
		return
	}
	hasRoom := func(w *worker) bool { return w.free() <= 0 && w.running < (1+aheadPerSlot)*w.slots }
	for hosts := s.hosts(q, args, hasRoom); t != nil && len(hosts) > 0; t = q.takeShort(args.Now) {
		w := hosts[0]
		s.start(q, t, w, args, d)
		w.ahead++
		if hosts = hosts[1:]; hasRoom(w) {
			hosts = append(hosts, w)
		}
	}
	if t != nil {
		q.offer(t.Stage, t.Index)
	}
}

// takeShort returns the next task if it is short, reads from a store and has never failed. Otherwise it returns nil. Its stage must
// have a grain, which those of programs before version 1.9 lack: their attempts keep their seats while they wait.
func (q *queue) takeShort(now time.Time) *state.Task {
	t := q.take(now)
	if t == nil || plan.IsRemote(t.Split) && q.job.Stages[t.Stage].Grain != "" && len(t.Failures)+len(t.CutOff) == 0 && q.isShort(t) {
		return t
	}
	q.offer(t.Stage, t.Index)
	return nil
}

func (q *queue) isShort(t *state.Task) bool {
	if rates := &q.rates[t.Stage]; len(rates.latest) > 0 {
		return rates.median()*q.weight(t) <= shortTime.Seconds()
	}
	return t.Split.Bytes <= shortBytes
}
