package spill

import (
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/data/extent"
	"fletch/internal/base/data/frame"
)

// errEnded is the error of a Writer after Close.
var errEnded = errors.New("spilled run has ended")

// Writer writes one run.
type Writer struct {
	file    *File
	schema  *arrow.Schema
	encoder *frame.Encoder
	extents []extent.Extent
	rows    int64
	bytes   int64 // of extents
	err     error // sticky

	// What is collected for the next extent.
	buffer []byte
	frames []uint32
	held   int64 // rows in frames

	// The pending write. It belongs to the I/O goroutine until flight is complete.
	flight  *coro.Future[struct{}] // nil if there is none
	writing []byte
}

// Write appends a batch, which still belongs to the caller. It waits for the disk only if an earlier write is pending.
func (w *Writer) Write(rec arrow.Record) error {
	if w.err == nil {
		w.err = w.write(rec)
	}
	return w.err
}

func (w *Writer) write(rec arrow.Record) error {
	if rec.NumRows() == 0 {
		return nil
	}
	before, start := cap(w.buffer), len(w.buffer)
	var err error
	if w.buffer, err = w.encoder.Append(w.buffer, rec); err != nil {
		if errors.Is(err, frame.ErrTooLarge) {
			err = fault.WithClass(fault.User, err)
		}
		return err
	}
	w.file.share.Must(int64(cap(w.buffer) - before))
	w.frames = append(w.frames, uint32(len(w.buffer)-start))
	w.held += rec.NumRows()
	if len(w.buffer) < writeBytes {
		return nil
	}
	return w.flush()
}

// flush starts to write what is collected.
func (w *Writer) flush() error {
	if len(w.frames) == 0 {
		return nil
	}
	if err := w.awaitWrite(); err != nil {
		return err
	}
	f := w.file
	before := cap(w.buffer)
	b := frame.AppendEnd(w.buffer, int64(len(w.frames)), w.held)
	f.share.Must(int64(cap(b) - before))
	offset := f.space.take(int64(len(b)))
	w.extents = append(w.extents, extent.Extent{Offset: offset, Rows: w.held, Frames: w.frames})
	w.rows += w.held
	w.bytes += int64(len(b))
	f.metrics.SpilledBytes += int64(len(b))
	w.buffer, w.frames, w.held = f.buffer(), nil, 0
	w.writing = b
	w.flight = coro.Go(f.c, func() (struct{}, error) { return struct{}{}, f.write(b, offset) })
	return nil
}

// awaitWrite waits for the pending write. If the write fails or the coroutine is cancelled, the run is lost.
func (w *Writer) awaitWrite() error {
	if w.flight == nil {
		return nil
	}
	if _, err := await(w.file, w.flight); err != nil {
		return fmt.Errorf("spill: %w", err)
	}
	w.flight = nil
	w.file.recycle(w.writing)
	w.writing = nil
	return nil
}

// Close ends the run. If Write or Close failed, the run can't be read.
func (w *Writer) Close() (exec.Run, error) {
	if w.err != nil {
		return nil, w.err
	}
	if w.err = w.flush(); w.err == nil {
		w.err = w.awaitWrite()
	}
	if w.err != nil {
		return nil, w.err
	}
	w.file.recycle(w.buffer)
	delete(w.file.writers, w)
	w.err, w.buffer = errEnded, nil
	if w.rows > 0 {
		w.file.metrics.Spills++
	}
	return newRun(w), nil
}

// abandon ends a Writer whose run is not needed. It waits for the pending write.
func (w *Writer) abandon() {
	if w.flight != nil {
		coro.Join(w.file.c, w.flight) //nolint:errcheck // the run is discarded
	}
	w.file.share.Give(int64(cap(w.buffer) + cap(w.writing)))
	w.err, w.buffer, w.writing, w.flight = errClosed, nil, nil, nil
	delete(w.file.writers, w)
}
