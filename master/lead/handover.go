package lead

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"fletch/api"
	"fletch/internal/units"
	"fletch/master/state"
)

// handover moves the outputs of a worker that leaves for good to workers that stay:
//
//  1. The leader orders receivers to copy them.
//  2. A receiver reports a verified copy, and state.Move makes it the holder. Attempts that are ordered later read from there.
//  3. Earlier attempts keep reading from the leaving worker, which stays for them until its time is up. Then they are redirected.
//
// Only the moves are replicated. If the leader, a receiver or a connection changes, what has not moved is ordered again.
type handover struct {
	copies  map[state.AttemptID]*copying
	refused map[string]refusal // by receiver
	moved   map[string]moved   // by job
}

// copying is an output that a receiver was ordered to copy.
type copying struct {
	output   state.AttemptID
	from     *handover
	to       *Connection
	arrived  bool // the receiver has it
	proposed bool // so is its move
}

// refusal keeps a receiver that has failed from being asked for a while.
type refusal struct {
	until time.Time
	times int
}

// moved is what a worker has handed over for one job.
type moved struct {
	outputs int
	moves   int // state.Job.Moves after the last of them
}

const (
	// handoverVersion is the version of the cluster from which all masters know state.Move.
	handoverVersion = 2
	// maxReceivers is among how many workers outputs are divided at a time. A few transfers fill the sender's link.
	maxReceivers = 4
	// maxCopies limits the outputs that are under way from one worker, and so the size of orders and commands.
	maxCopies = 4096
)

func (w *worker) holder() state.Holder { return state.Holder{Worker: w.id, Epoch: w.epoch} }

// receives reports whether the worker of a connection can become the holder of more outputs.
func (c *Connection) receives() bool {
	w := c.worker
	return w != nil && w.connection == c && w.slots() > 0 && !w.losing && c.hello.GetProtocol() > api.BaseProtocol
}

// hearHandover handles what a heartbeat says about handovers from and to its worker.
func (l *Coordinator) hearHandover(now time.Time, c *Connection, s *api.Heartbeat) {
	w := c.worker
	if !s.GetForGood() {
		w.handover = nil
	} else if w.handover == nil {
		l.host.Read(func(m *state.Machine) {
			if m.Version() >= handoverVersion {
				w.handover = &handover{copies: map[state.AttemptID]*copying{}, refused: map[string]refusal{}, moved: map[string]moved{}}
			}
		})
	}
	for _, report := range s.GetCopied() {
		x := c.copies[report.GetAttempt()]
		delete(c.copies, report.GetAttempt())
		if x == nil || x.from.copies[x.output] != x {
			continue
		}
		if x.arrived = report.GetError() == ""; x.arrived {
			continue
		}
		delete(x.from.copies, x.output)
		if r := x.from.refused[w.id]; !now.Before(r.until) {
			x.from.refused[w.id] = refusal{until: now.Add(TickInterval << min(r.times, 5)), times: r.times + 1}
			l.config.Log.Warn("a worker could not take over an output", "worker", w.id, "attempt", report.GetAttempt(), "error", firstLine(report.GetError()))
		}
	}
}

// handOver advances the handover of the outputs that a leaving worker still holds, which are grouped by job. It reports whether outputs are on
// their way from or to the worker.
func (l *Coordinator) handOver(now time.Time, w *worker, outputs []state.AttemptID) (busy bool) {
	h := w.handover
	if h == nil {
		return w.moving > 0 && !w.ending
	}
	var idle []state.AttemptID
	var arrived []*copying
	current := map[state.AttemptID]*copying{}
	for _, id := range outputs[:min(len(outputs), maxCopies)] {
		x := h.copies[id]
		if x == nil || !x.proposed && !x.to.receives() {
			idle = append(idle, id)
		} else if current[id] = x; x.arrived && !x.proposed {
			arrived = append(arrived, x)
		}
	}
	h.copies = current
	for _, run := range runs(arrived, func(a, b *copying) bool { return a.output.Job == b.output.Job && a.to == b.to }) {
		l.move(w, run)
	}
	for _, run := range runs(idle, func(a, b state.AttemptID) bool { return a.Job == b.Job }) {
		l.orderCopies(now, w, run)
	}
	for _, a := range w.running {
		busy = busy || a.deciding
	}
	return busy || w.moving > 0 || len(outputs) > 0 && l.hasConnected(func(o *worker) bool { return o.connection.receives() })
}

// runs cuts a list between neighbours that are not alike.
func runs[T any](list []T, alike func(a, b T) bool) (all [][]T) {
	for lo, hi := 0, 1; lo < len(list); hi++ {
		if hi == len(list) || !alike(list[lo], list[hi]) {
			all, lo = append(all, list[lo:hi]), hi
		}
	}
	return all
}

// orderCopies divides outputs of one job among the receivers that have failed and received the least. Neighbours stay together, so that a
// redirected reader needs few requests.
func (l *Coordinator) orderCopies(now time.Time, w *worker, outputs []state.AttemptID) {
	h, job := w.handover, outputs[0].Job
	var receivers []*worker
	for _, o := range l.workers {
		if o.connection == nil || !o.connection.receives() || now.Before(h.refused[o.id].until) {
			continue
		}
		if loopback, _ := l.config.Machine(o.address); !loopback || !l.mixedAddresses {
			receivers = append(receivers, o)
		}
	}
	if len(receivers) == 0 {
		return
	}
	slices.SortFunc(receivers, func(a, b *worker) int {
		return cmp.Or(cmp.Compare(h.refused[a.id].times, h.refused[b.id].times), cmp.Compare(a.received, b.received), cmp.Compare(a.id, b.id))
	})
	n := 1
	for n < min(len(receivers), maxReceivers) && h.refused[receivers[n].id].times == h.refused[receivers[0].id].times {
		n++
	}
	for i, share := range slices.Collect(slices.Chunk(outputs, (len(outputs)+n-1)/n)) {
		c, order := receivers[i].connection, &api.CopyOrder{Job: job, From: w.address}
		for _, id := range share {
			x := &copying{output: id, from: h, to: c}
			h.copies[id], c.copies[id.String()] = x, x
			order.Attempts = append(order.Attempts, id.String())
		}
		c.worker.received += len(share)
		c.send(&api.MasterMessage{Message: &api.MasterMessage_Copy{Copy: order}})
	}
}

// move proposes the move of outputs of one job that one receiver has copied.
func (l *Coordinator) move(w *worker, copies []*copying) {
	h, to, j := w.handover, copies[0].to.worker, l.jobs[copies[0].output.Job]
	if j == nil {
		return
	}
	if j.moved == nil {
		j.moved = map[state.AttemptID]int{}
	}
	c := state.Move{Job: j.state.ID, From: w.holder(), To: to.holder()}
	for _, x := range copies {
		x.proposed, j.moved[x.output] = true, math.MaxInt
		c.Attempts = append(c.Attempts, x.output)
	}
	to.moving++
	w.moving++
	l.host.Propose(c, func(_ time.Time, o state.Outcome, err error) {
		to.moving--
		w.moving--
		moves := cmp.Or(o.Job, j.state).Moves
		for _, id := range c.Attempts {
			delete(h.copies, id)
			j.moved[id] = moves
		}
		if err == nil {
			h.moved[c.Job] = moved{outputs: h.moved[c.Job].outputs + len(c.Attempts), moves: moves}
		}
	})
}

// noteHandover adds an event to each job whose outputs a worker has handed over.
func (l *Coordinator) noteHandover(now time.Time, w *worker) {
	if w.handover == nil {
		return
	}
	for _, id := range sorted(w.handover.moved) {
		l.note(id, now, fmt.Sprintf("worker %s has left, and has handed over the output of %s", w.id, units.Plural(w.handover.moved[id].outputs, "task")))
	}
}
