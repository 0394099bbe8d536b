package failpoint

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// passerVariable makes the test binary a process that passes a point, once for each letter of the variable's value.
const passerVariable = "FAILPOINT_PASSER"

func TestMain(m *testing.M) {
	if passes := os.Getenv(passerVariable); passes != "" {
		os.Exit(passer(passes))
	}
	os.Exit(m.Run())
}

func passer(passes string) int {
	if _, err := Open(); err != nil {
		os.Stderr.WriteString(err.Error())
		return 2
	}
	for range passes {
		if Check(WorkerCommitted) != nil {
			return 1
		}
	}
	return 0
}

func start(t *testing.T, dir, passes string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), passerVariable+"="+passes, Variable+"="+dir)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if stderr.Len() > 0 {
			t.Errorf("a process printed %s", &stderr)
		}
	})
	return cmd
}

func arm(t *testing.T, dir string, o Order) {
	t.Helper()
	if err := Arm(dir, WorkerCommitted, o); err != nil {
		t.Fatal(err)
	}
}

// wantFired checks that the last firing was the given action in a process.
func wantFired(t *testing.T, dir string, n int, pid int, a Action) {
	t.Helper()
	list, err := Fired(dir)
	if err != nil || len(list) != n {
		t.Fatalf("%v have fired, %v; want %d", list, err, n)
	}
	if f := list[n-1]; f.PID != pid || f.Action != a || f.Point != WorkerCommitted || time.Since(f.At).Abs() > time.Hour {
		t.Errorf("%+v has fired, want %s by process %d", f, a, pid)
	}
}

// TestActions lets processes pass a point at the same time. The order is executed at its passage and only once.
func TestActions(t *testing.T) {
	dir := t.TempDir()
	if p := start(t, dir, "xxxx"); p.Wait() != nil {
		t.Error("a point that nobody has armed did something")
	}
	arm(t, dir, Order{Action: Kill, Passage: 12})
	if p := start(t, dir, "xxxxx"); p.Wait() != nil {
		t.Error("the first five passages did something")
	}
	p := start(t, dir, "xxxxxxx")
	_ = p.Wait()
	if s := p.ProcessState.Sys().(syscall.WaitStatus); !s.Signaled() || s.Signal() != syscall.SIGKILL {
		t.Errorf("at the twelfth passage: %v", p.ProcessState)
	}
	wantFired(t, dir, 1, p.Process.Pid, Kill)

	arm(t, dir, Order{Action: Fail, Passage: 2})
	p = start(t, dir, "xx")
	if _ = p.Wait(); p.ProcessState.ExitCode() != 1 {
		t.Errorf("the point did not fail: %v", p.ProcessState)
	}
	wantFired(t, dir, 2, p.Process.Pid, Fail)

	arm(t, dir, Order{Action: Stop, Passage: 1})
	p = start(t, dir, "x")
	var status unix.WaitStatus
	if _, err := unix.Wait4(p.Process.Pid, &status, unix.WUNTRACED, nil); err != nil || !status.Stopped() {
		t.Errorf("the process has not stopped: %v, %v", status, err)
	}
	wantFired(t, dir, 3, p.Process.Pid, Stop)
	if err := p.Process.Signal(syscall.SIGCONT); err != nil {
		t.Error(err)
	}
	if err := p.Wait(); err != nil {
		t.Errorf("it did not go on: %v", err)
	}

	const wait = 30 * time.Millisecond
	arm(t, dir, Order{Action: Wait, Passage: 1, For: wait})
	began := time.Now()
	if err := start(t, dir, "x").Wait(); err != nil || time.Since(began) < wait {
		t.Errorf("it took %v to wait %v: %v", time.Since(began), wait, err)
	}
	if err := start(t, dir, "xxxx").Wait(); err != nil {
		t.Errorf("an order was carried out twice: %v", err)
	}
}

// TestInThisProcess turns the points on and off again.
func TestInThisProcess(t *testing.T) {
	if on, err := Open(); on || err != nil {
		t.Fatalf("without the variable: %t, %v", on, err)
	}
	dir := t.TempDir()
	arm(t, dir, Order{Action: Fail, Passage: 1})
	if err := Check(WorkerCommitted); err != nil {
		t.Errorf("a point that is off returns %v", err)
	}
	t.Setenv(Variable, dir)
	if on, err := Open(); !on || err != nil {
		t.Fatalf("with the variable: %t, %v", on, err)
	}
	defer directory.Store(nil)
	if err := Check(WorkerCommitted); !errors.Is(err, errAsked) {
		t.Errorf("the point returns %v", err)
	}
	if err := Check(WorkerCommitted); err != nil {
		t.Errorf("the point returns %v the second time", err)
	}
}

func TestMistakes(t *testing.T) {
	dir := t.TempDir()
	open := filepath.Join(dir, "open")
	if err := errors.Join(os.Mkdir(open, 0o700), os.Chmod(open, 0o777), os.WriteFile(filepath.Join(dir, "file"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{open, filepath.Join(dir, "none"), filepath.Join(dir, "file"), "."} {
		t.Setenv(Variable, path)
		if on, err := Open(); on || err == nil {
			t.Errorf("%s was opened", path)
		}
	}
	for _, text := range []string{"kill", "kill 0", "kill x", "wait 1", "wait 1 x", "jump 1", " "} {
		if o, err := parseOrder(text); err == nil {
			t.Errorf("%q is %+v", text, o)
		}
	}
	for _, o := range []Order{{Action: Kill, Passage: 3}, {Action: Wait, Passage: 1, For: time.Second}} {
		if got, err := parseOrder(o.String()); err != nil || got != o {
			t.Errorf("%v comes back as %v, %v", o, got, err)
		}
	}
}

func BenchmarkOff(b *testing.B) {
	for b.Loop() {
		Pass(WorkerCommitted)
	}
}
