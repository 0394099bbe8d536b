package state

import (
	"maps"
	"slices"
)

// Limits for the counters of a job that has not succeeded. Each task may have other names, and all must fit into a
// command.
const (
	maxPartialCounters = 2000
	maxPartialName     = 1024 // bytes; more than engine.Task.Add accepts
)

// Counted is what an attempt has counted, before the state knows of its end. Only the machine's owner knows that.
type Counted struct {
	Attempt  AttemptID
	Counters map[string]int64 // never changed
	Ended    bool             // the counters are final
}

// Counters returns the sums of the user's counters, in which no task counts twice. A committed task counts with its
// winner. Any other task counts with one of the given attempts that may still win: with one that has ended, or else
// with the oldest. A job that has ended returns what it had then. The cost grows with the number of tasks.
func (j *Job) Counters(attempts ...Counted) map[string]int64 {
	switch {
	case j.summary != nil:
		return j.summary.counters
	case j.lastCounters != nil:
		return j.lastCounters
	}
	sums := make(map[string]int64)
	for _, s := range j.Stages {
		sums = s.addCounters(sums)
	}
	for _, l := range j.Loops {
		sums = addCounters(sums, l.Current.Counters)
	}
	for _, a := range j.onePerTask(attempts) {
		sums = addCounters(sums, a.Counters)
	}
	if j.Status != Succeeded {
		limitCounters(sums)
	}
	return sums
}

func limitCounters(sums map[string]int64) {
	for i, name := range slices.Sorted(maps.Keys(sums)) {
		if i >= maxPartialCounters || len(name) > maxPartialName {
			delete(sums, name)
		}
	}
}

// onePerTask chooses the attempts that count for pending tasks.
func (j *Job) onePerTask(attempts []Counted) map[*Task]Counted {
	chosen := map[*Task]Counted{}
	for _, a := range attempts {
		t := j.task(a.Attempt)
		if j.fence(t, a.Attempt) != nil {
			continue
		}
		other, hasOther := chosen[t]
		if !hasOther || a.precedes(other) {
			chosen[t] = a
		}
	}
	return chosen
}

func (c Counted) precedes(other Counted) bool {
	if c.Ended != other.Ended {
		return c.Ended
	}
	return c.Attempt.Compare(other.Attempt) < 0
}

// keepCounters returns the job with the counters of the command that has just ended it.
func (j *Job) keepCounters(counters map[string]int64) *Job {
	if len(counters) == 0 {
		return j
	}
	after := *j
	after.lastCounters = counters
	return &after
}
