package state

import (
	"fmt"
	"strings"
	"testing"
)

func TestCountersCountEachTaskOnce(t *testing.T) {
	m, j := planned(t, 3)
	attempt := func(task int, number uint64) AttemptID {
		return AttemptID{Job: "a", Task: task, Term: 1, Number: number}
	}
	counted := func(id AttemptID, n int64) Counted { return Counted{Attempt: id, Counters: map[string]int64{"n": n}} }
	result := fittingResult(j, attempt(0, 0), nil)
	result.Counters = map[string]int64{"n": 1}
	for _, c := range []Command{Commit{Attempt: attempt(0, 0), Result: result}, Fail{Attempt: attempt(1, 1)}} {
		if _, err := m.Apply(c); err != nil {
			t.Fatal(err)
		}
	}
	ended := counted(attempt(2, 9), 100)
	ended.Ended = true
	replaced := attempt(2, 2)
	replaced.StageAttempt++
	for name, test := range map[string]struct {
		attempts []Counted
		want     int64
	}{
		"none":                  {nil, 1},
		"two tasks":             {[]Counted{counted(attempt(1, 2), 10), counted(attempt(2, 3), 100)}, 111},
		"a winner and a loser":  {[]Counted{counted(attempt(0, 0), 10), counted(attempt(0, 5), 100)}, 1},
		"a failed attempt":      {[]Counted{counted(attempt(1, 1), 10), counted(attempt(1, 2), 100)}, 101},
		"speculation":           {[]Counted{counted(attempt(2, 9), 100), counted(attempt(2, 3), 10)}, 11},
		"one of two has ended":  {[]Counted{counted(attempt(2, 3), 10), ended}, 101},
		"another stage attempt": {[]Counted{counted(replaced, 10)}, 1},
		"no such task":          {[]Counted{counted(attempt(3, 4), 10)}, 1},
	} {
		if got := m.Job("a").Counters(test.attempts...)["n"]; got != test.want {
			t.Errorf("%s: the counter is %d, want %d", name, got, test.want)
		}
	}
	if _, err := m.Apply(Abort{Job: "a"}); err != nil {
		t.Fatal(err)
	}
	if got := m.Job("a").Counters(counted(attempt(1, 2), 10))["n"]; got != 1 {
		t.Errorf("the counter of the ended job is %d, want that of its committed task", got)
	}
}

func TestPartialCountersAreLimited(t *testing.T) {
	_, j := planned(t, 1)
	long := strings.Repeat("!", maxPartialName+1)
	counters := map[string]int64{long: 1}
	for i := range 2 * maxPartialCounters {
		counters[fmt.Sprint(i)] = 1
	}
	got := j.Counters(Counted{Attempt: AttemptID{Job: "a"}, Counters: counters})
	if len(got) > maxPartialCounters || got["0"] != 1 || got[long] != 0 {
		t.Errorf("there are %d counters; the first is %d, and the long one %d", len(got), got["0"], got[long])
	}
}
