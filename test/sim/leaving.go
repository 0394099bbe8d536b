package sim

import (
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// leaving says how far an agent is in leaving its cluster.
type leaving struct {
	begun    bool
	by       time.Duration // the deadline
	ending   bool          // the deadline has passed, and the leader is being told
	reserved time.Duration // after that, for the last handover; zero unless its machine is reclaimed
	pauses   bool          // the next process is to continue with what this one holds
	frozen   bool          // the list of it is written, or being written
	kept     time.Duration // since when it is written; zero before
}

const (
	lookEvery   = 100 * time.Millisecond
	releaseWait = 2 * time.Second // for the leader's answer after the deadline
)

var errLeaving = &api.Error{Class: uint32(fault.Interrupted), Message: "the worker is leaving and did not start the attempt"}

// bid asks the agent to leave within a time. It starts nothing more.
func (a *agent) bid(within time.Duration) {
	by := a.world.now + within
	if a.leaving.begun {
		a.leaving.by = min(a.leaving.by, by)
		return
	}
	a.world.happened(a.id, "leaves", fmt.Sprint("within ", within))
	a.leaving.begun, a.leaving.by = true, by
	for _, t := range slices.Clone(a.attempts) {
		if !t.begun && !a.leaving.pauses {
			a.world.plannedFailures.declined(t.name)
			t.finish(&api.AttemptEnded{Error: errLeaving})
		}
	}
	a.link.news()
	a.process.every(lookEvery, func() bool {
		a.lookAtLeaving()
		return true
	})
}

// lookAtLeaving ends the process when its deadline has passed and the leader knows, or when there is no leader and nothing is left.
func (a *agent) lookAtLeaving() {
	l := &a.leaving
	if l.pauses {
		a.lookAtPause()
		return
	}
	late := a.world.now - l.by
	empty := len(a.attempts) == 0 && len(a.held) == 0 && len(a.outcomes) == 0
	switch {
	case !a.link.welcomed && (late >= 0 && len(a.held) == 0 || empty), late >= max(releaseWait, l.reserved):
		a.leave("its time is up, or nobody is there")
	case late >= 0 && !l.ending:
		l.ending = true
		a.link.news()
	}
}

// pause begins to leave for a while only.
func (a *agent) pause(within time.Duration) {
	a.leaving.pauses = true
	a.bid(within)
}

// lookAtPause ends the process when what it holds is kept and the leader knows.
func (a *agent) lookAtPause() {
	l, w := &a.leaving, a.world
	alone := !a.link.welcomed
	switch {
	case l.kept > 0:
		if alone || w.now-l.kept >= releaseWait {
			a.leave("what it holds is kept")
		}
	case l.frozen:
	case w.now >= l.by, len(a.attempts)+len(a.steps) == 0 && (alone || len(a.outcomes) == 0):
		l.frozen = true
		for _, t := range a.attempts {
			t.over = true
			w.attemptChecker.forgotten(t)
		}
		a.attempts, a.steps = nil, nil
		a.process.after(w.skewed(time.Millisecond, 5*time.Second), func() {
			l.kept = w.now
			a.link.news()
		})
	}
}

// adopt takes over what the previous process has left.
func (a *agent) adopt(before *agent) {
	a.world.happened(a.id, "goes on", fmt.Sprintf("with %d outputs, in epoch %d", len(before.held), before.epoch))
	a.incarnation, a.epoch, a.held, a.outcomes = before.incarnation, before.epoch, before.held, before.outcomes
	for _, j := range before.jobs {
		a.jobs = append(a.jobs, &assigned{job: j.job, producers: map[int32]*api.ProducersOrder{}})
	}
}

// leave ends the process.
func (a *agent) leave(why string) {
	if a.leaving.kept > 0 {
		a.kept = a
	}
	a.world.happened(a.id, "has left", why)
	a.kill(false)
}
