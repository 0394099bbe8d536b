//go:build integration

package chaos

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"fletch/test/harness"
)

// failover ends the leader twice, or stops it and resumes it when another master leads. Each time there is an attempt to start, in the same
// stage or the next one.
func (j *job) failover() {
	j.t.Helper()
	j.figures.once = true
	j.begin(moment{0, j.random.IntN(keys[0])}, moment{1, j.random.IntN(keys[1])})
	for len(j.ahead) > 0 {
		j.replaceLeader(j.next())
		harness.Must(j.t, j.Up())
	}
}

// replaceLeader removes the leader while a task waits at a moment, and waits until another master has started an attempt.
func (j *job) replaceLeader(m moment) {
	j.t.Helper()
	leader := j.Leader(j.t).PID
	others := slices.DeleteFunc(slices.Clone(j.Masters), func(m harness.Process) bool { return m.PID == leader })
	before, began := j.started(), time.Now()
	if j.random.IntN(3) == 0 {
		harness.Must(j.t, syscall.Kill(leader, syscall.SIGSTOP))
		defer goOn(leader)
		j.figures.faults["leaders stopped"]++
	} else {
		fletch.Kill(j.t, leader)
		j.figures.faults["leaders killed"]++
	}
	j.pass(m)
	j.awaitStart(others, before)
	j.figures.resumed = append(j.figures.resumed, time.Since(began))
}

// awaitStart waits until one of the given masters leads and the workers have been ordered more attempts than before. Orders that came
// while none of them led are from the previous leader. A new leader may finish the whole job between two polls.
func (j *job) awaitStart(masters []harness.Process, before float64) {
	j.t.Helper()
	leads := false
	harness.Await(j.t, func() error {
		n := j.started() // read this first: a leader may appear before the next line
		leads = leads || slices.ContainsFunc(masters, func(m harness.Process) bool { return m.Metric(j.t, "fletch_master_leads") > 0 })
		if leads && n > before {
			return nil
		}
		if !leads {
			before = n
		}
		return fmt.Errorf("no attempt is started; another master leads: %t", leads)
	})
}

// started returns how many attempts the workers were ordered to start.
func (j *job) started() (n float64) {
	for _, w := range j.Workers {
		n += w.Metric(j.t, "fletch_worker_attempts_started_total")
	}
	return n
}
