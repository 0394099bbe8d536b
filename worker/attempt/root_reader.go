package attempt

import (
	"fletch/engine/exec"
	"fletch/internal/base/plan"
	"fletch/shuffle"
)

// rootReader reads an input of the stage's root, for as many of the task's runs of partitions as are read to their
// ends. A reader for each run would begin with a request to every other worker, and wait for the answers.
type rootReader struct{ *shuffle.Reader }

// Close does nothing, because the next run may go on: see closeRootReaders.
func (rootReader) Close() error { return nil }

// readRoot opens a run of partitions of an input of the root. The process keeps its batches if each round reads them.
func (r *run) readRoot(exchange int, producers []shuffle.Producer, span plan.Run) *blockSource {
	reader := r.readers[exchange]
	if reader == nil || !reader.IsPausedAt(span.Lo) {
		r.closeRootReader(exchange)
		reader = r.newReader(r.coroutine, exchange, producers, span.Lo, r.spec.Task.Hi)
		r.readers[exchange] = reader
	}
	reader.PauseAt(span.Hi)
	src := r.newBlockSource(rootReader{reader}, span.Lo)
	if r.job.isConstant(exchange, r.stage.Loop) {
		src.replay = exec.NewReplay(r.task, exchange, span.Lo, span.Hi)
	}
	return src
}

func (r *run) closeRootReader(exchange int) {
	if reader := r.readers[exchange]; reader != nil {
		reader.Close() //nolint:errcheck // it never fails
	}
}

// closeRootReaders follows the task's last run of partitions.
func (r *run) closeRootReaders() {
	for exchange := range r.readers {
		r.closeRootReader(exchange)
	}
}
