package source

import (
	"strings"
	"testing"
)

func TestShorten(t *testing.T) {
	const progress, problem = "go: downloading example.com/a v1.0.0\n", "a.go:1:1: module lookup disabled\n"
	got := shorten(strings.Repeat(progress, 50) + strings.Repeat(problem, maxLines+2) + "end")
	if want := strings.Repeat(problem, maxLines) + "... and 3 more lines"; got != want {
		t.Errorf("got\n%s", got)
	}
}
