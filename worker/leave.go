package worker

import (
	"errors"
	"time"

	"fletch/fault"
)

// leaving is the state of a worker that leaves its cluster. It takes no more attempts, finishes those that run, and
// serves its outputs until the leader says that others have copied them, or that they are not needed. Its time is limited: unfinished work is
// then done elsewhere.
type leaving struct {
	by     time.Time // when the time is up; zero unless the worker was asked to leave
	ending bool      // the time is up, and the leader must know before the worker ends
	over   bool      // the worker ends now
	exitBy time.Time // when it ends without the leader's consent

	shutdown bool      // it is a graceful shutdown: the next process continues with the outputs
	frozen   bool      // the restart state is saved, or being saved
	savedAt  time.Time // when it was saved; zero before
}

func (l *leaving) begun() bool { return !l.by.IsZero() }

// errLeft ends the agent of a worker that has left.
var errLeft = errors.New("the worker has left its cluster")

// errLeaving ends attempts that have not started when their worker is asked to leave. They are not to blame, so the
// error has the class that a task tolerates most often.
var errLeaving = fault.WithClass(fault.Interrupted, errors.New("the worker is leaving and did not start the attempt"))

// leave starts leaving. If the worker is leaving already, the earlier deadline counts.
func (a *agent) leave(within time.Duration) {
	by := time.Now().Add(within)
	if a.leaving.begun() && a.leaving.by.Before(by) {
		return
	}
	a.config.Log.Info("leaving the cluster", "finishing_attempts_for", within, "attempts", len(a.attempts), "outputs", len(a.held))
	a.leaving.by, a.leaving.exitBy = by, by.Add(a.config.waits.release)
	if !a.leaving.shutdown {
		for _, j := range a.jobs {
			a.failWaiting(j, errLeaving)
		}
	}
	a.link.wake()
}

// maxLastHandover is the end of a notice that is reserved for handing over the outputs of the last attempts.
const maxLastHandover = 10 * time.Second

// leaveForGood starts leaving a machine that is gone after the notice.
func (a *agent) leaveForGood(notice time.Duration) {
	reserved := min(notice/4, maxLastHandover)
	a.leave(notice - reserved)
	a.leaving.exitBy = a.leaving.by.Add(reserved)
}

// checkLeaving ends the worker once its time is up. The leader is told first, so that it can have the work done
// elsewhere at once. If there is no leader, a worker that holds nothing does not wait.
func (a *agent) checkLeaving(now time.Time) {
	l := &a.leaving
	if l.shutdown {
		a.checkShutdown(now)
		return
	}
	alone := a.link.leader.Load() == nil
	switch {
	case !l.begun():
	case alone && (a.empty() || !now.Before(l.by) && len(a.held) == 0), !now.Before(l.exitBy):
		if !a.empty() {
			a.config.Log.Warn("the time to leave is up: what was not handed over is computed again", "attempts", len(a.attempts), "outputs", len(a.held))
		}
		l.over = true
	case !now.Before(l.by) && !l.ending:
		l.ending = true
		a.link.wake()
	}
}

// empty reports whether the worker has nothing that others may need.
func (a *agent) empty() bool {
	return len(a.attempts) == 0 && len(a.held) == 0 && len(a.outcomes.list) == 0
}

// released handles the leader's message that the worker is not needed any more.
func (a *agent) released() {
	if a.leaving.over = a.leaving.begun(); a.leaving.over && !a.leaving.shutdown {
		a.config.Log.Info("the leader has released this worker", "unfinished_attempts", len(a.attempts))
	}
}
