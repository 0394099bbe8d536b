package warning

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"fletch/internal/base/diag/tally"
)

// summed returns the warnings of a job whose stage 3 has the given tasks.
func summed(t *testing.T, tasks ...func(s *Set)) []string {
	t.Helper()
	var sums tally.Counts
	for _, task := range tasks {
		var s Set
		task(&s)
		sums = sums.Add(s.Tallies(3))
	}
	return Shown(sums, func(stage int) int { return map[int]int{3: len(tasks)}[stage] })
}

func TestShown(t *testing.T) {
	type tasks = []func(*Set)
	warn := func(texts ...string) func(*Set) {
		return func(s *Set) {
			for _, text := range texts {
				s.Add(0, text)
			}
		}
	}
	vote := func(node int, topic string, texts ...string) func(*Set) {
		return func(s *Set) {
			for _, text := range texts {
				s.Vote(false, node, topic, text)
			}
		}
	}
	for name, c := range map[string]struct {
		tasks tasks
		want  []string
	}{
		"none":                 {tasks{warn(), warn("")}, nil},
		"the most common":      {tasks{warn("a", "a", "a", "b: c"), warn("b: c")}, []string{"b: c", "a"}},
		"all vote":             {tasks{vote(0, "x", "a"), vote(0, "x", "b"), vote(0, "x", "b")}, []string{"b"}},
		"a tie":                {tasks{vote(0, "x", "b"), vote(0, "x", "a")}, []string{"a"}},
		"one does not vote":    {tasks{vote(0, "x", "a"), warn()}, nil},
		"one votes twice":      {tasks{vote(0, "x", "a", "b"), warn()}, nil},
		"other topics":         {tasks{vote(0, "x", "a"), vote(0, "y", "a")}, nil},
		"other operators":      {tasks{vote(0, "x", "a"), vote(1, "x", "a")}, nil},
		"most can't tell":      {tasks{vote(0, "x", ""), vote(0, "x", ""), vote(0, "x", "", "a", "")}, []string{"a"}},
		"none can tell":        {tasks{vote(0, "x", ""), vote(0, "x", "")}, nil},
		"bytes that aren't ok": {tasks{warn("a\xff", "a\xfe")}, []string{"a\uFFFD"}},
	} {
		if got := summed(t, c.tasks...); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLimits(t *testing.T) {
	flood := func(from, nodes int) func(*Set) {
		return func(s *Set) {
			for i := range 5000 {
				s.Add(i%nodes, fmt.Sprint(from+i, strings.Repeat("é", 2000)))
				s.Vote(false, 0, fmt.Sprint(from+i), "")
			}
			s.Add(nodes, "of another operator")
			if n := len(s.Tallies(0)); n > maxOfTask+2 {
				t.Errorf("an attempt reports %d tallies", n)
			}
		}
	}
	one := summed(t, flood(0, 1))
	if len(one) != maxOfNode+2 || !slices.Equal(one[maxOfNode:], []string{"of another operator", leftOut}) {
		t.Errorf("one task: %.20q", one)
	}
	if text := one[0]; len(text) > 1000 || !utf8.ValidString(text) || !strings.HasSuffix(text, "é...") {
		t.Errorf("a long text became %q", text)
	}
	if many := summed(t, flood(0, 500), flood(10_000, 500)); len(many) != maxOfJob+1 || many[maxOfJob] != leftOut {
		t.Errorf("two tasks: %.20q", many)
	}
}

// Each task lacks other sparse fields, and all lack the last one.
func TestManyTopics(t *testing.T) {
	for structs, want := range map[int]string{1: "no a/b, c: d; see 0", 300: "no a/b, c: d"} {
		task := func(n int) func(*Set) {
			return func(s *Set) {
				for i := range 300 {
					s.Vote(false, 0, fmt.Sprint("field", n, i), fmt.Sprint("no {topic}; see ", i%structs, strings.Repeat(" ", 500)))
				}
				s.Vote(false, 0, "a/b, c: d", fmt.Sprint("no {topic}; see ", 300%(structs+1)*(structs-1), strings.Repeat(" ", 500)))
				size := 0
				for key := range s.Tallies(3) {
					size += len(key.Topics) + len(key.Text)
				}
				if size > 8000 {
					t.Errorf("an attempt reports %d bytes", size)
				}
			}
		}
		if got := summed(t, task(1), task(2)); len(got) != 1 || strings.TrimSpace(got[0]) != want {
			t.Errorf("%d structs: got %q, want %q", structs, got, want)
		}
	}
}
