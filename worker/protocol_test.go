package worker

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"fletch/internal/cluster/api"
	"fletch/test/fakebuild"
)

// The worker says at once what to do, and never registers.
func TestMasterOfOtherProtocolIsRefused(t *testing.T) {
	for _, build := range fakebuild.Others() {
		log, waits := &lockedBuffer{}, testWaits()
		waits.search = never
		w, err := New(Config{
			Dir: t.TempDir(), Masters: []string{build.Master(t)}, waits: waits, Unconfined: true,
			Log: slog.New(slog.NewTextHandler(log, nil)),
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- w.Run(ctx) }()
		advice := build.Advice("use the cluster's version", "upgrade this program")
		eventually(t, "the advice", func() bool { return strings.Contains(log.String(), advice) }, log.String)
		cancel()
		if err := receive(t, ended, "the worker's end"); err != nil {
			t.Error(err)
		}
	}
}

func TestExecutorOfOtherProtocolIsRefused(t *testing.T) {
	for _, build := range fakebuild.Others() {
		socks, err := newSockets()
		if err != nil {
			t.Fatal(err)
		}
		s := newExecutorServer(newChild(t.TempDir(), "", ""), socks, &slowHost{})
		served := make(chan error, 1)
		go func() { served <- s.serve() }()
		dial := func(context.Context, string) (net.Conn, error) { return net.FileConn(socks.theirs[0]) }
		ctx, conn := build.Dial(t, "agent", grpc.WithContextDialer(dial))
		stream, err := api.NewExecutorsClient(conn).Connect(ctx)
		if err == nil {
			_, err = stream.Recv()
		}
		if !strings.Contains(fmt.Sprint(err), build.Advice("rebuild the job", "upgrade the cluster")) {
			t.Errorf("protocol %d: %v", build, err)
		}
		s.stop()
		if err := errors.Join(receive(t, served, "the server's end"), socks.close()); err != nil {
			t.Error(err)
		}
	}
}

// TestRecordedExecutor has an earlier build's executor of this protocol end attempts. The agent must pass on what it
// says. The transcript is that of package executor.
func TestRecordedExecutor(t *testing.T) {
	file := fmt.Sprintf("executor/testdata/protocol%d.txt", api.Protocol)
	b := newBench(t, nil)
	s := b.master.session()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	scripts := []string{"ok"}
	var said []*api.AttemptEnded
	for line := range strings.Lines(string(text)) {
		message, from := strings.CutPrefix(strings.TrimSpace(line), "< ")
		wire, err := base64.StdEncoding.DecodeString(message)
		m := &api.ExecutorMessage{}
		if !from || err != nil || proto.Unmarshal(wire, m) != nil || len(m.GetEnded().GetResult().GetParts()) == 0 {
			continue // the fake executor writes no blocks, which the agent would look for
		}
		scripts, said = append(scripts, "recorded "+message), append(said, m.GetEnded())
	}
	if len(said) == 0 {
		t.Fatalf("no attempt ends in %s", file)
	}
	job := filepath.Base(file)
	s.job(job, b.plugin, scripts...)
	for i, e := range said {
		s.start(job, e.GetAttempt(), int32(i))
		if have := s.end(e.GetAttempt()); !proto.Equal(have.GetResult(), e.GetResult()) {
			t.Errorf("%s: the master hears\n%v\nwhile the executor said\n%v", file, have, e)
		}
	}
}

// TestProgram runs jobs that name the program of their executors: this one, another one that the worker has to fetch, and one that no
// master has. The spare executor runs what the latest job needed.
func TestProgram(t *testing.T) {
	executable, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	b := newBench(t, nil)
	own := b.master.plugin(string(executable))
	other := b.master.plugin(string(executable) + "of another build")
	text := b.master.plugin("no program")
	s := b.master.session()
	for i, test := range []struct {
		program string
		fetches int // of plugins and programs, up to then
		fails   string
	}{{own, 1, ""}, {other, 2, ""}, {other, 2, ""}, {"", 2, ""}, {own, 2, ""}, {text, 3, "this machine can't run the job's program"}, {strings.Repeat("0", 64), 4, "there is no plugin"}} {
		job := string(rune('a' + i))
		s.jobOf(job, b.plugin, test.program, "ok", "program")
		s.start(job, job+"_0", 0)
		e := s.end(job + "_0")
		if err := e.GetError().Err(); (err == nil) != (test.fails == "") || err != nil && !strings.Contains(err.Error(), test.fails) {
			t.Errorf("job %s with the program %.8s: %v", job, test.program, err)
		}
		if test.program == text && !e.GetError().GetOfMachine() {
			t.Error("a program that this machine can't run is blamed on the job")
		}
		if test.fails == "" {
			name := "worker.test"
			if test.program == other {
				name = other
			}
			b.logged(job, "program "+name)
		}
		// A fetch that fails before the attempt is ordered is repeated for that attempt.
		repeated := test.fails == "there is no plugin" && b.master.fetches == test.fetches+1
		if b.master.fetches != test.fetches && !repeated {
			t.Errorf("job %s with the program %.8s: %d files were fetched, want %d", job, test.program, b.master.fetches, test.fetches)
		}
	}
}
