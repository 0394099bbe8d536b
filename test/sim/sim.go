package sim

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"time"

	"fletch/master/state"
)

// Config says what to simulate.
type Config struct {
	Seed  uint64    // determines everything
	Print io.Writer // gets the trace as it happens, with what the masters log; may be nil
}

// Result is the outcome of a schedule.
type Result struct {
	Err   error  // the invariant that was violated
	Tail  string // the end of the trace
	Hash  uint64 // of the whole trace
	Steps int
	Time  time.Duration // simulated
	Stats Stats
}

// Stats counts events, so that a test can tell whether its faults had an effect.
type Stats struct {
	Workers, Attempts, Reruns, Seconds, Terms    int
	Rounds, Rollbacks, Resets, Changes           int
	Moves, Refusals, Redirects, Extra, Needs     int
	Steps, Replans, Releases, Withdrawn, Stripes int
	Calls, Repeats, Pauses                       int
	Ended                                        [state.Cancelled + 1]int // jobs, by status
}

// Add adds up the counts of several schedules.
func (s *Stats) Add(o Stats) {
	s.Workers += o.Workers
	s.Attempts += o.Attempts
	s.Reruns += o.Reruns
	s.Changes += o.Changes
	s.Seconds += o.Seconds
	s.Terms += o.Terms
	s.Steps += o.Steps
	s.Replans += o.Replans
	s.Releases += o.Releases
	s.Stripes += o.Stripes
	s.Withdrawn += o.Withdrawn
	s.Moves += o.Moves
	s.Refusals += o.Refusals
	s.Redirects += o.Redirects
	s.Needs += o.Needs
	s.Extra += o.Extra
	s.Rounds += o.Rounds
	s.Rollbacks += o.Rollbacks
	s.Resets += o.Resets
	s.Calls += o.Calls
	s.Repeats += o.Repeats
	s.Pauses += o.Pauses
	for status, n := range o.Ended {
		s.Ended[status] += n
	}
}

// scale limits the size of a world.
type scale struct {
	least, workers, jobs, operators, items, partitions int
	faults                                             time.Duration // for how long there are any
}

var (
	small = scale{least: 2, workers: 20, jobs: 5, operators: 5, items: 6, partitions: 4, faults: 2 * time.Minute}
	large = scale{least: 1000, workers: 3000, jobs: 2, operators: 2, items: 3000, partitions: 8, faults: 20 * time.Second}
)

// largeEvery is the distance between the seeds of large worlds. Each of these takes as long as a thousand small ones.
const largeEvery = 1000

// When the faults have stopped, a healthy core, which may have a single slow worker, must finish a task or a job within this time. It has
// as long to clean up after the last job.
const (
	finishWithin = 5 * time.Minute
	clearWithin  = 2 * time.Minute
)

// Run simulates one schedule.
func Run(config Config) Result {
	w := newWorld(config)
	w.run(w.luck.until, func() bool { return w.open == 0 })
	if w.heal(); w.teams {
		w.addUniversalWorker()
	}
	w.finish()
	w.settle()
	for _, m := range w.masters {
		m.replica.catchUp(w.raft.log)
		m.replica.compare(w.raft.truth)
	}
	return Result{Err: w.failure, Tail: w.trace.tail(), Hash: w.trace.hash, Steps: w.steps, Time: w.now, Stats: w.stats}
}

// finish waits for the end of all jobs.
func (w *world) finish() {
	for w.progress = w.now; !w.run(w.progress+finishWithin, func() bool { return w.open == 0 }) && w.failure == nil; {
		if w.now >= w.progress+finishWithin {
			w.violated(allEnd, "%d jobs have not ended, and nothing was done for %v while all was well: %s", w.open, finishWithin, w.waits())
		}
	}
}

// settle waits until nothing is left of the jobs. The next leader has to clean up, too.
func (w *world) settle() {
	w.after(clearWithin/2, w.raft.elect)
	looked := w.now
	clean := w.run(w.now+clearWithin, func() bool {
		if w.now-looked < time.Second {
			return false
		}
		looked = w.now
		return w.checks.left() == ""
	})
	if !clean {
		w.violated(nothingInVain, "%v after the last job: %s", clearWithin, w.checks.left())
	}
}

// emptyWorld returns a world without machines, jobs and faults.
func emptyWorld(config Config) *world {
	w := &world{
		rand: rand.New(rand.NewPCG(config.Seed, 0)), trace: newTrace(config.Print), storage: newStorage(), scale: small,
		written: map[string]*written{}, reads: map[readsID]*reads{}, byID: map[string]*job{},
		byName: map[string]*worker{},
	}
	if config.Seed%largeEvery == 0 {
		w.scale = large
	}
	w.network = newNetwork(w)
	w.checks = &checks{world: w, winners: map[stageAttempt]state.AttemptID{}, lastWinners: map[stageAttempt]*written{}}
	w.attemptChecker = &attemptChecker{world: w, known: map[stageAttempt][]*attempt{}}
	w.plannedFailures = &plannedFailures{world: w, meant: map[string]bool{}, failures: map[stageAttempt]int{}}
	w.service = newService(w)
	return w
}

func newWorld(config Config) *world {
	w := emptyWorld(config)
	w.drawLuck()
	if config.Seed%churnEvery == 0 {
		w.drawChurn()
	}
	w.drawLimits()
	w.addMasters(pick(w, []int{1, 3, 3, 3, 5}))
	for range w.scale.least + w.rand.IntN(w.scale.workers-w.scale.least+1) {
		w.addWorker()
	}
	c := newClient(w)
	for i := range 1 + w.rand.IntN(w.scale.jobs) {
		j := newJob(w, fmt.Sprintf("j%d", i+1))
		w.jobs, w.byID[j.id] = append(w.jobs, j), j
		w.after(w.skewed(time.Second, 30*time.Second), func() { c.submit(j) })
	}
	if hasTeams(config.Seed) {
		w.drawTeams()
	}
	w.open, w.stats.Workers = len(w.jobs), len(w.workers)
	w.after(w.luck.every, w.strike)
	return w
}

func (w *world) addMasters(n int) {
	for i := range n {
		w.masters = append(w.masters, newMaster(w, fmt.Sprintf("m%d", i+1)))
	}
	w.raft = newRaft(w)
}

func (w *world) addWorker() *worker {
	o := newWorker(w, fmt.Sprintf("w%d", len(w.workers)+1))
	w.workers, w.byName[o.id] = append(w.workers, o), o
	return o
}

// waits says what the jobs are waiting for, as the leader sees it.
func (w *world) waits() (what string) {
	for _, m := range w.masters {
		for _, j := range w.jobs {
			if m.leaderTerm != nil && !j.ended {
				what += fmt.Sprintf("%s on %s: %s; ", j.id, m.name, m.leaderTerm.leader.Waits(j.id))
			}
		}
	}
	return what
}

// logTo adds a master's log to the printed trace.
type logTo struct {
	world *world
	name  string
}

// Enabled implements slog.Handler.
func (l logTo) Enabled(context.Context, slog.Level) bool { return l.world.trace.reader != nil }

// Handle implements slog.Handler.
func (l logTo) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	r.Attrs(func(a slog.Attr) bool {
		text += " " + a.String()
		return true
	})
	_, err := fmt.Fprintln(l.world.trace.reader, entry{l.world.now, l.name, "logs", text})
	return err
}

// WithAttrs implements slog.Handler.
func (l logTo) WithAttrs([]slog.Attr) slog.Handler { return l }

// WithGroup implements slog.Handler.
func (l logTo) WithGroup(string) slog.Handler { return l }
