package replica

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// TestCloseUnlocksDuringFork keeps a copy of the lock's descriptor, as a child process does between fork and exec.
func TestCloseUnlocksDuringFork(t *testing.T) {
	name := t.TempDir() + "/lock"
	lock, err := lockFile(name)
	if err != nil {
		t.Fatal(err)
	}
	fd, err := unix.Dup(int(lock.Fd()))
	if err != nil {
		t.Fatal(err)
	}
	inherited := os.NewFile(uintptr(fd), name)
	defer inherited.Close()

	if err := (&directory{lock: lock}).close(); err != nil {
		t.Fatal(err)
	}
	again, err := lockFile(name)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
}
