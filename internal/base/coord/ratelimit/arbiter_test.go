package ratelimit

import (
	"maps"
	"math"
	"testing"
	"time"
)

var began = time.Unix(1000, 0)

// drain steps an Arbiter until no request waits, and returns the starts by ID.
func drain(t *testing.T, a *Arbiter) map[uint64]time.Duration {
	starts := map[uint64]time.Duration{}
	for now := began; !now.IsZero(); {
		_, now = a.Advance(now, func(_ Source, m Grants) {
			for _, g := range m.Calls {
				if starts[g.ID] = m.Clock + g.Delay; g.Delay > LookAhead {
					t.Errorf("%d is granted %v ahead", g.ID, g.Delay)
				}
			}
		})
	}
	return starts
}

func TestArbiter(t *testing.T) {
	const s = time.Second
	call := func(id uint64, charges ...Charge) Request { return Request{id, charges} }
	type starts = map[uint64]time.Duration
	for name, test := range map[string]struct {
		succeeds bool
		m        Requests
		want     starts
	}{
		"a heavy call keeps its place": {
			m:    Requests{Calls: []Request{call(1, Charge{1, s}), call(2, Charge{1, 9 * s}), call(3, Charge{1, s})}},
			want: starts{1: 0, 2: s, 3: 10 * s},
		},
		"a blocked key holds up no other": {
			m: Requests{Calls: []Request{
				call(1, Charge{1, ms}, Charge{2, s}), call(2, Charge{1, ms}, Charge{2, s}), call(3, Charge{1, ms}, Charge{3, s}),
			}},
			want: starts{1: 0, 2: s, 3: ms},
		},
		"a successor assumes a call just before, also in a bucket that was paused": {
			succeeds: true,
			m:        Requests{Pauses: []Pause{{2, s}}, Calls: []Request{call(1, Charge{1, s}), call(2, Charge{1, s}), call(3, Charge{2, 5 * s})}},
			want:     starts{1: LookAhead + s, 2: LookAhead + 2*s, 3: LookAhead + 5*s},
		},
		"a pause holds without a cost": {
			m:    Requests{Pauses: []Pause{{2, s}}, Calls: []Request{call(1, Charge{1, ms}, Charge{2, 0})}},
			want: starts{1: s},
		},
		"a repeated request is charged once": {
			m:    Requests{Calls: []Request{call(1, Charge{1, s}), call(1, Charge{1, s}), call(2, Charge{1, s}), call(2, Charge{1, s}), call(3, Charge{1, s})}},
			want: starts{1: 0, 2: s, 3: 2 * s},
		},
		"values are clamped": {
			m: Requests{Withdrawn: []uint64{9}, Pauses: []Pause{{2, math.MaxInt64}, {3, math.MinInt64}}, Calls: []Request{
				call(1, Charge{1, math.MaxInt64}), call(2, Charge{1, math.MinInt64}), call(3, Charge{1, s}), call(4, Charge{2, s}, Charge{3, s}),
				call(5), call(6, make([]Charge, MaxCharges+1)...),
			}},
			want: starts{1: 0, 2: 0, 3: MaxCost, 4: MaxPause, 5: 0},
		},
	} {
		a := NewArbiter(began, test.succeeds)
		a.Receive(began, Source{}, test.m)
		if got := drain(t, a); !maps.Equal(got, test.want) {
			t.Errorf("%s: the starts are %v, want %v", name, got, test.want)
		}
	}
}

// TestCaps fills a job's share of the Arbiter's memory. Its call waits for room, and that of another job does not.
func TestCaps(t *testing.T) {
	a, greedy := NewArbiter(began, false), Source{Job: "greedy"}
	var m Requests
	for i := range MaxPauses {
		m.Pauses = append(m.Pauses, Pause{Bucket(100 + i), time.Minute})
	}
	m.Calls = []Request{{1, []Charge{{1, ms}}}}
	a.Receive(began, greedy, m)
	a.Receive(began, Source{Job: "other"}, Requests{Pauses: []Pause{{3, ms}}, Calls: []Request{{2, []Charge{{2, ms}}}}})
	if n := len(a.Pauses(began)); n != maxJobBuckets/pauseSize+1 {
		t.Errorf("it keeps %d pauses", n)
	}
	if got := drain(t, a); got[1] < time.Minute || got[1] > time.Minute+2*roomInterval || got[2] != 0 {
		t.Errorf("the starts are %v", got)
	}

	a, m = NewArbiter(began, true), Requests{}
	for i := range 3 * MaxRequests {
		m.Calls = append(m.Calls, Request{uint64(i), []Charge{{1, time.Second}}})
	}
	if a.Receive(began, greedy, m); len(a.requests[greedy]) != 2*MaxRequests {
		t.Errorf("it keeps %d requests", len(a.requests[greedy]))
	}
	if a.Withdraw(func(s Source) bool { return s == greedy }); len(drain(t, a)) > 0 {
		t.Error("withdrawn requests are granted")
	}
}
