package fileio

import (
	"errors"
	"io"
	"sync"

	"fletch/engine"
	"fletch/engine/coro"
	"fletch/engine/exec"
)

// reader passes on content, reports progress, and lets other tasks run. It is safe for the job's function, which may ignore its errors or
// leave a goroutine behind that still reads.
type reader struct {
	task    *engine.Task
	content io.Reader

	mu            sync.Mutex // no other coroutine takes it, so it may be held while the task waits
	begun, closed bool
	err           error // other than io.EOF
}

var errClosed = errors.New("the reader of fileio.Process was used after its function had returned")

func (r *reader) Read(p []byte) (n int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return 0, errClosed
	}
	if c := r.task.Coroutine(); r.err == nil && c.ShouldYield() && exec.InRun() {
		r.err = c.Yield()
	}
	if r.err != nil {
		return 0, r.err
	}
	r.begun = true
	r.task.Alive()
	if n, err = r.content.Read(p); err != io.EOF {
		r.err = err
	}
	return n, err
}

// close waits for a read in progress. It returns whether there was any, and the first error.
func (r *reader) close() (begun bool, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	return r.begun, r.err
}

// offload runs f, which may block, while other tasks use the core. Unlike Task.Do, it always waits for f, and any goroutine may call it.
func offload(t *engine.Task, f func() error) error {
	if !exec.InRun() { // libraries such as os/exec and zstd read on goroutines of their own
		return f()
	}
	c := t.Coroutine()
	_, err := coro.Join(c, coro.Go(c, func() (struct{}, error) { return struct{}{}, f() }))
	return err
}
