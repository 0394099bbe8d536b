package runsim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"fletch/engine"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
	"fletch/local"
	"fletch/report"
	"fletch/test/runsim/internal/backend"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/sched"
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
	hadRun  bool        // an output had rows of its run when it started

	unreachable *output // may be nil

	self  *sched.Process
	mount *memfs.Process
	fs    vfs.FS

	mu       sync.Mutex // serialises what the goroutines of the job report
	computed bool       // a row has passed its code
	report   report.Job
	err      error
}

// try starts a process, and waits until it has ended, or is frozen or stalled. It returns its error, if it has one.
func (w *world) try(in invocation) error {
	j := w.jobFor(in)
	if j == nil {
		in.done = true
		return nil
	}
	w.observe()
	w.tries++
	alone := w.scheduler.Idle()
	p := w.newProcess(in, j)
	p.try = w.model.Start(p.describe())
	p.hadRun = slices.ContainsFunc(j.outputs, func(o *output) bool { return w.model.HasRun(o.URL(), in.name) })
	if p.try.Limited {
		p.config.MaxNewFiles = 1
	}
	in.begin(in.pipeline)
	p.start(p)
	in.doubtful = in.doubtful || p.self.Hit()
	if alone {
		p.checkStop()
	}
	return p.err
}

func (w *world) newProcess(in invocation, j *job) *process {
	w.processes++
	p := &process{world: w, number: w.processes, name: in.run(), command: in.command, job: j}
	p.configure(in)
	return p
}

func (p *process) describe() oracle.Command {
	c := p.job.describe(p.name)
	c.Name, c.Repair = p.config.RunID, p.command.repair
	return c
}

// start runs the process, or a tool that embeds it, until it has ended, or is frozen or stalled.
func (p *process) start(program sched.Program) {
	w := p.world
	fault, _ := faultOf(p.job.options) //nolint:errcheck // the script is valid
	// The seed does not depend on other events, so that removing them changes little.
	seed := uint64(crc32.ChecksumIEEE([]byte(p.job.options.String())))
	if !w.scheduler.Wait(w.scheduler.Start(program, fault, seed)) {
		w.report(&oracle.Violation{Kind: oracle.Hung})
	}
	if p.self.Hit() {
		w.faultsHit++
	}
	w.observe()
}

// checkStop requires that a command which asks for a flag has written no rows, except those of an earlier run.
func (p *process) checkStop() {
	asks := p.err != nil && strings.Contains(p.err.Error(), "once with --")
	finishes := strings.Contains(strings.Join(p.report.Warnings, "\n"), "whose data is from")
	if asks && !finishes && p.computed && p.try.Wrote() {
		p.world.report(&oracle.Violation{Kind: oracle.Late, Detail: p.err.Error()})
	}
}

func (p *process) configure(in invocation) {
	w := p.world
	p.config = local.Config{
		Parallelism: 1,
		MemoryBytes: 256 << 20,
		TempDir:     fmt.Sprint(w.temp, "/", p.number),
		Lease:       leaseTerm,
		Resume:      in.job == mainJob && w.setup.Has("resume") && len(in.versions) > 0,
		Recompute:   in.options.Has("recompute"),
		Adopt:       in.options.Has("adopt"),
		Reread:      in.options.Has("reread"),
		Redo:        in.repair == oracle.Redo,
		Rebuild:     in.repair == oracle.Rebuild,
		Checkpoints: in.checkpoints,
		Log:         slog.New(warnings{slog.DiscardHandler, p}),
	}
	if w.isNamed(in.job) || in.repair != "" || in.retries != nil {
		p.config.RunID = in.name
	}
	if in.job == mainJob && has("state-dir", "resume")(w.setup) {
		p.config.Checkpoints = w.disk.URL(".state")
	}
	id := backend.Identity{Namespace: "host", Started: p.number, Build: fmt.Sprint(in.build, in.options.Has("bug"))}
	if in.options.Has("pod") || !w.scheduler.Idle() {
		id.Namespace = fmt.Sprint("pod", p.number)
	}
	p.mount = w.disk.Mount(p.call, p.config.TempDir)
	p.fs = backend.WithProc(p.mount, id)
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

// stamper returns the function with which a job that has some time stamps its rows.
func (p *process) stamper(submitted time.Time) func(oracle.Row) oracle.Row {
	var batch *oracle.Batch
	if p.try != nil {
		batch = p.try.Declare(submitted)
		p.world.owners[batch.Run] = cmp.Or(p.world.owners[batch.Run], p.command)
	}
	return func(r oracle.Row) oracle.Row {
		p.mu.Lock()
		defer p.mu.Unlock()
		return batch.Add(r, p.job.codeKeeps(r))
	}
}

// noteRow is called by the job's code for each row.
func (p *process) noteRow() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.computed = p.computed || p.self.Alive()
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

func (p *process) exit() {
	p.mount.Exit()
	if err := os.RemoveAll(p.config.TempDir); err != nil {
		p.world.t.Error(err)
	}
}

func (p *process) Ended(killed bool) {
	w := p.world
	p.exit()
	if p.computed {
		w.supplier.maybeRead = w.supplier.newest()
	}
	p.try.End(p.computed)
	defer p.checkExpectation(killed)
	if killed {
		p.logf("killed")
		return
	}
	p.command.warnings = strings.Join(p.report.Warnings, "\n")
	for _, text := range p.report.Warnings {
		p.warn(text)
	}
	for _, text := range p.report.Notes {
		p.logf("note: %s", text)
		p.try.Print(text)
	}
	if p.err == nil && p.resumedOlderRun() {
		p.err = errors.New("the user sees from the warning that this was an older run")
	}
	if p.err != nil {
		p.logf("failed: %v", p.err)
		p.try.Print(p.err.Error())
		p.checkMessage(p.err.Error())
		if p.command.repair != "" {
			p.checkRefusal()
		}
		return
	}
	p.logf("succeeded")
	p.command.done = true
	w.observe()
	w.report(p.try.Succeed())
}

var ageOfResumedRun = regexp.MustCompile(`an earlier run, whose data is from (\S+)`)

// resumedOlderRun reports whether --resume has warned that it continues the run of an earlier command. It may do so
// only if faults have kept both that run's success and this one's beginning from being recorded.
func (p *process) resumedOlderRun() bool {
	if !p.config.Resume || p.try.Incremental || !p.command.doubtful {
		return false
	}
	match := ageOfResumedRun.FindStringSubmatch(strings.Join(p.report.Warnings, "\n"))
	return match != nil && match[1] < p.command.began.Format(time.RFC3339) &&
		slices.ContainsFunc(p.world.commands, func(c *command) bool { return c.done && c.doubtful })
}

func (p *process) checkExpectation(killed bool) {
	succeeded := p.err == nil && !killed
	if e := p.job.options; e.Has("succeeds") && !succeeded || e.Has("stops") && succeeded {
		p.world.report(&oracle.Violation{Kind: oracle.Unexpected, Detail: e.String()})
	}
}

func (p *process) warn(text string) {
	p.logf("warning: %s", text)
	p.checkMessage(text)
	if p.try != nil {
		p.world.report(p.try.Warn(text))
	}
}

func (p *process) logf(format string, args ...any) {
	text, _, _ := strings.Cut(fmt.Sprintf(format, args...), "\n\n") // a stack trace may follow
	p.world.logf("  p%d (%s) %s", p.number, p.name, text)
}

// warnings is a log that passes on the warnings of a living process.
type warnings struct {
	slog.Handler
	process *process
}

func (h warnings) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && h.process.self.Alive()
}

func (h warnings) Handle(_ context.Context, r slog.Record) error {
	h.process.mu.Lock()
	defer h.process.mu.Unlock()
	h.process.warn(r.Message)
	return nil
}

func (h warnings) WithAttrs([]slog.Attr) slog.Handler { return h }
