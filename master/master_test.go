package master

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/lead"
	"fletch/master/state"
	"fletch/test/fakeworker"
	"fletch/test/loopback"
)

func TestJobRunsToItsEnd(t *testing.T) {
	c := newCluster(t, 1)
	w := &fakeworker.Worker{ID: "w1", Slots: 2, Attempt: succeed}
	c.worker(w)
	output := filepath.Join(t.TempDir(), "out")
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(output, 10), User: "somebody"})
	j := c.wait("job-1")
	if j.GetState() != "succeeded" || j.GetError() != "" {
		t.Fatalf("the job is %s: %s", j.GetState(), j.GetError())
	}
	if n := lines(t, output); n != 4 {
		t.Errorf("the output has %d lines, want one of each partition", n)
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(output), ".*")); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
	eventually(t, "the worker has released the job", func() bool { return len(w.Jobs()) == 0 })
	reply, err := c.client().Audit(t.Context(), &api.AuditRequest{})
	if err != nil || len(reply.GetEntries()) != 1 || !strings.HasPrefix(reply.GetEntries()[0].GetUser(), "somebody from 127.0.0.1") {
		t.Errorf("audit log %v, %v", reply, err)
	}
}

// TestSubmission checks that a job keeps when and where it was submitted, for its functions. It also checks the warning
// about an output that will be an input the next time.
func TestSubmission(t *testing.T) {
	c := newCluster(t, 1)
	c.idleWorker()
	client := c.client()
	plugin, err := c.plugin(client)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	graph := twoStages(filepath.Join(dir, "out"), 10)
	graph.SubmittedUnixNanos, graph.Zone = 7, "Asia/Tokyo"
	if err := os.WriteFile(filepath.Join(dir, "text"), []byte("x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	graph.Nodes[0].Source = &api.Input{Patterns: [][]byte{[]byte(dir)}}
	reply, err := client.Submit(t.Context(), &api.SubmitRequest{Id: "job-1", Graph: graph, Plugin: plugin})
	if err != nil || len(reply.GetWarnings()) != 1 || !strings.Contains(reply.GetWarnings()[0], "is in the input") {
		t.Errorf("%v, %v", reply, err)
	}
	c.leader().master.replica.Read(func(s *state.Machine) {
		if g := s.Job("job-1").Graph; g.Submitted != 7 || g.Zone != "Asia/Tokyo" || g.Nodes[0].Source.Found == nil {
			t.Errorf("its graph is %+v", g)
		}
	})
}

func TestSubmitAgain(t *testing.T) {
	c := newCluster(t, 1)
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 2, Attempt: succeed})
	dir := t.TempDir()
	request := &api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(dir, "out"), 10)}
	c.submit(request)
	c.wait("job-1")
	c.submit(request) // the client may not have received the first answer
	other := &api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(dir, "other"), 10), Plugin: request.GetPlugin()}
	if _, err := c.client().Submit(t.Context(), other); err == nil || !strings.Contains(err.Error(), "belongs to another job") {
		t.Errorf("another job of the same id: %v", err)
	}
	next := &api.SubmitRequest{Id: "job-2", Graph: twoStages(filepath.Join(dir, "out"), 10), Plugin: request.GetPlugin()}
	if _, err := c.client().Submit(t.Context(), next); err == nil || !strings.Contains(err.Error(), "already exists") || fault.ClassOf(err) != fault.Permanent {
		t.Errorf("an output that exists: %v", err)
	}
}

func TestUnknownPluginIsRefused(t *testing.T) {
	c := newCluster(t, 1)
	r := &api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10), Plugin: strings.Repeat("ab", 32)}
	if _, err := c.client().Submit(t.Context(), r); err == nil || !strings.Contains(err.Error(), "there is no plugin abab") {
		t.Errorf("submit: %v", err)
	}
}

func TestFailingTaskFailsTheJob(t *testing.T) {
	c := newCluster(t, 1)
	var tries atomic.Int32
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 2, Attempt: func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		if start.GetTask().GetStage() == 1 && start.GetTask().GetIndex() == 0 {
			tries.Add(1)
			return fakeworker.Failed(start, fault.WithClass(fault.User, errTest))
		}
		return succeed(ctx, job, start)
	}})
	output := filepath.Join(t.TempDir(), "out")
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(output, 10)})
	j := c.wait("job-1")
	if j.GetState() != "failed" || !strings.Contains(j.GetError(), errTest.Error()) || tries.Load() != 3 {
		t.Errorf("the job is %s after %d tries: %s", j.GetState(), tries.Load(), j.GetError())
	}
	eventually(t, "nothing of the output is left", func() bool {
		left, err := os.ReadDir(filepath.Dir(output))
		return err == nil && len(left) == 0
	})
}

func TestCancel(t *testing.T) {
	c := newCluster(t, 1)
	started := make(chan struct{}, 100)
	stopped := make(chan struct{}, 100)
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 2, Attempt: func(ctx context.Context, _ *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		started <- struct{}{}
		<-ctx.Done()
		stopped <- struct{}{}
		return fakeworker.Failed(start, fault.WithClass(fault.Cancelled, ctx.Err()))
	}})
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10)})
	<-started
	j, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: "job-1", User: "somebody"})
	if err != nil || j.GetState() != "cancelled" {
		t.Fatalf("cancel: %v, %v", j, err)
	}
	<-stopped
	if _, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: "job-2"}); err == nil || !strings.Contains(err.Error(), "there is no job job-2") {
		t.Errorf("cancel of a job that is not there: %v", err)
	}
}

// TestJobMetrics reads /metrics while a job waits for a worker, runs and is cancelled.
func TestJobMetrics(t *testing.T) {
	c := newCluster(t, 1)
	browser := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	says := func(line string) {
		t.Helper()
		eventually(t, "/metrics says "+line, func() bool {
			reply, err := browser.Get("http://" + c.leader().config.Listen + "/metrics")
			if err != nil {
				t.Fatal(err)
			}
			defer reply.Body.Close()
			text, err := io.ReadAll(reply.Body)
			if err != nil {
				t.Fatal(err)
			}
			return strings.Contains(string(text), "\nfletch_master_"+line+"\n")
		})
	}
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 2)})
	says(`jobs{state="waiting"} 1`)
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 1, Attempt: hangs(new(atomic.Int32))})
	says(`jobs{state="running"} 1`)
	if _, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: "job-1"}); err != nil {
		t.Fatal(err)
	}
	says(`jobs_ended_total{outcome="cancelled"} 1`)
	says(`jobs_ended_total{outcome="failed"} 0`)
	says(`jobs{state="running"} 0`)
}

func TestLostWorkersTasksRunElsewhere(t *testing.T) {
	c := newCluster(t, 1)
	var second atomic.Bool
	stop := c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		if start.GetTask().GetStage() == 1 {
			second.Store(true)
			return nil // runs until the worker is gone
		}
		return succeed(ctx, job, start)
	}})
	output := filepath.Join(t.TempDir(), "out")
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(output, 10)})
	eventually(t, "the second stage runs on w1", second.Load)
	stop()
	var maps atomic.Int32
	c.worker(&fakeworker.Worker{ID: "w2", Slots: 10, Attempt: func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
		if start.GetTask().GetStage() == 0 {
			maps.Add(1)
		}
		return succeed(ctx, job, start)
	}})
	if j := c.wait("job-1"); j.GetState() != "succeeded" {
		t.Fatalf("the job is %s: %s", j.GetState(), j.GetError())
	}
	if maps.Load() != 10 {
		t.Errorf("%d map tasks ran again; w1 had the output of all 10", maps.Load())
	}
	if n := lines(t, output); n != 4 {
		t.Errorf("the output has %d lines, want 4", n)
	}
}

func TestFollowerNamesTheLeader(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	leader := c.leader()
	for _, m := range c.masters {
		if m == leader {
			continue
		}
		peer, err := leader.master.peers.cluster(m.config.Listen)
		if err != nil {
			t.Fatal(err)
		}
		eventually(t, "the follower knows the leader", func() bool {
			_, err = peer.GetJob(t.Context(), &api.GetJobRequest{Id: "job-1"})
			now := c.leader() // a stall may have caused an election
			return m == now || err != nil && strings.Contains(err.Error(), now.config.Listen)
		})
	}
}

func TestForeignWorkerIsRefused(t *testing.T) {
	c := newCluster(t, 1)
	for _, hello := range []*api.Hello{
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "another", Address: "127.0.0.1:1"},
		{Id: "w1", Incarnation: "x", Slots: 0, Cluster: "test", Address: "127.0.0.1:1"},
		{Id: "w1", Incarnation: "x", Slots: maxSlots + 1, Cluster: "test", Address: "127.0.0.1:1"},
		{Id: "w1", Incarnation: "x", Slots: -1, Cluster: "test", Address: "127.0.0.1:1"},
		{Id: "../../w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: "127.0.0.1:1"},
		{Id: "w1", Slots: 1, Cluster: "test", Address: "127.0.0.1:1"},
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test"},
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: "127.0.0.1"},
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: ":80"},
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: "127.0.0.1:0"},
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: "127.0.0.1:http"},
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: "u@host/path?:80"},
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: "127.0.0.1:1", Version: strings.Repeat("v", maxVersionText+1)},
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: "127.0.0.1:1", Running: make([]string, maxReported+1)},
		{Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: "127.0.0.1:1", Jobs: make([]string, maxReported+1)},
	} {
		if err := c.introduce(hello); err == nil || fault.ClassOf(err) != fault.Permanent {
			t.Errorf("hello %v: %v", hello, err)
		}
	}
}

// TestIdleWorkersHearOfTheirLeader checks that a worker without orders still gets messages, and that the Welcome comes
// first, however long that takes.
func TestIdleWorkersHearOfTheirLeader(t *testing.T) {
	c := newCluster(t, 1)
	stream, end := c.connect()
	defer end()
	<-time.After(lead.Heartbeat * 3 / 2)
	if err := stream.Send(&api.WorkerMessage{Message: &api.WorkerMessage_Hello{Hello: &api.Hello{
		Id: "w1", Incarnation: "x", Slots: 1, Cluster: "test", Address: loopback.Address(),
	}}}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"a welcome", "a heartbeat"} {
		m, err := stream.Recv()
		if err != nil || (m.GetWelcome() != nil) != (want == "a welcome") {
			t.Fatalf("want %s: %v, %v", want, m, err)
		}
	}
}

// TestPluginIsOnAQuorum checks that an acknowledged plugin is on the disks of a majority, and that masters fetch
// missing plugins from each other.
func TestPluginIsOnAQuorum(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	down := c.masters[0]
	if c.leader() == down {
		down = c.masters[1]
	}
	down.stop()
	leader := c.leader()
	sum, err := c.plugin(c.client())
	if err != nil {
		t.Fatal(err)
	}
	holders := func() (n int) {
		for _, m := range c.masters {
			if _, err := os.Stat(filepath.Join(m.config.Dir, "plugins", sum)); err == nil {
				n++
			}
		}
		return n
	}
	if n := holders(); n != 2 {
		t.Fatalf("%d masters have the plugin, want the two that are there", n)
	}
	c.start(down)
	peer, err := leader.master.peers.cluster(down.config.Listen)
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "the master that was down gets the plugin from the others", func() bool {
		stream, err := peer.GetPlugin(t.Context(), &api.GetPluginRequest{Sha256: sum})
		if err != nil {
			return false
		}
		chunk, err := stream.Recv()
		return err == nil && chunk.GetSha256() == sum
	})
	if n := holders(); n != 3 {
		t.Errorf("%d masters have the plugin, want 3", n)
	}
}

// TestPluginWithoutAQuorum checks that a plugin is not acknowledged if only a minority can store it.
func TestPluginWithoutAQuorum(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	leader := c.leader()
	for _, m := range c.masters {
		if m != leader {
			dir := filepath.Join(m.config.Dir, "plugins")
			if err := errors.Join(os.Remove(dir), os.WriteFile(dir, nil, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if _, err := c.plugin(c.client()); err == nil || !strings.Contains(err.Error(), "not on a majority of the masters") {
		t.Errorf("error %v", err)
	}
}

// TestRemovedDirectory checks that a master stops leading when somebody has removed its data.
func TestRemovedDirectory(t *testing.T) {
	c := newCluster(t, 1)
	m := c.masters[0]
	m.stop()
	master, err := New(m.config)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- master.Run(t.Context()) }()
	m.master, m.stop = master, func() {}
	client := c.client()
	if err := os.RemoveAll(m.config.Dir); err != nil {
		t.Fatal(err)
	}
	if _, err := c.plugin(client); err == nil {
		t.Error("it has stored a plugin")
	}
	select {
	case err := <-ended:
		if err == nil || !strings.Contains(err.Error(), "was removed") {
			t.Errorf("it has ended with %v", err)
		}
	case <-time.After(testTimeout):
		t.Error("it is still running")
	}
}

// TestDamagedPluginIsRefused checks that no master stores a plugin whose SHA-256 is wrong.
func TestDamagedPluginIsRefused(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	for _, size := range []int64{100, maxRelayed + 1} {
		stream, err := c.client().PutPlugin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if err := stream.Send(&api.PluginChunk{Sha256: strings.Repeat("ab", 32), Size: size, Data: make([]byte, 100)}); err != nil {
			t.Fatal(err)
		}
		if _, err := stream.CloseAndRecv(); err == nil || !strings.Contains(err.Error(), "damaged") {
			t.Errorf("%d bytes: %v", size, err)
		}
	}
	for _, m := range c.masters {
		eventually(t, "nothing is left of it", func() bool {
			left, err := os.ReadDir(filepath.Join(m.config.Dir, "plugins"))
			return err == nil && len(left) == 0
		})
	}
}

// TestPluginOnThisMachine leaves plugins for the leader, as clients on its machine do. All masters link to the same file, after each has
// checked it.
func TestPluginOnThisMachine(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	const text = "a plugin"
	path := filepath.Join(t.TempDir(), "job.so")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	put := func(sha256 string) error {
		reply, err := c.client().HavePlugin(t.Context(), &api.HavePluginRequest{Sha256: sha256})
		if err != nil || reply.GetHave() {
			t.Fatalf("%v, %v", reply, err)
		}
		if err := api.LeavePlugin(f, reply.GetFile(), true); err != nil {
			t.Fatal(err)
		}
		stream, err := c.client().PutPlugin(t.Context())
		if err == nil {
			err = stream.Send(&api.PluginChunk{Sha256: sha256, Size: int64(len(text)), Left: reply.GetFile()})
		}
		if err != nil {
			t.Fatal(err)
		}
		_, err = stream.CloseAndRecv()
		return err
	}
	if err := put(strings.Repeat("ab", 32)); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("another plugin: %v", err)
	}
	sum := sha256.Sum256([]byte(text))
	name := hex.EncodeToString(sum[:])
	if err := put(name); err != nil {
		t.Fatal(err)
	}
	want, err := f.Stat()
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range c.masters {
		dir := filepath.Join(m.config.Dir, "plugins")
		eventually(t, "each master has the plugin alone", func() bool {
			left, err := os.ReadDir(dir)
			return err == nil && len(left) == 1 && left[0].Name() == name
		})
		if have, err := os.Stat(filepath.Join(dir, name)); err != nil || !os.SameFile(have, want) {
			t.Errorf("a master has a copy: %v", err)
		}
	}
}
