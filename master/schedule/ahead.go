package schedule

import (
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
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
	// recallTime is how long an attempt waits for a slot at most. By then, short tasks would have made room for it.
	recallTime = (1 + aheadPerSlot) * shortTime
)

// startAhead starts short tasks that read from a store on workers without a free slot, unless several jobs compete for the slots.
func (s *Scheduler) startAhead(jobs []*state.Job, args Args, d *Decision) {
	var q *queue
	for _, j := range jobs {
		if other := s.queues[j.ID]; s.competes(other) {
			if q != nil {
				return
			}
			q = other
		}
	}
	if q == nil || q.user.atLimit() {
		return
	}
	t := q.takeShort(args.Now)
	if t == nil {
		return
	}
	// A worker with attempts of other jobs gets none: there, the fair shares decide, and which job gives way if memory is short.
	own := q.filled()
	hasRoom := func(w *worker) bool {
		return q.mayRun(t.Stage, w) && own[w] == w.running && w.running < (1+aheadPerSlot)*w.slots
	}
	hosts := s.hosts(hasRoom)
	for slices.SortFunc(hosts, (*worker).compare); t != nil && len(hosts) > 0 && !q.user.atLimit(); t = q.takeShort(args.Now) {
		w := hosts[0]
		a := s.start(q, t, w, args, d)
		a.ahead, w.ahead, s.ahead = true, append(w.ahead, a), append(s.ahead, a)
		own[w]++
		if hosts = hosts[1:]; hasRoom(w) {
			hosts = append(hosts, w)
		}
	}
	if t != nil {
		q.offer(t.Stage, t.Index)
	}
}

// recall stops the attempts that have waited too long for a slot, so that any worker can take their tasks. Their stage starts no more ahead.
func (s *Scheduler) recall(now time.Time, d *Decision) {
	for ; len(s.ahead) > 0; s.ahead = s.ahead[1:] {
		a := s.ahead[0]
		if !a.counts || !slices.Contains(a.worker.ahead, a) {
			continue
		}
		if due := a.started.Add(recallTime); now.Before(due) {
			d.Wake = Earlier(d.Wake, due)
			return
		}
		q := s.queues[a.id.Job]
		q.rates[a.id.Stage].long = true
		q.stop(a, fault.WithClass(fault.Fenced, fmt.Errorf("attempt %s has got no slot within %v, so its task waits for one on any worker", a.id, recallTime)), d)
		d.Stops[len(d.Stops)-1].Recalled = true
	}
}

// takeShort returns the next task if it is short, reads from a store, has no needs and has never failed.
// Otherwise it returns nil.
func (q *queue) takeShort(now time.Time) *state.Task {
	t := q.take(now)
	if t == nil || plan.IsRemote(t.Split) && len(t.Failures)+len(t.CutOff) == 0 && q.needs(t.Stage).IsZero() && q.isShort(t) {
		return t
	}
	q.offer(t.Stage, t.Index)
	return nil
}

func (q *queue) isShort(t *state.Task) bool {
	switch rates := &q.rates[t.Stage]; {
	case rates.long:
		return false
	case len(rates.latest) > 0:
		return rates.median()*q.weight(t) <= shortTime.Seconds()
	default:
		return t.Split.Bytes <= shortBytes
	}
}
