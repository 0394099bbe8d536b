package running

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// killed is the command
//
//	killed FAILPOINT
//
// which adds a file to the input of the job appends, kills that at a failpoint, and repeats its command. Both outputs
// must then have each line of the input once.
func killed(ts *testscript.TestScript, _ bool, args []string) {
	point := args[0]
	ts.Check(os.WriteFile(ts.MkAbs("in/"+point+".txt"), []byte(point+"\n"), 0o666))
	ts.Check(os.WriteFile(ts.MkAbs("points/"+point), []byte("kill 1\n"), 0o600))

	run := []string{"run", "--quiet", ts.Getenv("JOBS") + "/appends"}
	if err := ts.Exec("fletch", run...); err == nil || !strings.Contains(ts.ReadFile("stderr"), "was killed") {
		ts.Fatalf("the job was not killed: %v", err)
	}
	ts.Check(ts.Exec("fletch", run...))
	for _, output := range []string{"results/a", "results/b"} {
		if got, want := linesOf(ts, output+"/part-*"), linesOf(ts, "in/*"); !slices.Equal(got, want) {
			ts.Fatalf("%s has %q, want %q", output, got, want)
		}
	}
}

// linesOf returns the sorted lines of the files that match a pattern.
func linesOf(ts *testscript.TestScript, pattern string) (lines []string) {
	files, err := filepath.Glob(ts.MkAbs(pattern))
	ts.Check(err)
	for _, file := range files {
		lines = slices.AppendSeq(lines, strings.Lines(ts.ReadFile(file)))
	}
	slices.Sort(lines)
	return lines
}
