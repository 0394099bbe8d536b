package exec

import (
	"io"
	"sync"
	"unique"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
)

// IdleRounds is for how many rounds of a loop a process keeps what is not used. Its task may have moved to another
// worker, or its partitions to other tasks.
const IdleRounds = 2

// KeptBatches holds the batches of constant inputs that a process keeps for the next rounds of a loop, so that these
// are fetched, verified and unpacked only once. They stay in columns, because a function may change its records.
// It is a value of Task.Kept, and is safe for concurrent use.
type KeptBatches struct {
	mu struct {
		sync.Mutex
		round   int // of the latest Replay
		inputs  map[KeptID]*keptInput
		evicted bool // something else has needed the memory, so nothing more is kept
	}
}

// KeptID identifies the partitions Lo to Hi-1 of a node's input, as some attempts have written them.
type KeptID struct {
	Node, Lo, Hi int
	Writers      unique.Handle[string]
}

// keptInput has all batches of an input, which belong to the garbage collector. They never change.
type keptInput struct {
	batches []arrow.Record
	memory  *budget.Common
	round   int // in which it was last used
}

// Replay reads an input once. It returns the kept batches if there are any, and otherwise keeps those that it reads.
type Replay struct {
	kept   *KeptBatches
	id     KeptID
	round  int
	pool   *budget.Pool
	left   []arrow.Record // of the kept batches
	isKept bool
	filled *keptInput // nil unless it is keeping what it reads
	begun  bool
}

// NewReplay returns the Replay of the partitions lo to hi-1 of an exchange that is constant in the task's loop.
func NewReplay(t *Task, exchange, lo, hi int) *Replay {
	id := KeptID{Node: exchange, Lo: lo, Hi: hi, Writers: unique.Make(t.Writers(exchange))}
	kept := StateOf[KeptBatches](t.Kept)
	kept.enterRound(t.Rounds)
	return &Replay{kept: kept, id: id, round: t.Rounds, pool: t.Share.Pool()}
}

// Next returns the next batch, like Source.Next. Read returns the input's batches, whose memory is never used again.
func (r *Replay) Next(read func() (arrow.Record, error)) (arrow.Record, error) {
	if !r.begun { // not earlier, because a join that has kept its table never reads, and then needs no batches
		r.begun = true
		r.kept.begin(r)
	}
	if r.isKept {
		return r.nextKept()
	}
	rec, err := read()
	switch {
	case r.filled == nil:
	case err == io.EOF: //nolint:errorlint // see Vectors
		r.kept.keep(r.id, r.filled)
		r.filled = nil
	case err == nil && r.filled.memory.Take(batch.SizeOf(rec)):
		rec.Retain()
		r.filled.batches = append(r.filled.batches, rec)
	default:
		r.Close()
	}
	return rec, err
}

func (r *Replay) nextKept() (arrow.Record, error) {
	if len(r.left) == 0 {
		return nil, io.EOF
	}
	rec := r.left[0]
	r.left = r.left[1:]
	rec.Retain()
	return rec, nil
}

// Close drops the batches of an input that was not read to its end.
func (r *Replay) Close() {
	if r.filled != nil {
		r.filled.memory.Close()
	}
	r.filled, r.left = nil, nil
}

// begin gives a Replay the kept batches, or lets it keep those that it reads.
func (k *KeptBatches) begin(r *Replay) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if x := k.mu.inputs[r.id]; x != nil {
		x.round = r.round
		r.left, r.isKept = x.batches, true
	} else if !k.mu.evicted {
		r.filled = &keptInput{memory: r.pool.NewCache(), round: r.round}
	}
}

// enterRound drops the inputs that have been idle for too long.
func (k *KeptBatches) enterRound(round int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if round == k.mu.round {
		return
	}
	k.mu.round = round
	for id, x := range k.mu.inputs {
		if x.round < round-1-IdleRounds {
			x.memory.Close()
			delete(k.mu.inputs, id)
		}
	}
}

func (k *KeptBatches) keep(id KeptID, x *keptInput) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.mu.evicted || k.mu.inputs[id] != nil {
		x.memory.Close()
		return
	}
	if k.mu.inputs == nil {
		k.mu.inputs = map[KeptID]*keptInput{}
	}
	k.mu.inputs[id] = x
}

// Close gives back all memory, and keeps no further batches. Tables call it if they need the memory, as they save more.
func (k *KeptBatches) Close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, x := range k.mu.inputs {
		x.memory.Close()
	}
	k.mu.inputs, k.mu.evicted = nil, true
}
