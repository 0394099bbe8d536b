package platform

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// These tests hold for both versions.

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestRequireLinux(t *testing.T) {
	err := RequireLinux("a worker")
	if (err == nil) != Linux || err != nil && !strings.HasPrefix(err.Error(), "a worker needs Linux") {
		t.Errorf("the error is %v", err)
	}
}

func TestAllocate(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	must(t, err)
	defer f.Close()
	_, err = f.WriteString("head")
	must(t, err)
	const more = 2<<20 + 1
	must(t, Allocate(f, 4, more))
	got, err := os.ReadFile(f.Name())
	if must(t, err); string(got) != "head"+strings.Repeat("\x00", more) {
		t.Errorf("the file has %d bytes, and begins with %.8q", len(got), got)
	}
}

func TestPipe(t *testing.T) {
	ends, err := Pipe()
	must(t, err)
	_, err = unix.Write(ends[1], []byte("abc"))
	if must(t, err); Unread(ends[0]) != 3 {
		t.Errorf("the pipe has %d bytes, want 3", Unread(ends[0]))
	}
	for _, fd := range ends {
		flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
		if must(t, errors.Join(err, unix.Close(fd))); flags&unix.FD_CLOEXEC == 0 {
			t.Error("programs would inherit the pipe")
		}
	}
}

func TestAwaitExitLeavesTheStatus(t *testing.T) {
	cmd := exec.Command("sh", "-c", "exit 7")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must(t, cmd.Start())
	must(t, errors.Join(AwaitExit(cmd.Process.Pid), AwaitExit(cmd.Process.Pid), KillGroup(cmd.Process.Pid)))
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 7 {
		t.Errorf("the child has ended with %v", err)
	}
}

func TestExecutable(t *testing.T) {
	t.Chdir(t.TempDir())
	info, err := os.Stat(Executable())
	if must(t, err); info.Size() < 1<<20 {
		t.Errorf("%s has only %d bytes", Executable(), info.Size())
	}
}

func TestMemory(t *testing.T) {
	total, err := TotalMemory()
	if peak := PeakMemory(); err != nil || peak < 1<<20 || uint64(peak) > total {
		t.Errorf("the process has used %d of %d bytes: %v", peak, total, err)
	}
}

func TestFileSystemOf(t *testing.T) {
	dir := t.TempDir()
	if s := FileSystemOf(dir); s.FreeBytes <= 0 || s.FreeBytes > s.Bytes || s.ReadOnly {
		t.Errorf("the temporary directory is on %+v", s)
	}
	for path, want := range map[string]bool{"/dev": true, "/": true, dir: false} {
		if is, known := IsMountRoot(path, 0); known && is != want {
			t.Errorf("%s is the root of a mount: %v", path, is)
		}
	}
}
