package schedule

import (
	"cmp"
	"slices"
	"time"

	"fletch/master/state"
)

// A slow task gets a speculative second attempt on another worker, and the first commit wins. A task is slow compared with the
// finished tasks of its stage, by the time for each byte that they read. So a large task is not slow because of its
// size.
const (
	// slowFactor is how many times the median a task must take to be slow.
	slowFactor = 1.5
	// minSlowTime is how long a task must run before it can be slow. A second attempt costs about as much.
	minSlowTime = time.Second
	// speculationInterval is how often Assign looks for slow tasks.
	speculationInterval = 250 * time.Millisecond
	// speculationShare limits second attempts to one slot in this many, so that a new job finds room.
	speculationShare = 4
	// overheadBytes is the fixed cost of a task, in bytes of input.
	overheadBytes = 4 << 20
	// maxRates is how many of the latest winners are remembered for each stage.
	maxRates = 100
)

// rates holds how fast the latest winners of a stage were, in seconds for each byte.
type rates struct {
	latest []float64 // the oldest first
	long   bool      // an attempt was recalled
}

func (p *rates) add(secondsPerByte float64) {
	p.latest = append(p.latest[max(len(p.latest)+1-maxRates, 0):], secondsPerByte)
}

func (p *rates) median() float64 {
	sorted := slices.Sorted(slices.Values(p.latest))
	return sorted[len(sorted)/2]
}

// recordRate records the time of an ended attempt if it has won, and has not waited for a slot.
func (q *queue) recordRate(a *attempt, now time.Time) {
	if q.job == nil || a.reported || a.ahead || a.id.Stage >= len(q.job.Stages) || a.id.Task >= q.job.Stages[a.id.Stage].Len() {
		return
	}
	if t := q.job.Stages[a.id.Stage].Task(a.id.Task); t.Committed && t.Winner == a.id {
		q.rates[a.id.Stage].add(now.Sub(a.started).Seconds() / q.weight(t))
	}
}

// weight is the cost of a task in bytes.
func (q *queue) weight(t *state.Task) float64 {
	return float64(q.job.TaskBytes(t) + overheadBytes)
}

// slowTask is a task whose only running attempt is slow.
type slowTask struct {
	queue   *queue
	task    *state.Task
	attempt *attempt
	factor  float64 // its time divided by the time that it should take
}

// speculate gives free slots to second attempts, the slowest task first.
func (s *Scheduler) speculate(jobs []*state.Job, args Args, d *Decision) {
	if args.Now.Sub(s.slow) < speculationInterval {
		return
	}
	s.slow = args.Now
	var slow []slowTask
	for _, j := range jobs {
		if !j.Settings.SingleAttempts {
			slow = s.queues[j.ID].slowTasks(args.Now, slow)
		}
	}
	slices.SortFunc(slow, func(x, y slowTask) int {
		return cmp.Or(cmp.Compare(y.factor, x.factor), x.attempt.id.Compare(y.attempt.id))
	})
	for _, slowest := range slow {
		if s.speculative >= max(s.slots/speculationShare, 1) {
			return
		}
		q, t := slowest.queue, slowest.task
		suits := s.retryOn(q, t)
		w := s.free.first(func(w *worker) bool {
			return w != slowest.attempt.worker && q.mayRun(t.Stage, w) && !t.Avoids(w.id) && suits(w) && q.hasMemory(t.Stage, w, q.occupies(t, w))
		})
		if w != nil && !q.atLimit(t.Stage) && !q.user.atLimit() {
			s.start(q, t, w, args, d).second = true
			d.Starts[len(d.Starts)-1].Slow = slowest.attempt.worker.id
			s.speculative++
		}
	}
}

// slowTasks adds the job's slow tasks to a list. A stage of which less than half is done has none, because too little
// is known. A stage whose input was lost in part has none either: another attempt could not read it.
func (q *queue) slowTasks(now time.Time, slow []slowTask) []slowTask {
	medians := make(map[int]float64)
	for id, attempts := range q.attempts {
		a := attempts[0]
		elapsed := now.Sub(a.started)
		if !a.counts || a.finished || len(attempts) > 1 || elapsed < minSlowTime {
			continue
		}
		s := q.job.Stages[id.stage]
		if s.Policy.SingleAttempts || 2*s.Committed < s.Len() || len(q.rates[id.stage].latest) == 0 || !q.job.Runnable(id.stage) {
			continue
		}
		median, known := medians[id.stage]
		if !known {
			median = q.rates[id.stage].median()
			medians[id.stage] = median
		}
		t := s.Task(id.index)
		if t.Committed { // the Scheduler has yet to hear that the attempt has ended
			continue
		}
		if factor := elapsed.Seconds() / (median * q.weight(t)); factor > slowFactor {
			slow = append(slow, slowTask{queue: q, task: t, attempt: a, factor: factor})
		}
	}
	return slow
}
