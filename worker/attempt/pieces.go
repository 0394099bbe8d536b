package attempt

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/planner"
	"fletch/internal/driver/commit/checkpoint"
	"fletch/shuffle"
)

// checkpoints is what the attempts of a job share about its checkpoint directory.
type checkpoints struct {
	mu      sync.Mutex
	layouts map[int]string // by checkpoint
	pieces  []string       // that were there when the job began, or last started over
	listed  int            // one more than plan.Orders.Resets at that time
}

// dir opens the job's checkpoint directory.
func (r *run) dir() (checkpoint.Dir, error) {
	if r.job.Graph.Checkpoints == nil {
		return checkpoint.Dir{}, fmt.Errorf("stage %d needs a checkpoint directory, and the job has none", r.stage.ID)
	}
	return coro.Await(r.coroutine, coro.Go(r.coroutine, func() (checkpoint.Dir, error) { return checkpoint.Open(r.task.Context, r.job.Graph) }))
}

// layout returns the layout of a checkpoint. All orders of a job name the same rules.
func (j *Job) layout(node int, rulesID string) string {
	c := &j.checkpoints
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.layouts == nil {
		c.layouts = map[int]string{}
		reuse := planner.NewReuse(j.Graph, j.Stages, rulesID, nil)
		for _, s := range j.Stages {
			if s.Seals {
				c.layouts[s.Root] = reuse.Layout(s.Root)
			}
		}
	}
	return c.layouts[node]
}

// earlierPieces returns the names of the pieces with a prefix that the job may take. It blocks.
func (j *Job) earlierPieces(ctx context.Context, dir checkpoint.Dir, resets int, prefix string) (_ []string, err error) {
	c := &j.checkpoints
	c.mu.Lock()
	pieces, listed := c.pieces, c.listed
	c.mu.Unlock()
	if listed != resets+1 {
		if pieces, err = dir.Pieces(ctx); err != nil {
			return nil, err
		}
		c.mu.Lock()
		c.pieces, c.listed = pieces, resets+1
		c.mu.Unlock()
	}
	from, _ := slices.BinarySearch(pieces, prefix)
	return pieces[from : from+sort.Search(len(pieces)-from, func(i int) bool { return !strings.HasPrefix(pieces[from+i], prefix) })], nil
}

// pieceName returns how the names of a checkpoint's pieces for the current split or partition begin.
func (r *run) pieceName(node int) string {
	layout := r.job.layout(node, r.orders.RulesID)
	if r.spec.Task.Coalesced != nil { // measured sizes decide where a run ends, and functions that read a clock can change these
		layout += fmt.Sprint("-", r.current.Hi)
	}
	return checkpoint.PieceName(r.job.Graph.StoredOf(node).ID, layout, r.task.KeptPartition(node))
}

// reusable reports whether the run's pieces may be combined with those of any other run.
func (r *run) reusable() bool {
	if r.task.Warnings.HasVotedToFail() { // a task that takes the piece would not vote
		return false
	}
	return r.orders.Reusable && len(r.spec.Quarantined)+len(r.orders.Skip)+r.found.Count+len(r.found.damage)+r.task.Rejected.Count == 0
}

// reusePieces takes the intact pieces that earlier runs have written for the current split or partition, and returns their checkpoints.
// A piece must be made of the same input, and agree with the other pieces about the forks.
func (r *run) reusePieces() (reused []int, _ error) {
	r.latest = nil
	if r.recomputes || !r.reusable() {
		return nil, nil
	}
	if r.job.Graph.Checkpoints == nil || !r.job.Graph.Checkpoints.Resume && r.orders.Resets == 0 {
		return nil, nil
	}
	for _, node := range r.stage.Outputs {
		op := r.job.Program[node]
		if op.Checkpoint == nil {
			continue
		}
		dir, err := r.dir()
		if err != nil {
			return nil, err
		}
		ctx, prefix := r.task.Context, r.pieceName(node)
		ancestors := r.job.Graph.Ancestors(node)
		want := r.orders.Checksums.Or(r.latest.Only(func(d plan.Dataset) bool { return d.Fork })).Ranked(ancestors)
		found, err := coro.Await(r.coroutine, coro.Go(r.coroutine, func() (*checkpoint.Reused, error) {
			names, err := r.job.earlierPieces(ctx, dir, r.orders.Resets, prefix)
			for _, name := range names {
				if part, ok, err := dir.Reusable(ctx, name, op.Moved, want, r.task.Alive); ok || err != nil {
					return &part, err
				}
			}
			return nil, err
		}))
		if err != nil {
			return nil, err
		}
		if found != nil {
			r.latest = r.latest.Or(ofPiece(found.Checksums.Unranked(ancestors), node))
			found.Sink, found.Partition = node, r.task.Ordinal
			r.parts, reused = append(r.parts, &piece{done: completed(found.Part, nil)}), append(reused, node)
			if len(reused) == len(r.stage.Outputs) { // the input is not read, but a share of failed records refers to all of it
				r.task.Records += cmp.Or(found.Records, found.Rows)
			}
			r.reused = addCounters(r.reused, map[string]int64{"reused pieces of checkpoint " + op.Checkpoint.Name: 1})
		}
	}
	return reused, nil
}

// piece is a part that goes to the checkpoint directory.
type piece struct {
	run    *run
	part   plan.Part
	writer *checkpoint.Writer // nil if the piece was there
	done   *coro.Future[plan.Part]
	before int64 // exec.Task.Records when it began
}

// pieceBuffer is about what a piece that is being written holds: one frame.
const pieceBuffer = 512 << 10

// openPiece begins a piece of a checkpoint, or of the next state of a loop.
func (r *run) openPiece(node int) (sinkPart, error) {
	dir, err := r.dir()
	if err != nil {
		return nil, err
	}
	var name string
	if r.job.Program[node].Checkpoint != nil {
		name = r.pieceName(node)
	} else {
		name = checkpoint.LoopName(r.stage.Loop, r.orders.Turn, r.task.Ordinal)
	}
	// The attempt's name is not unique: kept pieces may be those of a job with the same ID on another cluster.
	w, err := dir.Create(name+r.spec.Name+"."+rand.Text()[:8], r.job.Program[node].Moved)
	if err != nil {
		return nil, err
	}
	r.task.Share.Must(pieceBuffer)
	p := &piece{run: r, part: plan.Part{Sink: node, Partition: r.task.Ordinal}, writer: w, before: r.task.Records}
	r.parts = append(r.parts, p)
	return p, nil
}

func (p *piece) Write(rec arrow.Record, _ []uint32) error {
	return p.writer.Add(rec, shuffle.RowBytes(rec))
}

// close also begins the commit, so that a piece is not lost if a later partition of its task fails.
func (p *piece) close() error {
	r := p.run
	r.task.Share.Give(pieceBuffer)
	written, err := p.writer.Finish(r.reusable(), r.task.Records-p.before, r.pieceChecksums(p.part.Sink))
	if err != nil {
		return err
	}
	written.Sink, written.Partition = p.part.Sink, p.part.Partition
	p.done = coro.Go(r.coroutine, func() (plan.Part, error) { return written, p.writer.Commit() })
	return r.limitCommits(p.done)
}

func (p *piece) commit() *coro.Future[plan.Part] { return p.done }

// discard leaves a complete piece, which another attempt may have taken.
func (p *piece) discard() error {
	if p.writer == nil {
		return nil
	}
	if p.done != nil {
		if _, err := coro.Join(p.run.coroutine, p.done); err == nil {
			return nil
		}
	}
	return p.writer.Discard()
}

// forwardPort passes batches on to one partition of an exchange, and to a piece if that is not nil.
type forwardPort struct {
	blocks    exec.Port
	piece     exec.Port
	partition uint32
	parts     []uint32
}

func (p *forwardPort) Write(rec arrow.Record, _ []uint32) error {
	for len(p.parts) < int(rec.NumRows()) {
		p.parts = append(p.parts, p.partition)
	}
	if p.piece != nil {
		if err := p.piece.Write(rec, nil); err != nil {
			return err
		}
	}
	return p.blocks.Write(rec, p.parts[:rec.NumRows()])
}

// seal does the work of a stage that seals a checkpoint.
func (r *run) seal() error {
	dir, err := r.dir()
	if err != nil {
		return err
	}
	o, ctx := r.orders, r.task.Context
	if o.Restores {
		if err := r.compareSeal(); err != nil {
			return err
		}
		return r.restoreQuarantine(dir)
	}
	id, seal := r.job.Graph.StoredOf(r.stage.Root).ID, plan.Seal{Layout: r.job.layout(r.stage.Root, o.RulesID), Origin: o.Origin, Pieces: o.Pieces, Quarantine: o.Quarantine}
	seal.Checksums = r.sealChecksums()
	return r.task.Do(func() error { return dir.Seal(ctx, id, seal) })
}

// expire removes what the earlier rounds of the stage's loop have left: the blocks in this process, and the pieces of older saved states.
func (r *run) expire() error {
	o, loop := r.orders, r.stage.Loop
	if loop == 0 {
		return nil
	}
	if r.job.shared.expires(loop, o.BlocksFrom) {
		if err := r.task.Do(func() error { return r.job.Shuffle.Expire(o.Expires) }); err != nil {
			return err
		}
	}
	if !o.Saves || r.spec.Task.Index > 0 || !slices.Contains(r.stage.Outputs, r.job.Program[loop].Loop.Next) {
		return nil
	}
	dir, err := r.dir()
	if err != nil {
		return err
	}
	ctx := r.task.Context
	return r.task.Do(func() error { return dir.ExpireLoop(ctx, loop, o.PiecesFrom) })
}
