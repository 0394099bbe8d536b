package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/goleak"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
	"fletch/test/loopback"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testTimeout ends a test that hangs. It is far longer than any wait takes.
const testTimeout = time.Minute

// cluster is a group of masters in this process, with real directories.
type cluster struct {
	t       testing.TB
	servers []Server
	masters map[string]*master
	limits  limits // zero: the default
	tcp     bool   // the masters use sockets instead of connections in memory

	mu sync.RWMutex // guards the masters' replicas while they are restarted
}

// master is one master of the cluster. Its directory and address outlive its replica.
type master struct {
	Server
	dir     string
	replica *Replica
	stop    func() error // ends Run and returns its error
	fails   bool         // Run is expected to fail
}

// newCluster starts masters that are connected in memory. It must be called in a synctest bubble.
func newCluster(t testing.TB, n int) *cluster { return newClusterWith(t, n, limits{}) }

func newClusterWith(t testing.TB, n int, l limits) *cluster {
	return (&cluster{t: t, limits: l}).bootstrap(n)
}

// newTCPCluster starts masters that use sockets and the real clock.
func newTCPCluster(t testing.TB, n int) *cluster { return (&cluster{t: t, tcp: true}).bootstrap(n) }

func (c *cluster) bootstrap(n int) *cluster {
	c.declare(n)
	for _, s := range c.servers {
		c.run(s.ID, Config{Bootstrap: c.servers})
	}
	return c
}

// declare gives the cluster masters that don't run yet.
func (c *cluster) declare(n int) {
	c.masters = make(map[string]*master)
	dir := c.t.TempDir()
	for i := range n {
		s := Server{ID: fmt.Sprintf("m%d", i+1), Address: loopback.Address()}
		c.servers = append(c.servers, s)
		c.masters[s.ID] = &master{Server: s, dir: filepath.Join(dir, s.ID)}
	}
	c.t.Cleanup(c.close)
}

var discard = slog.New(slog.DiscardHandler)

// run starts a master with the defaults of the tests filled in.
func (c *cluster) run(id string, config Config) {
	c.t.Helper()
	r := c.open(id, config)
	m := c.masters[id]
	m.replica, m.stop = r, start(r.Run)
}

// runWith starts a master whose store is wrapped, and returns the result of Run, which is expected to fail.
func (c *cluster) runWith(id string, config Config, wrap func(store) store) <-chan error {
	r, m := c.open(id, config), c.masters[id]
	ended := make(chan error, 1)
	m.replica, m.fails = r, true
	m.stop = start(func(ctx context.Context) error {
		err := r.run(ctx, func(config Config, f *failure) (store, error) {
			s, err := openLog(config, f)
			return wrap(s), err
		})
		ended <- err
		return err
	})
	return ended
}

func (c *cluster) open(id string, config Config) *Replica {
	c.t.Helper()
	m := c.masters[id]
	if c.tcp {
		config.Listener, config.WriteDeadline = listenTCP(c.t, m.Address), testTimeout
	} else {
		config.Listener = listenInMemory(m.Address)
	}
	config.ID, config.Address, config.Dir, config.Cluster = m.ID, m.Address, m.dir, "test"
	config.ElectionTimeout = cmp.Or(config.ElectionTimeout, 300*time.Millisecond)
	if c.tcp && len(c.masters) == 1 {
		config.ElectionTimeout = minElectionTimeout // a single master is its own quorum, so it can't time out as leader
	}
	if os.Getenv("FLETCH_TEST_LOG") != "" {
		config.Log = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("master", id)
	}
	r, err := open(config, cmp.Or(c.limits, defaultLimits))
	if err != nil {
		c.t.Fatal(err)
	}
	if !c.tcp {
		r.stream.connect = dialInMemory
	}
	return r
}

// start runs f until stop is called. stop returns f's error.
func start(f func(context.Context) error) (stop func() error) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- f(ctx) }()
	return sync.OnceValue(func() error {
		cancel()
		return <-done
	})
}

// receive waits for a channel.
func receive[T any](t testing.TB, from <-chan T) T {
	t.Helper()
	select {
	case x := <-from:
		return x
	case <-time.After(testTimeout):
		t.Fatal("nothing has come in time")
		panic("unreachable")
	}
}

func (c *cluster) stop(ids ...string) {
	c.t.Helper()
	var stops sync.WaitGroup
	for _, id := range ids {
		stops.Go(func() {
			if err := c.masters[id].stop(); err != nil {
				c.t.Errorf("stop %s: %v", id, err)
			}
		})
	}
	stops.Wait()
}

// restart stops a master and starts it again on its directory, while others use the cluster.
func (c *cluster) restart(id string) {
	c.t.Helper()
	c.stop(id)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.run(id, Config{})
}

// close stops all masters.
func (c *cluster) close() {
	var stops sync.WaitGroup
	for _, m := range c.masters {
		if m.stop != nil {
			stops.Go(func() {
				if err := m.stop(); (err != nil) != m.fails {
					c.t.Errorf("%s ended with: %v", m.ID, err)
				}
			})
		}
	}
	stops.Wait()
}

// leader waits for a leader that has taken over. It always lets some time pass, so that loops around it don't stop a bubble's clock.
func (c *cluster) leader() *master {
	c.t.Helper()
	deadline := time.Now().Add(testTimeout)
	for time.Now().Before(deadline) {
		<-time.After(5 * time.Millisecond)
		if m := c.tryLeader(); m != nil {
			return m
		}
	}
	c.t.Fatal("no leader was elected")
	return nil
}

func (c *cluster) tryLeader() *master {
	var masters []master
	c.mu.RLock() // not held while waiting: a goroutine that waits for a lock stops a bubble's clock
	for _, m := range c.masters {
		masters = append(masters, *m)
	}
	c.mu.RUnlock()
	for _, m := range masters {
		if m.replica != nil && m.replica.verify(c.context()) == nil {
			return &m
		}
	}
	return nil
}

// verify asks a quorum whether a master still leads.
func (r *Replica) verify(ctx context.Context) error {
	return r.ask(ctx, func(running *raft.Raft) raft.Future { return running.VerifyLeader() })
}

func (c *cluster) followers() []*master {
	leader := c.leader()
	var out []*master
	for _, s := range c.servers {
		if s.ID != leader.ID {
			out = append(out, c.masters[s.ID])
		}
	}
	return out
}

// handOver calls f, which makes a leader transfer leadership, until it no longer leads: raft gives up a transfer after
// the election timeout.
func (c *cluster) handOver(leader *master, f func(context.Context) error) {
	c.t.Helper()
	for late := time.Now().Add(testTimeout); ; <-time.After(5 * time.Millisecond) {
		err := f(c.context())
		if err == nil || leader.replica.running().State() != raft.Leader {
			return
		}
		if time.Now().After(late) {
			c.t.Fatalf("%s still leads: %v", leader.ID, err)
		}
	}
}

func (c *cluster) context() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	time.AfterFunc(2*testTimeout, cancel)
	return ctx
}

// apply applies commands as a master does: through the leader, and again if their result is unknown.
func (c *cluster) apply(commands ...state.Command) []Outcome {
	c.t.Helper()
	for {
		outcomes := c.leader().replica.Apply(c.context(), commands...)
		again := false
		for _, o := range outcomes {
			var notLeader *api.NotLeader
			again = again || errors.As(o.Err, &notLeader) || errors.Is(o.Err, ErrUnknown)
		}
		if !again {
			return outcomes
		}
	}
}

// must is apply for commands that must not be refused.
func (c *cluster) must(commands ...state.Command) {
	c.t.Helper()
	for i, o := range c.apply(commands...) {
		if o.Err != nil {
			c.t.Fatalf("command %d: %v", i, o.Err)
		}
	}
}

// eventually waits until a master's state is as wanted.
func eventually(t testing.TB, r *Replica, what string, want func(*state.Machine) bool) {
	t.Helper()
	timeout := time.After(testTimeout)
	for {
		changed := r.Changed()
		ok := false
		r.Read(func(m *state.Machine) { ok = want(m) })
		if ok {
			return
		}
		select {
		case <-changed:
		case <-timeout:
			t.Fatalf("%s: never %s", r.config.ID, what)
		}
	}
}

func has(id string) func(*state.Machine) bool {
	return func(m *state.Machine) bool { return m.Job(id) != nil }
}

var epoch = time.Unix(1_700_000_000, 0).UTC()

// submitOf returns a job that reads this many splits and writes one part for each.
func submitOf(id string, tasks int) state.Submit {
	splits := make([]plan.Split, tasks)
	for i := range splits {
		splits[i] = plan.Split{Files: []plan.FileRange{{Path: fmt.Sprintf("/data/in/part-%05d.txt", i), Length: 1 << 20, Size: 1 << 20}}, Bytes: 1 << 20}
	}
	return planned(state.Submit{
		ID: id, At: epoch, Splits: map[int][]plan.Split{0: splits},
		Graph: &plan.Graph{Job: "test", Nodes: []plan.Node{
			{ID: 0, Op: "Read", Site: "main.go:7", Type: "string", Source: &plan.Input{Patterns: []string{"/data/in/*"}}},
			{ID: 1, Kind: plan.Sink, Op: "Write", Site: "main.go:8", Inputs: []int{0}, Sink: &plan.Location{Path: "/data/out/" + id, Suffix: ".csv"}},
		}},
	})
}

// planned returns a submission with the plan for its graph.
func planned(c state.Submit) state.Submit { return planlog.New().Submit(c).(state.Submit) }

func planOf(submit state.Submit) state.Plan {
	var d plan.Division
	for i := range int64(len(submit.Splits[0])) {
		d.Shares = append(d.Shares, plan.Share{Lo: i, Hi: i + 1})
	}
	return state.Plan{Job: submit.ID, Divisions: []plan.Division{d}, At: epoch}
}

func commitOf(job string, task int) state.Commit {
	id := state.AttemptID{Job: job, Task: task, Term: 2, Number: uint64(task)}
	return state.Commit{Attempt: id, At: epoch, Result: plan.Result{
		Parts:    []plan.Part{{Sink: 1, Partition: task, Name: id.String() + ".csv", Rows: 1000, Bytes: 1 << 20, CRC32C: 0xdeadbeef}},
		Counters: map[string]int64{"bad lines": 3},
		Metrics:  plan.Metrics{RowsIn: 1000, BytesIn: 1 << 20, RowsOut: 1000, BytesOut: 1 << 20},
	}}
}
