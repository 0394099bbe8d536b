//go:build !purego

package engine_test

import (
	"os/exec"
	"strings"
	"testing"
)

// TestJobsInlineHelpers compiles a job that does not import the packages below engine.
func TestJobsInlineHelpers(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "build", "-gcflags=-m", "./testdata/inlined").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, name := range []string{"exec.(*Task).Advance", "exec.textBytes", "aggregate.(*Folding).Acc", "decimal.smallProduct", "decimal128.Num.Add"} {
		if !strings.Contains(string(out), "inlining call to "+name+"\n") {
			t.Errorf("a job calls %s instead of inlining it: see inline.go", name)
		}
	}
}
