package confine

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/disktest"
)

// TestMain lets the test binary be the confining program, and the one that is confined.
func TestMain(m *testing.M) {
	var err error
	switch {
	case len(os.Args) > 2 && os.Args[1] == "confine":
		err = Enter(os.Args[2])
	case len(os.Args) > 2 && os.Args[1] == "try":
		err = Explain(try(os.Args[2], os.Args[3:]))
	default:
		os.Exit(m.Run())
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	os.Exit(0)
}

// try does what a job's code may try. Its error is what happens.
func try(what string, args []string) error {
	switch what {
	case "read":
		text, err := os.ReadFile(args[0])
		fmt.Printf("%s", text)
		return err
	case "write":
		return os.WriteFile(args[0], []byte("changed"), 0o600)
	case "list":
		entries, err := os.ReadDir(args[0])
		for _, e := range entries {
			fmt.Println(e.Name())
		}
		return err
	case "rename":
		return os.Rename(args[0], args[1])
	case "link":
		return os.Link(args[0], args[1])
	case "truncate":
		return os.Truncate(args[0], 0)
	case "probe": // sends no signal, but is refused like one
		return unix.Kill(os.Getppid(), 0)
	case "variable":
		fmt.Print(os.Getenv(args[0]))
		return nil
	case "uncover": // in namespaces of its own a program has all capabilities again
		cmd := exec.Command("/proc/self/exe", "try", "unmount", args[0], args[1])
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWUSER | unix.CLONE_NEWNS, AmbientCaps: capabilities}
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		return cmd.Run()
	case "unmount":
		err := unix.Unmount(args[0], unix.MNT_DETACH)
		text, _ := os.ReadFile(args[1])
		fmt.Printf("%s", text)
		return err
	case "identify": // a program looks for itself
		pid, err := os.Readlink("/proc/self")
		if err == nil && pid != strconv.Itoa(os.Getpid()) {
			return fmt.Errorf("process %d sees itself as %s", os.Getpid(), pid)
		}
		return err
	case "become": // another user
		id, err := strconv.ParseUint(args[0], 10, 32)
		if err != nil {
			return err
		}
		cmd := exec.Command("/bin/true")
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(id), Gid: uint32(id), NoSetGroups: os.Geteuid() != 0}}
		return cmd.Run()
	case "enter": // outside of new namespaces
		output, err := exec.Command("/proc/self/exe", "confine", "{}").CombinedOutput()
		fmt.Printf("%s", output)
		return err
	case "move": // to another control group
		dir, err := os.Open(args[0])
		if err != nil {
			return err
		}
		defer dir.Close()
		cmd := exec.Command("/bin/true")
		cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(dir.Fd())}
		return cmd.Run()
	case "lines": // reads the files that it is told
		for in := bufio.NewScanner(os.Stdin); in.Scan(); {
			text, err := os.ReadFile(in.Text())
			fmt.Printf("%s%v\n", text, Explain(err))
		}
		return nil
	case "number":
		fmt.Println(os.Getpid())
		return nil
	case "wait":
		fmt.Println("ready")
		time.Sleep(time.Hour)
		return nil
	case "exit":
		code, err := strconv.Atoi(args[0])
		if err != nil {
			return err
		}
		os.Exit(code)
	case "die":
		number, err := strconv.Atoi(args[0])
		if err != nil {
			return err
		}
		if err := unix.Kill(os.Getpid(), unix.Signal(number)); err != nil {
			return err
		}
		select {}
	case "orphan":
		for began := time.Now(); time.Since(began) < time.Minute; {
			if err := exec.Command("/bin/sh", "-c", "/bin/true &").Run(); err != nil {
				return err
			}
			if errors.Is(unix.Kill(-1, 0), unix.ESRCH) { // this process is alone again
				return nil
			}
		}
		return errors.New("nobody reaps orphans")
	case "signal":
		if parent, err := os.ReadFile("/proc/1/cmdline"); os.Getppid() != 1 || err != nil || !strings.Contains(string(parent), "\x00confine\x00") {
			return errors.New("not in a sandbox") // the signals below would reach the machine's processes
		}
		pid, err := strconv.Atoi(args[0])
		if err != nil {
			return err
		}
		return errors.Join(unix.Kill(pid, unix.SIGKILL), unix.Kill(-1, unix.SIGKILL))
	case "allocate":
		mebibytes, err := strconv.Atoi(args[0])
		held := make([]byte, mebibytes<<20)
		for i := range held {
			held[i] = 1
		}
		fmt.Println("done")
		return err
	case "fork":
		for n := range 2 * MaxProcesses {
			if err := exec.Command("/bin/sleep", "1000").Start(); err != nil {
				if n < MaxProcesses-50 {
					return fmt.Errorf("only %d processes: %v", n, err)
				}
				return err
			}
		}
		return nil
	}
	return fmt.Errorf("%s is unknown", what)
}

var self = []string{"/proc/self/exe", "confine"}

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

// TestBusy starts a program whose file is open for writing: for a while, and for ever.
func TestBusy(t *testing.T) {
	text, err := os.ReadFile("/bin/true")
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.OpenFile(t.TempDir()+"/true", os.O_WRONLY|os.O_CREATE, 0o700)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := program.Write(text); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		if _, err := start(program.Name(), []string{"true"}, nil); !errors.Is(err, unix.ETXTBSY) {
			t.Errorf("a file that stays open: %v", err)
		}
		time.AfterFunc(time.Second, func() { _ = program.Close() })
		p, err := start(program.Name(), []string{"true"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if state, err := p.Wait(); err != nil || !state.Success() {
			t.Errorf("%v, %v", state, err)
		}
	})
}

func TestProcesses(t *testing.T) {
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

func TestExplainReplacesAdvice(t *testing.T) {
	t.Setenv(hiddenVariable, "/no-such-data/worker")
	denied := &fs.PathError{Op: "mkdir", Path: "/no-such-data/saved", Err: syscall.EACCES}
	text := Explain(fmt.Errorf("the job may not read and write it: grant the permission, or name another directory: %w", denied)).Error()
	if !strings.HasPrefix(text, "the job may not read and write it: mkdir ") || !strings.Contains(text, "use a subdirectory") {
		t.Error(text)
	}
}

func TestExplain(t *testing.T) {
	if err := Explain(&fs.PathError{Op: "open", Path: "/tmp/file", Err: syscall.EROFS}); !strings.Contains(err.Error(), "TMPDIR") {
		t.Errorf("a read-only /tmp: %v", err)
	}
	for _, err := range []error{errors.New("something"), &fs.PathError{Op: "open", Path: "/none/file", Err: fs.ErrNotExist}} {
		if got := Explain(err); got.Error() != err.Error() {
			t.Errorf("%v became %v", err, got)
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

// TestGroupsAreReadOnly looks at the mounts that a program has. With a writable control group it could lift its limits, or end the agent.
func TestGroupsAreReadOnly(t *testing.T) {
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
