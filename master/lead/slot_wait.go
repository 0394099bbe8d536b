package lead

import (
	"fmt"
	"time"

	"fletch/master/state"
)

const (
	// leastSlotWait is the shortest wait for slots that gets an event.
	leastSlotWait = 2 * time.Second
	// queueNoteEvery is how often, on average, any one of the jobs without attempts gets an event before its wait is over.
	queueNoteEvery = 30 * time.Second
	// maxSlotNotes is how many jobs get events in one tick. The others keep their sums for a later one.
	maxSlotNotes = 2
)

// waitReason is why a job lacks slots.
type waitReason int

const (
	atUserLimit waitReason = iota
	noFittingWorker
	noWorker
	noMemory
	noSlot
)

var waitReasons = [...]struct {
	kind state.IncidentKind
	text string
}{
	atUserLimit:     {state.QuotaWait, "its user's limit was reached"},
	noFittingWorker: {state.WorkerWait, "no worker that fits was available"},
	noWorker:        {state.WorkerWait, "no worker was available"},
	noMemory:        {state.AdmissionWait, "other jobs had the workers' memory"},
	noSlot:          {state.SlotWait, "other jobs used them"},
}

// slotWait is the time that a job has lost in this term for lack of slots.
type slotWait struct {
	noted   time.Duration
	unnoted [len(waitReasons)]time.Duration
	blocked bool // it has lost a whole tick since its latest order
	queued  bool // it was held back while there were workers
}

// watchSlots adds a tick to the jobs' waits for slots. A wait gets an event when it is over, and package advice adds these up. A long wait
// also gets some earlier, because the job or the term may end at any moment.
func (l *Coordinator) watchSlots(now time.Time) {
	slots, shared, filled, notes := l.slots(), l.sharedSlots(), l.scheduler.Filled(), 0
	for _, id := range sorted(l.jobs) {
		j := l.jobs[id]
		w := &j.slotWait
		lost, why := l.lostTick(j, slots, shared, filled)
		var least time.Duration
		if lost == TickInterval {
			w.blocked, least = true, max(queueNoteEvery*time.Duration(len(l.jobs)), w.noted)
		} else if lost > 0 {
			least = max(5*leastSlotWait, w.noted/2)
		}
		if notes < maxSlotNotes && l.noteSlotWait(now, j, least) {
			notes++
		}
		if j.heldBack && slots > 0 && !w.queued { // an earlier leader may not have noted the beginning of this wait
			since := j.state.Submitted
			if n := len(j.state.Events); n > 0 {
				since = j.state.Events[n-1].At
			}
			w.queued, lost = true, lost+max(l.began.Sub(since), 0)
		}
		w.unnoted[why] += lost
	}
}

// gotSlot is called when an attempt is ordered. If that ends a wait, the event can't be left to the next tick: a small job has ended by then.
func (l *Coordinator) gotSlot(now time.Time, j *job) {
	if j.slotWait.blocked {
		j.slotWait.blocked = false
		l.noteSlotWait(now, j, 0)
	}
}

// noteSlotWait proposes an event for each reason that has cost enough, and reports whether there was one. The bar rises with the noted time,
// so the number of a job's events grows with the logarithm of its waits.
func (l *Coordinator) noteSlotWait(now time.Time, j *job, least time.Duration) (noted bool) {
	w := &j.slotWait
	least = max(least, leastSlotWait, w.noted/10)
	for why, reason := range waitReasons {
		if d := w.unnoted[why]; d >= least {
			rounded := d.Round(100 * time.Millisecond)
			text := fmt.Sprintf("waited %v for slots: %s", rounded, reason.text)
			l.noteIncident(j.state.ID, now, text, state.Incident{Kind: reason.kind, Micros: rounded.Microseconds()})
			w.noted, w.unnoted[why], noted = w.noted+d, 0, true
		}
	}
	return noted
}

// lostTick returns how much of a tick a job loses, and why. With a quarter of the slots that it would fill alone, it loses three quarters.
func (l *Coordinator) lostTick(j *job, slots, shared, filled int) (lost time.Duration, why waitReason) {
	running, pending := l.scheduler.TasksOf(j.state.ID)
	if j.heldBack || running == 0 && pending > 0 {
		lost = TickInterval
	} else if missing := min(pending, shared-running); missing > 0 {
		lost = TickInterval * time.Duration(missing) / time.Duration(running+missing)
	}
	switch {
	case slots == 0 && running == 0:
		return TickInterval, noWorker
	case lost == 0:
	case l.atSlotLimit(j):
		return lost, atUserLimit
	case j.behind != nil, running == 0 && l.whyUnmet(j) != "":
		return lost, noFittingWorker
	case j.heldBack:
		return lost, noMemory
	case running > 0 && l.whyUnplaced(j) != "": // its own attempts may fill the workers that fit
	case filled >= shared, l.whyUnplaced(j) != "":
		return lost, noSlot
	}
	return 0, noSlot // without a loss, any reason will do
}
