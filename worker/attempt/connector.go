package attempt

import (
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// connectorPart is a part of a connector's sink. All partitions of a task share one transfer, and the last of them has its receipt.
type connectorPart struct {
	run      *run
	transfer exec.Transfer
	part     plan.Part
}

// counting is a transfer whose batches don't show how much its receipt stands for.
type counting interface {
	Staged() (files int, rows, bytes int64)
}

func (r *run) openConnector(sink, partition int) sinkPart {
	p := &connectorPart{run: r, part: plan.Part{Sink: sink, Partition: partition}}
	for _, earlier := range r.parts {
		if earlier, ok := earlier.(*connectorPart); ok && earlier.part.Sink == sink {
			p.transfer = earlier.transfer
		}
	}
	if p.transfer == nil {
		name := fmt.Sprintf("%s-%d-%d", r.spec.Name, sink, r.runs)
		p.transfer = r.job.Program[sink].In(r.job.Graph).Steps.Open(r.task, r.job.SinkID(sink), name)
	}
	if _, counts := p.transfer.(counting); counts {
		p.part.Name = plan.ListMark
	}
	r.parts = append(r.parts, p)
	return p
}

func (p *connectorPart) Write(rec arrow.Record, _ []uint32) error {
	if _, counts := p.transfer.(counting); !counts {
		p.part.Rows += rec.NumRows()
		p.part.Bytes += batch.SizeOf(rec)
	}
	return p.transfer.Write(rec, nil)
}

func (p *connectorPart) close() error {
	if !p.run.last {
		return nil
	}
	return p.run.job.Program.Guard(p.run.task, p.part.Sink, func() (err error) {
		// With a receipt to check, even the commit of a job without records can tell that it comes after the clean-up.
		p.part.Receipt, err = p.transfer.Finish(p.run.spec.Task.Index == 0)
		if c, counts := p.transfer.(counting); counts && err == nil {
			p.part.Files, p.part.Rows, p.part.Bytes = c.Staged()
		}
		return err
	})
}

func (p *connectorPart) commit() *coro.Future[plan.Part] { return completed(p.part, nil) }

// discard leaves what is staged to the sink's clean-up.
func (p *connectorPart) discard() error {
	p.transfer.Stop()
	return nil
}

// router is the port of the exchange before a table. It lasts for all partitions of a task.
type router struct {
	exec.Transfer
	exchange int
}

// openRouters puts them in front of the ports of their exchanges.
func (r *run) openRouters() error {
	for i, node := range r.stage.Outputs {
		sink := node + 1
		if sink == len(r.job.Program) || !r.job.Program[sink].WritesTable() {
			continue
		}
		to := exec.Shuffled{Port: r.ports[node], Partitions: r.stage.OutputPartitions[i], Task: r.spec.Task.Index}
		port, err := r.job.Program[sink].In(r.job.Graph).Steps.Route(r.task, r.job.SinkID(sink), to)
		if err != nil {
			return fmt.Errorf("%v: %w", r.job.Program[sink], err)
		}
		r.ports[node], r.routers = port, append(r.routers, router{port, node})
	}
	return nil
}

func (r *run) finishRouters() error {
	for _, to := range r.routers {
		if err := r.job.Program.Guard(r.task, to.exchange, func() error { _, err := to.Finish(false); return err }); err != nil {
			return err
		}
	}
	return nil
}
