//go:build integration

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"fletch/internal/base/sys/kerneltest"
)

// TestFeatures shows that the machine has what restrict takes away. TestRestrict runs it again, and expects it to fail.
func TestFeatures(t *testing.T) {
	t.Run("namespaces", func(t *testing.T) { kerneltest.NeedNamespaces(t) })
	t.Run("landlock", func(t *testing.T) { kerneltest.NeedLandlock(t) })
	t.Run("clone", func(t *testing.T) {
		child := exec.Command("true")
		child.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER}
		if err := child.Run(); err != nil {
			t.Fatalf("clone into a user namespace: %v", err)
		}
	})
}

func TestRestrict(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	restrict := filepath.Join(t.TempDir(), "restrict")
	if out, err := exec.Command("go", "build", "-o", restrict, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		script string // $0 is this test program
		code   int
		output string
	}{
		{`"$0" -test.run=Features/namespaces`, 1, "needs user namespaces"},
		{`"$0" -test.run=Features/landlock`, 1, "needs Landlock"},
		{`"$0" -test.run=Features/clone`, 1, "operation not permitted"},
		{`test $(id -u) != 0 && echo own > file && cat file`, 0, "own"},
		{`touch file && chmod 0 file && LC_ALL=C cat file`, 1, "Permission denied"},
		{`exit 7`, 7, ""},
	} {
		cmd := exec.Command(restrict, "sh", "-c", test.script, self)
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != test.code || !strings.Contains(string(out), test.output) {
			t.Errorf("%s: %v, want exit code %d and %q:\n%s", test.script, err, test.code, test.output, out)
		}
	}
}
