package master

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"time"

	"fletch/api"
	"fletch/fault"
)

// fallback is work with a job's files that any master can do. This master tries first. If its file systems fail, because
// a mount is missing, read-only or hangs, it asks the other masters, one after the other. So the work must be safe to do
// twice, and at the same time.
type fallback[T any] struct {
	master      *Master
	local       func() (T, error)
	remote      func(ctx context.Context, other api.ClusterClient) (T, error)
	running     chan result[T] // receives the result of local while that runs; nil otherwise
	unreachable bool           // in the last try, another master could not be reached
	// localTimeout is how long local may take before the others are asked as well. Default: defaultLocalTimeout.
	localTimeout time.Duration
}

type result[T any] struct {
	value T
	err   error
}

const (
	// defaultLocalTimeout is how long this master's own file systems may take before the others are asked as well.
	defaultLocalTimeout = 10 * time.Second
	// remoteTimeout is how long another master may take, after it has answered a Ping.
	remoteTimeout = time.Minute
)

var errHangs = fault.WithClass(fault.Retryable, errors.New("the file system does not answer"))

// do tries once. If no master succeeds, it returns this master's own error.
func (f *fallback[T]) do(ctx context.Context) (T, error) {
	if f.running == nil {
		running := make(chan result[T], 1)
		f.running = running
		go func() { // a call that hangs in the kernel can't be stopped, so this goroutine may be left behind
			value, err := f.local()
			running <- result[T]{value, err}
		}()
	}
	r := result[T]{err: errHangs}
	select {
	case r = <-f.running:
		f.running = nil
	case <-time.After(cmp.Or(f.localTimeout, defaultLocalTimeout)):
	case <-ctx.Done():
		select {
		case <-f.running:
		case <-time.After(joinTimeout):
		}
		return r.value, context.Cause(ctx)
	}
	if r.isFinal() {
		return r.value, r.err
	}
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	others := make(chan result[T], 1)
	go func(why error) { others <- f.askOthers(asking, why) }(r.err) // r may change below
	var other result[T]
	select {
	case other = <-others:
	case r = <-f.running: // the others may hang as well, and for longer
		f.running = nil
		if r.isFinal() {
			cancel()
		}
		other = <-others
	}
	if other.err == nil && !r.isFinal() {
		return other.value, nil
	}
	return r.value, r.err
}

// isFinal reports whether the other masters need not be asked. If a file exists here, it exists, even if a master without
// this file system would not see it.
func (r result[T]) isFinal() bool { return r.err == nil || errors.Is(r.err, fs.ErrExist) }

// askOthers asks one master after the other until one succeeds. why is this master's own error.
func (f *fallback[T]) askOthers(ctx context.Context, why error) result[T] {
	f.unreachable = false
	for _, address := range f.master.others() {
		if value, err := f.ask(ctx, address); err == nil {
			f.master.config.Log.Warn("another master reached a file system that this one can't reach", "master", address, "error", why)
			return result[T]{value: value}
		}
	}
	return result[T]{err: why}
}

// finish repeats do for a caller that does not try again itself. So slow work on this master, such as listing a large
// directory, gets this much time.
func (f *fallback[T]) finish(ctx context.Context, most time.Duration) (T, error) {
	for began := time.Now(); ; {
		value, err := f.do(ctx)
		if !errors.Is(err, errHangs) || time.Since(began) >= most {
			return value, err
		}
	}
}

func (f *fallback[T]) ask(ctx context.Context, address string) (none T, err error) {
	other, err := f.master.peers.cluster(address)
	if err != nil {
		return none, err
	}
	asking, cancel := context.WithTimeout(ctx, f.master.pingTimeout)
	defer cancel()
	if _, err := other.Ping(asking, &api.PingRequest{}); err != nil {
		f.unreachable = true
		return none, err
	}
	ctx, cancel = context.WithTimeout(ctx, remoteTimeout)
	defer cancel()
	return f.remote(ctx, other)
}
