package disktest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

// Refusing calls f as with a kernel or a file system that returns errno for the given system calls. f must make these
// calls on its own goroutine.
func Refusing(t *testing.T, errno unix.Errno, calls []uint32, f func()) {
	t.Helper()
	// The kernel answers, and not a goroutine as in watch. Go makes some calls, such as prlimit, without telling its scheduler. If one of
	// these waited for a goroutine while the garbage collector waits for all threads, none would ever continue.
	var err error
	var work sync.WaitGroup
	work.Go(func() {
		runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
		if _, err = filter(calls, unix.SECCOMP_RET_ERRNO|uint32(errno), 0); err == nil {
			f()
		}
	})
	if work.Wait(); err != nil {
		t.Fatalf("refuse system calls by seccomp: %v", err)
	}
}

// WithoutDirSync calls f as with a file system that can sync only files, and returns errno for the fsync of a
// directory.
func WithoutDirSync(t *testing.T, errno unix.Errno, f func()) {
	t.Helper()
	err := watch(fsyncs, func(q notification) (reply, error) {
		path, err := pathOf(q.args[0])
		if err != nil {
			return reply{}, err
		}
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			return proceed, err
		}
		return refuse(errno), nil
	}, f)
	if err != nil {
		t.Fatal(err)
	}
}

// silly is the prefix of the names that NFS gives to files that are removed while they are open (a "silly rename").
const silly = ".nfs"

// OnNFS calls f as with a file system that keeps a removed file in its directory until it is closed. f must remove
// files on its own goroutine.
func OnNFS(t *testing.T, f func()) {
	t.Helper()
	err := watch([]uint32{unix.SYS_UNLINKAT}, func(q notification) (reply, error) {
		path, err := removed(q)
		if err != nil {
			return reply{}, err
		}
		if q.args[2]&unix.AT_REMOVEDIR != 0 {
			return proceed, forget(path)
		}
		switch open, err := isOpen(path); {
		case err != nil || !open:
			return proceed, err
		case strings.HasPrefix(filepath.Base(path), silly):
			return refuse(unix.EBUSY), nil
		}
		return reply{}, os.Rename(path, filepath.Join(filepath.Dir(path), silly+filepath.Base(path)))
	}, f)
	if err != nil {
		t.Fatal(err)
	}
}

// removed returns the path in a call of unlinkat.
func removed(q notification) (string, error) {
	memory, err := os.Open("/proc/self/mem")
	if err != nil {
		return "", err
	}
	defer memory.Close()
	text := make([]byte, unix.PathMax)
	n, err := memory.ReadAt(text, int64(q.args[1]))
	name, _, ended := bytes.Cut(text[:n], []byte{0})
	if !ended {
		return "", fmt.Errorf("read the path of unlinkat: %w", err)
	}
	if filepath.IsAbs(string(name)) {
		return string(name), nil
	}
	dir, err := pathOf(q.args[0])
	return filepath.Join(dir, string(name)), err
}

// forget removes the files that NFS has kept in a directory and that are no longer open.
func forget(dir string) error {
	kept, err := filepath.Glob(filepath.Join(dir, silly+"*"))
	for _, path := range kept {
		open, err := isOpen(path)
		if err == nil && !open {
			err = os.Remove(path)
		}
		if err != nil {
			return err
		}
	}
	return err
}

// isOpen reports whether this process has a file open.
func isOpen(path string) (bool, error) {
	fds, err := os.ReadDir("/proc/self/fd")
	for _, fd := range fds {
		if have, err := os.Readlink("/proc/self/fd/" + fd.Name()); err == nil && have == path { // it may have been closed since ReadDir
			return true, nil
		}
	}
	return false, err
}

// pathOf returns the current path of an open file.
func pathOf(fd uint64) (string, error) {
	return os.Readlink(fmt.Sprintf("/proc/self/fd/%d", int32(fd)))
}
