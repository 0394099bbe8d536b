package advice

import (
	"cmp"
	"math"
	"slices"

	"fletch/internal/driver/control/journal"
)

// figures describes a stage at one moment.
type figures struct {
	*stage
	all     []*attempt // with those that run now
	done    []*attempt // whose results count
	sum     attempt    // of done; its peak is the highest
	elapsed float64    // for how long the stage had attempts

	medianTime, medianRows, medianBytes float64

	slowest *attempt // may be unfinished; nil if there is none
	most    float64  // its time without waiting
	lags    bool     // the job waits for it
}

func figuresOf(s *stage, running []*attempt, total float64) *figures {
	f := &figures{stage: s, all: slices.Concat(s.attempts, running)}
	first, last, longest := math.Inf(1), 0.0, 0.0
	for _, a := range s.attempts {
		first, last = min(first, a.start), max(last, a.end())
		if a.counts() {
			f.count(a)
			longest = max(longest, a.time)
		}
	}
	if f.elapsed = max(last-first, 0); s.Loop != 0 { // between its rounds, other stages run
		f.elapsed = f.sum.time / float64(max(s.plan.Tasks, 1))
	}
	f.medianTime = f.median((*attempt).busy)
	f.medianRows = f.median(func(a *attempt) float64 { return float64(a.rowsIn) })
	f.medianBytes = f.median(func(a *attempt) float64 { return float64(a.bytesIn) })
	for _, a := range f.all {
		// An unfinished attempt may have waited for the core of any other one.
		if own := a.time - longest; a.outcome == journal.Unfinished && !s.tasks[a.task].counts() && a.rowsIn > 0 && own > max(f.most, noise) {
			f.slowest, f.most, f.elapsed = a, own, max(f.elapsed, a.time)
		}
	}
	// Small tasks finish first, so the median counts only when half of them have.
	f.lags = f.slowest != nil && f.size() > 1 && 2*len(f.done) >= f.size() && f.most > 2*f.medianTime && f.lag() > matters*total
	return f
}

func (f *figures) count(a *attempt) {
	f.done = append(f.done, a)
	f.sum.time += a.time
	f.sum.wait += a.wait
	f.sum.paused += a.paused
	f.sum.spill += a.spill
	f.sum.work += a.work
	f.sum.rowsIn += a.rowsIn
	f.sum.bytesIn += a.bytesIn
	f.sum.rowsOut += a.rowsOut
	f.sum.shuffled += a.shuffled
	f.sum.spilled += a.spilled
	f.sum.peak = max(f.sum.peak, a.peak)
	if a.busy() >= f.most {
		f.slowest, f.most = a, a.busy()
	}
}

func (f *figures) median(of func(*attempt) float64) float64 {
	if len(f.done) == 0 {
		return 0
	}
	values := make([]float64, len(f.done))
	for i, a := range f.done {
		values[i] = of(a)
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// size returns the number of tasks, in all rounds.
func (f *figures) size() int { return f.plan.Earlier + f.plan.Tasks }

// lag returns how much longer the slowest attempt took than the usual one.
func (f *figures) lag() float64 { return f.most - f.medianTime }

// took says how long the slowest attempt took.
func (f *figures) took() string {
	if f.slowest.outcome == journal.Unfinished {
		return "has not finished after " + duration(f.slowest.time)
	}
	return "took " + duration(f.most)
}

// inputs returns the exchanges that the stage reads.
func (f *figures) inputs() []int {
	switch f.root.Kind {
	case "join":
		return f.root.Inputs
	case "exchange":
		return []int{f.root.ID}
	}
	return nil
}

// atOnce returns how many of the attempts ran at most at a time. One that was paused for half of its time counts as half.
func atOnce(attempts []*attempt) int {
	type change struct{ at, by float64 }
	changes := make([]change, 0, 2*len(attempts))
	for _, a := range attempts {
		if a.busy() > 0 {
			share := a.busy() / (a.time - a.wait)
			changes = append(changes, change{a.began(), share}, change{a.end(), -share})
		}
	}
	slices.SortFunc(changes, func(x, y change) int { return cmp.Or(cmp.Compare(x.at, y.at), cmp.Compare(x.by, y.by)) })
	running, most := 0.0, 0.0
	for _, c := range changes {
		running += c.by
		most = max(most, running)
	}
	return int(math.Round(most))
}
