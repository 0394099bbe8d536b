package lead

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/schedule"
	"fletch/master/state"
)

// worker is a worker that the state knows and that is not lost.
type worker struct {
	id      string
	epoch   uint64
	address string        // of its shuffle service
	mounts  string        // equal for workers that see the same file systems
	kind    schedule.Kind // zero until it has connected in this term
	tries   []*try        // of steps, on its current connection, the oldest first
	// running are the attempts that it was ordered to run. They stay while it is disconnected.
	running    map[state.AttemptID]*attempt
	connection *Connection // nil while it is disconnected
	gone       time.Time   // since when it is disconnected
	silences   int         // connections that were given up as silent since its last heartbeat
	losing     bool        // its loss is proposed
	suspended  bool        // it has had too many faults
	fault      string      // the latest failure of its attempts; empty if there was none
	accuser    string      // the user whose jobs have caused its latest faults
	accused    int         // how many in a row
	leaving    bool        // it takes no more attempts
	ending     bool        // its time to leave is up
	restarting bool        // its next process will take over all that it holds
	probe      probe
	handover   *handover // nil unless it leaves for good
	moving     int       // proposed commands that move outputs from or to it
	received   int       // outputs that it was ordered to copy
}

// attempt was ordered and is not known to have ended.
type attempt struct {
	id          state.AttemptID
	name        string
	worker      *worker
	ordered     time.Time // zero if another leader ordered it
	adopted     time.Time // if ordered is zero: when this leader learned of it
	rows, bytes int64
	fileBytes   int64
	calls       plan.CallCounts
	counters    map[string]int64 // the latest that its worker has reported; replaced, but never changed
	deciding    bool             // its end is proposed
	disk        api.Error_Disk   // of its failure
	recalled    bool             // see schedule.Stop
	moves       int              // state.Job.Moves when it was ordered; zero if that is unknown
}

// since returns the earliest known time at which the attempt existed.
func (a *attempt) since() time.Time { return cmp.Or(a.ordered, a.adopted) }

// slots returns how many attempts the worker may run now.
func (w *worker) slots() int {
	if w.connection == nil || w.leaving || w.suspended || w.connection.withheld {
		return 0
	}
	return int(w.connection.hello.GetSlots())
}

// view returns the worker as the scheduler sees it. A disconnected worker has no slots, but its attempts are not
// started elsewhere.
func (w *worker) view() schedule.Worker {
	v := schedule.Worker{ID: w.id, Running: slices.Collect(maps.Keys(w.running)), Slots: w.slots(), Kind: w.kind}
	v.NoExtra = w.connection == nil
	return v
}

// stop orders the end of an attempt, at most once.
func (w *worker) stop(a *attempt, why error) {
	if w.connection == nil || w.connection.stopped[a.name] {
		return
	}
	w.connection.stopped[a.name] = true
	w.connection.send(&api.MasterMessage{Message: &api.MasterMessage_Stop{Stop: &api.StopOrder{Attempt: a.name, Reason: why.Error()}}})
}

// endJob tells the worker to release a job.
func (w *worker) endJob(id string) {
	if w.connection == nil {
		return // it reports its jobs when it reconnects
	}
	delete(w.connection.jobs, id)
	w.connection.send(&api.MasterMessage{Message: &api.MasterMessage_EndJob{EndJob: &api.EndJob{Job: id}}})
}

// forget drops a running attempt.
func (l *Coordinator) forget(a *attempt) {
	delete(l.running, a.id)
	delete(a.worker.running, a.id)
	l.scheduler.End(a.id)
}
