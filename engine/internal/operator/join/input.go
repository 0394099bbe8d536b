package join

import (
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
)

// joinInput is one input of a join. Its first batches are in memory, as they came.
type joinInput struct {
	task    *exec.Task
	memory  inputMemory
	src     exec.Source
	batches []arrow.Record
	rows    int64
	bytes   int64 // of batches
	taken   int64 // from memory
	unused  int64 // the part of taken that its table no longer needs
	shared  bool  // it is a whole side input
	kept    bool  // its table serves all rounds of a loop
	ended   bool  // src has no more batches
}

// inputMemory is where a joinInput takes its memory: the task's share, or what several attempts take in common.
type inputMemory interface {
	Take(bytes int64) (granted bool)
	Give(bytes int64)
}

// taskMemory is a task's share. Combiners downstream may have filled it during earlier runs, and then have to give way.
type taskMemory struct{ task *exec.Task }

func (m taskMemory) Take(bytes int64) bool {
	for !m.task.Share.Take(bytes) {
		if !m.task.EmptyLargest(nil) {
			return false
		}
	}
	return true
}

func (m taskMemory) Give(bytes int64) { m.task.Share.Give(bytes) }

// read reads one more batch into memory, unless the input ends, and returns its size.
func (in *joinInput) read() (bytes int64, err error) {
	rec, err := in.task.NextBatch(in.src)
	if err == io.EOF { //nolint:errorlint // a wrapped io.EOF is damage, not the end of the input
		in.ended = true
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	bytes = batch.SizeOf(rec)
	in.batches = append(in.batches, rec)
	in.bytes += bytes
	in.rows += rec.NumRows()
	return bytes, nil
}

// fill reads a batch and takes its memory. It returns false if that is refused, but keeps the batch.
func (in *joinInput) fill() (granted bool, err error) {
	bytes, err := in.read()
	return err == nil && (in.ended || in.take(bytes)), err
}

// fillAll reads all batches into memory, or returns errNoMemory.
func (in *joinInput) fillAll() error {
	for !in.ended {
		in.task.MaybeYield()
		if granted, err := in.fill(); err != nil {
			return err
		} else if !granted {
			return errNoMemory
		}
	}
	return nil
}

// fillBoth reads two inputs into memory, always from the one that has read less, until one ends or the memory is refused.
func fillBoth(l, r *joinInput) (granted bool, err error) {
	for granted = true; granted && err == nil && !l.ended && !r.ended; {
		if l.bytes < r.bytes {
			granted, err = l.fill()
		} else {
			granted, err = r.fill()
		}
	}
	return granted, err
}

// take takes n more bytes until release, if they are granted.
func (in *joinInput) take(n int64) (granted bool) {
	if granted = in.memory.Take(n); granted {
		in.taken += n
	}
	return granted
}

// give gives back n bytes that were taken.
func (in *joinInput) give(n int64) {
	in.memory.Give(n)
	in.taken -= n
}

// Next returns the batches in memory, and then those of src. It keeps none of them.
func (in *joinInput) Next() (arrow.Record, error) {
	if len(in.batches) > 0 {
		rec := in.batches[0]
		in.batches = in.batches[1:]
		return rec, nil
	}
	if in.ended {
		return nil, io.EOF
	}
	return in.src.Next()
}

// Position is right only for the batch that src has returned last.
func (in *joinInput) Position(row int) string { return in.src.Position(row) }

// Close does nothing: the caller of Join.Run closes src.
func (in *joinInput) Close() error { return nil }

func (in *joinInput) release() {
	exec.ReleaseAll(in.batches)
	in.batches = nil
	in.give(in.taken)
}
