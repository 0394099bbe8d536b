package attempt

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// spreadPort takes the whole next state of a loop, which belongs to partition 0. If that state is small, it fills the
// partitions with it one after the other: see plan.Stage.SpreadsState.
type spreadPort struct {
	blocks     exec.Port
	partitions int
	held       []arrow.Record
	bytes      int64 // so far; it holds nothing once they exceed plan.MaxSpreadBytes
}

// minSpreadBytes is the least size of a partition.
const minSpreadBytes = 32 << 10

// spreads reports whether the current run writes an output through a spreadPort.
func (r *run) spreads(node int) bool {
	isOnlyRun := r.current == plan.Run{Lo: 0, Hi: r.stage.Partitions}
	return r.stage.SpreadsState() && isOnlyRun && node == r.job.Program[r.stage.Loop].Loop.Next
}

func (p *spreadPort) Write(rec arrow.Record, _ []uint32) error {
	rec.Retain()
	p.held = append(p.held, rec)
	p.bytes += batch.SizeOf(rec)
	if p.bytes <= plan.MaxSpreadBytes {
		return nil
	}
	return p.write(1)
}

// finish follows the last batch.
func (p *spreadPort) finish() error {
	return p.write(min(p.bytes/minSpreadBytes+1, int64(p.partitions)))
}

// write divides the rows that the port holds evenly among the first partitions.
func (p *spreadPort) write(partitions int64) error {
	defer p.release()
	var rows, row int64
	for _, rec := range p.held {
		rows += rec.NumRows()
	}
	for _, rec := range p.held {
		parts := make([]uint32, rec.NumRows())
		for i := range parts {
			parts[i] = uint32(row * partitions / rows)
			row++
		}
		if err := p.blocks.Write(rec, parts); err != nil {
			return err
		}
	}
	return nil
}

func (p *spreadPort) release() {
	exec.ReleaseAll(p.held)
	p.held = nil
}
