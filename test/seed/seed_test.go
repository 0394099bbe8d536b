package seed

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestVariable(t *testing.T) {
	t.Setenv(Variable, "")
	fixed := Rand(t).Uint64()
	if got := Get(t); got != 1 {
		t.Errorf("the seed is %d by default, want 1", got)
	}
	t.Setenv(Variable, "77")
	if got := Get(t); got != 77 || Rand(t).Uint64() == fixed {
		t.Errorf("the seed is %d, want 77 and other numbers", got)
	}
}

func TestRapidRepeats(t *testing.T) {
	var runs [2][]uint64
	for i := range runs {
		rapid.Check(t, func(t *rapid.T) { runs[i] = append(runs[i], rapid.Uint64().Draw(t, "number")) })
	}
	if !slices.Equal(runs[0], runs[1]) {
		t.Errorf("rapid drew %v, and then %v", runs[0], runs[1])
	}
}

// TestPropertyTestsAreSeeded checks that each test program that links rapid also links this package.
func TestPropertyTestsAreSeeded(t *testing.T) {
	const programs = `{{if eq .Name "main"}}{{.ImportPath}} {{join .Deps " "}}{{end}}`
	out, err := exec.Command("go", "list", "-C", "../..", "-test", "-tags=integration", "-f", programs, "./...").Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list: %v", err)
	}
	for line := range strings.Lines(string(out)) {
		linked := strings.Fields(line)
		if slices.Contains(linked, "pgregory.net/rapid") && !slices.Contains(linked, "fletch/test/seed") {
			t.Errorf(`%s has a random seed: import _ "fletch/test/seed"`, linked[0])
		}
	}
}
