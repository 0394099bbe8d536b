package lead

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/internal/base/text/units"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// A worker is always lost by state.Lose, for one of these reasons: it was silent for too long; its address refuses
// connections, as its process has ended; or it has left.
//
// Invariants:
//
//  1. Declaring a living worker lost costs work, but never changes a result. Lose ends its epoch, and the state refuses all later reports
//     about that epoch. So the timeouts here need not be right.
//  2. The leader forgets the worker's attempts only after Lose is applied. Until then the worker may come back, and they still count.
//  3. Lose names the epoch that the leader has watched. If a new process has registered meanwhile, the command is refused, and can't end
//     that process's epoch.
//
// How long a worker has been missing is not replicated. A new leader begins to count again, so a change of leader can only delay a loss.

// refusalPeriod is how long the address of a missing worker has to refuse connections before the worker is lost. If the
// worker has only lost its connection to this master, it is back by then.
const refusalPeriod = time.Second

// probe is what is known about the address of a missing worker.
type probe struct {
	asking  bool
	refused time.Time // since when the address refuses connections; zero if it does not
}

// watch gives up a silent connection, and declares a worker lost if it does not come back.
func (l *Coordinator) watch(now time.Time, w *worker) {
	switch {
	case w.losing:
	case w.connection != nil && now.Sub(w.connection.heard) > w.connection.timeout:
		w.silences++
		l.config.Log.Warn("a worker is silent", "worker", w.id, "for", now.Sub(w.connection.heard).Round(time.Millisecond))
		l.Disconnect(now, w.connection, errSilent)
	case w.connection != nil:
	case now.Sub(w.gone) > l.config.LostAfter:
		l.lose(now, w, fmt.Sprintf("it was gone for %v", now.Sub(w.gone).Round(100*time.Millisecond)))
	case w.restarting: // its next process is not listening yet, which is expected
	case !w.probe.refused.IsZero() && now.Sub(w.probe.refused) >= refusalPeriod:
		l.lose(now, w, "its process has ended")
	case !w.probe.asking:
		w.probe.asking = true
		l.host.Probe(w.address, func(now time.Time, refused bool) {
			w.probe.asking = false
			if !refused || w.connection != nil {
				w.probe.refused = time.Time{}
			} else if w.probe.refused.IsZero() {
				w.probe.refused = now
			}
		})
	}
}

// lose declares a worker lost: its attempts, and the tasks whose blocks only it held, run elsewhere.
func (l *Coordinator) lose(now time.Time, w *worker, reason string) {
	if w.losing = true; w.ending && w.connection == nil { // its notice has ended during the handover
		reason = leftEarly
	}
	if reason == hasLeft {
		l.config.Log.Info("a worker has left", "worker", w.id)
	} else {
		l.config.Log.Warn("a worker is lost: its tasks run elsewhere", "worker", w.id, "reason", reason)
	}
	c := state.Lose{
		Worker: w.id, Epoch: w.epoch, Reason: reason, Drained: reason == hasLeft || reason == leftEarly, At: now,
		Running: oldestAttempts(slices.Collect(maps.Values(w.running))),
	}
	l.host.Propose(c, func(now time.Time, _ state.Outcome, err error) {
		w.losing = false
		if err != nil {
			return // another incarnation of the worker has connected meanwhile
		}
		l.noteHandover(now, w)
		l.noteLoss(now, w, c)
		l.interruptTries(now, w)
		for _, a := range w.running {
			delete(l.running, a.id)
		}
		delete(l.workers, w.id)
		delete(l.awaited, w.id)
		l.scheduler.Remove(w.id)
		l.stale = true
		switch {
		case w.connection == nil && w.restarting:
		case w.connection == nil:
			l.faults.add(w.id, now, now)
		case w.leaving:
			l.release(now, w.connection)
		default: // it has come back too late: its reports about the old epoch are refused
			l.Disconnect(now, w.connection, errLost)
		}
	})
}

// noteLoss adds an event to each job that had attempts running on a lost worker.
func (l *Coordinator) noteLoss(now time.Time, w *worker, c state.Lose) {
	running := map[string]int{}
	for id := range w.running {
		running[id.Job]++
	}
	for _, id := range sorted(running) {
		if l.jobs[id] != nil {
			attempts := units.Plural(running[id], "attempt")
			text := fmt.Sprintf("%s ended with worker %s, which was lost: %s", attempts, w.id, c.Reason)
			l.noteIncident(id, now, text, state.Incident{Kind: state.WorkLost, Worker: w.id, Drained: c.Drained})
		}
	}
}

// readEpochs reads the current epochs of all workers from the state.
func (l *Coordinator) readEpochs() {
	l.epochs, l.stale = &api.Epochs{}, false
	l.host.Read(func(s *state.Machine) {
		for _, w := range s.Workers() {
			l.epochs.Latest = max(l.epochs.Latest, w.Epoch)
			if !w.Lost {
				l.epochs.Standing = append(l.epochs.Standing, w.Epoch)
			}
		}
	})
}

// sendEpochs sends all workers the current epochs, so that no reader waits for a lost worker.
func (l *Coordinator) sendEpochs() {
	l.readEpochs()
	m := &api.MasterMessage{Message: &api.MasterMessage_Epochs{Epochs: l.epochs}}
	for _, id := range sorted(l.workers) {
		if c := l.workers[id].connection; c != nil {
			l.redirect(c)
			c.send(m)
		}
	}
}
