package local

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"golang.org/x/sync/errgroup"

	"fletch/engine"
	"fletch/engine/budget"
	"fletch/engine/coro"
	"fletch/fault"
	"fletch/internal/auth/mask"
	"fletch/internal/control/advice"
	"fletch/internal/coord/ratelimit"
	"fletch/internal/sys/machine"
	"fletch/master/schedule"
	"fletch/master/state"
	"fletch/report"
	"fletch/shuffle"
	"fletch/storage"
	"fletch/worker/attempt"
)

// blockBytes limits the blocks in memory. The others go to files, which the kernel caches in memory that it can take back. Memory is faster,
// most of all for small blocks. But blocks stay until their last reader is done, and the garbage collector's headroom grows with them. So
// unless the user has granted the memory, there is only enough for what the cores shuffle in about a second.
func (c *Config) blockBytes() int64 {
	const defaultCoreBlockBytes = 64 << 20
	wanted := c.MemoryBytes / 8
	if c.defaultMemory {
		wanted = min(wanted, int64(c.Parallelism)*defaultCoreBlockBytes)
	}
	return min(c.MemoryBytes/5, max(wanted, 32<<20))
}

// Run runs a job. It returns once the job's outputs are published, or an error that says why they are not. No output is
// published before every task has succeeded. If publishing fails, the outputs that are already visible stay, and the error
// names them. When ctx ends, the job is cancelled, and the error wraps the cause. The report has the warnings of the job's
// inputs, outputs and tasks, even after an error, which the caller should show.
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
	err = eachTry(ctx, job, config, func(p *prepared) (err error) {
		p.storeWatch = watch
		if out, err = p.run(ctx, onProgress); p.try.Finishes && err == nil {
			p.warn(out.Warnings)
			out = report.Job{} // the command's own job follows
		}
		return err
	})
	if config.JSON { // scripts for version 1.9 look for them there
		out.Notes = slices.Concat([]string(*config.warned), out.Notes)
	}
	warnings := slices.Clone(*config.warned)
	warnings.Add(out.Warnings...)
	out.Warnings = warnings
	return out, err
}

// run opens what the job needs, runs the job, and closes everything.
func (p *prepared) run(ctx context.Context, onProgress func(report.Job)) (out report.Job, err error) {
	defer func() {
		if err != nil && out.State == report.Succeeded {
			err = fmt.Errorf("the job's outputs are published, but: %w", err)
		}
		if err != nil {
			out.Error = mask.Own().Text(err.Error())
		}
	}()
	started := time.Now()
	written, err := p.openJournal()
	if err != nil {
		return report.Job{}, err
	}
	defer func() { err = errors.Join(err, written.close()) }()
	unlock, err := p.lockCheckpoints()
	if err != nil {
		return report.Job{}, err
	}
	defer unlock()
	temp, release, err := p.tempDir()
	if err != nil {
		return report.Job{}, err
	}
	defer func() { p.logLeftovers(temp, release()) }()
	store, err := shuffle.NewStore(shuffle.Config{Dir: temp, MemoryBytes: p.config.blockBytes()})
	if err != nil {
		return report.Job{}, err
	}
	outputs := p.ownFiles(ctx, p.steps, temp)
	defer closeOutputs(outputs)
	defer func() {
		if left := p.cleanup(ctx, out.State == report.Succeeded); out.State != report.Succeeded {
			err = errors.Join(err, left)
		} else if left != nil {
			p.config.Log.Warn("the outputs are published, but their temporary files or tables could not be removed", "error", mask.Own().Text(left.Error()))
		}
	}()
	// Removing blocks takes a while, and so comes first: once the checkpoints are gone, a killed job looks like one that has never run.
	defer func() { p.logLeftovers(temp, store.Close()) }()
	defer p.renewLeases(ctx)()
	defer fetchFooters(ctx, p.stages, p.splits)()
	unshown, err := p.begin(ctx)
	if err != nil {
		return report.Job{}, err
	}
	defer func() { out.Warnings = append(unshown, out.Warnings...) }()

	// One attempt per core computes. Sources read ahead anyway, and the tables of more attempts would compete for
	// memory and caches. If each would have too little memory, there are fewer. There are slots for twice as many
	// attempts, so that the next one is ready when memory is released. Attempts that wait for a store come on top.
	pool := attempt.PoolBytes(p.config.MemoryBytes)
	seats := budget.Seats(pool, p.config.Parallelism, p.config.Parallelism)
	slots, aside := 2*seats, budget.MostAside(pool, seats)
	io := max(16, 4*runtime.GOMAXPROCS(0)) + aside // each of these blocks an I/O goroutine

	// The loop waits for the attempts to unwind before it stops the scheduler.
	scheduler, err := coro.New(coro.Config{Runners: p.config.Parallelism, IO: io, Grace: 100 * time.Millisecond})
	if err != nil {
		return report.Job{}, fault.WithClass(fault.Permanent, err)
	}
	taskScheduler := schedule.New()
	taskScheduler.Put(schedule.Worker{ID: worker, Slots: slots, NoExtra: true, Universal: true, Kind: schedule.Kind{MemoryBytes: p.config.MemoryBytes}}) // the loop adds slots while attempts wait
	l := &loop{
		prepared: p, machine: state.New(), taskScheduler: taskScheduler, scheduler: scheduler, onProgress: onProgress, started: started,
		meter: machine.NewMeter(),
		attempts: &attempt.Job{
			Program: p.job.Program(), Graph: p.graph, Stages: p.stages, Outputs: outputs, SinkID: p.steps.SinkID, Shuffle: store, Memory: memory.NewGoAllocator(),
			Pool: budget.NewPool(pool, seats, seats), TempDir: temp, MaxLineBytes: p.config.MaxLineBytes,
			MaxFailed: p.config.MaxFailedRecords, Check: p.config.Check, FewParts: p.config.Partitions == 0, Limits: ratelimit.Local(),
		},
		running: map[state.AttemptID]*attempt.Running{},
		reads:   map[state.AttemptID]attempt.Spec{},
		causes:  map[state.AttemptID]error{},
		ended:   make(chan ended, slots+maxStoring+aside+p.callTasks()),
		slots:   slots,
		stores:  make(chan struct{}, 1),
		history: advice.History{MemoryBytes: p.config.MemoryBytes / 50}, // a loop may have any number of attempts
		logged:  map[string]bool{},

		producers: map[int]producers{},
	}
	l.attempts.Ledger.SetTotal(p.config.MemoryBytes, l.limitMemory)
	l.record(written)
	if out, err = l.run(ctx); err != nil && ctx.Err() == nil {
		err = p.steps.ExplainTakeover(ctx, err)
	}
	return out, err
}

// limitMemory divides the memory that the job's resources leave. It may be called from any goroutine.
func (l *loop) limitMemory(engineBytes, processBytes int64) {
	left := l.config
	left.MemoryBytes = engineBytes
	l.attempts.SetPoolLimit(attempt.PoolBytes(engineBytes))
	l.attempts.Shuffle.SetMemory(left.blockBytes(), 0) // no blocks come from other processes
	if left.ownsHeap {
		machine.LimitProcess(processBytes + l.attempts.Shuffle.ExcessBytes()) // or the collector would run all the time
	}
}

// callTasks returns the number of tasks that wait for services, and so fill no slot.
func (p *prepared) callTasks() (n int) {
	for i := range p.stages {
		if p.stages[i].MakesCalls(p.graph) {
			n += p.stages[i].Partitions
		}
	}
	return n
}

// tempDir makes a directory for intermediate data, which release removes.
func (p *prepared) tempDir() (dir string, release func() error, err error) {
	if dir, release, err = storage.TempDir(p.config.TempDir); err != nil {
		err = fmt.Errorf("%w: choose another directory for intermediate data (--tmp)", err)
	}
	return dir, release, err
}

// logLeftovers logs intermediate data that could not be removed. That does not change the job's result.
func (p *prepared) logLeftovers(dir string, err error) {
	if err != nil {
		p.config.Log.Warn("could not remove all intermediate data", "dir", dir, "error", err)
	}
}

// run runs the scheduler and the loop until the job has ended.
func (l *loop) run(ctx context.Context) (report.Job, error) {
	// The loop cancels the attempts one by one, so the scheduler outlives ctx.
	serving, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	var g errgroup.Group
	g.Go(func() error { return l.scheduler.Run(serving) })
	err := l.loop(ctx)
	l.freeing.Wait()
	stop(errors.New("the job has ended"))
	stuck := g.Wait()
	if s, ok := errors.AsType[*coro.StuckError](stuck); ok && err != nil {
		stuck = nil
		l.config.Log.Warn("functions did not return and are left behind", "attempts", slices.Compact(s.Names))
	}
	out := l.view()
	out.Advice, out.WallTime = l.history.Advise(nil)
	if bill := storage.Bill(); len(bill) > 0 && out.Counters != nil { // for publishing
		out.Counters = maps.Clone(out.Counters)
		for name, n := range bill {
			out.Counters[name] += n
		}
	}
	return out, errors.Join(err, stuck)
}
