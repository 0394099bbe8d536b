package local

import (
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
	try        plan.RunSpec // see rerun.Run
	temporary  bool         // its checkpoint directory ends with it
	closers    []func()     // release standard input, the plans of connectors, the job's resources, and that directory
}

// eachTry calls use for each job that a command needs: see package rerun. For a plain job, that is one call.
func eachTry(ctx context.Context, job *engine.Job, config Config, use func(*prepared) error) error {
	command := rerun.Command{RunID: config.RunID, Checkpoints: config.Checkpoints, Inspects: config.inspects}
	command.Waiting = func(reason string) { config.wait("until it has ended: " + reason) }
	return rerun.Run(ctx, command, job, func(job *engine.Job, try plan.RunSpec) error {
		if try.Backdated { // its outputs may differ from those that Main has reported
			config.status.outputs(job)
		}
		p := &prepared{config: config, job: job, id: jobid.New(job.Name()), try: try}
		defer p.close()
		err := use(p)
		config.tookOver = p.config.tookOver
		return err
	})
}

func (p *prepared) close() {
	for _, f := range slices.Backward(p.closers) {
		f()
	}
}

// prepare describes the job, lists its input, and plans it.
func (p *prepared) prepare(ctx context.Context) (err error) {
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
		UsesTime: p.job.UsesTime(),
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
		Profile:          p.config.Profile != "",
	}
}

// describe makes the job's graph, with the settings that belong there.
func (p *prepared) describe() (err error) {
	if p.graph, err = p.job.Graph(); err != nil {
		return err
	}
	if err := p.configure(); err != nil {
		return err
	}
	if err := p.configureCheckpoints(); err != nil {
		return err
	}
	resumable := p.graph.Checkpoints != nil || p.graph.KeepsRecord()
	if p.config.Resume && !resumable {
		p.config.Log.Warn("--resume has no effect, because the job has no Checkpoint")
	}
	if !resumable && !p.graph.OnlyNew() {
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
	return planlog.New().Check(p.graph)
}

// configure puts the settings into the graph.
func (p *prepared) configure() error {
	c, g := &p.config, p.graph
	if err := pathname.AbsoluteOutputs(g); err != nil {
		return err
	}
	g.Adopt, g.SplitBytes = c.Adopt, c.SplitBytes
	g.Run = &p.try
	run := plan.RunSpec{
		ID:        c.RunID,
		Dir:       c.Checkpoints,
		Lease:     c.Lease,
		Resume:    c.Resume,
		MaxFiles:  int64(c.MaxNewFiles),
		MaxBytes:  c.MaxNewBytes,
		Recompute: c.Recompute,
		Reread:    c.Reread,
		Redo:      c.Redo,
		Rebuild:   c.Rebuild,
	}
	return rerun.Configure(g, run, c.Overwrite)
}

func (p *prepared) configureCheckpoints() (err error) {
	if g := p.graph; g.HasCheckpoints() || p.config.Checkpoints != "" {
		g.Checkpoints = &plan.Checkpoints{Resume: rerun.ResumesCheckpoints(g), Keep: p.config.KeepCheckpoints}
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
