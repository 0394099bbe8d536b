//go:build integration

package worker

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/sys/disktest"
	"fletch/internal/base/sys/kerneltest"
)

// newConfinedBench starts a worker in dir that confines its executors.
func newConfinedBench(t *testing.T, dir string) *bench {
	t.Helper()
	return newBench(t, func(c *Config) { c.Dir, c.Unconfined = dir, false })
}

// TestSandboxBelowLink has a data directory with a symbolic link in its path.
func TestSandboxBelowLink(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	dir := t.TempDir()
	if err := os.Symlink(t.TempDir(), dir+"/link"); err != nil {
		t.Fatal(err)
	}
	b := newConfinedBench(t, dir+"/link/worker")
	s := b.master.session()
	s.job("words", b.plugin, "ok", "file text")
	s.start("words", "words_0", 0)
	succeeded(t, s.end("words_0"))
	if got := b.output("words", "words_0"); got != "text" {
		t.Errorf("the output is %q", got)
	}
}

// TestNoProgramInSandbox can't start executors. That is no fault of the job.
func TestNoProgramInSandbox(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	b := newBench(t, func(c *Config) { c.Unconfined, c.Executable = false, "/nonexistent/fletch" })
	s := b.master.session()
	s.job("words", b.plugin, "ok", "ok")
	s.start("words", "words_0", 0)
	want(t, s.end("words_0"), fault.Retryable, "start an executor", "/nonexistent/fletch: no such file or directory")
}

// TestLateSecret makes a secret after the worker has started.
func TestLateSecret(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	dir := t.TempDir()
	b := newBench(t, func(c *Config) { c.Unconfined, c.Hide = false, []string{dir + "/fletch"} })
	if err := os.Mkdir(dir+"/fletch", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/fletch/secret", []byte("the secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	s := b.master.session()
	s.job("first", b.plugin, "ok", "ok") // gets the executor that the worker has started before
	s.start("first", "first_0", 0)
	succeeded(t, s.end("first_0"))
	s.job("second", b.plugin, "ok", "read "+dir+"/fletch/secret")
	s.start("second", "second_0", 0)
	want(t, s.end("second_0"), fault.User, "no such file or directory")
}

// TestLandlock has a worker on a machine that refuses namespaces, as a container does.
func TestLandlock(t *testing.T) {
	kerneltest.NeedLandlock(t)
	dir := t.TempDir()
	create := func(name string) {
		t.Helper()
		if err := errors.Join(os.Mkdir(dir+"/"+name, 0o700), os.WriteFile(dir+"/"+name+"/file", []byte(name), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	create("secret")
	var b *bench
	disktest.Refusing(t, unix.EPERM, []uint32{unix.SYS_MOUNT_SETATTR}, func() {
		b = newBench(t, func(c *Config) { c.Unconfined, c.Hide = false, []string{dir + "/secret"} })
	})
	s := b.master.session()
	if !s.hello.GetConfined() || s.hello.GetLandlock() == 0 {
		t.Fatalf("it tells the master %v", s.hello)
	}
	eventually(t, "the spare is confined", func() bool {
		spares := children(t)
		if len(spares) != 1 {
			return false
		}
		line, err := os.ReadFile("/proc/" + spares[0] + "/cmdline")
		return err == nil && strings.Contains(string(line), "executor\x00serve")
	}, func() string { return "" })
	create("late") // the spare has no rule for it
	s.job("first", b.plugin, "ok", "read "+dir+"/late/file")
	s.start("first", "first_0", 0)
	succeeded(t, s.end("first_0"))
	s.job("second", b.plugin, "ok", "read "+dir+"/secret/file")
	s.start("second", "second_0", 0)
	want(t, s.end("second_0"), fault.User, "permission denied")

	s.preload("third", b.plugin, "preloading", "read "+dir+"/staged/file")
	b.logged("third", "preload true")
	create("staged") // as another worker does, which begins the job's outputs
	s.start("third", "third_0", 0)
	succeeded(t, s.end("third_0"))
}

// TestLateMount mounts a file system after the spare executor has started, on a machine that does not share its mounts.
func TestLateMount(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	if os.Getenv("LATE_MOUNT") == "" {
		inside := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^TestLateMount$")
		inside.Env = append(os.Environ(), "LATE_MOUNT=yes")
		inside.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWNS, // where this user may mount
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}},
		}
		if said, err := inside.CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, said)
		}
		return
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	b := newConfinedBench(t, t.TempDir())
	s := b.master.session()
	eventually(t, "there is a spare", func() bool { return len(children(t)) == 1 }, func() string { return "" })
	if err := unix.Mount("none", dir, "tmpfs", 0, ""); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	}()
	if err := os.WriteFile(dir+"/late", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.job("words", b.plugin, "ok", "read "+dir+"/late")
	s.start("words", "words_0", 0)
	succeeded(t, s.end("words_0"))
}

// TestNoSandbox has a worker on a machine that can't confine executors. It starts only if its jobs are trusted. Then it
// says so once, and runs them.
func TestNoSandbox(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	var b *bench
	var refused error
	disktest.Refusing(t, unix.ENOSYS, []uint32{unix.SYS_MOUNT_SETATTR, unix.SYS_LANDLOCK_CREATE_RULESET}, func() {
		_, refused = New(Config{Dir: t.TempDir(), Listen: "127.0.0.1:0", Masters: []string{"127.0.0.1:1"}})
		b = newBench(t, func(c *Config) { c.Unconfined, c.UnconfinedSecrets = false, true })
	})
	if refused == nil || !strings.Contains(refused.Error(), "--unconfined") {
		t.Errorf("with default settings: %v", refused)
	}
	s := b.master.session()
	s.job("words", b.plugin, "ok", "ok")
	s.start("words", "words_0", 0)
	succeeded(t, s.end("words_0"))
	if n := strings.Count(b.log.String(), "jobs can read the cluster's secret"); n != 1 || !strings.Contains(s.hello.GetUnconfined(), "function not implemented") {
		t.Errorf("%d warnings, and it tells the master %q", n, s.hello.GetUnconfined())
	}
}

// TestOnlyNamespaces does not fall back to Landlock.
func TestOnlyNamespaces(t *testing.T) {
	kerneltest.NeedLandlock(t)
	var b *bench
	disktest.Refusing(t, unix.EPERM, []uint32{unix.SYS_MOUNT_SETATTR}, func() {
		b = newBench(t, func(c *Config) { c.Unconfined, c.Sandbox = false, Namespaces })
	})
	if hello := b.master.session().hello; hello.GetConfined() || hello.GetLandlock() != 0 {
		t.Errorf("it tells the master %v", hello)
	}
}
