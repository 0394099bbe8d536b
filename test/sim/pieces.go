package sim

import (
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// piece is a stored part of a checkpoint, or of the state of a loop.
type piece struct {
	by           *written
	loop         int // zero for a checkpoint
	firstAttempt int
	records      []record
}

// mostDamaged is how many pieces of a job may be damaged.
const mostDamaged = 2

func (d *graphGenerator) checkpoint() {
	name := fmt.Sprint("c", len(d.graph.Nodes))
	d.add(plan.Node{Kind: plan.Exchange, Inputs: d.inputs(), Exchange: &plan.Shuffle{Partitioning: plan.ByInput}, Checkpoint: &plan.Checkpoint{Name: name}}, true)
}

// earlier returns what a list step finds in an empty checkpoint directory.
func (j *job) earlier() *plan.Earlier {
	if j.graph.Checkpoints == nil {
		return nil
	}
	e := &plan.Earlier{}
	for i := range j.graph.Nodes {
		if j.graph.Nodes[i].Checkpoint != nil {
			e.Stored = append(e.Stored, plan.Stored{Node: i})
		}
	}
	return e
}

// store writes the records of a split or partition as a piece.
func (r *run) store(node, ordinal int, records []record) {
	name := fmt.Sprint(r.out.name, "-", node, "-", ordinal)
	r.job.pieces[name] = &piece{by: r.out, loop: r.stage.Loop, firstAttempt: r.orders.Turn, records: records}
	r.out.stored[node] = append(r.out.stored[node], records)
	r.out.pieces = append(r.out.pieces, plan.Part{Sink: node, Partition: ordinal, Name: name, Rows: int64(len(records)), Bytes: int64(len(records)) * r.job.bytes})
	for name, p := range r.job.pieces {
		if p.loop != 0 && p.loop == r.stage.Loop && p.firstAttempt < r.orders.PiecesFrom {
			delete(r.job.pieces, name)
		}
	}
}

// readPieces gives the attempt the pieces that it is told to read, as if they were blocks. It fails the attempt if one is missing.
func (t *attempt) readPieces() (ok bool) {
	w, stage := t.agent.world, &t.job.stages[t.id.Stage]
	for _, want := range t.orders.Pieces {
		if t.orders.Stored && t.job.damaged < mostDamaged && w.luck.failures > 0 && w.chance(1, 10) && t.job.pieces[want.Name] != nil {
			t.job.damaged++
			delete(t.job.pieces, want.Name)
		}
		p := t.job.pieces[want.Name]
		if p == nil {
			t.finish(&api.AttemptEnded{Error: api.ErrorOf(fault.WithClass(fault.FetchFailed, plan.ErrDamaged))})
			return false
		}
		as := *p.by
		as.blocks = map[int]*blocks{stage.Root: {partitions: make([][]record, stage.Partitions)}}
		as.blocks[stage.Root].partitions[want.Partition] = slices.Clone(p.records)
		t.reads[stage.Root] = append(t.reads[stage.Root], &as)
	}
	return true
}
