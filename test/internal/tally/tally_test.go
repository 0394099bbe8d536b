package main

import (
	"bytes"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
)

// TestResults gives tally the output of the real go test, for each way in which a package can end.
func TestResults(t *testing.T) {
	const pkg = "fletch/test/internal/tally/testdata/sample"
	for _, test := range []struct{ flag, output, counts, err string }{
		{"-run=Passes", "ok    " + pkg, "1 passed, 0 failed", "<nil>"},
		{"-run=Passes|Fails", "wrong answer", "1 passed, 1 failed", "FAIL  " + pkg + " TestFails"},
		{"-run=Crashes", "panic: in a goroutine", "0 passed, 1 failed", "FAIL  " + pkg},
		{"-run=Nothing", "", "0 passed, 0 failed", "no test ran"},
		{"-gcflags=-lang=go1.0", "requires go1.", "0 passed, 1 failed", "FAIL  " + pkg},
	} {
		events, _ := exec.Command("go", "test", "-json", "-count=1", "-vet=off", test.flag, pkg).Output()
		var out strings.Builder
		if err := run(bytes.NewReader(events), &out); fmt.Sprint(err) != test.err {
			t.Errorf("%s: error %v, want %s", test.flag, err, test.err)
		}
		got := out.String()
		if !strings.Contains(got, test.output) || !strings.HasSuffix(got, "\n"+test.counts+", 0 skipped\n") {
			t.Errorf("%s: want %q and %q in\n%s", test.flag, test.output, test.counts, got)
		}
		if strings.Contains(got, "noise") {
			t.Errorf("%s: the log of a passing test is shown:\n%s", test.flag, got)
		}
	}
}

// TestUnfinishedPackage checks that a slow package holds no result back, and fails if its own never comes.
func TestUnfinishedPackage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, events := io.Pipe()
		var out strings.Builder
		ended := make(chan error)
		go func() { ended <- run(in, &out) }()
		fmt.Fprintln(events, `{"Action": "start", "Package": "slow"}`)
		fmt.Fprintln(events, `{"Action": "pass", "Package": "fast"}`)
		synctest.Wait()
		if !strings.HasPrefix(out.String(), "ok    fast") {
			t.Errorf("printed so far: %q", &out)
		}
		events.Close()
		if err := <-ended; fmt.Sprint(err) != "FAIL  slow" {
			t.Errorf("error %v, want the unfinished package", err)
		}
	})
}
