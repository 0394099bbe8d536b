package lead

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"fletch/internal/base/text/units"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// Workers fetch blocks from each other, and may be unable to although all reach the leader. So each has a few neighbours, and neighbours probe
// each other. A worker is suspended while most of its neighbours can't reach it, or it can't reach most of them. Suspended neighbours don't
// count, so one worker always remains, and it needs no other.
//
// All of this belongs to connections. A worker that stalls for as long as a probe may take loses its connection, and starts afresh.
const (
	minNeighbours = 3
	probeEvery    = 5 * time.Second
	probeAgain    = time.Second // after a failure
	// downAfter is how many probes in a row must fail to count against their target. Twice as many count against the prober, so that a healthy
	// worker is not suspended before its unreachable neighbours are.
	downAfter = 3
	// neighbourStride is a prime. It spreads neighbours over the workers, whose names are often alike on one machine or rack.
	neighbourStride = 7919
)

// route is the way from a worker to a neighbour.
type route struct {
	from, to *Connection
	due      time.Time // of the next probe; zero while one is under way
	failures int       // in a row
	cause    string    // of the latest
}

// reach is what probes have found out about a worker.
type reach struct {
	in, out []*route
	reached bool   // by some probe
	cutOff  string // why it is suspended, or empty
	// withheld keeps attempts from a worker that is cut off, or whose first probes are undecided. These usually take milliseconds.
	withheld bool
}

// probing is the Coordinator's part.
type probing struct {
	current bool // nothing has happened that probeRoutes must see
	cursor  int  // the index of the latest neighbour
}

// isProbed reports whether the worker of a connection takes part.
func (l *Coordinator) isProbed(c *Connection) bool {
	if c == nil || c.worker == nil || c.worker.connection != c || c.worker.leaving {
		return false
	}
	if !l.mixedAddresses {
		return true
	}
	loopback, _ := l.config.Machine(c.worker.address)
	return !loopback // it is excluded anyway
}

// probeRoutes orders the probes that are due, and decides which workers are withheld.
func (l *Coordinator) probeRoutes(now time.Time) {
	if l.probing.current {
		return
	}
	l.probing.current = true
	var all, probers []*Connection
	for _, w := range l.workers {
		if l.isProbed(w.connection) {
			all = append(all, w.connection)
		} else if w.connection != nil { // its neighbours drop their ends of its routes
			w.connection.reach = reach{}
			l.scheduler.SetSlots(w.id, w.slots())
		}
	}
	// If either of two workers may be at fault, the one that has joined later is suspended.
	slices.SortFunc(all, func(a, b *Connection) int { return cmp.Compare(b.worker.epoch, a.worker.epoch) })
	for _, c := range all {
		c.in = slices.DeleteFunc(c.in, func(r *route) bool { return !l.isProbed(r.from) })
		c.out = slices.DeleteFunc(c.out, func(r *route) bool { return !l.isProbed(r.to) })
		if c.cutOff == "" {
			probers = append(probers, c)
		}
	}
	for _, c := range all {
		l.addNeighbours(now, c, probers)
	}
	for _, c := range all {
		for _, r := range c.out {
			if !r.due.IsZero() && !now.Before(r.due) {
				r.due = time.Time{}
				c.send(&api.MasterMessage{Message: &api.MasterMessage_Probe{Probe: &api.ProbeOrder{
					Worker: r.to.worker.id, Address: r.to.worker.address, Urgent: !r.to.reached,
				}}})
			}
		}
	}
	l.withhold(now, all)
}

// addNeighbours gives a worker minNeighbours of the probers, if there are that many.
func (l *Coordinator) addNeighbours(now time.Time, c *Connection, probers []*Connection) {
	have := 0
	for _, r := range c.in {
		have += count(r.from.cutOff == "")
	}
	add := func(from, to *Connection) {
		r := &route{from: from, to: to, due: now}
		from.out, to.in = append(from.out, r), append(to.in, r)
	}
	for i := 0; i < len(probers) && have < minNeighbours; i++ {
		l.probing.cursor = (l.probing.cursor + neighbourStride) % len(probers)
		if n := probers[l.probing.cursor]; n != c && !slices.ContainsFunc(c.in, func(r *route) bool { return r.from == n }) {
			have++
			add(n, c)
			add(c, n)
		}
	}
}

// hearProbes handles the answers to probes.
func (l *Coordinator) hearProbes(now time.Time, c *Connection, answers []*api.Probed) {
	for _, m := range answers {
		i := slices.IndexFunc(c.out, func(r *route) bool { return r.to.worker.id == m.GetWorker() && r.due.IsZero() })
		if i < 0 {
			continue
		}
		if r := c.out[i]; m.GetError() != "" {
			r.failures, r.cause, r.due = r.failures+1, fmt.Sprintf("%.200s", firstLine(m.GetError())), now.Add(probeAgain)
		} else {
			l.probing.current = l.probing.current && r.to.reached
			r.failures, r.to.reached, r.due = 0, true, now.Add(probeEvery)
		}
	}
}

// withhold decides about all workers in their order, and announces what has changed.
func (l *Coordinator) withhold(now time.Time, all []*Connection) {
	out := map[*Connection]string{} // the withheld ones, each with its cutOff
	stands := func(r *route) bool {
		_, from := out[r.from]
		_, to := out[r.to]
		return !from && !to
	}
	// down returns the routes that have failed so often, if they are the majority. One is not enough if there are more workers.
	down := func(routes []*route, failures int) (failed []*route) {
		votes := 0
		for _, r := range routes {
			if votes += count(stands(r)); stands(r) && r.failures >= failures {
				failed = append(failed, r)
			}
		}
		if 2*len(failed) <= votes || len(failed) == 1 && len(all)-len(out) > 2 {
			return nil
		}
		return failed
	}
	for _, c := range all {
		if failed := down(c.in, downAfter); failed != nil {
			out[c] = fmt.Sprintf("%s can't reach it at %s (%s): correct its --advertise, or let the firewalls pass that port between workers",
				c.neighbours(failed), c.worker.address, failed[0].cause)
		}
	}
	for _, c := range all {
		if failed := down(c.out, 2*downAfter); failed != nil {
			out[c] = fmt.Sprintf("it can't reach %s, such as at %s (%s): let the firewalls pass its connections to other workers",
				c.neighbours(failed), failed[0].to.worker.address, failed[0].cause)
		} else if !c.reached && slices.ContainsFunc(c.in, func(r *route) bool { return stands(r) && r.failures < downAfter }) {
			out[c] = ""
		}
	}
	for _, c := range all {
		w := c.worker
		why, withheld := out[c]
		if why != "" && c.cutOff == "" {
			l.config.Log.Warn("a worker is suspended", "worker", w.id, "reason", why)
		} else if why == "" && c.cutOff != "" {
			l.config.Log.Info("a worker is no longer suspended", "worker", w.id, "address", w.address)
		}
		if c.cutOff = why; c.withheld != withheld {
			c.withheld = withheld
			l.scheduler.SetSlots(w.id, w.slots())
		}
		if why != "" {
			l.noteCutOff(now, w)
		}
	}
}

// plannedSlots returns the slots that a job is planned for. A plan lasts, so workers count while their first probes are under way.
func (l *Coordinator) plannedSlots() (n int) {
	for _, w := range l.workers {
		if w.state() == "ready" {
			n += int(w.connection.hello.GetSlots())
		}
	}
	return n
}

// neighbours names the workers at the other ends of routes.
func (c *Connection) neighbours(routes []*route) string {
	ids := map[string]bool{}
	for _, r := range routes {
		ids[r.from.worker.id], ids[r.to.worker.id] = true, true
	}
	delete(ids, c.worker.id)
	return units.List(sorted(ids), maxNamed)
}

// noteCutOff tells each job that runs why a worker is suspended, once.
func (l *Coordinator) noteCutOff(now time.Time, w *worker) {
	for _, id := range sorted(l.jobs) {
		if j := l.jobs[id]; !j.heldBack && len(j.cutOff) < maxNamed && !slices.Contains(j.cutOff, w.id) {
			j.cutOff = append(j.cutOff, w.id)
			incident := state.Incident{Kind: state.WorkerUnreachable, Worker: w.id, Detail: w.connection.cutOff}
			l.noteIncident(id, now, fmt.Sprintf("worker %s is suspended: %s", w.id, incident.Detail), incident)
		}
	}
}
