package lead

import (
	"fmt"
	"time"
)

// leastSlotWait is the shortest wait for slots that gets an event.
const leastSlotWait = 2 * time.Second

// slotWait is the time that a job has lost in this term, because other jobs had the slots or there were none.
type slotWait struct {
	noted, unnoted time.Duration
	why            string
}

// watchSlots adds a tick to the jobs' waits for slots. A wait gets an event when it is over, and package advice adds these up. A job that
// runs meanwhile also gets some earlier, because it may end at any moment.
func (l *Coordinator) watchSlots(now time.Time) {
	slots := 0
	for _, w := range l.workers {
		slots += w.slots()
	}
	for _, id := range sorted(l.jobs) {
		w := &l.jobs[id].slotWait
		lost, why := l.lostTick(l.jobs[id], slots)
		over, runs := why != w.why, lost < TickInterval
		if over && w.unnoted >= max(leastSlotWait, w.noted/5) || runs && w.unnoted >= max(5*leastSlotWait, w.noted/2) {
			l.note(id, now, fmt.Sprintf("waited %v for slots: %s", w.unnoted.Round(100*time.Millisecond), w.why))
			w.noted, w.unnoted = w.noted+w.unnoted, 0
		}
		if lost > 0 {
			w.unnoted, w.why = w.unnoted+lost, why
		}
	}
}

// lostTick returns how much of a tick a job loses, and why. With a quarter of the slots that it would fill alone, it loses three quarters.
func (l *Coordinator) lostTick(j *job, slots int) (lost time.Duration, why string) {
	running, pending := l.scheduler.TasksOf(j.state.ID)
	switch missing := min(pending, slots-running); {
	case slots == 0 && running == 0:
		return TickInterval, "no worker was available"
	case j.heldBack:
		return TickInterval, "other jobs had the workers' memory"
	case missing > 0 && l.scheduler.Filled() >= slots:
		return TickInterval * time.Duration(missing) / time.Duration(running+missing), "other jobs used them"
	}
	return 0, ""
}
