package exec

import "slices"

// Indirect is a Source whose records only name files. The next operator reads the content from the source, so it is in no batch, and its
// errors reach the job's functions before they reach the engine.
type Indirect interface {
	// Loaded returns how many bytes of content it has passed on in memory since the last call.
	Loaded() int64
	// Verify is called after a function has failed. An error means that the current file has changed or could not be read, and ends the run.
	Verify() error
}

// onLoaded registers the flush of an operator that collects records. These may be slices of the content of an Indirect source, so each could
// keep another whole file in memory.
func (t *Task) onLoaded(flush func()) {
	if _, ok := t.source.(Indirect); ok {
		t.flushes = append(t.flushes, flush)
	}
}

// releaseLoaded treats the content of an Indirect source like decoded batches, and makes operators pass on what they have collected once
// there is a batch's worth of it. That depends only on the input, as the boundaries of vectors must.
func (t *Task) releaseLoaded() {
	src, ok := t.source.(Indirect)
	if !ok {
		return
	}
	n := src.Loaded()
	t.decoded += n
	if t.loaded += n; t.loaded < batchBytes {
		return
	}
	t.loaded = 0
	for _, flush := range slices.Backward(t.flushes) { // each stream was built after the streams that it feeds
		flush()
	}
	t.op, t.row = t.root, -1
}

// verified returns the error of an Indirect source instead of the failure of a function that it may have caused. So the file is not
// quarantined, and the error keeps its class.
func (t *Task) verified(failure error) error {
	if src, ok := t.source.(Indirect); ok && OfRecord(failure) != nil {
		if err := src.Verify(); err != nil {
			t.op = t.root
			return t.withOperator(err)
		}
	}
	return failure
}
