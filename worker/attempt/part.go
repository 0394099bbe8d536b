package attempt

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/plan"
	"fletch/storage"
)

// sinkPart is a part of a sink that is being written: a port that encodes batches into files, or passes them to a connector.
type sinkPart interface {
	exec.Port
	// close writes what is buffered. It follows the last batch.
	close() error
	// commit begins to make the part durable. The caller joins that before it discards the part.
	commit(c *coro.Coroutine) *coro.Future[plan.Part]
	// discard removes the part, whether it was committed or not.
	discard() error
}

// part is a part that is one file.
type part struct {
	run    *run
	sink   int
	file   *storage.PartWriter
	writer exec.Writer
}

func (r *run) openPart(sink, partition int) (sinkPart, error) {
	if r.job.Program[sink].Kind == plan.Exchange {
		return r.openPiece(sink)
	}
	if r.job.Program[sink].Connector != nil {
		return r.openConnector(sink, partition), nil
	}
	if to := r.job.Program[sink].Sink; to.Lists() {
		return r.openFiles(sink, partition, to)
	}
	file, err := r.job.Outputs[sink].Create(r.spec.Name, partition)
	if err != nil {
		return nil, err
	}
	p := &part{run: r, sink: sink, file: file}
	r.parts = append(r.parts, p)
	return p, r.job.Program.Guard(r.task, sink, func() error {
		p.writer, err = r.job.Program[sink].Encode(r.task, file)
		return err
	})
}

// Write encodes a batch into the part.
func (p *part) Write(rec arrow.Record, _ []uint32) error {
	if err := p.writer.Write(rec); err != nil {
		return err
	}
	p.file.AddRows(rec.NumRows())
	return nil
}

func (p *part) close() error {
	writer := p.writer
	p.writer = nil // its buffers would outlive the task's share of memory
	return p.run.job.Program.Guard(p.run.task, p.sink, writer.Close)
}

func (p *part) discard() error { return p.file.Discard() }

func (p *part) commit(c *coro.Coroutine) *coro.Future[plan.Part] {
	return beginCommit(c, p.sink, p.file.Commit)
}

// beginCommit commits a part of a sink outside the runner, because that waits for the disk or the store.
func beginCommit(c *coro.Coroutine, sink int, commit func() (plan.Part, error)) *coro.Future[plan.Part] {
	return coro.Go(c, func() (plan.Part, error) {
		out, err := commit()
		out.Sink = sink
		return out, err
	})
}

// commitParts commits the parts of the run, several at once. It waits for those that it has begun, even if the attempt is cancelled
// meanwhile. Of several errors it returns the first.
func (r *run) commitParts() (parts []plan.Part, err error) {
	for some := range slices.Chunk(r.parts, maxSyncing) {
		var begun []*coro.Future[plan.Part]
		for _, p := range some {
			begun = append(begun, p.commit(r.coroutine))
		}
		for _, f := range begun {
			out, failed := coro.Join(r.coroutine, f)
			parts, err = append(parts, out), cmp.Or(err, failed)
		}
		if err != nil {
			return nil, err
		}
	}
	return parts, nil
}
