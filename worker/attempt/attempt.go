package attempt

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/shuffle"
)

// Job holds what all attempts of one job share. Its exported fields must not change while attempts run.
type Job struct {
	Program exec.Program           // reordered for the stages, as Graph is
	Graph   *plan.Graph            // as it is listed
	Stages  []plan.Stage           // with their partitions
	Outputs map[int]publish.Output // by sink of files
	SinkID  func(sink int) string  // of a connector
	Shuffle *shuffle.Store
	// Pool is the memory of this process. An attempt waits for a seat in it before it does anything.
	Pool   *budget.Pool
	Memory memory.Allocator // for the attempts' shares of Pool
	// Ledger has the memory that resources reserve. Its owner lowers the limit of Pool accordingly.
	Ledger budget.Ledger
	// TempDir is where attempts write what does not fit into memory.
	TempDir string
	// MaxLineBytes is the length of the longest text line that is accepted.
	MaxLineBytes int
	// MaxFailed is how many records the job may quarantine because functions fail on them. One more fails the job.
	MaxFailed int
	// Check finds functions that change values which others read; see exec.Task.
	Check bool
	// FewParts keeps a small result of a sort in one partition; see exec.Task.
	FewParts bool
	// Limits makes calls wait for their rate limits.
	Limits *ratelimit.Client
	// OneProcess is set if no worker can be lost. Attempts then hash only what checkpoints need. If a damaged file makes
	// a committed task run again, its readers start over.
	OneProcess bool

	sharedChecks jobChecks
	shared       sharedStates
	sides        exec.SideTables
	checkpoints  checkpoints
	columnChecks columnChecks
	earlyEnds    sync.Map // its keys are earlyEnds
}

func (j *Job) makesCalls(s *plan.Stage) bool { return j.Program[s.Root].Calls != nil }

// Spec describes one attempt.
type Spec struct {
	Name        string // unique, and safe as a file name
	Task        plan.Task
	Producers   map[int][]shuffle.Producer // by exchange, the attempts whose blocks the task reads, in the order of their blocks
	Quarantined []plan.RecordID            // records quarantined earlier, which the attempt skips
	Log         *slog.Logger
	Progress    *exec.Progress
	Ordered     time.Time // when the attempt was requested
	// Storing is called when the attempt has released its memory, and only waits until its parts are stored. It may be nil.
	Storing func()
	// SteppedAside is called when the attempt has given up its seat in the pool, to wait for a store. If it is nil, the attempt keeps its seat.
	SteppedAside func()

	job string // its ID, which Start sets
}

// Run runs an attempt on coroutine c, and calls done once with its outcome, even if user code ends the goroutine. After an
// error nothing of the attempt is left. The context is the one that user code gets. It ends when the attempt is cancelled.
func (j *Job) Run(ctx context.Context, c *coro.Coroutine, spec Spec, done func(plan.Result, error)) {
	a := &attempt{job: j, ctx: ctx, coroutine: c, spec: spec, shared: j.join(spec.Task.Stage), since: spec.Ordered}
	if j.Stages[spec.Task.Stage].Loop == 0 { // a loop would go on without the record, to another result
		a.maxFailed = j.MaxFailed
	}
	a.kept = j.joinLoop(&j.Stages[spec.Task.Stage])
	j.sides.Enter(j.Stages, &j.Stages[spec.Task.Stage])
	leaveResources := j.Program.Enter(j.Stages, spec.Task.Stage, &j.Ledger)
	defer func() {
		leaveResources()
		j.leave(spec.Task.Stage)
		j.leaveLoop(a.kept)
		a.found.close()
		done(a.result, a.err)
	}()
	a.found.forgetFailures(j.TempDir)
	if a.run(); a.findsDamage() {
		a.run()
	}
}

// attempt runs a task until it has succeeded or failed permanently. One run is enough unless a function fails. Then a
// search finds the records that functions fail on. If the job quarantines these, the next run skips them. Nothing
// that one run wrote is left when the next one starts.
type attempt struct {
	job       *Job
	ctx       context.Context //nolint:containedctx // the context of Job.Run; the attempt lives as long as that call
	coroutine *coro.Coroutine
	spec      Spec
	shared    *sharedState
	kept      *sharedState // nil outside loops
	maxFailed int

	runs   int       // so far
	since  time.Time // when its last run ended, or when it was asked for
	found  findings
	result plan.Result
	err    error // of the last run
	// pausedBefore is how long the coroutine had been paused at the time since.
	pausedBefore time.Duration
	// recomputes is set once the pieces of earlier runs have turned out not to fit what the task computes.
	recomputes bool
}

// run runs until a run has succeeded, or has failed for another reason than records that can be quarantined.
func (a *attempt) run() {
	for {
		r := a.newRun(nil)
		a.runOnce(r)
		evicted := a.err != nil && r.task.Share != nil && r.task.Share.Err() != nil
		switch {
		case evicted:
			a.spec.Log.Info("the task starts over, because another one needs its memory: more --memory avoids that")
		case r.cutLine && a.runs < maxRunsForCutLine:
			continue
		case a.err == nil:
			return
		case errors.Is(a.err, errOtherRecords):
			a.spec.Log.Info("the task computes its pieces again", "reason", errOtherRecords)
			a.recomputes = true
		case a.job.makesCalls(&a.job.Stages[a.spec.Task.Stage]) && fault.ClassOf(a.err) == fault.User:
			a.err = fault.WithClass(fault.Permanent, a.err) // a search or another attempt would repeat the calls
			return
		case !a.searchFailedRecords():
			return
		}
	}
}

// searchFailedRecords looks for the records that have caused a.err, and reports whether another run may skip them.
// If not, a.err is the attempt's outcome.
func (a *attempt) searchFailedRecords() (runAgain bool) {
	failure, wrongGuess := exec.OfRecord(a.err), errors.Is(a.err, exec.ErrWrongGuess)
	searchHelps := failure != nil && (a.maxFailed != 0 || failure.Record == "")
	if !searchHelps && !wrongGuess {
		return false
	}
	if a.mayHaveFailedGroups() {
		failed := a.err
		if a.searchFailedGroups(); a.err != nil || a.found.groups.Count > 0 {
			return a.err == nil
		}
		a.err = failed
	}
	refusals := a.found.Refusals || failure != nil && failure.Refused
	if a.found.mayRetract() { // a wrong guess can also make another record fail
		a.found.retract(a.job.TempDir)
	}
	a.found.Refusals = refusals
	failed, search, before := a.err, &a.found.Failures, a.found.Count
	a.runOnce(a.newRun(search))
	switch {
	case a.err != nil && (fault.ClassOf(a.err) != fault.User || exec.DamageOf(a.err) != nil):
		// The search did not finish.
	case search.Count == before && !wrongGuess: // no single record causes the failure, or it was temporary
		a.err = failed
	case a.maxFailed == 0:
		a.err = fault.WithClass(fault.User, search.First[0])
	case search.Count > a.maxFailed:
		a.err = exec.TooManyFailed(search.First, a.maxFailed)
	default:
		return true
	}
	return false
}

// mayHaveFailedGroups reports whether the stage begins with a reducer whose failing groups remain to be found.
func (a *attempt) mayHaveFailedGroups() bool {
	root := a.job.Program[a.job.Stages[a.spec.Task.Stage].Root]
	return root.QuarantinesGroups && a.maxFailed > 0 && !a.found.searchedGroups
}

// searchFailedGroups finds the groups on which the reducer fails twice. It precedes all searches for records. Afterwards
// a.err says why the attempt can't go on, or is nil.
func (a *attempt) searchFailedGroups() {
	f := &a.found
	f.searchedGroups = true
	f.Subject = exec.FailingGroups
	a.runOnce(a.newRun(&f.Failures))
	if a.err != nil || f.Count == 0 {
		f.forgetFailures(a.job.TempDir)
		return
	}
	f.retract(a.job.TempDir) // the next search watches them
	f.groupList.stored.dir = a.job.TempDir
	f.groups = exec.Failures{Keep: f.groupList.add, Subject: exec.SuspectGroups}
	a.runOnce(a.newRun(&f.groups))
	if a.err == nil && f.groups.Count > a.maxFailed {
		a.err = exec.TooManyFailed(f.groups.First, a.maxFailed)
	}
}

// runOnce does one run. It records the outcome even if user code ends the goroutine.
func (a *attempt) runOnce(r *run) {
	a.result, a.err = plan.Result{}, errUnwound
	ended := false
	defer func() {
		if !ended {
			a.err = cmp.Or(r.task.Failure(), errUnwound)
		}
		if a.err != nil || r.task.Search != nil {
			a.result, a.err = plan.Result{}, errors.Join(a.err, r.discard())
		}
		if r.task.Share != nil {
			r.task.Share.Close()
		}
	}()
	a.spec.Progress.Rows.Store(0)
	a.spec.Progress.Bytes.Store(0)
	a.spec.Progress.FileBytes.Store(0)
	a.result, a.err = r.execute()
	a.since = time.Now()
	a.pausedBefore = a.coroutine.Paused()
	ended = true
}

// errUnwound is the outcome of an attempt that ended without an error of user code.
var errUnwound = errors.New("the attempt was unwound by a fault of the engine")
