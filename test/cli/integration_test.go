//go:build integration

package cli

import (
	"testing"

	"fletch/internal/base/sys/kerneltest"
	"fletch/test/internal/clitest"
)

// TestMountScripts runs the scripts that mount full or read-only file systems.
func TestMountScripts(t *testing.T) {
	t.Parallel()
	kerneltest.NeedNamespaces(t)
	clitest.RunScripts(t, "testdata/mounts", commands)
}

// TestExecutorScripts runs the scripts whose jobs need an executor program of their own. Fletch compiles that with fixed
// flags, so under a plain go test it would compile the whole engine twice more.
func TestExecutorScripts(t *testing.T) {
	t.Parallel()
	clitest.RunScripts(t, "testdata/executor", commands)
}
