package lead

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"fletch/internal/base/text/units"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// handover moves the outputs of a worker that leaves for good to workers that stay:
//
//  1. The leader orders receivers to copy them.
//  2. A receiver reports a verified copy, and state.Move makes it the holder. Attempts that are ordered later read from there.
//  3. Earlier attempts keep reading from the leaving worker until it is released. Then they are redirected.
//
// Only the moves are replicated. If the leader, a receiver or a connection changes, what has not moved is ordered again.
//
// Invariants:
//
//   - The state names one holder for each output, and changes it only to a worker that already serves a copy. The bytes are the same, so
//     nothing that has read them has to run again.
//   - A move names the epochs of both workers. It is refused if the receiver was lost since it made the copy, and ignored if the leaving
//     worker was: those tasks already run again.
//   - While the leaving worker is connected, it is not released before its proposed moves are applied.
//
// So a crash of either worker costs what its loss always does: the outputs that the state says it holds.
type handover struct {
	copies  map[state.AttemptID]*copying
	gone    map[state.AttemptID]int // how often a receiver has found an output missing or damaged
	refused map[string]refusal      // by receiver
	moved   map[string]int          // outputs, by job

	logsAsked, logsKept bool
}

// copying is an output that a receiver was ordered to copy.
type copying struct {
	output   state.AttemptID
	from     *handover
	to       *Connection
	due      time.Time // after that another receiver is asked as well
	arrived  bool      // the receiver has it
	proposed bool      // so is its move
}

// refusal keeps a receiver that has failed from being asked for a while.
type refusal struct {
	until time.Time
	times int
}

const (
	// maxReceivers is among how many workers outputs are divided at a time. A few transfers fill the sender's link.
	maxReceivers = 4
	// maxCopies limits the outputs that are under way from one worker, and so the size of orders and commands.
	maxCopies = 4096
	// maxGone is how often an output is tried that seems missing or damaged. Once may be the network's fault.
	maxGone = 2
	// A receiver is slow if it takes longer than copyTime, plus its outputs at copyBytesPerSecond.
	copyTime           = 5 * time.Second
	copyBytesPerSecond = 10 << 20
)

func (w *worker) holder() state.Holder { return state.Holder{Worker: w.id, Epoch: w.epoch} }

// receives reports whether the worker of a connection can become the holder of more outputs.
func (c *Connection) receives() bool {
	w := c.worker
	return w != nil && w.connection == c && w.slots() > 0 && !w.losing
}

// hearHandover handles what a heartbeat says about handovers from and to its worker.
func (l *Coordinator) hearHandover(now time.Time, c *Connection, s *api.Heartbeat) {
	w := c.worker
	if !s.GetForGood() {
		w.handover = nil
	} else if w.handover == nil {
		w.handover = &handover{
			copies: map[state.AttemptID]*copying{}, gone: map[state.AttemptID]int{},
			refused: map[string]refusal{}, moved: map[string]int{},
		}
	}
	for _, report := range s.GetCopied() {
		x := c.copies[report.GetAttempt()]
		delete(c.copies, report.GetAttempt())
		if x != nil && x.answered(now, report) {
			l.config.Log.Warn("a worker could not take over an output", "worker", w.id, "attempt", report.GetAttempt(), "error", firstLine(report.GetError()))
		}
	}
}

// answered handles the receiver's report. The first copy counts, even from a receiver that was slow. It reports whether there is a new failure.
func (x *copying) answered(now time.Time, report *api.Copied) bool {
	h := x.from
	switch current := h.copies[x.output]; {
	case report.GetError() == "" && (current == nil || !current.arrived):
		x.arrived, h.copies[x.output] = true, x
		return false
	case current != x:
		return false
	}
	delete(h.copies, x.output)
	if report.GetGone() {
		h.gone[x.output]++
		return true
	}
	return h.refuse(now, x.to.worker)
}

// refuse puts a receiver behind the others. Failures in a row count once, and it reports whether this one has counted.
func (h *handover) refuse(now time.Time, w *worker) bool {
	r := h.refused[w.id]
	if now.Before(r.until) {
		return false
	}
	h.refused[w.id] = refusal{until: now.Add(TickInterval << min(r.times, 3)), times: r.times + 1}
	return true
}

// handOver advances the handover of the outputs that a leaving worker still holds, which are grouped by job. It reports whether outputs may yet
// move from or to the worker. A receiver may arrive at any time, and the worker ends by itself with its notice.
func (l *Coordinator) handOver(now time.Time, w *worker, outputs []state.AttemptID) (busy bool) {
	h := w.handover
	if h == nil {
		return w.moving > 0 && !w.ending
	}
	outputs = slices.DeleteFunc(outputs, func(id state.AttemptID) bool { return h.gone[id] >= maxGone })
	unanswered := map[*Connection]bool{}
	for _, x := range h.copies {
		if !x.arrived {
			unanswered[x.to] = true
		}
	}
	var idle []state.AttemptID
	var arrived []*copying
	current := map[state.AttemptID]*copying{}
	for _, id := range outputs[:min(len(outputs), maxCopies)] {
		switch x := h.copies[id]; {
		case x == nil || !x.proposed && !x.to.receives():
			idle = append(idle, id)
		case !x.arrived && now.After(x.due) && len(unanswered) == 1: // if several are slow, so is the sender's link
			h.refuse(now, x.to.worker)
			idle = append(idle, id)
		case x.arrived && !x.proposed:
			current[id], arrived = x, append(arrived, x)
		default:
			current[id] = x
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
	return busy || w.moving > 0 || len(outputs) > 0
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
	h, j := w.handover, l.jobs[outputs[0].Job]
	var receivers []*worker
	for _, o := range l.workers {
		c, r := o.connection, h.refused[o.id]
		if c == nil || !c.receives() || now.Before(r.until) || r.times > 0 && len(c.copies) > 0 {
			continue // a slow one has to answer its earlier orders first
		}
		if loopback, _ := l.config.Machine(o.address); !loopback || !l.mixedAddresses {
			receivers = append(receivers, o)
		}
	}
	if j == nil || len(receivers) == 0 {
		return
	}
	slices.SortFunc(receivers, func(a, b *worker) int {
		return cmp.Or(cmp.Compare(h.refused[a.id].times, h.refused[b.id].times), count(a.kind.Dedicated)-count(b.kind.Dedicated),
			cmp.Compare(a.received, b.received), cmp.Compare(a.id, b.id))
	})
	n := 1
	for n < min(len(receivers), maxReceivers) && h.refused[receivers[n].id].times == h.refused[receivers[0].id].times {
		n++
	}
	for i, share := range slices.Collect(slices.Chunk(outputs, (len(outputs)+n-1)/n)) {
		receivers[i].connection.orderCopies(now, w, j, share)
	}
}

func (c *Connection) orderCopies(now time.Time, from *worker, j *job, outputs []state.AttemptID) {
	order, due := &api.CopyOrder{Job: j.state.ID, From: from.address}, now.Add(copyTime)
	if sent := c.jobs[j.state.ID]; sent != nil && sent.filesOnly { // its first task would end the job there, and drop the copies
		c.worker.endJob(j.state.ID)
		c.sendStaging(j)
	}
	for _, id := range outputs {
		s := j.state.Stages[id.Stage]
		meanBytes := float64(s.Metrics.ShuffleBytes) / float64(max(s.EarlierTasks+s.Committed, 1))
		due = due.Add(time.Duration(meanBytes / copyBytesPerSecond * float64(time.Second)))
		x := &copying{output: id, from: from.handover, to: c, due: due}
		from.handover.copies[id], c.copies[id.String()] = x, x
		order.Attempts = append(order.Attempts, id.String())
	}
	c.worker.received += len(outputs)
	c.send(&api.MasterMessage{Message: &api.MasterMessage_Copy{Copy: order}})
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
			h.moved[c.Job] += len(c.Attempts)
		}
	})
}

// keepsLogs has the logs of a worker saved, once, if it leaves for good. It reports whether that is still under way.
func (l *Coordinator) keepsLogs(w *worker) bool {
	h := w.handover
	if h == nil || l.config.KeepLogs == nil {
		return false
	}
	if !h.logsAsked {
		h.logsAsked = true
		l.config.KeepLogs(w.id, func() { h.logsKept = true })
	}
	return !h.logsKept
}

// noteHandover adds an event to each job whose outputs a worker has handed over.
func (l *Coordinator) noteHandover(now time.Time, w *worker) {
	if w.handover == nil {
		return
	}
	for _, id := range sorted(w.handover.moved) {
		l.note(id, now, fmt.Sprintf("worker %s has left, and has handed over the output of %s", w.id, units.Plural(w.handover.moved[id], "task")))
	}
}
