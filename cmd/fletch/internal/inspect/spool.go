package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

// spool is a copy of the beginning of a pipe. Its file has no name, so it is gone when the process ends.
type spool struct {
	file  *os.File
	size  int64
	ended bool // the file has all of the pipe

	pipe    io.Reader
	buf     []byte
	reading <-chan outcome[int] // the read in progress, or nil
}

func newSpool(pipe io.Reader) (*spool, error) {
	file, err := os.CreateTemp("", "fletch-pipe-")
	if err != nil {
		return nil, spoolError(err)
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &spool{file: file, pipe: pipe, buf: make([]byte, 64<<10)}, nil
}

func spoolError(err error) error {
	return fmt.Errorf("copy the pipe to a temporary file: %w: set TMPDIR to a directory with free space", err)
}

// patience is how long a slow pipe is read before the bytes so far are examined.
const patience = 2 * time.Second

// fill copies until the file has a size, the pipe ends, or patience has passed since the first new byte.
func (s *spool) fill(ctx context.Context, size int64) error {
	var timeout <-chan time.Time
	for s.size < size && !s.ended {
		if s.reading == nil {
			buf := s.buf[:min(int64(len(s.buf)), size-s.size)]
			s.reading = inBackground(func() (int, error) { return s.pipe.Read(buf) })
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-timeout:
			return nil
		case read := <-s.reading:
			if s.reading, s.ended = nil, errors.Is(read.err, io.EOF); read.err != nil && !s.ended {
				return read.err
			}
			if _, err := s.file.Write(s.buf[:read.value]); err != nil {
				return spoolError(err)
			}
			s.size += int64(read.value)
		}
		if timeout == nil {
			timeout = time.After(patience)
		}
	}
	return nil
}

type outcome[T any] struct {
	value T
	err   error
}

// inBackground starts a call that the caller may abandon, because opening or reading a pipe can't be interrupted.
func inBackground[T any](call func() (T, error)) <-chan outcome[T] {
	done := make(chan outcome[T], 1)
	go func() {
		value, err := call()
		done <- outcome[T]{value, err}
	}()
	return done
}
