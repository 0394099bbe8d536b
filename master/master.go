// Package master is one master of a cluster. Each master holds a replica of the jobs' state. The leader also runs the
// loop that plans jobs, hands tasks and steps to workers, and records which attempts won. A master sees plans,
// sizes, names, and frequent keys. It never opens a plugin, an input or an output, and never sees a record.
//
//	clients --gRPC--> server.go, submit.go ---- commands ----> replica (Raft, disk) ---> state.Machine
//	                                                              ^                         |
//	workers --stream--> connection.go --> leader.go: the loop ----+--- reads snapshots -----+
//	                                        | package lead: decisions
//	                                        | lead_host.go: slow work
//	                                        | commands.go: batches of proposals
//
// One goroutine, the leader's loop, owns everything that lives for one term: the lead.Coordinator, which knows what
// runs where, and the commands that were proposed. Everything that must survive the term is in the replicated state. A
// new leader finds it there. It learns the rest from the workers, which reconnect and report what they run. This package is not an API.
package master

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/sys/kube"
	"fletch/internal/base/text/logtext"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/serve"
	"fletch/master/internal/archive"
	"fletch/master/internal/replica"
	"fletch/master/internal/traces"
	"fletch/master/schedule"
)

// Peer is a master of a cluster.
type Peer = replica.Server

// Config sets up a master.
type Config struct {
	// ID names the master within its cluster. It never changes.
	ID string
	// Dir holds the master's state: the log, snapshots and plugins.
	Dir string
	// Listen is the address of the master's single port, for clients, workers and other masters.
	Listen string
	// Address is where others reach the master. Default: the address that it listens on.
	Address string
	// Peers are the masters that start the cluster, including this one. They count only if Dir is empty. A master that
	// joins an existing cluster has none.
	Peers []Peer
	// Cluster is the cluster's identity, the same on all masters. Once Dir has been used, it belongs to this cluster.
	Cluster string
	// Insecure permits a Listen beyond loopback. Then anybody who reaches the port can run code on the workers.
	Insecure bool
	// Metrics is an additional address, where anyone may read /livez, /readyz and /metrics, but nothing else. Default: none.
	Metrics string
	// Hide are files and directories that workers hide from jobs, besides those of StateDirs. No job may replace or extend a directory with one of them.
	Hide []string
	// Credentials authenticate this master to others; nil if the cluster has no secret.
	Credentials *trust.Credentials
	// ElectionTimeout is how long a master waits for a silent leader before it stands for election. Default: 500 ms.
	ElectionTimeout time.Duration
	// LostAfter is how long a worker may be gone before its tasks run elsewhere. Default: 10 s.
	LostAfter time.Duration
	// WorkerKinds are the kinds of workers that an autoscaler can add. They have a demand even while they have no worker.
	WorkerKinds []schedule.Kind
	// HistoryBytes and HistoryAge limit the stored journals and logs of ended jobs. Their summaries are not affected.
	// Default: 1 GiB and 30 days.
	HistoryBytes int64
	HistoryAge   time.Duration
	// Traces is the URL of an OpenTelemetry collector, which gets a trace of each job that ends while this master leads. Default: none.
	Traces string
	// Kubernetes, unless nil, is where the leader sets the deletion cost of the workers' pods, whose names begin with WorkerPods.
	Kubernetes *kube.Client
	WorkerPods string
	// Version is the program's version, for display.
	Version string
	// Log receives what the master logs. Default: nothing is logged.
	Log *slog.Logger
}

func (c Config) withDefaults() (Config, error) {
	var errs []error
	for _, field := range []struct{ name, value string }{{"ID", c.ID}, {"Dir", c.Dir}, {"Listen", c.Listen}, {"Cluster", c.Cluster}} {
		if field.value == "" {
			errs = append(errs, fmt.Errorf("master: %s is missing", field.name))
		}
	}
	c.LostAfter = cmp.Or(c.LostAfter, 10*time.Second)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	return c, errors.Join(errs...)
}

// StateDirs returns the directories in which a master stores its state. dir may hold other files as well.
func StateDirs(dir string) []string {
	return []string{filepath.Join(dir, "raft"), filepath.Join(dir, "journals"), filepath.Join(dir, "plugins")}
}

// hidden returns the paths that no output may replace or extend, for workers that see this master's files.
func (c Config) hidden() (paths [][]byte) {
	for _, path := range slices.Concat(StateDirs(c.Dir), c.Hide) {
		if absolute, err := filepath.Abs(path); err == nil {
			paths = append(paths, []byte(absolute))
		}
	}
	return paths
}

// Master is one master.
type Master struct {
	config          Config
	address         string
	metricsListener net.Listener // of Config.Metrics; nil if there is none
	mux             *serve.Mux
	replica         *replica.Replica
	archive         *archive.Archive
	journalSearches sync.Map       // by job: when other masters were last asked for its journal
	tracer          *traces.Tracer // nil if there is no collector
	decisions       *decisionLog
	plugins         *plugins.Store
	storingProgram  atomic.Bool // see program.go
	space           space
	retention       *retention
	platforms       platforms
	peers           peers
	metrics         *metrics
	dirRemoved      chan error // receives the error that ends Run if the data directory is gone; never closed

	// pingTimeout is how long another master may take to accept a connection or to answer a Ping.
	pingTimeout time.Duration
	// leading is the loop of the current term; nil unless this master leads.
	leading atomic.Pointer[leader]
}

// New opens the master's directory and its port. Run serves.
func New(config Config) (*Master, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	listener, err := serve.Listen(config.Listen, config.Insecure || config.Credentials != nil)
	if err != nil {
		return nil, err
	}
	decisions := &decisionLog{}
	config.Log = slog.New(slog.NewMultiHandler(config.Log.Handler(), logtext.New(slog.LevelInfo, decisions.add)))
	m := &Master{
		config: config, decisions: decisions, peers: peers{creds: config.Credentials}, mux: serve.NewMux(listener, config.Credentials),
		metrics: newMetrics(), dirRemoved: make(chan error, 1), pingTimeout: 500 * time.Millisecond,
		space: space{jobEnded: make(chan struct{}, 1)}, retention: newRetention(),
	}
	m.address = cmp.Or(config.Address, listener.Addr().String())
	if config.Traces != "" {
		read := func(job string) (io.ReadCloser, error) { return m.archive.Read(job) }
		m.tracer, err = traces.New(context.Background(), traces.Config{Collector: config.Traces, Cluster: config.Cluster, Log: config.Log, Journal: read})
		if err != nil {
			return nil, errors.Join(err, listener.Close())
		}
	}
	if m.archive, err = archive.Open(m.archiveConfig()); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	m.replica, err = replica.Open(replica.Config{
		Archive: m.archive, Ended: m.releaseUploads, Free: m.freeForLog,
		ID: config.ID, Address: m.address, Dir: filepath.Join(config.Dir, "raft"), Cluster: config.Cluster,
		Bootstrap: config.Peers, Listener: m.mux.Raft(), Credentials: config.Credentials, Log: config.Log, ElectionTimeout: config.ElectionTimeout,
	})
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	m.plugins, err = plugins.NewStore(filepath.Join(config.Dir, "plugins"))
	if err == nil {
		err = os.Chmod(filepath.Join(config.Dir, "plugins"), 0o700) // it also has the files of jobs
	}
	if err == nil && config.Metrics != "" {
		m.metricsListener, err = serve.Listen(config.Metrics, true)
	}
	if err != nil {
		return nil, errors.Join(err, m.replica.Close(), listener.Close())
	}
	return m, nil
}

// Address returns where clients, workers and masters reach this master.
func (m *Master) Address() string { return m.address }

// Run serves until ctx ends or a part fails.
func (m *Master) Run(ctx context.Context) error {
	authorized := append(m.forwarding(ctx), m.metrics.counting(), m.rechecking())
	byCertificate := grpc.NewServer(slices.Concat(api.ServerOptions(), m.acceptingForwarded(), api.MemberOptions(), authorized)...)
	byToken := grpc.NewServer(slices.Concat(api.ServerOptions(), api.TokenOptions(m.identify), authorized)...)
	for _, server := range []*grpc.Server{byCertificate, byToken} {
		api.RegisterClusterServer(server, &clusterServer{Master: m})
		api.RegisterWorkersServer(server, &workersServer{Master: m})
	}

	stopArchive := backoff.Go(context.WithoutCancel(ctx), m.archive.Run) // the archive ends after the replica

	g, inner := errgroup.WithContext(ctx)
	g.Go(func() error { return m.mux.Run(inner) })
	g.Go(func() error { return m.replica.Run(inner) })
	g.Go(func() error { m.replica.Leading(inner, m.run); return nil })
	g.Go(func() error { m.tendDisk(inner); return nil })
	if m.tracer != nil {
		g.Go(func() error { return m.tracer.Run(inner) })
	}
	g.Go(func() error {
		_, _ = plugins.ThisSum() //nolint:errcheck // the first job needs it; without it, the job's program is fetched
		return nil
	})
	g.Go(func() error { m.watchMembership(inner); return nil })
	g.Go(func() error {
		select {
		case err := <-m.dirRemoved:
			return err
		case <-inner.Done():
			return nil
		}
	})
	g.Go(func() error {
		return serve.HTTP(inner, m.mux.HTTP(), m.httpHandler(serve.Health(m.live, m.Ready, m.requireAuth, m.metrics.registry)))
	})
	if m.metricsListener != nil {
		g.Go(func() error {
			return serve.HTTP(inner, serve.LimitUnauthenticated(m.metricsListener), serve.Health(m.live, m.Ready, serve.Open, m.metrics.registry))
		})
	}
	g.Go(func() error { return serve.GRPC(inner, m.mux.GRPC(), byCertificate) })
	g.Go(func() error { return serve.GRPC(inner, m.mux.UnauthenticatedGRPC(), byToken) })
	err := g.Wait()
	stopArchive()
	err = errors.Join(err, m.peers.close())
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// live has nothing to check: if the replica can't write, the process ends.
func (m *Master) live() error { return nil }

// Ready returns an error unless this master knows a leader, where it can send clients.
func (m *Master) Ready() error {
	if m.replica.Replayed() && len(m.replica.Servers()) == 0 {
		return api.ErrNoMembers
	}
	if _, ok := m.replica.Leader(); !ok {
		return errors.New("no leader is known")
	}
	return nil
}

// leader returns the loop of the current term, or an error with the address of the leading master.
func (m *Master) leader() (*leader, error) {
	if l := m.leading.Load(); l != nil {
		return l, nil
	}
	return nil, m.notLeader()
}

func (m *Master) notLeader() error {
	server, ok := m.replica.Leader()
	if !ok || server.ID == m.config.ID { // this master is about to lead
		return &api.NotLeader{}
	}
	return &api.NotLeader{Leader: server.Address}
}
