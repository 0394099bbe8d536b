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

	"fletch/internal/base/data/budget"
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

// Resource is a value that is opened at its first use, and closed when no run of its job is left in the process. One that has Bytes or
// is Attached is closed when its stages are done: see resource_release.go.
type Resource struct {
	Name  string // with its file and line
	Open  func(context.Context) (any, error)
	Owner *Resources
	// Bytes is the memory that is reserved while the value is open.
	Bytes int64
	// Attached is set if only operators that name the resource in Operator.Uses get its value.
	Attached bool

	ready atomic.Pointer[opening] // nil unless it is open and its users are known; changed under the owner's lock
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

	ledger   *budget.Ledger // of the latest attempt; nil before the first
	phases   map[int]*phase // by phaseOf
	idle     *time.Timer    // releases resources if no further attempt starts
	released chan struct{}  // closed when the resources that were released so far are closed
	errs     []error        // of closing these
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

	unreserve func()     // nil until its memory is reserved
	pinned    bool       // it was used outside of tasks, so it stays open
	keepers   []*opening // whose Open has got the value
}

// openingKey is the key of the opening in the context of Resource.Open.
type openingKey struct{}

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
	var keeper *opening
	if r.Bytes > 0 {
		keeper, _ = ctx.Value(openingKey{}).(*opening)
	}
	if o := r.ready.Load(); o != nil && keeper == nil {
		return o.value, nil
	}
	o := r.join(keeper)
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

// join returns the opening that is under way or has succeeded, or starts one. It returns nil if the job is not running. The keeper
// may be nil.
func (r *Resource) join(keeper *opening) *opening {
	r.Owner.mu.Lock()
	defer r.Owner.mu.Unlock()
	s := r.Owner.current
	if s == nil {
		return nil
	}
	o := s.latest[r]
	if o == nil {
		o = r.startLocked(s, 0)
	} else if o.err != nil {
		o = r.startLocked(s, reopenPause-time.Since(o.ended))
	}
	if inTask := s.noteUsersLocked(o); keeper == nil {
		o.pinned = o.pinned || !inTask && !r.Attached
	} else if !slices.Contains(o.keepers, keeper) {
		o.keepers = append(o.keepers, keeper)
	}
	return o
}

// startLocked starts an opening, which calls Open after a pause.
func (r *Resource) startLocked(s *session, pause time.Duration) *opening {
	ctx, cancel := context.WithCancel(context.Background())
	o := &opening{resource: r, cancel: cancel, began: time.Now(), done: make(chan struct{})}
	s.latest[r] = o
	s.reserveLocked(o)
	released := s.released
	var value any
	// Open has a goroutine of its own, because it must outlast a caller that gives up. Resources.end waits for it.
	go guarded(func() (err error) {
		<-released // it may need what they have, such as a GPU
		select {
		case <-time.After(pause):
			value, err = r.Open(context.WithValue(ctx, openingKey{}, o))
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
		o.end()
		return
	}
	if s.closed {
		go o.close(context.Background()) //nolint:errcheck // the job has ended, and has reported this opening
		return
	}
	s.opened = append(s.opened, o)
	if s == owner.current {
		s.noteUsersLocked(o)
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
		all.current = &session{latest: map[*Resource]*opening{}, phases: map[int]*phase{}, released: make(chan struct{})}
		close(all.current.released)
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
	if s.idle != nil {
		s.idle.Stop()
	}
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
	select {
	case <-s.released:
	case <-patience.Done():
	}
	all.mu.Lock()
	errs := slices.Clone(s.errs)
	s.closed = true
	for _, o := range pending {
		if o.ended.IsZero() {
			errs = append(errs, fmt.Errorf("%s is still being opened, although its context has ended", o.resource.Name))
		}
	}
	all.mu.Unlock()
	return errors.Join(append(errs, closeAll(ctx, s.opened))...)
}

// closeAll closes values in the reverse order.
func closeAll(ctx context.Context, opened []*opening) error {
	var errs []error
	for _, o := range slices.Backward(opened) {
		if err := o.close(ctx); err != nil {
			errs = append(errs, fmt.Errorf("close %s: %w", o.resource.Name, err))
		}
	}
	return errors.Join(errs...)
}

// close closes the value, and then ends the context of Open. If ctx ends first, the value's method is left running.
func (o *opening) close(ctx context.Context) error {
	defer o.end()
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

// end ends the context of Open, and returns the memory.
func (o *opening) end() {
	if o.cancel(); o.unreserve != nil {
		o.unreserve()
	}
}
