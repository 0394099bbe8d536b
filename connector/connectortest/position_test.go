package connectortest

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/engine"
)

// queue has the numbers below end. Its position is the next number, and its source is correct apart from its bug.
type queue struct {
	bug          string
	end          int
	acknowledged int
	calls        int
}

func offset(position string) int {
	number, _, _ := strings.Cut(cmp.Or(position, "0"), " ")
	n, _ := strconv.Atoi(number)
	return n
}

func (q *queue) advance(_ context.Context, from string) (string, error) {
	to := strconv.Itoa(min(offset(from)+4, q.end))
	switch q.calls++; {
	case q.bug == "has the time in its position":
		to = fmt.Sprint(to, " ", q.calls)
	case q.bug == "has a binary position":
		to += " \xff"
	case q.bug == "returns no position if nothing is new" && to == from:
		to = ""
	case q.bug == "sticks to its first end" && offset(from) == 6:
		to = from
	}
	return to, nil
}

func (q *queue) source(*engine.Job) connector.Source[int, span] {
	return connector.Source[int, span]{
		Name: "a queue", Advance: q.advance,
		PlanRange: func(_ context.Context, from, to string) ([]connector.Split[span], error) {
			s := span{From: offset(from), To: offset(to)}
			switch {
			case q.bug == "acknowledges in Release":
				s.From = max(s.From, q.acknowledged)
			case q.bug == "reads to the end" && s.To-s.From < 4:
				s.To = q.end
			case q.bug == "repeats the last record of a run" && s.From == 6:
				s.From--
			}
			return []connector.Split[span]{{Value: s}}, nil
		},
		Read: func(ctx context.Context, s span, emit func(int) error) error {
			for n := s.From; n < s.To; n++ {
				if err := cmp.Or(ctx.Err(), emit(n)); err != nil {
					return err
				}
			}
			return nil
		},
		Release: func(_ context.Context, splits []span) error {
			if q.bug == "acknowledges in Release" {
				q.acknowledged = splits[0].To
			}
			return nil
		},
	}
}

func queueWith(bug string) func(*testing.T) Source[int, span] {
	return func(*testing.T) Source[int, span] {
		q := &queue{bug: bug, end: 6}
		s := Source[int, span]{New: q.source, Records: []int{0, 1, 2, 3, 4, 5}}
		if bug != "is tested without Add" {
			s.Add = func() ([]int, error) { q.end++; return []int{q.end - 1}, nil }
		}
		return s
	}
}

func TestCorrectSourceWithPosition(t *testing.T) { TestSource(t, queueWith("")) }

func TestBrokenSourcesWithPosition(t *testing.T) {
	broken := map[string]bool{}
	for _, c := range []struct{ bug, rule, text string }{
		{"is tested without Add", "one process", "needs Add"},
		{"has the time in its position", "one process", "return from if nothing is new"},
		{"has a binary position", "one process", `Advance has returned "4 \xff"`},
		{"returns no position if nothing is new", "one process", `Advance has returned "" after "6"`},
		{"acknowledges in Release", "ended plan", "6 missing"},
		{"reads to the end", "repeated PlanRange", "1 unexpected or repeated, such as {value:6}"},
		{"sticks to its first end", "consecutive ranges", "1 missing, such as {value:6}"},
		{"repeats the last record of a run", "consecutive ranges", "1 unexpected or repeated, such as {value:5}"},
	} {
		broken[c.rule] = true
		t.Run(c.bug, func(t *testing.T) {
			expectFailure(t, c.rule, c.text, func(run runner) { testSource(run, queueWith(c.bug)) })
		})
	}
	for _, r := range positionRules[int, span]() {
		if !broken[r.name] {
			t.Errorf("no source breaks the rule %q", r.name)
		}
	}
}
