package attempt

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/plan"
)

// connectorPart is a part of a connector's sink. All partitions of a task share one transfer, and the last of them has its receipt.
type connectorPart struct {
	run      *run
	transfer exec.Transfer
	part     plan.Part
}

func (r *run) openConnector(sink, partition int) sinkPart {
	p := &connectorPart{run: r, part: plan.Part{Sink: sink, Partition: partition}}
	for _, earlier := range r.parts {
		if earlier, ok := earlier.(*connectorPart); ok && earlier.part.Sink == sink {
			p.transfer = earlier.transfer
		}
	}
	if p.transfer == nil {
		name := fmt.Sprintf("%s-%d-%d", r.spec.Name, sink, r.number)
		p.transfer = r.job.Program[sink].Steps.Open(r.task, r.job.SinkID(sink), name)
	}
	r.parts = append(r.parts, p)
	return p
}

func (p *connectorPart) Write(rec arrow.Record, _ []uint32) error {
	p.part.Rows += rec.NumRows()
	p.part.Bytes += batch.SizeOf(rec)
	return p.transfer.Write(rec, nil)
}

func (p *connectorPart) close() error {
	if !p.run.last {
		return nil
	}
	return p.run.job.Program.Guard(p.run.task, p.part.Sink, func() (err error) {
		// With a receipt to check, even the commit of a job without records can tell that it comes after the clean-up.
		p.part.Receipt, err = p.transfer.Finish(p.run.spec.Task.Index == 0)
		return err
	})
}

func (p *connectorPart) commit() *coro.Future[plan.Part] {
	done := new(coro.Future[plan.Part])
	done.Complete(p.part, nil)
	return done
}

// discard leaves what is staged to the sink's clean-up.
func (p *connectorPart) discard() error {
	p.transfer.Stop()
	return nil
}
