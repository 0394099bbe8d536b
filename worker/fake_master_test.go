package worker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
	"fletch/test/loopback"
)

// pluginText is what stands for a plugin.
const pluginText = "a plugin\nof two lines\n"

// testTimeout is how long a test waits for something that must happen.
const testTimeout = 2 * time.Minute

// fakeMaster leads, or sends workers to another master.
type fakeMaster struct {
	api.UnimplementedWorkersServer
	api.UnimplementedClusterServer
	t        testing.TB
	address  string
	server   *grpc.Server
	sessions chan *session // large capacity
	fetches  int

	mu      sync.Mutex
	leader  string // empty if this master leads
	members []string
	delay   time.Duration // before it welcomes a worker; until then it only says that it is alive
	stalls  bool          // after the first chunk of a plugin
	refuse  error
	welcome *api.Welcome
	plugins map[string][]byte
	files   string // the directory where it has plugins for workers on its machine; empty: none
}

// session is a worker's stream.
type session struct {
	t      testing.TB
	hello  *api.Hello
	stream grpc.BidiStreamingServer[api.WorkerMessage, api.MasterMessage]
	ended  chan *api.AttemptEnded       // large capacity
	beats  chan *api.Heartbeat          // large capacity; more are dropped
	rates  chan *api.RateRequests       // large capacity
	acked  map[string]*api.AttemptEnded // the ends that the test has acknowledged
	cut    context.CancelFunc
	gone   chan struct{} // closed when the stream has ended
}

func welcomeOf(term, epoch uint64) *api.Welcome {
	return &api.Welcome{Cluster: "test", Term: term, Epoch: epoch, HeartbeatMillis: 30, SilenceMillis: never.Milliseconds()}
}

func newFakeMaster(t testing.TB) *fakeMaster {
	m := &fakeMaster{t: t, sessions: make(chan *session, 100), plugins: map[string][]byte{}}
	m.welcome = welcomeOf(1, 1)
	m.listen(loopback.Address()) // workers go on calling it after the server has stopped
	t.Cleanup(func() { m.server.Stop() })
	return m
}

func (m *fakeMaster) listen(address string) {
	m.t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		m.t.Fatal(err)
	}
	m.address = l.Addr().String()
	m.server = grpc.NewServer(api.ServerOptions()...)
	api.RegisterWorkersServer(m.server, m)
	api.RegisterClusterServer(m.server, m)
	go func() { _ = m.server.Serve(l) }()
}

// set changes the master's answers.
func (m *fakeMaster) set(f func(*fakeMaster)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f(m)
}

func (m *fakeMaster) Connect(stream grpc.BidiStreamingServer[api.WorkerMessage, api.MasterMessage]) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	m.mu.Lock()
	leader, welcome, refuse, delay := m.leader, m.welcome, m.refuse, m.delay
	m.mu.Unlock()
	if leader != "" {
		return &api.NotLeader{Leader: leader}
	}
	if refuse != nil {
		return refuse
	}
	if first.GetHello() == nil {
		return errors.New("no hello")
	}
	if delay > 0 {
		if err := stream.Send(&api.MasterMessage{}); err != nil {
			return err
		}
	}
	select {
	case <-time.After(delay):
	case <-stream.Context().Done():
		return nil
	}
	if err := stream.Send(&api.MasterMessage{Message: &api.MasterMessage_Welcome{Welcome: welcome}}); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(stream.Context())
	s := &session{
		t: m.t, hello: first.GetHello(), stream: stream, ended: make(chan *api.AttemptEnded, 1000), beats: make(chan *api.Heartbeat, 1000),
		acked: map[string]*api.AttemptEnded{}, cut: cancel, gone: make(chan struct{}), rates: make(chan *api.RateRequests, 1000),
	}
	defer close(s.gone)
	m.sessions <- s
	go func() {
		defer cancel()
		for {
			message, err := stream.Recv()
			if err != nil {
				return
			}
			if rates := message.GetRates(); rates != nil {
				s.rates <- rates
				continue
			}
			for _, e := range message.GetHeartbeat().GetEnded() {
				s.ended <- e
			}
			select {
			case s.beats <- message.GetHeartbeat():
			default:
			}
		}
	}()
	<-ctx.Done()
	return nil
}

// ListJobs is answered only by the leading master.
func (m *fakeMaster) ListJobs(context.Context, *api.ListJobsRequest) (*api.ListJobsReply, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.leader != "" {
		return nil, &api.NotLeader{Leader: m.leader}
	}
	return &api.ListJobsReply{}, nil
}

func (m *fakeMaster) Status(context.Context, *api.StatusRequest) (*api.StatusReply, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	reply := &api.StatusReply{Leader: cmp.Or(m.leader, m.address)}
	for _, address := range m.members {
		reply.Masters = append(reply.Masters, &api.Master{Address: address})
	}
	return reply, nil
}

func (m *fakeMaster) HavePlugin(_ context.Context, q *api.HavePluginRequest) (*api.HavePluginReply, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	reply := &api.HavePluginReply{Have: m.plugins[q.Sha256] != nil}
	if m.files != "" {
		reply.File = filepath.Join(m.files, q.Sha256)
	}
	return reply, nil
}

func (m *fakeMaster) GetPlugin(q *api.GetPluginRequest, stream grpc.ServerStreamingServer[api.PluginChunk]) error {
	m.mu.Lock()
	data, ok := m.plugins[q.Sha256]
	m.fetches++
	stalls := m.stalls
	m.mu.Unlock()
	if !ok {
		return &api.NotFound{What: "plugin " + q.Sha256}
	}
	first := &api.PluginChunk{Sha256: q.Sha256, Size: int64(len(data))}
	for c := range slices.Chunk(data, min(len(data)/2+1, 1<<20)) {
		first.Data = c
		if err := stream.Send(first); err != nil {
			return err
		}
		if stalls {
			<-stream.Context().Done()
			return stream.Context().Err()
		}
		first = &api.PluginChunk{}
	}
	return nil
}

// plugin gives the master a plugin, and returns its SHA-256.
func (m *fakeMaster) plugin(text string) string {
	sum := sha256.Sum256([]byte(text))
	name := hex.EncodeToString(sum[:])
	m.set(func(m *fakeMaster) { m.plugins[name] = []byte(text) })
	return name
}

// session returns the next stream of a worker.
func (m *fakeMaster) session() *session {
	m.t.Helper()
	return receive(m.t, m.sessions, "a worker's stream")
}

// accepted waits for the worker's first heartbeat, and returns false if the stream ends before.
func (s *session) accepted() bool {
	s.t.Helper()
	select {
	case <-s.beats:
		return true
	case <-s.gone:
	case <-time.After(testTimeout):
		s.t.Fatal("the worker neither accepts nor refuses the Welcome")
	}
	return false
}

// connected returns the next stream whose Welcome a worker accepts.
func (m *fakeMaster) connected() *session {
	m.t.Helper()
	for end := time.Now().Add(testTimeout); time.Now().Before(end); {
		if s := m.session(); s.accepted() {
			return s
		}
	}
	m.t.Fatal("the worker accepts no Welcome")
	return nil
}

func receive[T any](t testing.TB, c <-chan T, what string) T {
	t.Helper()
	select {
	case x := <-c:
		return x
	case <-time.After(testTimeout):
		t.Fatalf("timed out waiting for %s", what)
		panic("not reached")
	}
}

func (s *session) send(m *api.MasterMessage) {
	s.t.Helper()
	if err := s.stream.Send(m); err != nil {
		s.t.Fatal(err)
	}
}

// job orders a job whose attempts follow the scripts; see fakeExecutor.
func (s *session) job(id, plugin string, scripts ...string) {
	s.t.Helper()
	s.jobOf(id, plugin, "", scripts...)
}

// jobOf orders a job that names the program of its executor.
func (s *session) jobOf(id, plugin, program string, scripts ...string) {
	s.t.Helper()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Job{Job: &api.JobOrder{
		Job: id, Plugin: plugin, Program: program, Args: scripts, MaxLineBytes: 1 << 20,
		Graph:  &api.Graph{Job: id, Nodes: []*api.Node{{Op: "Read", Site: "main.go:7"}, {Id: 1, Op: "Map", Site: "main.go:8"}}},
		Stages: []*api.Stage{{Nodes: []int32{0, 1}}},
	}}})
}

// start orders an attempt at the task with this index.
func (s *session) start(job, attempt string, index int32) {
	s.t.Helper()
	delete(s.acked, attempt)
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: &api.StartOrder{
		Attempt: attempt, Job: job, Task: &api.Task{Index: index}}}})
}

func (s *session) stop(attempt, reason string) {
	s.t.Helper()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Stop{Stop: &api.StopOrder{Attempt: attempt, Reason: reason}}})
}

func (s *session) done(attempts ...string) {
	s.t.Helper()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_Done{Done: &api.Done{Attempts: attempts}}})
}

func (s *session) endJob(job string) {
	s.t.Helper()
	s.send(&api.MasterMessage{Message: &api.MasterMessage_EndJob{EndJob: &api.EndJob{Job: job}}})
}

// beat returns the next heartbeat for which is returns true.
func (s *session) beat(what string, is func(*api.Heartbeat) bool) *api.Heartbeat {
	s.t.Helper()
	for end := time.Now().Add(testTimeout); time.Now().Before(end); {
		if beat := receive(s.t, s.beats, what); is(beat) {
			return beat
		}
	}
	s.t.Fatalf("timed out waiting for %s", what)
	return nil
}

// progressOf returns what a heartbeat reports about an attempt, or nil.
func progressOf(beat *api.Heartbeat, attempt string) *api.AttemptProgress {
	for _, p := range beat.GetProgress() {
		if p.Attempt == attempt {
			return p
		}
	}
	return nil
}

// running waits until executors have the attempts, and returns the heartbeat that says so.
func (s *session) running(attempts ...string) *api.Heartbeat {
	s.t.Helper()
	return s.beat("a heartbeat with "+strings.Join(attempts, ", "), func(beat *api.Heartbeat) bool {
		return !slices.ContainsFunc(attempts, func(a string) bool { return progressOf(beat, a) == nil })
	})
}

// rows returns how many records an attempt has finished, from the next heartbeat that says so.
func (s *session) rows(attempt string) int64 {
	s.t.Helper()
	return progressOf(s.running(attempt), attempt).Rows
}

// end returns the end of an attempt. It acknowledges all ends that arrive until then, and ignores their repetitions.
func (s *session) end(attempt string) *api.AttemptEnded {
	s.t.Helper()
	for s.acked[attempt] == nil {
		e := receive(s.t, s.ended, "the end of "+attempt)
		s.done(e.Attempt)
		s.acked[e.Attempt] = cmp.Or(s.acked[e.Attempt], e)
	}
	return s.acked[attempt]
}

// ends returns the ends of attempts, which may arrive in any order.
func (s *session) ends(attempts ...string) (all []*api.AttemptEnded) {
	s.t.Helper()
	for _, attempt := range attempts {
		all = append(all, s.end(attempt))
	}
	return all
}
