package attempt

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// forwardPort passes batches on to an exchange, and to a piece if that is not nil. It fills a range of partitions one
// after the other, so their order is that of the records.
type forwardPort struct {
	blocks exec.Port
	piece  exec.Port
	parts  []uint32

	partition, last uint32 // the one that it fills, and the last one of the range
	written, fullAt int64  // bytes so far, and at the end of the partition
}

// A partition of a forwardPort is full when it has minForwardedBytes, and one in forwardedShare of all earlier bytes.
// So a hundred partitions divide a state of any usual size finely enough for a few tasks.
const (
	minForwardedBytes = 32 << 10
	forwardedShare    = 16
)

// newForwardPort returns the port of an output with so many partitions, for the run that begins at a partition.
func (r *run) newForwardPort(node, partition, partitions int, blocks exec.Port) *forwardPort {
	first := uint32(partition % partitions)
	p := &forwardPort{blocks: blocks, partition: first, last: first, fullAt: minForwardedBytes}
	if r.spreads(node) && r.current.Hi <= partitions {
		p.last = uint32(r.current.Hi - 1)
	}
	return p
}

// spreads reports whether an output may fill all partitions of the current run, and not only the first one. A small
// state of a loop comes from a single run, which keeps it sorted. Several tasks can then share the next round anyway.
func (r *run) spreads(node int) bool {
	j, root := r.job, r.stage.Root
	isNextState := r.stage.Loop != 0 && node == j.Program[r.stage.Loop].Loop.Next
	// A saved state has a piece for each run, and the order of a join's records would decide where partitions end.
	if !isNextState || j.Graph.Checkpoints != nil || j.Program[root].Kind != plan.Exchange {
		return false
	}
	mixesInputs := func(s plan.Stage) bool { return s.Root != root && slices.Contains(s.Outputs, node) } // of a union
	return !slices.ContainsFunc(j.Stages, mixesInputs)
}

func (p *forwardPort) Write(rec arrow.Record, _ []uint32) error {
	if p.piece != nil {
		if err := p.piece.Write(rec, nil); err != nil {
			return err
		}
	}
	rows := int(rec.NumRows())
	rowBytes := batch.SizeOf(rec)/int64(max(rows, 1)) + 1
	p.parts = slices.Grow(p.parts[:0], rows)[:rows]
	for i := range p.parts {
		if p.written >= p.fullAt && p.partition < p.last {
			p.partition++
			p.fullAt = p.written + max(minForwardedBytes, p.written/forwardedShare)
		}
		p.parts[i] = p.partition
		p.written += rowBytes
	}
	return p.blocks.Write(rec, p.parts)
}
