package connectortest

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"fletch/engine"
)

// patience is how long a call may take.
const patience = time.Minute

// rule is one rule of connectors, with the calls that test it.
type rule[C any] struct {
	name string
	text string // what the rule demands, and how it is usually kept
	try  func(C)
}

// check is one try of a rule. Its methods must be called on the test's goroutine.
type check struct {
	t     *testing.T
	fatal func(...any) // does not return
	rule  string
	looks int64 // the length of this try's fuse
	fuse  *fuse // nil unless the try has lit it
}

// runner runs one try as a subtest, and reports whether it has passed.
type runner func(name string, try func(*check)) bool

func subtests(t *testing.T) runner {
	return func(name string, try func(*check)) bool {
		return t.Run(name, func(t *testing.T) { try(&check{t: t, fatal: t.Fatal}) })
	}
}

// tryAll tries the rules up to the first broken one, because the later ones would fail with misleading advice. A rule with a fuse is tried again
// with a longer one, until the call finishes first. tryAll reports whether all rules are kept.
func tryAll[C any](run runner, rules []rule[C], setup func(*check) C) bool {
	for _, r := range rules {
		for looks, again := int64(0), true; again && looks <= maxLooks; looks += 1 + looks/4 {
			again = false
			if !run(r.name, func(c *check) {
				c.rule, c.looks = r.text, looks
				r.try(setup(c))
				again = c.fuse != nil && c.fuse.burnt()
			}) {
				return false
			}
		}
	}
	return true
}

func (c *check) failf(format string, args ...any) {
	c.fatal(fmt.Sprintf(format, args...) + "\nRule: " + c.rule)
}

func (c *check) must(what string, err error) {
	if err != nil {
		c.failf("%s has failed: %v", what, err)
	}
}

// together makes calls at once, and returns their errors. It leaves behind a call that hangs.
func (c *check) together(what string, calls ...func() error) []error {
	errs, start, done := make([]error, len(calls)), make(chan struct{}), make(chan struct{}, len(calls))
	for i, call := range calls {
		go func() {
			defer func() { done <- struct{}{} }()
			<-start
			errs[i] = call()
		}()
	}
	close(start)
	timeout := time.After(patience)
	for range calls {
		select {
		case <-done:
		case <-timeout:
			c.failf("%s has not returned within %v: pass the context to all that waits, and release locks and connections on every path", what, patience)
		}
	}
	return errs
}

// open lets the functions of a job use its resources, as a process of the job does, until the result is called or the try ends.
func (c *check) open(job *engine.Job) (closeResources func()) {
	c.must("declaring the connector", job.Err())
	end := job.Program().Begin()
	var once sync.Once
	closeResources = func() {
		var err error
		once.Do(func() { err = end(patience) })
		c.must("closing the job's resources", err)
	}
	c.t.Cleanup(closeResources)
	return closeResources
}

// crashing returns the context of the call that this try interrupts.
func (c *check) crashing() context.Context {
	ctx, cancel := context.WithCancel(c.t.Context())
	c.fuse = newFuse(ctx, c.looks, cancel)
	return c.fuse
}
