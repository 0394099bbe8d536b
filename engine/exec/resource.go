package exec

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// reopenPause is the least time between a failed call of Resource.Open and the next one.
	reopenPause = 250 * time.Millisecond
	// maxOpening is how long a call of Resource.Open explains why tasks make no progress.
	maxOpening = time.Hour
)

// ErrOpening means that a caller of Resource.Get has given up waiting.
var ErrOpening = errors.New("it is still being opened")

var (
	errNotRunning = errors.New("its job is not running: call Get only in the functions that the job runs")
	errGoexited   = errors.New("the function called runtime.Goexit (as t.Fatal does); return an error instead")
)

// Resource is a value that is opened at its first use, and closed when no run of its job is left in the process.
type Resource struct {
	Name  string // with its file and line
	Open  func(context.Context) (any, error)
	Owner *Resources

	ready atomic.Pointer[opening] // nil unless it is open; changed under the owner's lock
}

// Resources has the resources of one job.
type Resources struct {
	mu      sync.Mutex
	current *session // nil while the job does not run
}

// session is the time during which at least one run of a job is in progress. Resources.mu guards its fields.
type session struct {
	runs   int
	latest map[*Resource]*opening
	opened []*opening // in the order in which they have succeeded
	closed bool       // no later opening is waited for
}

// opening is one call of Resource.Open.
type opening struct {
	resource *Resource
	cancel   context.CancelFunc
	began    time.Time
	done     chan struct{} // closed after the fields below are set, under Resources.mu
	ended    time.Time
	value    any
	err      error
}

// resourceError is a failure of a resource. No record is to blame for it.
type resourceError struct{ error }

func (e resourceError) Unwrap() error { return e.error }

// IsOfResource reports whether an error of the job's code wraps a resourceError.
func IsOfResource(err error) (is bool) {
	guarded(func() error { // the error's own methods may panic
		_, is = errors.AsType[resourceError](err)
		return nil
	}, func(error) {})
	return is
}

// Get returns the resource's value. It may be called from any goroutine.
func (r *Resource) Get(ctx context.Context) (any, error) {
	if r == nil {
		return nil, resourceError{errors.New("the resource is the zero value: use NewResource")}
	}
	if o := r.ready.Load(); o != nil {
		return o.value, nil
	}
	o := r.join()
	if o == nil {
		return nil, resourceError{fmt.Errorf("%s: %w", r.Name, errNotRunning)}
	}
	select {
	case <-ctx.Done():
		return nil, resourceError{fmt.Errorf("wait for %s: %w: %w", r.Name, ErrOpening, context.Cause(ctx))}
	case <-o.done:
	}
	if o.err != nil {
		return nil, resourceError{fmt.Errorf("open %s: %w", r.Name, o.err)}
	}
	return o.value, nil
}

// join returns the opening that is under way or has succeeded, or starts one. It returns nil if the job is not running.
func (r *Resource) join() *opening {
	r.Owner.mu.Lock()
	defer r.Owner.mu.Unlock()
	s := r.Owner.current
	if s == nil {
		return nil
	}
	var pause time.Duration
	if last := s.latest[r]; last != nil {
		if last.err == nil {
			return last
		}
		pause = reopenPause - time.Since(last.ended)
	}
	ctx, cancel := context.WithCancel(context.Background())
	o := &opening{resource: r, cancel: cancel, began: time.Now(), done: make(chan struct{})}
	s.latest[r] = o
	var value any
	// Open has a goroutine of its own, because it must outlast a caller that gives up. Resources.end waits for it.
	go guarded(func() (err error) {
		select {
		case <-time.After(pause):
			value, err = r.Open(ctx)
			return err
		case <-ctx.Done():
			return errNotRunning
		}
	}, func(err error) { o.finish(s, value, err) })
	return o
}

func (o *opening) finish(s *session, value any, err error) {
	owner := o.resource.Owner
	owner.mu.Lock()
	defer owner.mu.Unlock()
	defer close(o.done)
	if o.value, o.err, o.ended = value, err, time.Now(); err != nil {
		o.cancel()
		return
	}
	if s.closed {
		go o.close(context.Background()) //nolint:errcheck // the job has ended, and has reported this opening
		return
	}
	s.opened = append(s.opened, o)
	if s == owner.current {
		o.resource.ready.Store(o)
	}
}

// guarded calls f, which is the job's code, and then done, even if f panics or ends its goroutine.
func guarded(f func() error, done func(error)) {
	err := errGoexited
	defer func() {
		if v := recover(); v != nil {
			frames := (&OperatorError{Stack: debug.Stack()}).Frames()
			err = fmt.Errorf("%w\n%s", &PanicError{v}, strings.TrimSuffix(frames, "\n"))
		}
		done(err)
	}()
	err = f()
}

// Begin lets the job's functions open resources. Call end after these functions have returned. Unless another run of the job is in
// progress, it closes the resources, and waits for that no longer than the limit.
func (p Program) Begin() (end func(limit time.Duration) error) {
	all := p[0].Resources
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.current == nil {
		all.current = &session{latest: map[*Resource]*opening{}}
	}
	all.current.runs++
	return all.end
}

// Opening reports whether a resource is being opened, so that functions may be waiting for it.
func (p Program) Opening() bool {
	if len(p) == 0 {
		return false
	}
	all := p[0].Resources
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.current == nil {
		return false
	}
	for _, o := range all.current.latest {
		if o.ended.IsZero() && time.Since(o.began) < maxOpening {
			return true
		}
	}
	return false
}

func (all *Resources) end(limit time.Duration) error {
	all.mu.Lock()
	s := all.current
	if s.runs--; s.runs > 0 {
		all.mu.Unlock()
		return nil
	}
	all.current = nil
	var pending []*opening
	for r, o := range s.latest {
		r.ready.Store(nil)
		if o.ended.IsZero() {
			o.cancel()
			pending = append(pending, o)
		}
	}
	all.mu.Unlock()

	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	// A call of Open that ignores its context must leave time to close the others.
	patience, cancel := context.WithTimeout(ctx, limit/2)
	defer cancel()
	for _, o := range pending {
		select {
		case <-o.done:
		case <-patience.Done():
		}
	}
	var errs []error
	all.mu.Lock()
	s.closed = true
	for _, o := range pending {
		if o.ended.IsZero() {
			errs = append(errs, fmt.Errorf("%s is still being opened, although its context has ended", o.resource.Name))
		}
	}
	all.mu.Unlock()
	for _, o := range slices.Backward(s.opened) {
		if err := o.close(ctx); err != nil {
			errs = append(errs, fmt.Errorf("close %s: %w", o.resource.Name, err))
		}
	}
	return errors.Join(errs...)
}

// close closes the value, and then ends the context of Open. If ctx ends first, the value's method is left running.
func (o *opening) close(ctx context.Context) error {
	defer o.cancel()
	closed := make(chan error, 1)
	go guarded(func() error {
		switch v := o.value.(type) {
		case interface{ Close() }:
			v.Close()
		case interface{ Close() error }:
			return v.Close()
		case interface{ Close(context.Context) error }:
			return v.Close(ctx)
		}
		return nil
	}, func(err error) { closed <- err })
	select {
	case err := <-closed:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
