package local

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/coord/jobid"
	"fletch/internal/base/coord/lease"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/steps"
	"fletch/internal/driver/control/planlog"
	"fletch/internal/driver/rerun"
	"fletch/master/state"
	"fletch/report"
)

// prepared is a job that is planned as far as its graph and inputs allow. No output is open yet.
type prepared struct {
	config     Config
	job        *engine.Job
	id         string
	graph      *plan.Graph
	splits     map[int][]plan.Split // by source
	plan       *plan.Plan
	stages     []plan.Stage // those of the plan
	steps      *steps.Job
	tries      outcome.Tries // of the commit
	storeWatch *storeWatch
	onProgress func(report.Job) // may be nil
	started    time.Time
	journal    *journalFile // nil if the user wants none
	probe      *steps.Probe
	try        rerun.Try
	timesDir   string   // as in plan.RunSpec
	temporary  bool     // its checkpoint directory ends with it
	idle       bool     // it only looks after earlier runs, and has no tasks
	closers    []func() // release standard input, the plans of connectors, the job's resources, and that directory
}

func (p *prepared) close() {
	for _, f := range slices.Backward(p.closers) {
		f()
	}
}

// eachTry prepares the jobs that a run needs, and calls use for each of them: see package rerun.
func eachTry(ctx context.Context, job *engine.Job, config Config, use func(*prepared) error) (err error) {
	var timesDir string
	if config.RunID != "" {
		if job, timesDir, err = findTimesDir(job, config); err != nil {
			return err
		}
	}
	var own int64 // the job's time, once it has been changed
	return rerun.Command(ctx, func(t rerun.Try) (err error) {
		if at := cmp.Or(t.Submitted, own); at != 0 {
			if job, err = job.At(time.Unix(0, at)); err != nil {
				return err
			}
			config.status.outputs(job)
		}
		p := &prepared{config: config, job: job, id: jobid.New(job.Name()), try: t, timesDir: timesDir}
		defer p.close()
		if err = p.listAndPlan(ctx); errors.As(err, new(*plan.ResumeError)) && own == 0 {
			own = p.graph.Submitted
		}
		if err != nil {
			config.recordDir = p.recordDir()
			return err
		}
		config.tookOver = config.tookOver || p.steps.TakesOver(ctx)
		p.config.tookOver = config.tookOver
		return use(p)
	}, func(busy *plan.BusyError) { config.wait("until it has ended: " + busy.Error()) })
}

// recordDir returns the directory of the job's records, which later tries keep because the default may depend on the job's time.
// It is empty if the run's time is stored, because that leads them to the directory of the first try.
func (p *prepared) recordDir() string {
	if p.graph == nil || p.graph.Run == nil || p.timesDir != "" {
		return ""
	}
	return p.graph.Run.Dir
}

func (p *prepared) listAndPlan(ctx context.Context) (err error) {
	if err := p.describe(); err != nil {
		return err
	}
	if err := p.graph.CheckQuarantine(p.config.MaxFailedRecords); err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	p.openSteps()
	if err := p.openStdin(ctx); err != nil {
		return err
	}
	p.probe = p.steps.StartProbe(ctx)
	p.closers = append(p.closers, p.probe.Stop)
	var listing plan.Listing
	var warnings []string
	err = p.retry(ctx, "plan a source", 0, func() (err error) {
		listing, warnings, err = p.steps.List(ctx, p.config.Partitions)
		return err
	})
	if err != nil {
		return err
	}
	p.config.warn(warnings...)
	p.graph, p.splits = listing.Graph(p.graph), listing.Splits
	p.steps = p.steps.Listed(p.graph)
	if p.plan, err = planlog.New().ForSlots(p.config.Parallelism).Plan(p.graph, p.splits, p.settings()); err != nil {
		return err
	}
	p.stages = plan.Executed(p.plan.Stages)
	return nil
}

// openSteps lets the job's connectors use its resources until it is closed.
func (p *prepared) openSteps() {
	p.steps = &steps.Job{
		ID:       p.id,
		Graph:    p.graph,
		Program:  p.job.Program(),
		Process:  lease.ThisProcess(),
		Waiting:  p.config.wait,
		ReadOnly: p.config.Explain,
	}
	closeResources := p.job.Program().Begin()
	p.closers = append(p.closers, func() {
		if err := p.steps.Close(30 * time.Second); err != nil {
			p.config.Log.Warn("could not release the plan of a source", "error", mask.Own().Text(err.Error()))
		}
		if err := closeResources(30 * time.Second); err != nil {
			p.config.Log.Warn("not all resources were closed", "error", err)
		}
	})
}

func (p *prepared) settings() state.Settings {
	return state.Settings{
		Partitions:       p.config.Partitions,
		MaxUser:          1,
		MaxFailedRecords: p.config.MaxFailedRecords,
		MaxFailedShare:   p.config.MaxFailedShare,
	}
}

// describe makes the job's graph, with the settings that belong there.
func (p *prepared) describe() (err error) {
	if p.graph, err = p.job.Graph(); err != nil {
		return err
	}
	c := &p.config
	if err := p.configure(); err != nil {
		return err
	}
	resumable := p.graph.Checkpoints != nil || p.graph.KeepsRecord()
	if c.Resume && !resumable {
		c.Log.Warn("--resume has no effect, because the job has no Checkpoint")
	}
	if !resumable && !p.idle && !p.graph.OnlyNew() {
		return planlog.New().Check(p.graph)
	}
	// What is stored needs the job's time, and the versions of generated records.
	stored, err := p.job.Submission()
	if err != nil {
		return err
	}
	for i := range stored.Nodes {
		p.graph.Nodes[i].Given = stored.Nodes[i].Given
	}
	p.graph.Submitted, p.graph.Run.Code = stored.Submitted, codeVersion()
	if p.idle { // its --id may be the time of an unnamed run, whose outputs need not be able to store a name
		unnamed := *p.graph
		unnamed.Run = new(*unnamed.Run)
		unnamed.Run.ID = ""
		return planlog.New().Check(&unnamed)
	}
	return planlog.New().Check(p.graph)
}

// configure puts the settings into the graph.
func (p *prepared) configure() (err error) {
	c, g := &p.config, p.graph
	if err := pathname.AbsoluteOutputs(g); err != nil {
		return err
	}
	if c.Overwrite || c.Redo && !p.try.Finishes {
		g.ReplaceOutputs()
	}
	g.Adopt, g.SplitBytes = c.Adopt, c.SplitBytes
	g.Run = &plan.RunSpec{
		ID:        c.RunID,
		Lease:     c.Lease,
		Resume:    c.Resume,
		Finishes:  p.try.Finishes,
		MaxFiles:  int64(c.MaxNewFiles),
		MaxBytes:  c.MaxNewBytes,
		Recompute: c.Recompute,
		Reread:    c.Reread,
		Dir:       cmp.Or(c.recordDir, g.DefaultCheckpoints()),
		TimesDir:  p.timesDir,
		Backdated: p.try.Submitted != 0,
		Redo:      c.Redo,
		Rebuild:   c.Rebuild,
	}
	if c.Checkpoints != "" {
		if g.Run.Dir, err = pathname.AbsoluteDirectory(c.Checkpoints); err != nil {
			return err
		}
	}
	if p.idle && g.Run.Dir == "" { // it needs no temporary checkpoints
		return nil
	}
	if g.HasCheckpoints() || c.Checkpoints != "" {
		g.Checkpoints = &plan.Checkpoints{Resume: c.Resume || g.HasCheckpoints() && (c.RunID != "" || p.try.Finishes), Keep: c.KeepCheckpoints}
		g.Checkpoints.Dir, err = p.checkpointDir()
	}
	return err
}

// checkpointDir returns the job's checkpoint directory. A job without an output of files runs without a lasting one, as in a test.
func (p *prepared) checkpointDir() (string, error) {
	if dir := p.graph.Run.Dir; dir != "" {
		return dir, nil
	}
	const why = "the job has no output directory beside which it could keep its checkpoints: name a directory for them (--checkpoints)"
	if p.config.Resume || p.config.KeepCheckpoints {
		return "", fault.WithClass(fault.Permanent, errors.New(why))
	}
	if !slices.ContainsFunc(p.graph.Nodes, func(n plan.Node) bool { return n.WritesFiles() && strings.HasPrefix(n.Sink.Path, "mem:") }) {
		p.config.Log.Warn("this run can't be resumed: " + why)
	}
	temp, release, err := p.tempDir()
	if err != nil {
		return "", err
	}
	p.temporary, p.closers = true, append(p.closers, func() { p.logLeftovers(temp, release()) })
	return temp + "/checkpoints", nil
}
