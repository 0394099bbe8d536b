package runsim

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
	"fletch/local"
	"fletch/report"
	"fletch/test/runsim/internal/backend"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/sched"
	"fletch/test/runsim/internal/script"
)

// leaseTerm is shorter than sched.FaultTime, and a job takes long enough to renew it.
const leaseTerm = 2 * time.Second

// process runs one try. It implements sched.Program.
type process struct {
	world   *world
	number  int
	name    string
	command *command
	job     *job
	config  local.Config
	try     *oracle.Try // nil for a tool

	unreachable *output // may be nil

	self  *sched.Process
	mount *memfs.Process
	fs    vfs.FS

	mu       sync.Mutex // serialises what the goroutines of the job report
	computed bool       // a row has reached its code
	report   report.Job
	err      error
}

// try starts a process, and waits until it has ended, or is frozen or stalled. It returns its error, if it has one.
func (w *world) try(c *command, with pipeline, options script.Event) error {
	j := w.jobFor(c, with, options)
	if j == nil {
		c.done = true
		return nil
	}
	if j.replaces && c.id == "" && slices.ContainsFunc(j.outputs, (*output).isStateless) {
		w.drain() // nothing orders two such commits
	}
	w.tries++
	p := w.newProcess(c, j)
	mayMeanOtherRun := w.noteLine(c, j)
	p.config.Resume = w.resumes(c) && !mayMeanOtherRun
	name := c.id + strings.Repeat("'", j.renamed) // a name belongs to a job
	if i := slices.IndexFunc(w.runs, func(r *run) bool { return r.name == name }); i >= 0 && c.redoes != nil {
		c.redoes = w.runs[i]
	}
	if p.config.Resume && j.onlyNew { // it finishes the earlier run, and goes on to a new one
		w.model.Start(w.describe(c, j))
	}
	if c.id != "" && !c.repairs() {
		c.run = name
	} else if c.run == "" || c.id == "" && (!p.config.Resume || j.onlyNew) {
		c.run = fmt.Sprint(cmp.Or(c.id, c.job), ".", p.number)
	}
	isRetry := c.args != nil && (c.id != "" || p.config.Resume)
	w.unusualIf(isRetry && !slices.Equal(c.args, j.args()), "argument") // that is another command
	isOtherNight := func(other *command) bool { return other.night != c.night && other.isUnfinished() }
	mayMeanOther := p.config.Resume && !j.onlyNew && slices.ContainsFunc(w.commands, isOtherNight)
	w.unusualIf(mayMeanOther && w.happened("reject"), "resume") // with mistaken arguments
	w.unusualIf(c.redoes != nil && !c.redoes.first.done, "redo")
	c.last, c.args = with, j.args()
	c.done = false
	w.unusualIf(j.options.Has("reject") && w.isRepairing(), "redo")
	w.noteConflicts(c)
	p.name, p.try = c.run+p.flags(), w.model.Start(w.describe(c, j))
	w.resumable = nil
	c.latest = p.number
	c.alive++
	p.start(p)
	return p.err
}

// noteLine reports whether a command has changed since its last try, and now has the arguments of another one.
func (w *world) noteLine(c *command, j *job) bool {
	args, before := fmt.Sprint(j.args()), c.line
	w.firstWith[args], c.line = cmp.Or(w.firstWith[args], c), args
	for _, o := range j.outputs {
		c.line += " " + o.URL()
	}
	return c.line != before && w.firstWith[args] != c
}

// noteConflicts permits stops if a command is ordinary, but does not go with what else has happened.
func (w *world) noteConflicts(c *command) {
	if w.setup.Has("fresh") && !w.setup.Has("state-dir") { // each night has its own record, so none finishes another
		isOtherNight := func(other *command) bool { return other.night != c.night && other.isUnfinished() }
		mayDiverge := len(w.pipeline.outputs) > 2 || w.isRepairing()
		w.unusualIf(mayDiverge && slices.ContainsFunc(w.commands, isOtherNight), "fresh")
	}
	switch {
	case c.redoes != nil:
		isRunning := func(other *command) bool { return other.alive > 0 && !other.repairs() }
		isReplaced := w.setup.Has("replace") && (!w.hasOnly(c.redoes) || slices.ContainsFunc(w.commands, isRunning))
		w.unusualIf(!suitsRedos(w.setup) || isReplaced || w.happened(obstaclesToRedos...), "redo")
		w.unusualIf(w.isUnfinished(secondJob), secondJob) // its commit may outdate what the redo has staged
	case c.job == mainJob && appendsBlindly(w.setup):
		w.unusualIf(w.happened("reject") || slices.ContainsFunc(w.facts, isFault), "retry")
	case c.job == mainJob && w.setup.Has("replace"):
		w.unusualIf(w.isRepairing(), "redo") // nothing is left to redo afterwards
		mayRecompute := w.happened("truncate", "insert") && slices.ContainsFunc(w.facts, isFault)
		w.unusualIf(mayRecompute && w.supplier.lookups > 1 && !w.pipeline.declared, "lookup")
	case c.job == secondJob:
		w.unusualIf(w.isRepairing(), secondJob) // its commit may outdate what that has staged
	case c.job == downstreamJob:
		w.unusualIf(w.setup.Has("replace") || w.happened(obstaclesToReaders...), downstreamJob)
	case c.job == compactJob:
		lags := len(w.pipeline.mart.rows()) < len(w.outputs[0].rows()) || w.isUnfinished(downstreamJob)
		w.unusualIf(w.happened(downstreamJob) && lags || w.isRepairing(), compactJob)
	}
}

// The ordinary events after which a redo, or a job that reads an output, may stop.
var (
	obstaclesToRedos   = []string{"expire", compactJob, "optimize", "truncate", "insert", downstreamJob}
	obstaclesToReaders = []string{"redo", "truncate", "old"}
)

func (w *world) newProcess(c *command, j *job) *process {
	w.processes++
	p := &process{world: w, number: w.processes, command: c, job: j}
	p.config = local.Config{
		Parallelism: 1,
		MemoryBytes: 256 << 20,
		TempDir:     fmt.Sprint("/var/tmp/jobs/", p.number),
		Lease:       leaseTerm,
		RunID:       c.id,
		Recompute:   j.options.Has("recompute") && !c.repairs(),
		Adopt:       j.options.Has("adopt"),
		Reread:      j.options.Has("reread"),
		Redo:        c.redoes != nil,
		Rebuild:     c.redoes == nil && c.mode == rebuild,
	}
	if j.isLimited() {
		p.config.MaxNewFiles = 1
	}
	if c.job == mainJob && has("state-dir", "resume")(w.setup) {
		p.config.Checkpoints = w.disk.URL(fmt.Sprint(".state", w.startsOver))
	}
	id := backend.Identity{Namespace: "host", Started: p.number, Build: fmt.Sprint(j.code, j.options.Has("bug"))}
	if j.options.Has("pod") || !w.scheduler.Idle() {
		id.Namespace = fmt.Sprint("pod", p.number)
	}
	p.mount = w.disk.Mount(p.call, p.config.TempDir)
	p.fs = backend.WithProc(p.mount, id)
	return p
}

// flags returns those that the log shows.
func (p *process) flags() (text string) {
	c := p.config
	for _, flag := range []struct {
		name  string
		isSet bool
	}{{"resume", c.Resume}, {"redo", c.Redo}, {"rebuild", c.Rebuild}, {"adopt", c.Adopt}, {"reread", c.Reread}} {
		if flag.isSet {
			text += " --" + flag.name
		}
	}
	return text
}

// start runs the process, or a tool that embeds it, until it has ended, or is frozen or stalled.
func (p *process) start(program sched.Program) {
	w := p.world
	fault, _ := faultOf(p.job.options) //nolint:errcheck // the script is valid
	// The seed does not depend on other events, so that removing them changes little.
	seed := uint64(crc32.ChecksumIEEE([]byte(p.job.options.String())))
	if !w.scheduler.Wait(w.scheduler.Start(program, fault, seed)) {
		w.report(&oracle.Violation{Kind: "hung", Detail: "a command does not end"})
	}
	if p.self.Hit() {
		w.faultsHit++
	}
}

func (p *process) call(c sched.Call, perform func() error) error {
	if p.unreachable != nil && p.unreachable.contains(c.Target) {
		perform = unreachable
	}
	return p.self.Do(c, perform)
}

func unreachable() error { return sched.ErrInjected }

// callerFor returns call for a database, whose calls don't name it.
func (p *process) callerFor(o *output) backend.Caller {
	if o == p.unreachable {
		return func(c sched.Call, _ func() error) error { return p.call(c, unreachable) }
	}
	return p.call
}

// stamp returns the try and the run that a job with some time adds to its rows. The first run with a time keeps it.
func (p *process) stamp(submitted time.Time) (try int, name string) {
	if p.try == nil {
		return 0, ""
	}
	w, c, id := p.world, p.command, submitted.UTC().Format("20060102T150405.000000Z")
	if w.runAt[id] == nil {
		w.runAt[id] = &run{name: p.try.Run, id: cmp.Or(c.id, id), first: c}
		if c.redoes == nil { // a redo must not compute with a time of its own
			w.runs = append(w.runs, w.runAt[id])
		}
	}
	return p.try.Number, w.runAt[id].name
}

// noteRow is called by the job's code for each row.
func (p *process) noteRow() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.self.Alive() {
		p.computed = true
		p.world.model.Compute(p.try)
	}
}

func (p *process) Enter() (leave func()) {
	p.world.bucket.Connect(p.call)
	return vfs.Use(p.fs)
}

func (p *process) Main(ctx context.Context, self *sched.Process) {
	p.main(ctx, self, func(ctx context.Context, job *engine.Job) (err error) {
		p.report, err = local.Run(ctx, job, p.config)
		return err
	})
}

func (p *process) main(ctx context.Context, self *sched.Process, use func(context.Context, *engine.Job) error) {
	p.self = self
	job, err := engine.Declare(func([]string) (*engine.Job, error) { return p.job.declare(p), nil }, p.job.args())
	if err == nil {
		err = use(ctx, job)
	}
	p.err = err
}

func (p *process) Ended(killed bool) {
	w, c := p.world, p.command
	c.alive--
	outcome := p.exit(killed)
	c.failed = outcome != "succeeds"
	switch {
	case outcome == "succeeds":
		c.done = c.done || c.latest == p.number
		w.report(w.model.Succeed(p.try))
	case outcome == "stops":
		w.lastStop = p.err.Error()
		w.report(w.model.Stop(p.try))
	case p.computed:
		mayResume := func(other *command) bool { return other.alive > 0 && w.setup.Has("resume") } // and take its time
		p.try.Doomed = p.job.options.Has("bug") && !slices.ContainsFunc(w.commands, mayResume)
		if p.number == w.processes {
			w.resumable = c
		}
	}
	if c.job == compactJob && !killed {
		w.noteConflicts(c)
	}
}

// exit cleans up after a process, and returns which of the expectations it has met.
func (p *process) exit(killed bool) (outcome string) {
	p.mount.Exit()
	switch {
	case killed:
		outcome = "fails"
		p.logf("is killed")
	case p.err == nil:
		outcome = "succeeds"
		p.logf("succeeds %q", append(p.report.Warnings, p.report.Notes...))
	case fault.IsStop(p.err):
		outcome = "stops"
		p.logf("stops: %v", p.err)
	default:
		outcome = "fails"
		p.logf("fails: %v", p.err)
	}
	p.world.observe()
	if e := p.job.options; has(expectations...)(e) && !e.Has(outcome) {
		p.world.report(&oracle.Violation{Kind: "unexpected", Detail: e.String()})
	}
	return outcome
}

func (p *process) logf(format string, args ...any) {
	text, _, _ := strings.Cut(fmt.Sprintf(format, args...), "\n\n") // a stack trace may follow
	p.world.logf("  p%d (%s) %s", p.number, p.name, strings.TrimSuffix(text, " []"))
}
