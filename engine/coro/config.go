package coro

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"time"
)

// Config configures a scheduler. A zero field takes its default.
type Config struct {
	// Runners is how many coroutines run at a time. Default: GOMAXPROCS, or 1 with a Seed.
	Runners int
	// Quantum is the time after which a coroutine should yield: its flag is raised. Default: 10 ms.
	Quantum time.Duration
	// BlockedAfter is the time after which a coroutine that has not yielded is reported and its runner is replaced. Default: 1 s.
	BlockedAfter time.Duration
	// Grace is the time that coroutines have to unwind once the context of Run has ended. Default: 2 s.
	Grace time.Duration
	// Seed, if not zero, determines the order. Quantum and BlockedAfter are then not measured.
	Seed uint64
	// IO is how many calls of Go and Do run at a time. Default: 16, or 4 for each of GOMAXPROCS if that is more.
	IO int
	// OnBlocked, if set, is called with the name of a coroutine whose runner was replaced, and with how long it has run. The monitor waits
	// for it, so it must not block.
	OnBlocked func(name string, running time.Duration)
}

func (c *Config) setDefaults() {
	if c.Runners == 0 {
		c.Runners = runtime.GOMAXPROCS(0)
		if c.Seed != 0 {
			c.Runners = 1
		}
	}
	c.Quantum = cmp.Or(c.Quantum, 10*time.Millisecond)
	c.BlockedAfter = cmp.Or(c.BlockedAfter, time.Second)
	c.Grace = cmp.Or(c.Grace, 2*time.Second)
	c.IO = cmp.Or(c.IO, max(16, 4*runtime.GOMAXPROCS(0)))
}

func (c *Config) validate() error {
	var errs []error
	positive := func(name string, value int64) {
		if value < 0 {
			errs = append(errs, fmt.Errorf("coro: %s must not be negative", name))
		}
	}
	positive("Runners", int64(c.Runners))
	positive("Quantum", int64(c.Quantum))
	positive("BlockedAfter", int64(c.BlockedAfter))
	positive("Grace", int64(c.Grace))
	positive("IO", int64(c.IO))
	if c.Seed != 0 && c.Runners > 1 {
		errs = append(errs, fmt.Errorf("coro: a seed orders one runner, not %d", c.Runners))
	}
	return errors.Join(errs...)
}
