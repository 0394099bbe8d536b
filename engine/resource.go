package engine

import (
	"context"
	"fmt"

	"fletch/engine/exec"
	"fletch/engine/internal/callsite"
	"fletch/internal/base/data/budget"
)

// Resource is a value that all functions of a job share within a process: a client, a pool of connections, a model. They use it
// concurrently.
type Resource[T any] struct {
	_   [0]*T
	r   *exec.Resource
	job *Job
}

// NewResource declares a resource. Each process that runs tasks of the job calls open when a function first needs the value. The context of
// open lasts until the resource is closed.
//
// If the value has a method Close(), Close() error or Close(context.Context) error, that is called at the job's end, whether the job has
// succeeded or not. Resources are closed after the job's functions have returned, in the reverse order of opening, so open may use another
// resource. An error of Close is only logged. Closing may take 30 seconds in all, but only about one second on a cluster, and a process that
// is killed closes nothing: don't leave results in a buffer for Close to write.
//
// A job that runs again opens its resources again. Runs that overlap in one process share them, and the last one closes them.
func NewResource[T any](job *Job, open func(ctx context.Context) (T, error)) Resource[T] {
	return Resource[T]{job: job, r: job.resource(func(ctx context.Context) (any, error) { return open(ctx) }, open != nil)}
}

func (j *Job) resource(open func(context.Context) (any, error), isGiven bool) *exec.Resource {
	name := fmt.Sprintf("NewResource (%s)", callsite.Caller())
	switch {
	case j == nil:
		panic("engine: " + name + " is given no job")
	case j.running.Load() > 0 && exec.InTask():
		panic(name + " is called while the job runs: call it in the function that makes the job, and call Get here")
	case !isGiven:
		j.errs = append(j.errs, fmt.Errorf("%s: %w", name, errNilFunction))
	}
	return &exec.Resource{Name: name, Open: open, Owner: &j.resources}
}

// WithMemory declares that the value takes so many bytes in each process, and returns r. Call it where the resource is declared. While the
// value is open, tasks have that much less of the job's memory.
//
// Such a resource is closed as soon as the stages that have used it are done, and opened again if a later stage needs it. So functions must
// call Get each time instead of keeping the value. Another resource may keep it, if its open passes its own context to Get.
func (r Resource[T]) WithMemory(bytes int64) Resource[T] {
	if r.r.Bytes = bytes; bytes <= 0 || bytes > budget.MaxReserved {
		r.job.errs = append(r.job.errs, fmt.Errorf("%s: WithMemory is given %d: pass a number of bytes, such as 500<<20", r.r.Name, bytes))
	}
	return r
}

// Get returns the value, and opens it if necessary. Any function and goroutine of a running job may call it; a function without a context
// passes context.Background(). Once the value is open, Get is cheap enough to call for each record.
//
// Callers wait for the same call of open, each until its own context ends. If open fails or panics, they all get that error, and the next
// caller tries again after a short pause. No record is quarantined for this error, and a Call whose last attempt returns it fails the job.
// On a cluster, tasks don't count as stuck during the first hour of a call of open.
func (r Resource[T]) Get(ctx context.Context) (T, error) {
	v, err := r.r.Get(ctx)
	value, _ := v.(T) // v is nil after an error, or if open has returned a nil interface
	return value, err
}
