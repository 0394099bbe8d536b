package connectortest

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"

	"fletch/connector"
	"fletch/engine"
)

type span struct {
	From, To int
	Label    string
}

// counter has the numbers from first on. Its source reads them from a snapshot that ends with the plan, and is correct apart from its bug.
type counter struct {
	bug      string
	first    int
	snapshot int
	plan     context.Context
	consumed map[span]bool
}

func (c *counter) source(*engine.Job) connector.Source[int, span] {
	var planned bool
	var cursor atomic.Int64
	return connector.Source[int, span]{
		Name: "numbers",
		Plan: func(ctx context.Context) ([]connector.Split[span], error) {
			if c.bug != "plans once" || c.plan == nil {
				planned, c.plan, c.snapshot = true, ctx, c.first
			}
			second := span{From: 3, To: 6}
			switch c.bug {
			case "has overlapping splits":
				second.From--
			case "has bytes in a string":
				second.Label = "\xff"
			}
			return []connector.Split[span]{{Value: span{To: 3}}, {Value: second}}, nil
		},
		Read: func(ctx context.Context, s span, emit func(int) error) error {
			switch {
			case c.bug == "keeps state in a variable" && !planned:
				return errors.New("not planned")
			case c.bug == "consumes" && c.consumed[s]:
				return nil
			case c.bug == "consumes":
				c.consumed[s] = true
			case c.bug == "waits for no context" && ctx.Err() != nil:
				<-c.plan.Done()
				return ctx.Err()
			case c.bug == "does not wrap ErrPlanLost" && c.plan.Err() != nil:
				return errors.New("no snapshot")
			case c.plan.Err() != nil:
				return fmt.Errorf("no snapshot: %w", connector.ErrPlanLost)
			}
			at, first := new(atomic.Int64), c.snapshot
			switch c.bug {
			case "shares a cursor":
				at = &cursor
			case "has no snapshot":
				first = c.first
			}
			for at.Store(int64(s.From)); at.Load() < int64(s.To); at.Add(1) {
				if latency(); ctx.Err() != nil && c.bug != "ignores the context" {
					return ctx.Err()
				}
				if err := emit(first + int(at.Load())); err != nil && c.bug == "swallows emit's error" {
					return nil
				} else if err != nil && c.bug != "ignores emit's error" {
					return err
				}
			}
			return nil
		},
		Release: func(context.Context, []span) error {
			if c.bug == "releases with the plan's context" {
				return c.plan.Err()
			}
			return nil
		},
	}
}

func counterWith(bug string) func(*testing.T) Source[int, span] {
	return func(*testing.T) Source[int, span] {
		c := &counter{bug: bug, consumed: map[span]bool{}}
		return Source[int, span]{New: c.source, Records: []int{0, 1, 2, 3, 4, 5}, Change: func() error { c.first++; return nil }}
	}
}

func TestCorrectSource(t *testing.T) { TestSource(t, counterWith("")) }

func TestBrokenSources(t *testing.T) {
	broken := map[string]bool{}
	for _, c := range []struct{ bug, rule, text string }{
		{"has overlapping splits", "one process", "1 unexpected or repeated, such as {value:2}"},
		{"keeps state in a variable", "many processes", "not into variables"},
		{"consumes", "repeated Read", "6 missing"},
		{"shares a cursor", "concurrent Read", "other records when it is read concurrently"},
		{"ignores emit's error", "error of emit", "a failing emit 3 times"},
		{"swallows emit's error", "error of emit", "has returned: <nil>"},
		{"ignores the context", "ended context", "Read has returned nil"},
		{"waits for no context", "ended context", "has not returned within 1m0s"},
		{"does not wrap ErrPlanLost", "ended plan", "Read after the context of Plan has ended has failed"},
		{"plans once", "ended plan", "Read has failed"},
		{"releases with the plan's context", "ended plan", "Release has failed"},
		{"has no snapshot", "changed data", "split 0 has other records after the change"},
		{"has bytes in a string", "real job", "is not UTF-8"},
	} {
		broken[c.rule] = true
		t.Run(c.bug, func(t *testing.T) {
			expectFailure(t, c.rule, c.text, func(run runner) { testSource(run, counterWith(c.bug)) })
		})
	}
	for _, r := range sourceRules[int, span]() {
		if !broken[r.name] {
			t.Errorf("no source breaks the rule %q", r.name)
		}
	}
}
