package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// event is a line of go test -json; see go doc test2json.
type event struct {
	Action  string
	Package string
	Test    string // empty if the event concerns the whole package
	Output  string
	Elapsed float64 // in seconds
}

// suite is a package whose tests are running. Its counts are of top-level tests.
type suite struct {
	passed, failed int
	output         map[string][]string // by test, until it ends; the empty name is the package itself
}

// tally counts results and prints them.
type tally struct {
	out             *bufio.Writer
	suites          map[string]*suite
	passed, skipped int
	failures        []string // top-level tests, and packages that failed although none of their tests did
}

// run reads events until the input ends. It returns an error if anything failed, or if no test ran.
func run(in io.Reader, out io.Writer) error {
	t := &tally{out: bufio.NewWriter(out), suites: map[string]*suite{}}
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 16<<20) // all of a compiler's messages may come as one event
	for lines.Scan() {
		var e event
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			e = event{Output: lines.Text() + "\n"}
		}
		t.add(e)
		if err := t.out.Flush(); err != nil {
			return err
		}
	}
	return errors.Join(lines.Err(), t.finish(), t.out.Flush())
}

func (t *tally) add(e event) {
	if e.Package == "" { // output of the build
		fmt.Fprint(t.out, e.Output)
		return
	}
	s := t.suites[e.Package]
	if s == nil {
		s = &suite{output: map[string][]string{}}
		t.suites[e.Package] = s
	}
	switch e.Action {
	case "output":
		if !strings.HasPrefix(e.Output, "=== ") { // RUN, PAUSE and CONT
			s.output[e.Test] = append(s.output[e.Test], e.Output)
		}
	case "pass", "fail", "skip":
		if e.Test == "" {
			t.endPackage(s, e)
		} else {
			t.endTest(s, e)
		}
	}
}

func (t *tally) endTest(s *suite, e event) {
	if e.Action == "fail" {
		fmt.Fprintf(t.out, "=== %s %s\n%s", e.Package, e.Test, strings.Join(s.output[e.Test], ""))
	}
	delete(s.output, e.Test)
	if strings.Contains(e.Test, "/") {
		return
	}
	switch e.Action {
	case "pass":
		s.passed++
		t.passed++
	case "fail":
		s.failed++
		t.failures = append(t.failures, e.Package+" "+e.Test)
	case "skip":
		t.skipped++
	}
}

func (t *tally) endPackage(s *suite, e event) {
	delete(t.suites, e.Package)
	switch e.Action {
	case "pass":
		fmt.Fprintf(t.out, "ok    %-44s %4d passed %6.1fs\n", e.Package, s.passed, e.Elapsed)
	case "fail":
		// The report of a crash or a timeout is in the output of a test that never ended.
		for _, test := range slices.Sorted(maps.Keys(s.output)) {
			fmt.Fprint(t.out, strings.Join(s.output[test], ""))
		}
		if s.failed == 0 {
			t.failures = append(t.failures, e.Package)
		}
	}
}

func (t *tally) finish() error {
	for _, name := range slices.Sorted(maps.Keys(t.suites)) { // go test was killed
		t.add(event{Action: "fail", Package: name})
	}
	fmt.Fprintf(t.out, "\n%d passed, %d failed, %d skipped\n", t.passed, len(t.failures), t.skipped)
	switch {
	case len(t.failures) > 0:
		return errors.New("FAIL  " + strings.Join(t.failures, "\nFAIL  "))
	case t.passed == 0:
		return errors.New("no test ran")
	}
	return nil
}
