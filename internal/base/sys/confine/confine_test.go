package confine

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/disktest"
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

func TestNoLandlock(t *testing.T) {
	var err error
	disktest.Refusing(t, unix.EOPNOTSUPP, []uint32{unix.SYS_LANDLOCK_CREATE_RULESET}, func() { err = Possible(Sandbox{Landlock: true}, self...) })
	if err == nil || !strings.Contains(err.Error(), "the kernel has no Landlock") {
		t.Error(err)
	}
}

func TestAncestors(t *testing.T) {
	got := ancestors([]string{"/var/lib/fletch/worker", "/var/lib/fletch/worker/work/a", "/etc/fletch", "/etc/fletch/secret"})
	if want := []string{"/", "/etc", "/var", "/var/lib", "/var/lib/fletch"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
