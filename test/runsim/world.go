package runsim

import (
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
	paused   []*output // the pipeline's outputs before one was dropped; may be nil
	inserts  int64     // by other programs, so far
	undos    []func()  // of the changes to the input, the code and the arguments, the latest last

	commands   []*command          // in the order of their first tries
	resumable  *command            // the latest, if it has failed after it has begun to compute
	firstWith  map[string]*command // by its arguments
	runs       []*run              // the oldest first
	runAt      map[string]*run
	lastStop   string // its message, for the test of advice
	remedy     string // the one that the user tries first
	startsOver int    // how often the user has taken new outputs

	result
	present     script.Event
	factsBefore int // that event
}

// player plays scripts.
type player struct {
	t   *testing.T
	log io.Writer // gets the events, and what commands print
	// trace gets each call of each process. It may be nil.
	trace io.Writer
}

// eventPause is the time between two events.
const eventPause = time.Second

// play plays a valid script up to its first violation. If there is none, the pipeline has to recover afterwards.
func (p player) play(s script.Script) result {
	defer watch(s).Stop()
	w := p.begin(s)
	w.recover()
	w.scheduler.KillAll()
	return w.result
}

// begin plays the events of a script.
func (p player) begin(s script.Script) *world {
	w := &world{player: p, scheduler: sched.New(p.t, p.trace), model: oracle.New(), setup: s[0]}
	w.runAt, w.firstWith = map[string]*run{}, map[string]*command{}
	w.disk, w.bucket = backend.NewDisk(w.scheduler.Now), backend.NewBucket()
	w.scheduler.AfterCommit = w.observe
	for _, e := range s {
		w.event(e)
	}
	return w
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
func (p player) shrink(s script.Script, kind string) script.Script {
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
	if w.violation != nil {
		return
	}
	wasTraceable := !w.isUntraceable()
	if w.record(e); wasTraceable && w.isUntraceable() {
		w.skip()
		return
	}
	verbs[e.Verb()].play(w, e)
}

// recover completes all runs, and then one more night of each job.
func (w *world) recover() {
	if w.violation != nil {
		return
	}
	w.logf("# recovery")
	w.drain()
	w.finish(nil)
	w.night(nil)
	for _, job := range []string{mainJob, secondJob, siblingJob, downstreamJob} {
		if w.violation == nil && (job == mainJob || w.happened(job)) {
			w.insist(w.commandFor(job, w.supplier.night))
		}
	}
	w.checkStrays()
}

// drain waits until no process is left.
func (w *world) drain() {
	if !w.scheduler.Drain() {
		w.report(&oracle.Violation{Kind: "hung", Detail: "a command does not end"})
	}
}

// observe shows all outputs to the oracle.
func (w *world) observe() {
	for _, o := range w.outputs {
		rows, err := o.Rows()
		if err != nil {
			w.report(&oracle.Violation{Kind: "corrupt", Detail: err.Error()})
		}
		w.report(w.model.Observe(o.name, rows))
		if w.scheduler.Idle() {
			w.report(o.checkNote())
		}
	}
}

// report records a violation, which may be nil.
func (w *world) report(v *oracle.Violation) {
	if v != nil && w.violation == nil {
		w.logf("VIOLATION: %s: %s", v.Kind, v.Detail)
		w.violation = v
	}
}

func (w *world) logf(format string, args ...any) {
	fmt.Fprintf(w.log, format+"\n", args...)
}
