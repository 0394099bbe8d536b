//go:build integration

package disktest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/kerneltest"
)

// mountsVariable names the test that a child process runs with mounts of its own.
const mountsVariable = "FLETCH_TEST_MOUNTS"

// OwnMounts reports whether a top-level test may call Small. If not, it has run the test in a child process that may, and the caller has
// to return.
func OwnMounts(t *testing.T) bool {
	t.Helper()
	return ownMounts(t, func() {})
}

// OwnMountsInParallel is t.Parallel and OwnMounts, but starts the child while no other test runs. Until it calls exec, a child has copies
// of all open sockets, so a test that restarts a server would find its port in use.
func OwnMountsInParallel(t *testing.T) bool {
	t.Helper()
	return ownMounts(t, t.Parallel)
}

func ownMounts(t *testing.T, afterStart func()) bool {
	t.Helper()
	if os.Getenv(mountsVariable) == t.Name() {
		return true
	}
	kerneltest.NeedNamespaces(t)
	child := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^"+regexp.QuoteMeta(t.Name())+"$", "-test.timeout=5m")
	child.Env = append(os.Environ(), mountsVariable+"="+t.Name())
	child.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}},
	}
	var out strings.Builder
	child.Stdout, child.Stderr = &out, &out
	if err := child.Start(); err != nil {
		t.Fatalf("start a process in a user namespace: %v", err)
	}
	afterStart()
	if err := child.Wait(); err != nil {
		t.Errorf("in a user namespace: %v\n%s", err, &out)
	}
	return false
}

// Small returns an empty file system of a size, which lasts until the test ends. See OwnMounts.
func Small(t *testing.T, bytes int64) (dir string) {
	t.Helper()
	dir = t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%d", bytes)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// Fill adds to a file in a directory of Small until no byte is free, as another program might.
func Fill(t *testing.T, dir string) {
	t.Helper()
	f, err := os.OpenFile(filepath.Join(dir, "filler"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	for block := make([]byte, 1<<20); err == nil; {
		_, err = f.Write(block)
	}
	if closed := f.Close(); !errors.Is(err, unix.ENOSPC) || closed != nil {
		t.Fatal(errors.Join(err, closed))
	}
}
