// Package flocktest helps to test code that releases file locks.
package flocktest

import (
	"os"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// Inherit duplicates this process's descriptor of a file until the test ends. That imitates a child process between
// fork and exec, which shares the file's lock.
func Inherit(t *testing.T, path string) {
	t.Helper()
	fd, err := unix.FcntlInt(descriptor(t, path), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := unix.Close(fd); err != nil {
			t.Error(err)
		}
	})
}

func descriptor(t *testing.T, path string) uintptr {
	t.Helper()
	want, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if info, err := os.Stat("/proc/self/fd/" + entry.Name()); err != nil || !os.SameFile(info, want) {
			continue
		}
		fd, err := strconv.Atoi(entry.Name())
		if err != nil {
			t.Fatal(err)
		}
		return uintptr(fd)
	}
	t.Fatalf("%s is not open", path)
	return 0
}
