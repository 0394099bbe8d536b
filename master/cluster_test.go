package master

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/internal/replica"
	"fletch/test/fakeworker"
	"fletch/test/loopback"
)

// testTimeout ends a test that hangs. It is far longer than any wait takes, even on an overloaded machine.
const testTimeout = 2 * time.Minute

// cluster is a group of masters in this process, each with its own directory and loopback port.
type cluster struct {
	t       *testing.T
	masters []*member
}

type member struct {
	config Config
	master *Master
	stop   func() // stops it and waits
}

func newCluster(t *testing.T, n int, changes ...func(*Config)) *cluster {
	t.Helper()
	c := &cluster{t: t}
	var peers []replica.Server
	for i := range n {
		peers = append(peers, replica.Server{ID: fmt.Sprintf("m%d", i+1), Address: loopback.Address()})
	}
	electionTimeout := 3 * time.Second // a leader that is stalled for so long steps down
	if n == 1 {
		electionTimeout = 50 * time.Millisecond // a single master is its own quorum, so it can't time out as leader
	}
	for _, p := range peers {
		c.masters = append(c.masters, &member{config: Config{
			ID: p.ID, Dir: t.TempDir(), Listen: p.Address, Peers: peers, Cluster: "test", ElectionTimeout: electionTimeout,
			LostAfter: time.Hour, Log: slog.New(slog.NewTextHandler(testLog{t}, nil)),
		}})
	}
	for _, m := range c.masters {
		for _, change := range changes {
			change(&m.config)
		}
		c.start(m)
	}
	t.Cleanup(func() {
		for _, m := range c.masters {
			if m.stop != nil {
				m.stop()
			}
		}
	})
	return c
}

func (c *cluster) start(m *member) {
	c.t.Helper()
	var err error
	if m.master, err = New(m.config); err != nil {
		c.t.Fatal(err)
	}
	m.master.pingTimeout = testTimeout
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- m.master.Run(ctx) }()
	m.stop = func() {
		cancel()
		if err := <-done; err != nil {
			c.t.Errorf("master %s: %v", m.config.ID, err)
		}
		m.stop = nil
	}
}

// leader waits until a master leads.
func (c *cluster) leader() *member {
	c.t.Helper()
	var leading *member
	eventually(c.t, "a master leads", func() bool {
		for _, m := range c.masters {
			if m.stop != nil && m.master.leading.Load() != nil {
				leading = m
			}
		}
		return leading != nil
	})
	return leading
}

// dial connects to one master for the rest of the test.
func (c *cluster) dial(m *member) *grpc.ClientConn {
	c.t.Helper()
	connection, err := grpc.NewClient("passthrough:///"+m.config.Listen, api.DialOptions(nil)...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { connection.Close() })
	c.awaitReady(connection)
	return connection
}

// awaitReady waits until a connection is established. A stall can time out a handshake. gRPC then connects again, but fails the calls
// that were waiting.
func (c *cluster) awaitReady(connection *grpc.ClientConn) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	for state := connection.GetState(); state != connectivity.Ready; state = connection.GetState() {
		connection.Connect()
		if !connection.WaitForStateChange(ctx, state) {
			c.t.Fatalf("after %v the connection to %s is still %v", testTimeout, connection.Target(), state)
		}
	}
}

// client returns a client of the leading master. An overloaded machine may cause an election at any time, so unary calls follow the
// leader, as those of package client do.
func (c *cluster) client() api.ClusterClient {
	c.t.Helper()
	return api.NewClusterClient(leaderConn{c.dial(c.leader()), c})
}

// leaderConn repeats unary calls at the current leader if its master no longer leads.
type leaderConn struct {
	*grpc.ClientConn
	cluster *cluster
}

func (l leaderConn) Invoke(ctx context.Context, method string, request, reply any, options ...grpc.CallOption) (err error) {
	conn := l.ClientConn
	eventually(l.cluster.t, "a leader answers "+method, func() bool {
		err = conn.Invoke(ctx, method, request, reply, options...)
		_, notLeader := errors.AsType[*api.NotLeader](err)
		if notLeader {
			conn = l.cluster.dial(l.cluster.leader())
		}
		return !notLeader
	})
	return err
}

// worker runs a fake worker for the rest of the test, or until the returned function is called.
func (c *cluster) worker(w *fakeworker.Worker) (stop func()) {
	for _, m := range c.masters {
		w.Masters = append(w.Masters, m.config.Listen)
	}
	if w.Incarnation == "" {
		w.Incarnation = "first"
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- w.Run(ctx) }()
	stopped := false
	stop = func() {
		if stopped {
			return
		}
		stopped = true
		cancel()
		if err := <-done; err != nil {
			c.t.Errorf("worker %s: %v", w.ID, err)
		}
	}
	c.t.Cleanup(stop)
	return stop
}

// idleWorker connects a worker that performs steps, but finishes no attempt.
func (c *cluster) idleWorker() {
	c.t.Helper()
	c.worker(&fakeworker.Worker{ID: "idle", Slots: 1, Attempt: func(context.Context, *api.JobOrder, *api.StartOrder) *api.AttemptEnded { return nil }})
	eventually(c.t, "the worker is connected", func() bool {
		reply, err := c.client().Status(c.t.Context(), &api.StatusRequest{})
		return err == nil && len(reply.GetWorkers()) > 0
	})
}

// plugin uploads bytes that pass for a plugin: masters never look inside.
func (c *cluster) plugin(client api.ClusterClient) (string, error) {
	data := bytes.Repeat([]byte("plugin "), 3_000)
	sum := sha256.Sum256(data)
	name := hex.EncodeToString(sum[:])
	stream, err := client.PutPlugin(c.t.Context())
	if err != nil {
		return "", err
	}
	if err := api.SendPlugin(name, int64(len(data)), bytes.NewReader(data), stream.Send); err != nil {
		return "", err
	}
	_, err = stream.CloseAndRecv()
	return name, err
}

// submit submits a job, across changes of the leader, and fails the test if it is refused.
func (c *cluster) submit(r *api.SubmitRequest) {
	c.t.Helper()
	eventually(c.t, "a leader takes the job", func() bool {
		client := c.client()
		var err error
		if r.Plugin, err = c.plugin(client); err == nil {
			_, err = client.Submit(c.t.Context(), r)
		}
		if _, notLeader := errors.AsType[*api.NotLeader](err); err != nil && !notLeader {
			c.t.Fatal(err)
		}
		return err == nil
	})
}

// wait waits for the end of a job, across changes of the leader.
func (c *cluster) wait(id string) *api.Job {
	c.t.Helper()
	var job *api.Job
	client := c.client()
	eventually(c.t, "job "+id+" ends", func() bool {
		j, err := client.GetJob(c.t.Context(), &api.GetJobRequest{Id: id})
		if err != nil {
			c.t.Logf("get job: %v", err)
			return false
		}
		job = j
		return j.GetState() != "running" && j.GetState() != "waiting"
	})
	return job
}

// eventually polls until other goroutines have made a condition true.
func eventually(t *testing.T, what string, f func() bool) {
	t.Helper()
	ticks := time.NewTicker(5 * time.Millisecond)
	defer ticks.Stop()
	late := time.After(testTimeout)
	for !f() {
		select {
		case <-ticks.C:
		case <-late:
			t.Fatalf("after %v it is still not true that %s", testTimeout, what)
		}
	}
}

// twoStages is a job of items that are shuffled and written to a directory.
func twoStages(output string, items int64) *api.Graph {
	return api.GraphOf(&plan.Graph{Job: "test", Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Op: "Range", Site: "test:1", Type: "value: int64", Source: &plan.Input{Items: items, ItemBytes: 32 << 20}},
		{ID: 1, Kind: plan.Exchange, Op: "Count", Site: "test:2", Type: "key: int64, value: int64", Inputs: []int{0}, Exchange: &plan.Shuffle{Partitions: 4}},
		{ID: 2, Kind: plan.Sink, Op: "Write", Site: "test:3", Type: "key: int64", Inputs: []int{1}, Sink: &plan.Location{Path: output, Suffix: ".txt"}},
	}})
}

// succeed ends an attempt of twoStages as an executor does: a map task with blocks, a reduce task with parts in the
// output's staging directory.
func succeed(_ context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded {
	task := start.GetTask()
	if task.GetStage() == 0 {
		return fakeworker.Succeeded(start, &api.Result{
			Shuffles: []*api.ShuffleOutput{{Exchange: 1, Bytes: []int64{8 << 20, 8 << 20, 8 << 20, 8 << 20}}},
			Metrics:  &api.Metrics{RowsIn: 1},
		})
	}
	result := &api.Result{}
	for p := task.GetLo(); p < task.GetHi(); p++ {
		part, err := fakeworker.WritePart(job, start.GetAttempt(), 2, int(p), fmt.Sprintf("partition %d\n", p))
		if err != nil {
			return fakeworker.Failed(start, err)
		}
		result.Parts = append(result.Parts, part)
	}
	return fakeworker.Succeeded(start, result)
}

type testLog struct{ t *testing.T }

func (l testLog) Write(p []byte) (int, error) {
	l.t.Log(string(bytes.TrimSpace(p)))
	return len(p), nil
}

// lines returns the lines of all parts of an output.
func lines(t *testing.T, output string) (n int) {
	t.Helper()
	parts, err := filepath.Glob(filepath.Join(output, "part-*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range parts {
		text, err := os.ReadFile(p)
		if err != nil {
			t.Fatal(err)
		}
		n += bytes.Count(text, []byte("\n"))
	}
	return n
}

var errTest = errors.New("the test wants this attempt to fail")

// connect opens a worker's stream to the leader.
func (c *cluster) connect() (stream api.Workers_ConnectClient, end func()) {
	c.t.Helper()
	connection := c.dial(c.leader())
	stream, err := api.NewWorkersClient(connection).Connect(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	return stream, func() { connection.Close() }
}

// introduce sends a Hello to the leader and returns why it was refused.
func (c *cluster) introduce(hello *api.Hello) error {
	c.t.Helper()
	stream, end := c.connect()
	defer end()
	if err := stream.Send(&api.WorkerMessage{Message: &api.WorkerMessage_Hello{Hello: hello}}); err != nil {
		return err
	}
	_, err := stream.Recv()
	return err
}
