package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// Worker is the replicated part of what is known about a worker. Its heartbeats and running attempts are not
// replicated.
type Worker struct {
	ID          string
	Incarnation string // of its process
	Address     string // of its shuffle service
	// Epoch rises when the worker starts with a new incarnation, and when it is declared lost. From then on, what the
	// worker ran and held in the earlier epoch does not count, and reports about it are refused. No two workers ever
	// have the same epoch, so a worker may be forgotten and come back.
	Epoch uint64
	// Lost says that the worker is gone. It may register again.
	Lost   bool
	LostAt time.Time // zero unless Lost
}

// Holder identifies the holder of an attempt's blocks: a worker, as long as it stays in this epoch. It is zero in one
// process, which holds the blocks until it ends.
type Holder struct {
	Worker string
	Epoch  uint64
}

// Register makes a worker known, or known again. A new incarnation holds nothing of what the earlier one did, and a
// worker that was declared lost has been given up. In both cases the tasks whose output is still needed become pending
// again.
type Register struct {
	Worker      string
	Incarnation string
	Address     string
	At          time.Time
}

// Lose declares a worker lost. It is refused as Fenced if the worker has another epoch, because it has come back
// meanwhile.
type Lose struct {
	Worker  string
	Epoch   uint64
	Reason  string // such as "its process has ended"
	Drained bool   // see Incident
	At      time.Time
	// Running are attempts that ended with the worker. They are for the journals of their jobs.
	Running []Ordered
}

// Ordered is a running attempt. The state does not depend on it.
type Ordered struct {
	Attempt     AttemptID
	At          time.Time // when it was ordered, or when a new leader has heard of it
	Worker      string    // empty in one process
	Rows, Bytes int64     // read so far
	Calls       plan.CallCounts
}

const (
	// maxWorkers limits how many workers are remembered. Beyond it, the worker that was lost first is forgotten.
	maxWorkers    = 10_000
	maxWorkerText = 300 // bytes of an incarnation or an address
)

func (c Register) apply(m *Machine) (Outcome, error) {
	w, known := m.workers[c.Worker]
	if err := c.validate(); err != nil {
		return Outcome{Worker: w}, err
	}
	if !known && !m.workers.makeRoom() {
		return Outcome{}, fmt.Errorf("worker %s: the cluster already has %d workers, which is the limit", c.Worker, maxWorkers)
	}
	// A lost worker already has its new epoch.
	raise := !w.Lost && w.Incarnation != c.Incarnation
	w = Worker{ID: c.Worker, Incarnation: c.Incarnation, Address: c.Address, Epoch: w.Epoch}
	if raise {
		w.Epoch = m.nextEpoch(w, c.At, "has started again", false)
	}
	m.workers[w.ID] = w
	return Outcome{Worker: w}, nil
}

func (c Register) validate() error {
	if validJobID(c.Worker) != nil { // a worker's ID is used in the same places as a job's
		return fmt.Errorf("worker ID %.*q: use 1 to %d lower-case letters, digits and, after the first, hyphens", maxJobID, c.Worker, maxJobID)
	}
	if c.Incarnation == "" || len(c.Incarnation) > maxWorkerText || len(c.Address) > maxWorkerText {
		return fmt.Errorf("worker %s: its incarnation must have 1 to %d bytes, and its address no more", c.Worker, maxWorkerText)
	}
	return nil
}

func (c Lose) apply(m *Machine) (Outcome, error) {
	w, known := m.workers[c.Worker]
	switch {
	case !known:
		return Outcome{}, fault.WithClass(fault.Fenced, fmt.Errorf("worker %.*s is unknown", maxJobID, c.Worker))
	case w.Lost && c.Epoch < w.Epoch:
		return Outcome{Worker: w}, nil
	case w.Epoch != c.Epoch:
		return Outcome{Worker: w}, fault.WithClass(fault.Fenced, fmt.Errorf("worker %s is in epoch %d, not in %d", c.Worker, w.Epoch, c.Epoch))
	}
	w.Lost, w.LostAt = true, c.At
	w.Epoch = m.nextEpoch(w, c.At, "was lost: "+cut(c.Reason, maxWorkerText), c.Drained)
	m.workers[w.ID] = w
	return Outcome{Worker: w}, nil
}

// nextEpoch gives a worker the next epoch and returns it. What the worker held in the earlier one is lost.
func (m *Machine) nextEpoch(w Worker, at time.Time, what string, drained bool) uint64 {
	why := Failure{Worker: w.ID, Message: fmt.Sprintf("worker %s %s", w.ID, what), At: at}
	_, known := m.workers[w.ID]
	m.epoch++
	w.Epoch = m.epoch
	m.workers[w.ID] = w
	for _, j := range m.Active() {
		if known { // a new worker held nothing
			m.replace(j, j.reopenGone(m.workers, why, Incident{Kind: WorkLost, Worker: w.ID, Drained: drained}))
		}
	}
	return m.epoch
}

// Worker returns a worker, and whether it is known.
func (m *Machine) Worker(id string) (w Worker, known bool) {
	w, known = m.workers[id]
	return w, known
}

// Workers returns all workers by ID, including those that are lost.
func (m *Machine) Workers() []Worker {
	return slices.SortedFunc(maps.Values(m.workers), func(a, b Worker) int { return cmp.Compare(a.ID, b.ID) })
}

// workers are the known workers, by ID.
type workers map[string]Worker

// hold reports whether a holder still holds its blocks.
func (ws workers) hold(h Holder) bool {
	w, known := ws[h.Worker]
	return h == Holder{} || known && w.Epoch == h.Epoch
}

// fence refuses reports about an epoch that has ended.
func (ws workers) fence(h Holder) error {
	if ws.hold(h) {
		return nil
	}
	return fault.WithClass(fault.Fenced, fmt.Errorf("worker %.*s is refused: its epoch %d has ended", maxJobID, h.Worker, h.Epoch))
}

// makeRoom makes room for another worker. If the limit is reached, it forgets the worker that was lost first. It
// returns false if none was lost.
func (ws workers) makeRoom() bool {
	if len(ws) < maxWorkers {
		return true
	}
	var first Worker
	for _, w := range ws {
		if w.Lost && (first.ID == "" || w.Epoch < first.Epoch) {
			first = w
		}
	}
	delete(ws, first.ID)
	return first.ID != ""
}
