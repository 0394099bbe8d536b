package local

import (
	"context"
	"errors"
	"slices"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/steps"
	"fletch/report"
	"fletch/shuffle"
	"fletch/worker/attempt"
)

// Run runs a job. It returns once the job's outputs are published, or an error that says why they are not. No output is
// published before every task has succeeded. If publishing fails, the outputs that are already visible stay, and the error
// names them. When ctx ends, the job is cancelled, and the error wraps the cause. The report has warnings, which the
// caller should show even after an error. Those of tasks are included only if the job has succeeded.
//
// The input - is os.Stdin, which only one job of a process can read. The output - is os.Stdout. It is printed after the
// other outputs are published. If its reader has closed the pipe, the error wraps syscall.EPIPE.
func Run(ctx context.Context, job *engine.Job, config Config) (report.Job, error) {
	return run(ctx, job, config, nil)
}

// run is Run, and calls onProgress several times a second if it is not nil.
func run(ctx context.Context, job *engine.Job, config Config, onProgress func(report.Job)) (report.Job, error) {
	config, err := config.withDefaults()
	if err != nil {
		return report.Job{}, fault.WithClass(fault.Permanent, err)
	}
	writeProfile, err := startProfile(config)
	if err != nil {
		return report.Job{}, err
	}
	defer writeProfile()
	ctx, stop := untilPipeCloses(ctx, job, config)
	defer stop()
	watch, stopWatching := watchStores(ctx, config.Log)
	defer stopWatching()

	var out report.Job
	var readsStdin bool
	try := func(p *prepared) (err error) {
		if err := p.prepare(ctx); err != nil {
			return err
		}
		p.storeWatch, p.onProgress = watch, onProgress
		readsStdin = slices.ContainsFunc(p.graph.Nodes, func(n plan.Node) bool { return n.ReadsStdin() })
		out, err = withError(p.run(ctx))
		if p.try.Finishes && err == nil { // the caller wants the report of its own job, which comes next
			config.warn(out.Warnings...)
			out = report.Job{}
		}
		return err
	}
	err = eachTry(ctx, job, config, try)
	if errors.Is(err, steps.ErrLost) && !readsStdin { // which the first try has used up
		out = report.Job{}
		err = eachTry(ctx, job, config, try)
	}
	if fault.IsStop(err) && out.State != report.Succeeded { // a job usually stops before it has a report
		out.Error = mask.Own().Text(err.Error())
		out.Stopped = true
	}
	return withWarnings(out, config), err
}

// run takes a planned job to its end, and removes what it has staged.
func (p *prepared) run(ctx context.Context) (out report.Job, err error) {
	p.started = time.Now()
	if err := p.openJournal(); err != nil {
		return report.Job{}, err
	}
	defer func() { err = errors.Join(err, p.journal.close()) }()
	p.config.tookOver = p.config.tookOver || p.steps.TakesOver(ctx)
	unlock, err := p.lockCheckpoints()
	if err != nil {
		return report.Job{}, err
	}
	defer unlock()
	tempDir, removeTemp, err := p.tempDir()
	if err != nil {
		return report.Job{}, err
	}
	defer func() { p.logLeftovers(tempDir, removeTemp()) }()

	blocks, err := shuffle.NewStore(shuffle.Config{Dir: tempDir, MemoryBytes: p.config.blockBytes()})
	if err != nil {
		return report.Job{}, err
	}
	outputs := p.ownFiles(ctx, p.steps, tempDir)
	defer closeOutputs(outputs)
	defer func() {
		// Removing blocks is slow, so it comes first: a job that is killed after its checkpoints are removed looks
		// like one that has never run.
		p.logLeftovers(tempDir, blocks.Close())
		err = errors.Join(err, p.removeStaged(ctx, out.State))
	}()
	return p.execute(ctx, p.newAttempts(tempDir, blocks, outputs))
}

// execute reserves the outputs, and holds them while the loop runs the tasks and publishes their results.
func (p *prepared) execute(ctx context.Context, attempts *attempt.Job) (report.Job, error) {
	stopRenewing := p.renewLeases(ctx)
	defer stopRenewing()
	stopFetching := fetchFooters(ctx, p.stages, p.splits)
	defer stopFetching()

	if err := p.begin(ctx); err != nil {
		return report.Job{}, err
	}
	l, err := newLoop(p, attempts)
	if err != nil {
		return report.Job{}, err
	}
	out, err := l.run(ctx)
	if err != nil && ctx.Err() == nil {
		err = p.steps.ExplainTakeover(ctx, err)
	}
	return out, err
}

// removeStaged cleans up after a job. Leftovers don't fail a job whose outputs are published.
func (p *prepared) removeStaged(ctx context.Context, end report.State) error {
	succeeded := end == report.Succeeded
	err := p.cleanup(ctx, succeeded)
	if err != nil && succeeded {
		p.config.Log.Warn("the outputs are published, but their temporary files or tables could not be removed",
			"error", mask.Own().Text(err.Error()))
		return nil
	}
	return err
}
