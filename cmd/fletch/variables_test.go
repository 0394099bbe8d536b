package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/text/spelling"
	"fletch/local"
)

// TestVariables checks that every variable that the repository mentions is read by a command.
func TestVariables(t *testing.T) {
	known := variables(app(io.Discard, io.Discard))
	for _, name := range []string{
		"FLETCH_MASTER", "FLETCH_CONFIG", "FLETCH_LOST_AFTER", "FLETCH_PARTITIONS", "FLETCH_EXPLAIN", "FLETCH_SDK", "FLETCH_STATUS_FD", "FLETCH_FAILPOINTS",
	} {
		if !slices.Contains(known, name) {
			t.Errorf("%s is not known", name)
		}
	}
	var environ []string
	for _, name := range known {
		environ = append(environ, name+"=x")
	}
	var own []string
	for _, s := range local.Settings {
		own = append(own, s.Env)
	}
	for _, s := range spelling.Strays(environ, own) {
		if s.Similar != "" {
			t.Errorf("a program that runs by itself takes %s for %s", s.Name, s.Similar)
		}
	}
	var printed strings.Builder
	warnUnknownVariables(app(io.Discard, io.Discard), append(environ, "FLETCH_MASTRE=x", "FLETCH_COLOUR=red", "FLETCH_PORT=tcp://10.0.0.1:80", "HOME=/"), &printed)
	const want = "warning: the variable FLETCH_MASTRE has no effect: did you mean FLETCH_MASTER?\n"
	if printed.String() != want {
		t.Errorf("printed\n%s\nwant\n%s", &printed, want)
	}
}
