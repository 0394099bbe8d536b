package lead

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// A worker that leaves takes no more attempts. It finishes those that it runs, and serves its blocks until other
// workers have them (see handover) or no task reads them. Then it is declared lost, which costs no work, and told that it may end.
// If its time is up earlier, the rest of its work runs elsewhere.
//
// A worker that restarts gracefully does the same until its time is up or it is idle. Then its process ends, and the next
// process continues with its blocks, in the same epoch. Until that process connects, no other worker repeats its finished
// work. The new process must connect within Config.LostAfter.

// Drain asks a worker to leave within a time. It returns whether the worker is leaving already. If the connection ends,
// the request may be lost.
func (l *Coordinator) Drain(id string, within time.Duration) (leaving bool, err error) {
	w := l.workers[id]
	if w == nil || w.connection == nil {
		return false, fault.WithClass(fault.Permanent, fmt.Errorf("no connected worker is named %.100q: fletch node list shows the names", id))
	}
	w.connection.send(&api.MasterMessage{Message: &api.MasterMessage_Leave{Leave: &api.Leave{ForMillis: within.Milliseconds()}}})
	return w.leaving, nil
}

// Knows reports whether a worker belongs to the cluster, connected or not.
func (l *Coordinator) Knows(id string) bool { return l.workers[id] != nil }

// The reasons for the loss of a worker that had notice.
const (
	hasLeft   = "it has left"
	leftEarly = "it has left before its work was done"
)

// watchLeaving has the outputs of leaving workers copied, and lets each go once it is not needed any more or its time is up.
func (l *Coordinator) watchLeaving(now time.Time) {
	held := map[state.Holder][]state.AttemptID{}
	var leaving []*worker
	for _, id := range sorted(l.workers) {
		if w := l.workers[id]; w.connection != nil && !w.losing && (w.leaving || w.ending) {
			leaving, held[w.holder()] = append(leaving, w), nil
		}
	}
	if len(leaving) == 0 {
		return
	}
	var active []*state.Job
	l.host.Read(func(s *state.Machine) { active = s.Active() })
	for _, j := range active {
		for p := range j.Held() {
			if outputs, leaves := held[p.Holder]; leaves {
				held[p.Holder] = append(outputs, p.Attempt)
			}
		}
	}
	for _, w := range leaving {
		outputs := held[w.holder()]
		idle := len(w.running)+len(w.tries)+len(outputs) == 0
		if w.ending {
			l.keepsLogs(w) // the handover may take the rest of its time
		}
		switch {
		case l.handOver(now, w, outputs):
		case !w.ending && !idle:
		case l.keepsLogs(w):
		case idle:
			l.lose(now, w, hasLeft)
		default:
			l.lose(now, w, leftEarly)
		}
	}
}

// releaseForRestart lets the process of a worker end. Its unfinished attempts run elsewhere.
func (l *Coordinator) releaseForRestart(w *worker) {
	w.restarting = true
	for _, a := range w.running {
		if !a.deciding {
			l.forget(a)
		}
	}
	w.connection.send(&api.MasterMessage{Message: &api.MasterMessage_Released{Released: &api.Released{}}})
}

// release tells a worker that it may end. The worker then ends its stream.
func (l *Coordinator) release(now time.Time, c *Connection) {
	c.worker, c.heard = nil, now
	c.send(&api.MasterMessage{Message: &api.MasterMessage_Released{Released: &api.Released{}}})
	l.released = append(l.released, c)
}

var errReleased = fault.WithClass(fault.Cancelled, errors.New("the worker has left the cluster"))

// closeReleased closes the streams of workers that were released a while ago.
func (l *Coordinator) closeReleased(now time.Time) {
	l.released = slices.DeleteFunc(l.released, func(c *Connection) bool {
		over := c.ended != nil || now.Sub(c.heard) > silenceTimeout
		if over {
			c.stream.Close(errReleased)
		}
		return over
	})
}
