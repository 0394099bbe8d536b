package cluster

import (
	"bufio"
	"context"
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

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/disktest"
	"fletch/internal/base/text/terminal"
	"fletch/test/loopback"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// dyingVariable makes the test binary a process whose first thread has ended. Its last thread ends after dyingFor.
const (
	dyingVariable = "CLUSTER_TEST_DYING"
	dyingFor      = 300 * time.Millisecond
)

func init() {
	if os.Getenv(dyingVariable) == "" {
		return
	}
	go func() {
		time.Sleep(dyingFor)
		os.Exit(0)
	}()
	// The main thread runs init functions, and this call ends only that thread.
	if _, _, err := syscall.RawSyscall(syscall.SYS_EXIT, 0, 0, 0); err != 0 {
		panic(err)
	}
}

// onKernels runs a test as on kernels that have pidfds, have none, or forbid them. on must call the tested
// function.
func onKernels(t *testing.T, test func(t *testing.T, on func(f func()))) {
	t.Run("pidfd", func(t *testing.T) { test(t, func(f func()) { f() }) })
	for _, errno := range []unix.Errno{unix.ENOSYS, unix.EPERM} {
		t.Run(unix.ErrnoName(errno), func(t *testing.T) {
			test(t, func(f func()) { disktest.Refusing(t, errno, []uint32{unix.SYS_PIDFD_OPEN}, f) })
		})
	}
}

func TestAwaitEnd(t *testing.T) { onKernels(t, testAwaitEnd) }

// testAwaitEnd waits for a process that is already a zombie but still has a thread.
func testAwaitEnd(t *testing.T, on func(f func())) {
	began := time.Now()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), dyingVariable+"=1")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := Process{ID: "dying", PID: cmd.Process.Pid, Boot: bootID()}
	for {
		s, err := readStat(p.PID)
		if err != nil {
			t.Fatal(err)
		}
		if p.Started = s.started; s.state == 'Z' {
			break
		}
	}
	if p.running() {
		t.Error("a zombie runs")
	}
	var err error
	on(func() { err = p.awaitEnd() })
	if err != nil || time.Since(began) < dyingFor {
		t.Errorf("it has ended after %v: %v", time.Since(began), err)
	}
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
	if err := p.awaitEnd(); err != nil {
		t.Error(err)
	}
}

// TestAwaitEndOfReusedPID uses the PID of an earlier process for a thread.
func TestAwaitEndOfReusedPID(t *testing.T) {
	threads, err := os.ReadDir("/proc/self/task")
	if err != nil {
		t.Fatal(err)
	}
	for _, thread := range threads {
		p := Process{ID: "m1", Started: 1, Boot: "an earlier one"}
		if p.PID, err = strconv.Atoi(thread.Name()); err != nil {
			t.Fatal(err)
		}
		if err := p.awaitEnd(); err != nil {
			t.Error(err)
		}
	}
}

// script writes a program that the kernel can run.
func script(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text), 0o700); err != nil { //nolint:gosec // it has to run
		t.Fatal(err)
	}
	return path
}

// child starts a shell and waits until it has printed a line. The shell is reaped when the test ends.
func child(t *testing.T, id, text string) *Process {
	t.Helper()
	cmd := exec.Command("/bin/sh", "-c", text)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err == nil {
		_, err = bufio.NewReader(out).ReadString('\n')
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	s, err := readStat(cmd.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	return &Process{ID: id, PID: cmd.Process.Pid, Started: s.started, Boot: bootID()}
}

func TestStop(t *testing.T) { onKernels(t, testStop) }

func testStop(t *testing.T, on func(f func())) {
	exits := child(t, "exits", "echo; exec sleep 1000")
	ignores := child(t, "ignores", "trap '' INT; echo; exec sleep 1000")
	ended := child(t, "ended", "echo") // it may still exist as a zombie
	bystander := child(t, "bystander", "echo; exec sleep 1000")
	reused := *bystander
	reused.Started++ // the PID was that of an earlier process
	// Wait for its end without reaping it.
	if err := unix.Waitid(unix.P_PID, ended.PID, nil, unix.WEXITED|unix.WNOWAIT, nil); err != nil {
		t.Fatal(err)
	}
	pids := []Process{*exits, *ignores}
	var first, firstKilled, second, secondKilled []string
	var err, killErr error
	on(func() {
		// The first grace period can't expire, and the second always does.
		first, firstKilled, err = stop([]*Process{exits, ended, &reused, {ID: "never"}}, time.Hour)
		second, secondKilled, killErr = stop([]*Process{ignores}, time.Millisecond)
	})
	if err := errors.Join(err, killErr); err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(first, firstKilled, second, secondKilled)
	if want := "[exits] [] [ignores] [ignores]"; got != want {
		t.Errorf("stopped %q, want %s", got, want)
	}
	if pids[0].running() || pids[1].running() || !bystander.running() || exits.PID != 0 {
		t.Error("the wrong processes run")
	}
}

// savePlan stores the state of a new cluster. Its addresses are private to this process, so Up's readiness checks can't
// reach another server.
func savePlan(t *testing.T, config Config) *state {
	t.Helper()
	s, err := plan(nil, config)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range s.all() {
		p.Address = loopback.Address()
	}
	if err := s.save(config.Dir); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestUpNamesTheDeadProcess(t *testing.T) {
	config := Config{Dir: t.TempDir(), Masters: 1, Workers: 2, Wait: time.Hour, Program: script(t, `
case $3 in
w2) echo $WORD; echo the disk is full >&2; exit 7;;
*) exec sleep 1000;;
esac`), Env: []string{"WORD=first"}}
	savePlan(t, config)
	_, err := Up(t.Context(), config)
	if err == nil || !strings.HasPrefix(err.Error(), "w2 did not start (exit status 7); the last lines of its log, ") || !strings.HasSuffix(err.Error(), "\n\nfirst\nthe disk is full") {
		t.Fatal(err)
	}
	s, err := load(config.Dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range s.all() {
		if p.PID != 0 && p.ID != "w2" || p.running() {
			t.Errorf("%s is left with PID %d", p.ID, p.PID)
		}
	}
	if len(s.Masters) != 1 || len(s.Workers) != 2 {
		t.Errorf("%+v", s)
	}
}

// TestUpRestartsEndedProcess ends a worker that was running when Up checked it. Up must start it again.
func TestUpRestartsEndedProcess(t *testing.T) {
	config := Config{Dir: t.TempDir(), Masters: 1, Workers: 1, Wait: time.Hour, Program: script(t, `
case $3 in
w1) exit 7;;
*) echo > up; exec sleep 1000;;
esac`)}
	started := filepath.Join(config.Dir, "up")
	if err := unix.Mkfifo(started, 0o600); err != nil {
		t.Fatal(err)
	}
	s := savePlan(t, config)
	old := child(t, "w1", "echo; exec sleep 1000")
	old.Address = s.Workers[0].Address
	s.Workers[0] = old
	if err := s.save(config.Dir); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() {
		_, err := Up(t.Context(), config)
		done <- err
	}()
	if _, err := os.ReadFile(started); err != nil { // blocks until the master has started
		t.Fatal(err)
	}
	if err := syscall.Kill(old.PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err == nil || !strings.HasPrefix(err.Error(), "w1 did not start (exit status 7)") {
		t.Error(err)
	}
}

func TestUpTimesOut(t *testing.T) {
	config := Config{Dir: t.TempDir(), Masters: 1, Workers: 1, Wait: 200 * time.Millisecond, Program: script(t, "exec sleep 1000")}
	savePlan(t, config)
	_, err := Up(t.Context(), config)
	if err == nil || !strings.Contains(err.Error(), "the cluster is not ready after 200ms: see the logs in "+config.Dir+"/logs") {
		t.Fatal(err)
	}
	if masters, err := Running(config.Dir); err != nil || masters != nil {
		t.Errorf("%q run, %v", masters, err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	cause := errors.New("enough")
	cancel(cause)
	if _, err := Up(ctx, config); !errors.Is(err, cause) {
		t.Error(err)
	}
}

func TestPlan(t *testing.T) {
	s, err := plan(nil, Config{})
	if err != nil || len(s.Masters) != defaultMasters || len(s.Workers) != defaultWorkers || s.Cluster == "" {
		t.Fatalf("%+v, %v", s, err)
	}
	addresses := map[string]bool{}
	for _, p := range s.all() {
		addresses[p.Address] = true
	}
	if len(addresses) != defaultMasters+defaultWorkers {
		t.Error("two processes have one address")
	}
	first := s.Workers[0].Address
	if s, err = plan(s, Config{Masters: 3, Workers: 6}); err != nil || len(s.Workers) != 6 || s.Workers[0].Address != first || s.Workers[5].ID != "w6" {
		t.Fatalf("%+v, %v", s, err)
	}
	if s, err = plan(s, Config{Workers: 2}); err != nil || len(s.Workers) != 6 {
		t.Fatalf("%+v, %v", s, err)
	}
	if _, err = plan(s, Config{Masters: 5}); err == nil {
		t.Error("masters were added")
	}
	_, err = plan(s, Config{Workers: 4, MemoryBytes: 255 << 20})
	if usage, ok := errors.AsType[*terminal.UsageError](err); !ok || !strings.Contains(usage.Error(), "255 MiB of memory are not enough for 4 workers: give them at least 256 MiB") {
		t.Errorf("too little memory: %v", err)
	}
	for cores, one := range map[int]bool{3: true, 4: false} {
		if args := strings.Join(s.workerArgs(Config{Cores: cores}, s.Workers[0], 4), " "); strings.Contains(args, "--slots 1") != one {
			t.Errorf("4 workers on %d cores get %s", cores, args)
		}
	}
	if s, err = plan(s, Config{Workers: 4, MemoryBytes: 256 << 20, Slots: 3}); err != nil {
		t.Fatal(err)
	}
	if s, err = plan(s, Config{Workers: 4}); err != nil {
		t.Fatal(err)
	}
	if args := strings.Join(s.workerArgs(Config{}, s.Workers[0], 4), " "); !strings.Contains(args, "--memory 67108864 ") || !strings.Contains(args, "--slots 3") {
		t.Errorf("the settings of the last up were lost: %s", args)
	}
}

// TestParallelism gives workers more than their share of the cores, also at the next up, and leaves them their default slots.
func TestParallelism(t *testing.T) {
	var s *state
	for _, up := range []struct {
		parallelism int
		want        string
	}{{0, "--parallelism 1 "}, {4, "--parallelism 4 "}, {0, "--parallelism 4 "}} {
		config := Config{Cores: 2, Parallelism: up.parallelism}
		var err error
		if s, err = plan(s, config); err != nil {
			t.Fatal(err)
		}
		args := strings.Join(s.workerArgs(config, s.Workers[0], 4), " ") + " "
		if !strings.Contains(args, up.want) || strings.Contains(args, "--slots") != (s.Parallelism == 0) {
			t.Errorf("%+v: %s", up, args)
		}
	}
}

func TestDownWithoutCluster(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "none")
	e, err := Down(t.Context(), dir, true)
	if err != nil || len(e.Stopped) != 0 || e.Deleted {
		t.Fatalf("%+v, %v", e, err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Error("a directory was made")
	}
}

func TestDownKeepsOtherFiles(t *testing.T) {
	dir := t.TempDir()
	s, err := plan(nil, Config{Masters: 1, Workers: 1})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.save(dir); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"m1", "w1", "logs", "mine"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if e, err := Down(t.Context(), dir, true); err != nil || !e.Deleted {
		t.Fatalf("%+v, %v", e, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 1 || entries[0].Name() != "mine" {
		t.Errorf("%v, %v", entries, err)
	}
}

func TestUnreadableState(t *testing.T) {
	for _, text := range []string{`{"format": 2}`, `{`, `[]`} {
		dir := t.TempDir()
		if err := os.WriteFile(stateFile(dir), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Running(dir); err == nil {
			t.Errorf("%s was read", text)
		}
	}
}
