// Package newjob tests fletch init and fletch vendor. A new job has a copy of Fletch's sources, which takes a while to compile.
package newjob

import (
	"os/exec"
	"testing"

	"fletch/test/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

func TestScripts(t *testing.T) {
	// The scripts run without a network, and go mod vendor needs more modules than building fletch has fetched.
	if out, err := exec.CommandContext(t.Context(), "go", "mod", "download").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	clitest.RunScripts(t, "testdata", nil)
}
