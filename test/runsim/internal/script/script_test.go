package script

import (
	"slices"
	"testing"
)

func TestParse(t *testing.T) {
	s := Parse("# why\npipeline  dir\n\nrun bug kill=1+2 # how\n")
	if got, want := s.String(), "pipeline dir\nrun bug kill=1+2\n"; got != want {
		t.Fatalf("got %q, want %q", got, want)
	}
	if e := s[1]; !e.Has("bug") || e.Has("kill") || e.Value("kill") != "1+2" || e.Value("bug") != "" {
		t.Errorf("wrong options of %v", e)
	}
}

func TestShrink(t *testing.T) {
	// Without "guard", "trap" makes it pass. So "guard" can only go in a later round, after that option.
	fails := func(s Script) bool {
		has := func(word string) bool { return slices.Contains(s.Words(), word) }
		return has("dir") && has("kill") && has("last") && (has("guard") || !has("trap"))
	}
	s := Parse("pipeline a dir b\nx\nguard\nrun trap kill=1+2 y\nx\nx\nlast")
	before := s.String()
	if got, want := Shrink(s, fails).String(), "pipeline dir\nrun kill=1+2\nlast\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if s.String() != before {
		t.Errorf("the original has changed to %q", s)
	}
}
