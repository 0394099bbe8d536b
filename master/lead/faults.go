package lead

import (
	"time"
)

const (
	// maxFaults is how many faults within faultWindow suspend a worker.
	maxFaults   = 3
	faultWindow = 10 * time.Minute
)

// faults are the latest faults of each worker: attempts that failed for a reason that lies with the worker, and losses.
// A worker with too many is suspended, unless most workers would be.
type faults map[string][]time.Time

// add records a fault of something that started at began. If it started before the latest fault, it is part of that
// one, because a full disk fails everything at once. add returns whether the fault counts separately.
func (f faults) add(worker string, began, now time.Time) (counts bool) {
	list := f[worker]
	if n := len(list); n > 0 && began.Before(list[n-1]) {
		return false
	}
	f[worker] = append(list[max(0, len(list)+1-maxFaults):], now)
	return true
}

// tooMany reports whether a worker has had too many faults recently.
func (f faults) tooMany(worker string, now time.Time) bool {
	list := f[worker]
	if len(list) > 0 && now.Sub(list[len(list)-1]) > faultWindow {
		delete(f, worker)
	}
	return len(list) == maxFaults && now.Sub(list[0]) <= faultWindow
}

// setSlots tells the scheduler how many attempts each worker may run now. If more than half of the workers that could
// work would be suspended, the fault is not theirs, and none is suspended.
func (l *Coordinator) setSlots(now time.Time) {
	available, suspended := 0, 0
	for _, w := range l.workers {
		w.suspended = false
		if w.slots() == 0 {
			continue
		}
		available++
		if w.suspended = l.faults.tooMany(w.id, now); w.suspended {
			suspended++
		}
	}
	for _, w := range l.workers {
		w.suspended = w.suspended && 2*suspended <= available
		l.scheduler.SetSlots(w.id, w.slots())
	}
}
