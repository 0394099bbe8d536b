package attempt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/machine"
	"fletch/shuffle"
	"fletch/worker/internal/spill"
)

// run is one run of an attempt, which has one at a time. It reads all of the task's input.
type run struct {
	*attempt
	stage   *plan.Stage
	orders  *plan.Orders // not nil
	task    *exec.Task
	current plan.Run                // the partitions that it reads now
	last    bool                    // no others follow
	ports   map[int]exec.Port       // for the exchanges that the stage writes
	readers map[int]*shuffle.Reader // by input of the root: that of the latest run of partitions
	spill   *spill.File             // nil until there is a share
	blocks  *shuffle.Writer         // nil if the stage writes no blocks
	parts   []sinkPart              // all that were created
	routers []router                // among the ports

	waited       time.Duration // for memory and a core, before it began
	pausedInWait time.Duration // the part of the coroutine's pauses that waited includes
	wrote        time.Duration // how long the ports have taken

	checksums plan.Checksums // of the splits or partitions that it has finished
	latest    plan.Checksums // of the current one: first those in the pieces that it reuses, and at its end all

	storing     context.Context //nolint:containedctx // ends the uploads of its parts when the run is cancelled or discarded
	stopStoring context.CancelFunc
	committing  []*coro.Future[plan.Part] // of the latest files and pieces
	reused      map[string]int64          // counts the pieces that it has taken

	notes    readnotes.Notes
	cutLine  bool // it has failed because it read only the beginning of a line
	inspects bool // it only looks for damaged files
	skip     skipList
	rejected failedList
}

// newRun returns a run of the attempt. If search is not nil, the run is a search and writes nothing.
func (a *attempt) newRun(search *exec.Failures) *run {
	j := a.job
	orders := cmp.Or(a.spec.Task.Orders, &plan.Orders{})
	a.runs++
	r := &run{attempt: a, stage: j.Stages[a.spec.Task.Stage].Without(j.Graph, orders.Omit), orders: orders}
	r.storing, r.stopStoring = context.WithCancel(a.ctx)
	r.notes.WantsUnread = j.Graph.Copy() != nil
	r.task = r.newTask(search)
	r.task.Context = readnotes.WithNotes(r.task.Context, &r.notes)
	return r
}

// execute waits for memory, opens the outputs, passes the input through the stage, and commits what that has written.
func (r *run) execute() (plan.Result, error) {
	r.task.Profile = profiling.Load()
	if err := r.join(); err != nil {
		return plan.Result{}, err
	}
	defer r.closeQuarantine()
	if err := r.openQuarantine(); err != nil {
		return plan.Result{}, err
	}
	if err := r.expire(); err != nil {
		return plan.Result{}, err
	}
	if err := r.openBlocks(); err != nil {
		return plan.Result{}, err
	}
	if err := r.work(); err != nil || r.task.Search != nil {
		return plan.Result{}, err
	}
	if err := r.finishRouters(); err != nil {
		return plan.Result{}, err
	}
	failpoint.Pass(failpoint.ExecutorCommitting)
	return r.commit()
}

// join waits for a share of the memory.
func (r *run) join() error {
	share, err := r.share()
	r.waited = time.Since(r.since)
	r.pausedInWait = r.coroutine.Paused() - r.pausedBefore
	if err != nil {
		return err
	}
	share.Evictable = r.task.Search == nil // a search keeps what it finds, and might blame the input for an eviction
	share.Waits = &r.spec.Progress.Waits
	r.spill = spill.New(r.coroutine, share, filepath.Join(r.job.TempDir, spill.FileName(r.spec.Name)))
	r.task.Share, r.task.Spill = share, r.spill
	r.task.Memory = exec.Counted(r.job.Memory, share)
	return nil
}

// manyCalls is the concurrency from which on the calls make up most of the heap.
const manyCalls = 1000

func (r *run) share() (*budget.Share, error) {
	if r.job.makesCalls(r.stage) {
		if r.job.Program[r.stage.Root].Calls.Concurrency >= manyCalls {
			machine.ExpectPointers()
		}
		return r.job.Pool.JoinWaiting(r.stage.Partitions), nil
	}
	r.spec.Progress.Waits.Store(true)
	defer r.spec.Progress.Waits.Store(false)
	return r.job.Pool.Join(r.coroutine)
}

// openBlocks creates the shuffle file, with a port for each exchange. The ports of a search drop what they get.
func (r *run) openBlocks() error {
	r.ports = map[int]exec.Port{}
	for i, node := range r.stage.Outputs {
		if r.task.Search != nil {
			r.ports[node] = discardPort{}
			continue
		}
		if r.job.Program[node].Kind != plan.Exchange || r.job.Program[node].Checkpoint != nil {
			continue
		}
		if r.blocks == nil {
			w, err := r.job.Shuffle.NewWriter(r.coroutine, r.task.Share, r.spec.Name)
			if err != nil {
				return err
			}
			r.blocks = w
		}
		port, err := r.blocks.Port(node, r.job.Program[node].Moved, r.stage.OutputPartitions[i])
		if err != nil {
			return fmt.Errorf("%v: %w", r.job.Program[node], err)
		}
		r.ports[node] = timedPort{port, r}
	}
	return r.openRouters()
}

// work runs the stage over the task's input.
func (r *run) work() error {
	switch {
	case r.stage.Seals:
		return r.seal()
	case r.spec.Task.Split != nil:
		return r.mapSplit()
	default:
		return r.reducePartitions()
	}
}

// mapSplit runs a stage that begins with a source.
func (r *run) mapSplit() error {
	root, split := r.job.Program[r.stage.Root], *r.spec.Task.Split
	if root.Connector != nil && split.Recorded() {
		return fmt.Errorf("%v: it is needed after all: %w", root, plan.ErrLost)
	}
	if root.ReadsTable() {
		if found := r.job.Graph.Nodes[root.ID].Source.Found; found != nil {
			split.Opaque = []string{found.Layout}
		}
	}
	if r.inspects {
		return r.job.Program.Guard(r.task, root.ID, func() error { return r.inspect(root, split) })
	}
	r.current, r.last = plan.Runs(&r.spec.Task)[0], true
	return r.runStage(r.spec.Task.Index, func() ([]exec.Source, error) {
		var src exec.Source
		err := r.job.Program.Guard(r.task, root.ID, func() (err error) {
			src, err = r.openSplit(root, split)
			return err
		})
		return []exec.Source{src}, err
	})
}

// reducePartitions runs a stage that begins with a shuffle, over each of the task's ranges of partitions.
func (r *run) reducePartitions() error {
	t := &r.spec.Task
	exchanges, ranges := plan.InputsOf(&r.job.Program[r.stage.Root].Node), plan.Runs(t)
	r.readers = map[int]*shuffle.Reader{}
	defer r.closeRootReaders()
	if len(ranges) > 1 && r.spansRuns() {
		return r.runStage(t.Lo, func() (srcs []exec.Source, _ error) {
			for _, exchange := range exchanges {
				srcs = append(srcs, r.newRunsSource(exchange, ranges))
			}
			return srcs, nil
		})
	}
	for _, span := range ranges {
		if r.task.SearchIsOver() {
			break
		}
		r.current, r.last = span, span.Hi == t.Hi
		r.task.Ordinal, r.task.Origin, r.task.OrdinalEnd = span.Lo, span.Lo, span.Hi
		open := func() ([]exec.Source, error) { return r.openPartitions(exchanges, span) }
		if err := r.runStage(span.Lo, open); err != nil {
			return err
		}
	}
	return nil
}

// openPartitions opens a range of partitions of each exchange, or of the checkpoint that replaces them.
func (r *run) openPartitions(exchanges []int, span plan.Run) (srcs []exec.Source, _ error) {
	if r.orders.Stored {
		pieces, err := r.newPieceReader(span)
		if err != nil {
			return nil, err
		}
		return []exec.Source{r.newBlockSource(pieces, span.Lo)}, nil
	}
	for i, exchange := range exchanges {
		producers := plan.Striped(&r.spec.Task, i, r.spec.Producers[exchange])
		srcs = append(srcs, r.readRoot(exchange, producers, span))
	}
	return srcs, nil
}

// spansRuns reports whether the stage runs once over all of the task's runs of partitions.
func (r *run) spansRuns() bool {
	return r.task.MaxFailed == 0 && r.task.Search == nil && !r.orders.Stored && r.job.Program.SpansRuns(r.stage)
}

// newReader opens the partitions lo to hi-1 that some producers have written to an exchange.
func (r *run) newReader(c *coro.Coroutine, exchange int, producers []shuffle.Producer, lo, hi int) *shuffle.Reader {
	op, written := r.job.Program[exchange], exchange
	if op.Loop != nil && r.orders.Round > 0 {
		written = op.Loop.Next
	}
	return r.job.Shuffle.NewReader(c, producers, written, op.Moved, lo, hi)
}

// sideInputFor returns how a coroutine opens some partitions of an exchange that every task of the stage reads in full.
func (r *run) sideInputFor(c *coro.Coroutine) func(exchange, lo, hi int) (exec.Source, error) {
	return func(exchange, lo, hi int) (exec.Source, error) {
		if !slices.Contains(r.stage.Sides, exchange) {
			return nil, fmt.Errorf("%v is not a side input of stage %d", r.job.Program[exchange], r.stage.ID)
		}
		return r.newBlockSource(r.newReader(c, exchange, r.spec.Producers[exchange], lo, hi), lo), nil
	}
}

// runStage runs the stage over the sources of one split or partition. The output parts get the number of that partition.
func (r *run) runStage(partition int, open func() ([]exec.Source, error)) (err error) {
	reused, err := r.reusePieces()
	if err != nil {
		return err
	}
	if len(reused) == len(r.stage.Outputs) {
		return r.endChecksums()
	}
	stage := r.stage.Without(r.job.Graph, reused)
	r.beginChecksums(stage)
	srcs, err := open()
	if err != nil {
		return err
	}
	closeSources := func() (err error) {
		for _, src := range slices.Backward(srcs) {
			err = errors.Join(err, r.job.Program.Guard(r.task, r.stage.Root, src.Close))
		}
		srcs = nil
		return err
	}
	defer func() { err = errors.Join(err, closeSources()) }()
	ports := maps.Clone(r.ports)
	var parts []sinkPart
	var spread spreadPort
	defer spread.release()
	for i, node := range stage.Outputs {
		blocks := ports[node]
		if blocks == nil || r.saves(node) {
			p, err := r.openPart(node, partition)
			if err != nil {
				return err
			}
			parts, ports[node] = append(parts, p), timedPort{p, r}
		}
		if blocks != nil && r.spreads(node) {
			spread.blocks, spread.partitions = blocks, stage.OutputPartitions[i]
			blocks = &spread
		}
		if blocks != nil && r.job.Program[node].Forwards() {
			forward := &forwardPort{blocks: blocks, partition: uint32(partition % stage.OutputPartitions[i])}
			if r.saves(node) {
				forward.piece = ports[node]
			}
			ports[node] = forward
		}
	}
	if err := r.job.Program.Run(r.task, stage, ports, srcs...); err != nil {
		return err
	}
	if err := cmp.Or(spread.finish(), r.task.Share.Err(), failpoint.Check(failpoint.ExecutorWorking)); err != nil {
		return err
	}
	if files := r.unverified(stage, srcs[0]); files != nil {
		if err := closeSources(); err != nil { // the verification needs the reader's memory
			return err
		}
		root := r.job.Program[stage.Root]
		if err := r.job.Program.Guard(r.task, root.ID, func() error { return r.verify(root, files) }); err != nil {
			return err
		}
	}
	mayWritePiece := r.job.Graph.Checkpoints != nil // it would outlive a failed task
	if r.last || mayWritePiece {
		if err := r.job.Program.VerifySideInputs(r.task); err != nil {
			return err
		}
	}
	if err := r.judgeNotes(); err != nil {
		return err
	}
	if err := r.endChecksums(); err != nil {
		return err
	}
	began := r.coroutine.Clock()
	for _, p := range parts {
		if err := p.close(); err != nil {
			return err
		}
	}
	r.wrote += r.coroutine.Clock() - began
	return nil
}

// saves reports whether an output is the next state of a loop, and also goes to pieces.
func (r *run) saves(node int) bool {
	return r.orders.Saves && r.task.Search == nil && r.stage.Loop != 0 && node == r.job.Program[r.stage.Loop].Loop.Next
}

// commit commits everything that the run wrote.
func (r *run) commit() (plan.Result, error) {
	began := r.coroutine.Clock()
	if err := r.spill.Close(); err != nil {
		return plan.Result{}, err
	}
	result := plan.Result{Counters: r.task.Counters(), Metrics: r.task.Metrics(), Frequent: r.task.Frequent()}
	result.Checksums = r.checksums
	result.OperatorTimes = r.task.OperatorTimes()
	for _, f := range r.task.AllFolded() {
		// Only a stage whose partitions are coalesced needs it, and it would lengthen the masters' log.
		if slices.ContainsFunc(r.job.Stages, func(s plan.Stage) bool { return s.Root == f.Exchange && s.Partitions > 1 && s.Grain != "" }) {
			result.Folded = append(result.Folded, *f)
		}
	}
	m := &result.Metrics
	m.Add(r.spill.Metrics())
	if r.blocks == nil {
		r.task.Share.Close() // the rest waits for the disk, so another attempt can compute meanwhile
		if r.spec.Storing != nil {
			r.spec.Storing()
		}
	}
	var err error
	if result.Parts, err = r.commitParts(); err != nil {
		return plan.Result{}, err
	}
	for _, p := range result.Parts {
		m.BytesOut += p.Bytes
	}
	if err := r.writeQuarantine(&result); err != nil {
		return plan.Result{}, err
	}
	if r.blocks != nil {
		if err := r.commitBlocks(&result); err != nil {
			return plan.Result{}, err
		}
	}
	m.GrantedBytes, m.PeakBytes = r.task.Share.Granted(), max(m.PeakBytes, r.task.Share.Peak())
	m.WaitNanos = r.waited.Nanoseconds()
	m.PausedNanos = (r.coroutine.Paused() - r.pausedInWait).Nanoseconds()
	m.WriteNanos = (r.wrote + r.coroutine.Clock() - began).Nanoseconds()
	if r.blocks != nil {
		m.WriteNanos = max(0, m.WriteNanos-r.blocks.Metrics().SpillWaitNanos) // the ports waited for the directory
	}
	result.Counters = addCounters(addCounters(result.Counters, r.reused), provider.Bill())
	if text := r.job.Ledger.Warning(); text != "" {
		r.task.Warnings.Add(r.stage.Root, text)
	}
	result.Tallies = r.task.Warnings.Tallies(r.stage.ID).Add(r.task.JoinRows.Counts())
	return result, nil
}

// addCounters returns the sums of two maps. It may change the first one.
func addCounters(a, b map[string]int64) map[string]int64 {
	if a == nil {
		return b
	}
	for name, n := range b {
		a[name] += n
	}
	return a
}

func (r *run) commitBlocks(result *plan.Result) error {
	shuffles, err := r.blocks.Commit()
	if err != nil {
		return err
	}
	result.Shuffles = shuffles
	written := r.blocks.Metrics()
	written.RowsOut = 0 // the task has counted them
	result.Metrics.Add(written)
	return nil
}

// discard removes everything that the run wrote. Parts may be committed by then, but not the blocks, which are
// committed last.
func (r *run) discard() error {
	r.stopStoring()
	for _, to := range r.routers {
		to.Stop()
	}
	var errs []error
	if r.spill != nil {
		errs = append(errs, r.spill.Close())
	}
	for _, p := range r.parts {
		errs = append(errs, p.discard())
	}
	if r.blocks != nil {
		errs = append(errs, r.blocks.Discard())
	}
	return errors.Join(errs...)
}

// discardPort is the port of a search. It drops what it gets.
type discardPort struct{}

func (discardPort) Write(arrow.Record, []uint32) error { return nil }

// timedPort adds up how long a port takes.
type timedPort struct {
	exec.Port
	run *run
}

func (p timedPort) Write(rec arrow.Record, parts []uint32) error {
	began := p.run.coroutine.Clock()
	err := p.Port.Write(rec, parts)
	p.run.wrote += p.run.coroutine.Clock() - began
	return err
}

func (p timedPort) Copies() bool { return exec.Copies(p.Port) }
