package attempt

import (
	"cmp"
	"context"
	"runtime"
	"runtime/debug"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/sync/semaphore"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/plan"
)

// sinkPart is a part of a sink that is being written: a port that encodes batches into files, or passes them to a connector.
type sinkPart interface {
	exec.Port
	// close writes what is buffered. It follows the last batch.
	close() error
	// commit begins to make the part durable, unless close has done that. The caller joins it before it discards the part.
	commit() *coro.Future[plan.Part]
	// discard removes the part, whether it was committed or not.
	discard() error
}

// part is a part that is one file.
type part struct {
	run    *run
	sink   int
	file   *partfile.Writer
	writer exec.Writer
	done   *coro.Future[plan.Part] // nil until the commit has begun
}

func (r *run) openPart(sink, partition int) (sinkPart, error) {
	if r.job.Program[sink].Kind == plan.Exchange {
		return r.openPiece(sink)
	}
	if r.job.Program[sink].Connector != nil {
		return r.openConnector(sink, partition), nil
	}
	if to := r.job.Program[sink].Sink; to.Lists() {
		return r.openFiles(sink, partition, to), nil
	}
	file, err := r.job.Outputs[sink].Create(r.spec.Name, partition)
	if err != nil {
		return nil, err
	}
	file.SetContext(r.storing)
	p := &part{run: r, sink: sink, file: file}
	r.parts = append(r.parts, p)
	return p, r.job.Program.Guard(r.task, sink, func() error {
		p.writer, err = r.newWriter(sink, file)
		return err
	})
}

// newWriter begins to encode a file of a sink.
func (r *run) newWriter(sink int, file *partfile.Writer) (exec.Writer, error) {
	writer, err := r.job.Program[sink].Encode(r.task, file)
	if err != nil {
		return nil, err
	}
	return writer, r.checkAppendedColumns(sink, writer)
}

// Write encodes a batch into the part.
func (p *part) Write(rec arrow.Record, _ []uint32) error {
	if err := p.writer.Write(rec); err != nil {
		return err
	}
	p.file.AddRows(rec.NumRows())
	return nil
}

func (p *part) Copies() bool { return exec.Copies(p.writer) }

// close also begins the commit, so that the part is stored while the task writes the next one.
func (p *part) close() error {
	writer := p.writer
	p.writer = nil // its buffers would outlive the task's share of memory
	if err := p.run.job.Program.Guard(p.run.task, p.sink, writer.Close); err != nil {
		return err
	}
	p.done = p.run.beginCommit(p.sink, p.file.Commit)
	return p.run.limitCommits(p.done)
}

func (p *part) commit() *coro.Future[plan.Part] { return p.done }

func (p *part) discard() error {
	if p.done != nil {
		coro.Join(p.run.coroutine, p.done) //nolint:errcheck // a part that could not be committed is gone
	}
	return p.file.Discard()
}

// commits bounds the commits of all attempts in the process. Each holds a file and a thread, or a record in memory.
var commits = semaphore.NewWeighted(int64(max(64, 4*runtime.GOMAXPROCS(0))))

// beginCommit waits for its turn, and then commits a part of a sink in the background. The caller must join it. It does not use coro.Go, whose
// goroutines are few: reads would queue up after commits that wait for the disk or the store.
func (r *run) beginCommit(sink int, commit func() (plan.Part, error)) *coro.Future[plan.Part] {
	begun, done := new(coro.Future[struct{}]), new(coro.Future[plan.Part])
	go func() {
		if commits.Acquire(r.storing, 1) == nil { // a cancelled run does not wait, but only commit closes the file
			defer commits.Release(1)
		}
		begun.Complete(struct{}{}, nil)
		defer func() {
			if v := recover(); v != nil {
				done.Complete(plan.Part{}, &coro.PanicError{Value: v, Stack: debug.Stack()})
			}
		}()
		out, err := commit()
		if out.Sink = sink; err != nil {
			err = cmp.Or(context.Cause(r.storing), err)
		}
		done.Complete(out, err)
	}()
	coro.Join(r.coroutine, begun) //nolint:errcheck // it never fails
	return done
}

// maxSyncing is how many files of a run may be syncing or uploading at a time. Several small ones take little more time than one.
const maxSyncing = 16

// limitCommits notes that a commit has begun. If too many are under way, it waits for the oldest one, and returns its error.
func (r *run) limitCommits(done *coro.Future[plan.Part]) (err error) {
	if r.committing = append(r.committing, done); len(r.committing) > maxSyncing {
		_, err = coro.Join(r.coroutine, r.committing[0])
		r.committing = r.committing[1:]
	}
	return err
}

// commitParts commits the parts of the run, several at once. It waits for those that it has begun, even if the attempt is cancelled
// meanwhile. Of several errors it returns the first.
func (r *run) commitParts() (parts []plan.Part, err error) {
	for some := range slices.Chunk(r.parts, maxSyncing) {
		var begun []*coro.Future[plan.Part]
		for _, p := range some {
			begun = append(begun, p.commit())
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

// completed returns the result of a commit that needs no wait.
func completed(part plan.Part, err error) *coro.Future[plan.Part] {
	done := new(coro.Future[plan.Part])
	done.Complete(part, err)
	return done
}
