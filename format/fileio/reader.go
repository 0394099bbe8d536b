package fileio

import (
	"context"
	"errors"
	"io"
	"reflect"
	"runtime"
	"slices"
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
	if c := r.task.Coroutine(); r.err == nil && c.ShouldYield() && onCoroutine() {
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

// block is offload for one read, which counts as progress and is left out once the task is cancelled.
func block(t *engine.Task, f func() error) error {
	if err := context.Cause(t.Context()); err != nil {
		return err
	}
	t.Alive()
	return offload(t, f)
}

// offload runs f, which may block, while other tasks use the core. Unlike Task.Do, it always waits for f, and any goroutine may call it.
func offload(t *engine.Task, f func() error) error {
	if !onCoroutine() {
		return f()
	}
	c := t.Coroutine()
	_, err := coro.Join(c, coro.Go(c, func() (struct{}, error) { return struct{}{}, f() }))
	return err
}

// runName is the name of the function that runs a stage on its task's coroutine.
var runName = runtime.FuncForPC(reflect.ValueOf(exec.Program.Run).Pointer()).Name()

// onCoroutine reports whether the caller runs on a task's coroutine, which only its own goroutine may suspend. Libraries such as os/exec and
// zstd use a reader on goroutines of their own, and only the stack shows that. A stack that is too deep counts as another goroutine's, which
// is safe.
func onCoroutine() bool {
	var callers [128]uintptr
	// From the outermost frame, because looking up the generic functions further in is slow.
	for _, pc := range slices.Backward(callers[:runtime.Callers(2, callers[:])]) {
		if runtime.FuncForPC(pc-1).Name() == runName {
			return true
		}
	}
	return false
}
