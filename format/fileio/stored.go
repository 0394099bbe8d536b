package fileio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/internal/input"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// chunkBytes is how much is read from storage at once. Chunks are aligned, so a store sees sequential reads and reads ahead.
const chunkBytes = 256 << 10

// stored is a file in storage, up to the size that it had when it was listed. It is opened when it is read. Only one goroutine may use it
// at a time.
type stored struct {
	task  *engine.Task
	in    plan.FileRange
	file  provider.File // nil unless it is open
	chunk []byte
	at    int64 // of chunk
	bytes int64 // read so far
	// err is the first error that the file's content did not cause. It fails the task, however a parser or the job's function treats it.
	err error
}

// ReadAt implements io.ReaderAt.
func (s *stored) ReadAt(p []byte, at int64) (n int, err error) {
	for s.err == nil && n < len(p) {
		switch next := at + int64(n); {
		case next < 0 || next >= s.in.Size: // the offsets in an archive may be anything
			return n, io.EOF
		case next < s.at || next >= s.at+int64(len(s.chunk)):
			s.err = offload(s.task, func() error { return s.load(next - next%chunkBytes) })
		default:
			n += copy(p[n:], s.chunk[next-s.at:])
		}
	}
	return n, s.err
}

// load reads a chunk. A small file is opened, read and closed in this one call.
func (s *stored) load(at int64) (err error) {
	if err := context.Cause(s.task.Context()); err != nil {
		return err
	}
	s.task.Alive()
	if s.file == nil {
		if s.file, err = provider.OpenRange(s.task.Context(), s.in); err != nil {
			return err
		}
	}
	if s.chunk == nil {
		s.chunk = bufpool.Unzeroed(int(min(chunkBytes, s.in.Size)))
	}
	s.chunk, s.at = s.chunk[:min(chunkBytes, s.in.Size-at)], at
	n, err := s.file.ReadAt(s.chunk, at)
	s.bytes += int64(n)
	switch {
	case n < len(s.chunk) && errors.Is(err, io.EOF):
		return fault.WithClass(fault.User, fmt.Errorf("%s was truncated while the job ran: run the job again once nothing writes to the file", s.in.Path))
	case n < len(s.chunk):
		return fmt.Errorf("%s: %w", input.Position(s.in.Path, at+int64(n)), err)
	case int64(n) == s.in.Size:
		return s.closeNow()
	}
	return nil
}

// fail returns err, and keeps it unless it is nil.
func (s *stored) fail(err error) error {
	s.err = cmp.Or(s.err, err)
	return err
}

// close returns the first error, which may be that the file has changed since it was opened.
func (s *stored) close() error {
	if s.file != nil {
		s.err = cmp.Or(s.err, offload(s.task, s.closeNow))
	}
	return s.err
}

func (s *stored) closeNow() error {
	f := s.file
	s.file = nil
	return f.Close()
}
