package sched

import (
	"context"
	"crypto/rand"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// program logs the effects of its calls, and its end.
type program struct {
	log  *strings.Builder
	main func(ctx context.Context, call func(name string) error)
}

func (program) Enter() func() { return func() {} }

func (pr program) Main(ctx context.Context, p *Process) {
	pr.main(ctx, func(name string) error {
		return p.Do(Call{Name: name, Writes: true, Remote: true, Commits: name == "b"}, func() error {
			pr.log.WriteString(name)
			return nil
		})
	})
}

func (pr program) Ended(killed bool) {
	pr.log.WriteString(map[bool]string{false: ".", true: "!"}[killed])
}

func TestFaults(t *testing.T) {
	// The bar is where Wait returns.
	for kind, want := range map[Kind]struct{ effects, failed string }{
		"":        {"abcd.|", ""},
		Kill:      {"ab!|", "c"},
		Freeze:    {"ab|cd.", ""},
		Stall:     {"ab|cd.", ""},
		Interrupt: {"abc.|", ""},
		Fail:      {"abd.|", "c"},
		Outage:    {"ab.|", "cd"},
		Lose:      {"abcd.|", "c"},
		Resend:    {"abccd.|", ""},
		Delay:     {"abd.|c", "c"},
	} {
		var log, failed strings.Builder
		s := New(t, nil)
		s.Wait(s.Start(program{&log, func(ctx context.Context, call func(string) error) {
			for _, name := range []string{"a", "b", "c", "d"} {
				if ctx.Err() == nil && call(name) != nil {
					failed.WriteString(name)
				}
			}
		}}, Fault{kind, 1, 1}, 1))
		log.WriteString("|")
		if !s.Drain() || log.String() != want.effects || failed.String() != want.failed {
			t.Errorf("%s: the effects are %q and %q have failed, want %q", kind, &log, &failed, want)
		}
	}
}

func TestOnlyAFreezeStopsTimers(t *testing.T) {
	for kind, want := range map[Kind]string{Freeze: "", Stall: "t"} {
		var log strings.Builder
		s := New(t, nil)
		s.Start(program{&log, func(_ context.Context, call func(string) error) {
			time.AfterFunc(time.Second, func() { call("t") })
			call("a")
		}}, Fault{Kind: kind}, 1)
		if s.Sleep(2 * time.Second); log.String() != want {
			t.Errorf("%s: got %q, want %q", kind, &log, want)
		}
		s.KillAll()
	}
}

func TestWaitGivesUp(t *testing.T) {
	s := New(t, nil)
	defer s.KillAll()
	hangs := program{new(strings.Builder), func(ctx context.Context, _ func(string) error) { <-ctx.Done() }}
	if s.Wait(s.Start(hangs, Fault{}, 1)) {
		t.Error("a process that hangs counts as ended")
	}
}

func TestSeedDeterminesOrder(t *testing.T) {
	race := func(seed uint64) string {
		var log strings.Builder
		s := New(t, nil)
		for range 2 {
			s.Start(program{&log, func(_ context.Context, call func(string) error) {
				var all sync.WaitGroup
				for range 10 {
					name := rand.Text()
					all.Go(func() { call(name) })
				}
				all.Wait()
			}}, Fault{}, seed)
		}
		s.Drain()
		return log.String()
	}
	if first := race(1); race(1) != first || race(2) == first {
		t.Error("the order must depend on the seed, and on nothing else")
	}
}
