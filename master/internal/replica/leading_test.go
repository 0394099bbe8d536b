package replica

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"fletch/master/state"
)

// In each term at most one master runs the function of Leading. Everything of earlier terms is applied then, and the
// function's context ends with the term.
func TestLeading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		type turn struct {
			id   string
			term uint64
		}
		turns := make(chan turn, 100)
		var running atomic.Int64 // on each master
		var submitted atomic.Bool
		lead := func(m *master) func() error {
			return start(func(ctx context.Context) error {
				var here atomic.Int64
				m.replica.Leading(ctx, func(ctx context.Context, term uint64) {
					if here.Add(1) != 1 {
						t.Errorf("%s leads twice at once", m.ID)
					}
					defer here.Add(-1)
					running.Add(1)
					defer running.Add(-1)
					was := submitted.Load()
					m.replica.Read(func(s *state.Machine) {
						if was && s.Job("before") == nil {
							t.Errorf("%s leads term %d without what was applied before", m.ID, term)
						}
					})
					turns <- turn{m.ID, term}
					<-ctx.Done()
				})
				return nil
			})
		}
		var stops []func() error
		for _, m := range c.masters {
			stops = append(stops, lead(m))
		}
		first := receive(t, turns)
		c.must(submitOf("before", 1))
		submitted.Store(true)
		last := first
		for range 5 {
			leader := c.masters[last.id]
			c.handOver(leader, leader.replica.Transfer)
			x := receive(t, turns)
			if x.term <= last.term || x.id == last.id {
				t.Fatalf("%+v follows %+v", x, last)
			}
			last = x
		}
		for _, stop := range stops {
			if err := stop(); err != nil {
				t.Error(err)
			}
		}
		if running.Load() != 0 {
			t.Error("a function of Leading outlives it")
		}
	})
}

// When a replica stops, the function of Leading ends, and Leading returns.
func TestLeadingEndsWithRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		began := make(chan struct{})
		stop := start(func(context.Context) error {
			c.masters["m1"].replica.Leading(context.Background(), func(ctx context.Context, _ uint64) {
				close(began)
				<-ctx.Done()
			})
			return nil
		})
		receive(t, began)
		c.stop("m1")
		if err := stop(); err != nil {
			t.Errorf("Leading: %v", err)
		}
	})
}
