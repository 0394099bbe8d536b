//go:build integration || kernel

package confine

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/disktest"
	"fletch/internal/base/sys/kerneltest"
)

// confined runs this program in a sandbox. It returns what it has printed.
func confined(t *testing.T, r Sandbox, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", append([]string{"try"}, args...)...)
	if err := Prepare(cmd, r, self...); err != nil {
		t.Fatal(err)
	}
	output, err := cmd.CombinedOutput()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return string(output)
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestSandbox(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	secret := write(t, dir+"/state/secret", "the secret")
	other := write(t, dir+"/state/work/other/block", "of another job")
	own := write(t, dir+"/state/work/own/block", "of this job")
	plugin := write(t, dir+"/state/plugins/a", "the code")
	file := write(t, dir+"/file", "of the user")
	alone := write(t, dir+"/alone", "a secret without a directory")
	sandbox := Sandbox{Hide: []string{dir + "/state", dir + "/state/work", alone, dir + "/none"}, Keep: []string{dir + "/state/work/own"}, Read: []string{dir + "/state/plugins"}}
	for _, try := range []struct{ what, want string }{
		{"read " + secret, "no such file or directory: Fletch hides " + dir + "/state from jobs"},
		{"read " + other, "no such file or directory: Fletch hides " + dir + "/state from jobs"},
		{"read /proc/" + strconv.Itoa(os.Getpid()) + "/root" + secret, "open /proc/"},
		{"read /proc/" + strconv.Itoa(os.Getpid()) + "/environ", "open /proc/"},
		{"read " + alone, ""},
		{"read " + own, "of this job"},
		{"read " + plugin, "the code"},
		{"read " + file, "of the user"},
		{"list " + dir + "/state/work", "own\n"},
		{"write " + own, ""},
		{"write " + file, ""},
		{"write " + plugin, "read-only file system"},
		{"write " + dir + "/state/new", "read-only file system"},
		{"unmount " + dir + "/state " + secret, "operation not permitted"},
		{"uncover " + dir + "/state " + secret, "invalid argument"},
	} {
		output := confined(t, sandbox, strings.Fields(try.what)...)
		if try.want == "" && output != "" || !strings.Contains(output, try.want) || strings.Contains(output, "the secret") {
			t.Errorf("%s: %q, want %q", try.what, output, try.want)
		}
	}
	another := os.Geteuid()
	if another == 0 {
		another = 1
	}
	for _, try := range []string{"identify", "become " + strconv.Itoa(another)} {
		if output := confined(t, sandbox, strings.Fields(try)...); output != "" {
			t.Errorf("%s: %s", try, output)
		}
	}
	if text, err := os.ReadFile(own); err != nil || string(text) != "changed" {
		t.Errorf("%q, %v", text, err)
	}
}

// TestMasker hides directories from a program that runs. Their owner can still remove them.
func TestMasker(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	dir := t.TempDir()
	staged, other := write(t, dir+"/st\xffaged/part", "staged "), write(t, dir+"/other/file", "other ")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.Symlink("other", dir+"/link"))
	masker, err := NewMasker()
	must(err)
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "try", "lines")
	must(Prepare(cmd, Sandbox{Masker: masker}, self...))
	in, err := cmd.StdinPipe()
	must(err)
	out, err := cmd.StdoutPipe()
	must(err)
	must(cmd.Start())
	answers := bufio.NewScanner(out)
	reads := func(path, want string) {
		t.Helper()
		_, err := fmt.Fprintln(in, path)
		must(err)
		if !answers.Scan() || !strings.Contains(answers.Text(), want) {
			t.Errorf("%q: %q, want %q", path, answers.Text(), want)
		}
	}
	reads(staged, "staged <nil>")
	must(masker.Hide([]string{filepath.Dir(staged), dir + "/none", dir + "/link"}, time.Hour))
	reads(staged, "Fletch hides")
	reads(other, "other <nil>")
	late := write(t, dir+"/none/part", "late ")
	must(masker.Hide([]string{dir + "/none"}, time.Hour))
	reads(late, "Fletch hides")
	must(os.Rename(filepath.Dir(staged), dir+"/dead"))
	must(os.RemoveAll(dir + "/dead"))
	must(errors.Join(in.Close(), cmd.Wait(), masker.Close()))
	if err := masker.Hide([]string{dir}, time.Hour); err == nil {
		t.Error("a closed masker hides")
	}
}

// TestParents leaves the working directory upwards, whose parents were those before anything was hidden.
func TestParents(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir+"/secret", "the secret")
	write(t, dir+"/own/file", "of this job")
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "try", "read", "../secret")
	cmd.Dir = dir + "/own"
	if err := Prepare(cmd, Sandbox{Hide: []string{dir}, Keep: []string{dir + "/own"}}, self...); err != nil {
		t.Fatal(err)
	}
	if output, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(output), "no such file") {
		t.Errorf("%s, %v", output, err)
	}
}

func TestProcesses(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	outside := exec.CommandContext(t.Context(), "/bin/sleep", "1000")
	if err := outside.Start(); err != nil {
		t.Fatal(err)
	}
	if output := confined(t, Sandbox{}, "signal", strconv.Itoa(outside.Process.Pid)); !strings.Contains(output, "no such process") {
		t.Errorf("signals: %q", output)
	}
	if err := outside.Process.Signal(syscall.Signal(0)); err != nil {
		t.Errorf("the process outside: %v", err)
	}
	if err := outside.Process.Kill(); err != nil {
		t.Error(err)
	}
	_ = outside.Wait()
	if output := confined(t, Sandbox{}, "orphan"); output != "" {
		t.Errorf("%q", output)
	}
	if output := confined(t, Sandbox{}, "number"); len(output) < len("300\n") {
		t.Errorf("the programs of all sandboxes have numbers like %s", output)
	}
	limited := os.Geteuid() != 0 || kernelHas(6, 14) // an older kernel needs a Group for root's programs
	if output := confined(t, Sandbox{}, "fork"); strings.Contains(output, "a job may have 900 processes and threads on a worker") != limited {
		t.Errorf("%q", output)
	}
}

// TestEnds checks that the worker learns how a program has ended.
func TestEnds(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	for line, want := range map[string]syscall.WaitStatus{
		"exit 0": 0, "exit 3": 3 << 8, "die 9": 9, "die 15": 15, "die 11": 2 << 8, // Go's runtime exits after some signals
	} {
		cmd := exec.CommandContext(t.Context(), "/proc/self/exe", append([]string{"try"}, strings.Fields(line)...)...)
		if err := Prepare(cmd, Sandbox{}, self...); err != nil {
			t.Fatal(err)
		}
		_ = cmd.Run()
		if got := Status(cmd.ProcessState.Sys().(syscall.WaitStatus)); got != want {
			t.Errorf("%s: status %#x, want %#x", line, got, want)
		}
	}
}

// TestProgram finds the process that runs the program, and dumps its stacks as a worker does.
func TestProgram(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "try", "wait")
	if err := Prepare(cmd, Sandbox{}, self...); err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err == nil {
		_, err = out.Read(make([]byte, 1)) // the program runs
	}
	if err != nil {
		t.Fatal(err)
	}
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", Program(cmd.Process.Pid)))
	if err != nil || !strings.Contains(string(line), "try\x00wait") {
		t.Errorf("the program is %q, %v", line, err)
	}
	if err := cmd.Process.Signal(unix.SIGQUIT); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	if got := Status(cmd.ProcessState.Sys().(syscall.WaitStatus)); got != 2<<8 {
		t.Errorf("status %#x", got)
	}
}

func TestPossible(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	sandbox := Sandbox{Hide: []string{dir}, Read: []string{dir}}
	if err := Possible(sandbox, self...); err != nil {
		t.Error(err)
	}
	disktest.Refusing(t, unix.ENOSYS, []uint32{unix.SYS_MOUNT_SETATTR}, func() { err = Possible(sandbox, self...) })
	if err == nil || !strings.Contains(err.Error(), "function not implemented") {
		t.Errorf("on Linux 5.11: %v", err)
	}
	if err := Possible(sandbox, "/bin/sh", "-c", "echo no; exit 3"); err == nil || !strings.Contains(err.Error(), "no") {
		t.Error(err)
	}
	if output := confined(t, Sandbox{}, "enter"); !strings.Contains(output, "only Fletch itself") {
		t.Errorf("a call by hand: %q", output)
	}
}

// TestGroupsAreReadOnly looks at the mounts that a program has. With a writable control group it could lift its limits, or end the agent.
func TestGroupsAreReadOnly(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	mounts := confined(t, Sandbox{}, "read", "/proc/self/mounts")
	if !strings.Contains(mounts, " /proc ") {
		t.Fatal(mounts)
	}
	for line := range strings.Lines(mounts) {
		if words := strings.Fields(line); within(words[1], "/sys/fs/cgroup") && !strings.HasPrefix(words[3], "ro") {
			t.Errorf("writable: %s", line)
		}
	}
}

// BenchmarkPossible measures what it costs to start a confined program.
func BenchmarkPossible(b *testing.B) {
	for b.Loop() {
		if err := Possible(Sandbox{}, self...); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed())/float64(b.N)/float64(time.Millisecond), "ms/start")
}
