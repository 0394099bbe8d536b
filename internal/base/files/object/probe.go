package object

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"sync/atomic"
	"time"

	"fletch/internal/base/files/object/retry"
)

// probePrefix begins the names of the scratch objects of a probe.
const probePrefix = "probe-"

// probeGrace is how long a cancelled probe may go on, so that it can remove its objects.
const probeGrace = 2 * time.Second

// compatible is the Client for a bucket with Limits.ThirdParty. Some of these stores accept a conditional request
// without checking the condition. Once a probe has shown that, compatible checks it with a request of its own, which
// stops all other writers but those that come between the two requests.
type compatible struct {
	Client
	ignores atomic.Bool

	lock   chan struct{} // guards probed, and is held during a probe; capacity 1, never closed
	probed bool
}

// withProbe wraps a client if its store needs a probe.
func withProbe(c Client) Client {
	if !c.Limits().ThirdParty {
		return c
	}
	return &compatible{Client: c, lock: make(chan struct{}, 1)}
}

// ignoresConditions reports whether a store ignores the conditions of writes. A process probes each bucket once, with
// scratch objects in dir, which ends in a slash.
func ignoresConditions(ctx context.Context, client Client, dir string) (bool, error) {
	c, ok := client.(*compatible)
	if !ok {
		return false, nil
	}
	select {
	case c.lock <- struct{}{}:
		defer func() { <-c.lock }()
	case <-ctx.Done():
		return false, context.Cause(ctx)
	}
	if c.probed {
		return c.ignores.Load(), nil
	}
	ignores, err := probe(ctx, c.Client, dir)
	if ignores { // or another job's clean-up has removed a scratch object meanwhile
		ignores, err = probe(ctx, c.Client, dir)
	}
	c.probed = err == nil
	c.ignores.Store(ignores)
	return ignores, err
}

// probe reports whether a store accepts a write whose condition is false. It takes three round trips.
func probe(parent context.Context, c Client, dir string) (ignores bool, _ error) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	defer cancel()
	defer context.AfterFunc(parent, func() { time.AfterFunc(probeGrace, cancel) })()

	// Each condition gets an object of its own, because some stores refuse writes that overlap.
	absent := trial{when: func(string) Condition { return Condition{Absent: true} }}
	other := trial{when: func(version string) Condition { return Condition{Version: otherVersion(version)} }}
	same := trial{when: func(version string) Condition { return Condition{Version: version} }}
	err := together(
		func() error { return absent.run(ctx, c, dir) },
		func() error { return other.run(ctx, c, dir) },
		func() error { return same.run(ctx, c, dir) })
	if err = cmp.Or(err, Ignore(same.answer, ErrChanged), ctx.Err()); err != nil {
		return false, err
	}
	return absent.answer == nil || other.answer == nil, nil // stores refuse a false condition with various errors
}

// trial is one conditional write of a probe.
type trial struct {
	when   func(version string) Condition
	answer error
}

// run makes an object, overwrites it on a condition for its version, and removes it.
func (t *trial) run(ctx context.Context, c Client, dir string) error {
	key, content := dir+probePrefix+rand.Text(), []byte("Fletch tests conditional writes with this file.\n")
	version, err := c.Put(ctx, key, content, Condition{})
	if err != nil {
		return err
	}
	defer c.Delete(ctx, key) //nolint:errcheck // readers ignore it, and some stores delete nothing
	if _, t.answer = c.Put(ctx, key, content, t.when(version)); errors.Is(t.answer, errors.ErrUnsupported) {
		return t.answer
	}
	return nil
}

// otherVersion returns a different version of the same form, because a store may refuse a malformed one.
func otherVersion(version string) string {
	other := []byte(cmp.Or(version, "0"))
	if middle := &other[len(other)/2]; *middle == '1' {
		*middle = '2'
	} else {
		*middle = '1'
	}
	return string(other)
}

// Put implements Client.
func (c *compatible) Put(ctx context.Context, key string, content []byte, when Condition) (string, error) {
	check := func() error { return c.check(ctx, key, when) }
	if err := check(); err != nil {
		return "", err
	}
	return c.Client.Put(retry.Guarded(ctx, check), key, content, when)
}

// check returns ErrChanged if a condition is false, and the store would not notice that.
func (c *compatible) check(ctx context.Context, key string, when Condition) error {
	if when == (Condition{}) || !c.ignores.Load() {
		return nil
	}
	is, err := c.Stat(ctx, key)
	absent := errors.Is(err, ErrNotFound)
	switch {
	case err != nil && !absent:
		return err
	case absent != when.Absent, is.Version != "" && is.Version != when.Version:
		return ErrChanged
	}
	return nil
}
