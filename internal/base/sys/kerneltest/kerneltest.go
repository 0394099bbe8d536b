//go:build integration || kernel

// Package kerneltest fails a test at once if the machine lacks a kernel feature that the test needs, and names the feature.
// Without that check, such a test would fail obscurely, or wait for a process that never starts.
//
// The build constraint keeps these tests out of go test ./..., which has to pass on any Linux.
package kerneltest

import (
	"context"
	"fmt"
	"os/exec"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

// probeNamespaces returns an error unless this user may create a user namespace and mount file systems in it.
// The probe mounts something, because Ubuntu grants the namespace but no capabilities in it.
var probeNamespaces = sync.OnceValue(func() error {
	probe := exec.CommandContext(context.Background(),
		"unshare", "--map-root-user", "--mount", "--pid", "--fork", "mount", "-t", "tmpfs", "none", "/tmp")
	if out, err := probe.CombinedOutput(); err != nil {
		return fmt.Errorf("this test needs user namespaces; see docs/internals/testing.md#kernel-features: %w: %s", err, out)
	}
	return nil
})

// NeedNamespaces fails the test unless this user may create namespaces.
func NeedNamespaces(t testing.TB) {
	t.Helper()
	if err := probeNamespaces(); err != nil {
		t.Fatal(err)
	}
}

// NeedLandlock fails the test unless the kernel has Landlock.
func NeedLandlock(t testing.TB) {
	t.Helper()
	_, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	if errno != 0 {
		t.Fatalf("this test needs Landlock; see docs/internals/testing.md#kernel-features: %v", errno)
	}
}
