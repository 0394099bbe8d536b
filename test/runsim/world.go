package runsim

import (
	"cmp"
	"fmt"
	"io"
	"runtime/debug"
	"testing"
	"time"

	"fletch/test/runsim/internal/backend"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/sched"
	"fletch/test/runsim/internal/script"
)

// world is the state of one history.
type world struct {
	player
	scheduler *sched.Scheduler
	disk      *backend.Disk
	bucket    *backend.Bucket
	model     *oracle.Model
	processes int // so far

	setup    script.Event // the script's first line
	supplier supplier
	outputs  []*output // all that were ever used
	pipeline pipeline
	commands []*command          // one for each run, in the order of their first tries
	owners   map[string]*command // the first of each run, by its --id; only with the trait "repairs"

	result
	present     script.Event
	factsBefore int               // that event
	omission    *oracle.Violation // the first one
}

// player plays scripts.
type player struct {
	t    *testing.T
	temp string    // a real directory for the intermediate data of jobs
	log  io.Writer // gets the events, and what commands print
	// trace gets each call of each process. It may be nil.
	trace io.Writer
}

// eventPause is the time between two events.
const eventPause = time.Second

// play plays a valid script up to its first violation. If there is none, the pipeline has to recover afterwards.
func (p player) play(s script.Script) result {
	defer watch(s).Stop()
	w := &world{player: p, scheduler: sched.New(p.t, p.trace), model: oracle.New(), setup: s[0]}
	w.disk, w.bucket = backend.NewDisk(w.scheduler.Now), backend.NewBucket()
	for _, e := range s {
		w.event(e)
	}
	w.recover()
	w.scheduler.KillAll()
	w.violation = cmp.Or(w.violation, w.omission)
	return w.result
}

// blockedAfter is thousands of times as long as a history takes.
const blockedAfter = 10 * time.Minute

// watch ends the program if the simulation itself is blocked, which its own clocks can't notice.
func watch(s script.Script) *time.Timer {
	return time.AfterFunc(blockedAfter, func() {
		debug.SetTraceback("all")
		panic(fmt.Sprintf("the simulation is blocked; look for a sync.Mutex that is held during I/O:\n%v", s))
	})
}

// shrink returns a short script that ends in the same kind of violation.
func (p player) shrink(s script.Script, kind oracle.Kind) script.Script {
	return script.Shrink(s, func(shorter script.Script) bool {
		if validate(shorter) != nil {
			return false
		}
		r := p.play(shorter)
		return r.violation != nil && r.violation.Kind == kind
	})
}

func (w *world) event(e script.Event) {
	if w.violation != nil {
		return
	}
	w.logf("%v", e)
	if e.Verb() != "power-cut" { // which has to find unsynced writes
		w.scheduler.Sleep(eventPause)
		w.disk.Flush()
	}
	if w.violation == nil {
		w.record(e)
		verbs[e.Verb()].play(w, e)
	}
}

// recover completes all runs, and then one more night of each job.
func (w *world) recover() {
	if w.violation != nil {
		return
	}
	w.logf("# recovery")
	w.record(script.Event{"finish"})
	w.drain()
	w.finish(nil)
	w.night(nil)
	for _, job := range []string{mainJob, secondJob, siblingJob, downstreamJob} {
		if job == mainJob || w.happened(job) {
			c := w.commandFor(job, w.supplier.night)
			w.insist(w.invoke(c, nil), "")
			w.closeGaps(c)
		}
	}
	if w.happened(compactJob) {
		w.compactAll()
	}
	w.checkStrays()
}

// drain waits until no process is left.
func (w *world) drain() {
	if !w.scheduler.Drain() {
		w.report(&oracle.Violation{Kind: oracle.Hung})
	}
	w.observe()
}

// observe shows all outputs to the oracle.
func (w *world) observe() {
	for _, o := range w.outputs {
		rows, err := o.Rows()
		if err != nil {
			w.report(&oracle.Violation{Kind: oracle.Corrupt, Place: o.URL(), Detail: err.Error()})
		}
		w.report(w.model.Observe(o.URL(), oracle.Unstamp(rows)))
		if w.scheduler.Idle() {
			w.report(o.checkNote())
		}
	}
}

// report records a violation, which may be nil. The history goes on after an omission, in search of wrong rows.
func (w *world) report(v *oracle.Violation) {
	if v == nil {
		return
	}
	w.logf("VIOLATION: %v", v)
	if v.Kind.IsOmission() {
		w.omission = cmp.Or(w.omission, v)
	} else {
		w.violation = cmp.Or(w.violation, v)
	}
}

func (w *world) logf(format string, args ...any) {
	if w.violation == nil {
		fmt.Fprintf(w.log, format+"\n", args...)
	}
}
