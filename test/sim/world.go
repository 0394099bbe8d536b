package sim

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// world is one simulated cluster with its clock and its random choices. Everything that happens is an event: a function that is called at a
// time, one after the other. All random choices come from one source, so a seed determines all events.
type world struct {
	rand    *rand.Rand
	now     time.Duration // since the beginning
	events  events
	order   uint64 // of the next event
	steps   int
	trace   *trace
	failure error // the first invariant that was violated
	scale   scale
	luck    luck
	skew    time.Duration // how wrong the masters' clocks may be

	churn      bool    // see drawChurn
	teams      bool    // see drawTeams
	troubled   bool    // there has been a fault
	latestTerm uint64  // in which a master has begun to lead
	unmounted  *worker // whose machine currently lacks the jobs' files; nil if none does

	network         *network
	storage         *storage
	service         *service
	limits          []*limit
	raft            *raft
	masters         []*master
	workers         []*worker
	byName          map[string]*worker
	jobs            []*job
	byID            map[string]*job
	open            int                 // jobs that have not ended
	progress        time.Duration       // when a task was last committed, a new result was saved, or a job ended
	written         map[string]*written // by attempt: everything that was ever written
	reads           map[readsID]*reads
	checks          *checks
	attemptChecker  *attemptChecker
	plannedFailures *plannedFailures
	stats           Stats
}

func (w *world) job(id string) *job { return w.byID[id] }

// after calls f once, after a time.
func (w *world) after(d time.Duration, f func()) {
	w.order++
	w.events.push(event{at: w.now + max(d, 0), order: w.order, call: f})
}

// run lets time pass until done returns true, or until a time. It returns whether done did.
func (w *world) run(until time.Duration, done func() bool) bool {
	for w.failure == nil && !done() {
		if len(w.events) == 0 || w.events[0].at > until {
			w.now = max(w.now, until)
			return false
		}
		e := w.events.pop()
		w.now = e.at
		w.steps++
		e.call()
	}
	return w.failure == nil
}

// violated records that an invariant does not hold. The run ends.
func (w *world) violated(invariant int, format string, args ...any) {
	if w.failure == nil {
		w.failure = fmt.Errorf("invariant %d is violated at %v, step %d: %s", invariant, w.now, w.steps, fmt.Sprintf(format, args...))
		w.trace.add(w.now, "check", "violated", w.failure.Error())
	}
}

// happened adds to the trace.
func (w *world) happened(who, what, about string) { w.trace.add(w.now, who, what, about) }

// chance is true n times out of m.
func (w *world) chance(n, m int) bool { return w.rand.IntN(m) < n }

// between chooses a time within a range.
func (w *world) between(lo, hi time.Duration) time.Duration {
	return lo + time.Duration(w.rand.Int64N(int64(hi-lo)+1))
}

// skewed chooses a time within a range, in which short times are as likely as long ones: each doubling has the same probability.
func (w *world) skewed(lo, hi time.Duration) time.Duration {
	for hi > 2*lo && w.chance(1, 2) {
		hi /= 2
	}
	return w.between(lo, hi)
}

// pick chooses an element of a list, which must not be empty.
func pick[T any](w *world, list []T) T { return list[w.rand.IntN(len(list))] }

// event is something that happens.
type event struct {
	at    time.Duration
	order uint64 // breaks ties: the event that was requested first comes first
	call  func()
}

func (e *event) before(o *event) bool { return e.at < o.at || e.at == o.at && e.order < o.order }

// events is a heap with the next event first. container/heap would allocate memory for each.
type events []event

func (es *events) push(e event) {
	list := append(*es, e)
	i := len(list) - 1
	for i > 0 {
		parent := (i - 1) / 2
		if !list[i].before(&list[parent]) {
			break
		}
		list[i], list[parent] = list[parent], list[i]
		i = parent
	}
	*es = list
}

func (es *events) pop() event {
	list := *es
	first, last := list[0], len(list)-1
	list[0], list[last] = list[last], event{}
	list = list[:last]
	for i := 0; ; {
		least := i
		for child := 2*i + 1; child <= 2*i+2 && child < last; child++ {
			if list[child].before(&list[least]) {
				least = child
			}
		}
		if least == i {
			break
		}
		list[i], list[least] = list[least], list[i]
		i = least
	}
	*es = list
	return first
}
