package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/sync/errgroup"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/auth/trust"
	"fletch/internal/base/sys/kube"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/xdg"
	"fletch/internal/cluster/api"
	"fletch/master"
)

// masterSettings are the settings of a master.
type masterSettings struct {
	master.Config
	secret string
	peers  []config.Pair
	join   []string
	log    logSettings
}

// The default address and cluster name.
const (
	defaultMasterAddress = "127.0.0.1:7400"
	defaultCluster       = "fletch"
)

func (s *masterSettings) section() config.Section {
	return config.Section{Name: "master", Settings: append([]config.Setting{
		{Name: "id", Usage: "name this master `NAME` (default: the host's name)", Value: config.Text(&s.ID)},
		{Name: "listen", Usage: "serve on `HOST:PORT` (default: " + defaultMasterAddress + ")", Value: config.Address(&s.Listen)},
		{Name: "advertise", Usage: "tell other processes to connect to `HOST:PORT` (default: the address of --listen)", Value: config.Address(&s.Address)},
		{Name: "dir", Usage: "store the data in `DIR` (default: fletch/master in $XDG_STATE_HOME)", Value: config.Text(&s.Dir)},
		{Name: "cluster", Usage: "belong to the cluster `NAME`, and refuse other clusters (default: " + defaultCluster + ")", Value: config.Text(&s.Cluster)},
		{Name: "peers", Usage: "create the cluster with the masters `NAME=HOST:PORT,...`, including this one", Value: config.Pairs(&s.peers)},
		{Name: "join", Usage: "join the cluster with masters at `ADDRESSES`, and ignore the peers", Value: config.Addresses(&s.join)},
		secretSetting(&s.secret),
		{Name: "metrics-listen", Usage: "also serve /livez, /readyz and /metrics on `HOST:PORT`, without authentication", Value: config.Address(&s.Metrics)},
		{Name: "traces", Usage: "send a trace of each job to the OpenTelemetry collector at `URL`, such as http://localhost:4318", Value: config.Text(&s.Traces)},
		{Name: "worker-pods", Usage: "on Kubernetes, set the deletion cost of the workers' pods, whose names begin with `PREFIX`", Value: config.Text(&s.WorkerPods)},
		{Name: "insecure", Usage: "accept unauthenticated connections: anyone who can reach the port can run code on the workers", Value: config.Switch(&s.Insecure)},
		{Name: "hide", Usage: "refuse to replace or append to an output that overlaps `PATHS`, which the workers hide from jobs", Value: config.Paths(&s.Hide)},
		{Name: "election-timeout", Usage: "replace a leader that is silent for `DURATION` (default: 500ms)", Value: config.Duration(&s.ElectionTimeout, 50*time.Millisecond)},
		{Name: "lost-after", Usage: "declare a worker lost after it has been unreachable for `DURATION` (default: 10s)", Value: config.Duration(&s.LostAfter, 100*time.Millisecond)},
		{Name: "worker-kinds", Usage: "report demand for `KINDS` of workers even while there is none: LABELS[:MEMORY][:dedicated], separated by spaces", Value: (*workerKinds)(&s.WorkerKinds)},
		{Name: "history-size", Usage: "keep up to `SIZE` of journals and logs of ended jobs, for the dashboard (default: 1GiB)", Value: config.Size(&s.HistoryBytes, 1<<20, 1<<50)},
		{Name: "history-age", Usage: "keep the journals and logs of ended jobs for `DURATION` (default: 720h)", Value: config.Duration(&s.HistoryAge, time.Minute)},
	}, s.log.settings()...)}
}

func masterCommand() *cli.Command {
	var s masterSettings
	return command(&cli.Command{
		Name: "master", Usage: "run a master, or manage the masters",
		Subcommands: []*cli.Command{masterListCommand(), masterAddCommand(), masterRemoveCommand(), masterAuditCommand(), masterBackupCommand(), masterRestoreCommand()},
		Description: `The masters replicate the state of all jobs, and one of them leads. Start all masters of a new
cluster with the same --peers. Start a master that joins later with --join instead.

The master serves until SIGTERM or Ctrl-C. http://HOST:PORT has /livez, /readyz and /metrics.`,
	}, s.run, s.section())
}

// run runs a master until a signal stops it.
func (s *masterSettings) run(c *cli.Context) (err error) {
	if err := platform.RequireLinux("a master"); err != nil {
		return err
	}
	if s.ID == "" {
		if s.ID, err = os.Hostname(); err != nil {
			return fmt.Errorf("find a name for the master: %w: name it with --id", err)
		}
	}
	if s.Dir == "" {
		if s.Dir, err = xdg.State("master"); err != nil {
			return err
		}
	}
	s.Listen = cmp.Or(s.Listen, defaultMasterAddress)
	s.Cluster = cmp.Or(s.Cluster, defaultCluster)
	s.Version = thisVersion().String()
	s.Log = s.log.logger(c.App.ErrWriter)
	s.Credentials, err = daemonCredentials(s.Log, trust.Master, s.ID, s.secret, s.Listen, s.Insecure)
	if err != nil {
		return err
	}
	s.Hide = append(s.Hide, secretPaths(s.secret)...)
	if len(s.join) == 0 { // the configuration file may be a copy of another master's, with peers in it
		for _, p := range s.peers {
			s.Peers = append(s.Peers, master.Peer{ID: p.Name, Address: p.Address})
		}
	}
	if s.WorkerPods != "" {
		if s.Kubernetes, err = kube.New(kube.Config{}); err != nil {
			return fmt.Errorf("--worker-pods: %w", err)
		}
	}
	m, err := master.New(s.Config)
	if err != nil {
		return err
	}
	s.Log.Info("serving", "master", s.ID, "address", m.Address(), "dir", s.Dir, "version", s.Version)
	return serve(c, s.Log, func(ctx context.Context) error {
		g, ctx := errgroup.WithContext(ctx)
		g.Go(func() error { return m.Run(ctx) })
		g.Go(func() error {
			switch {
			case m.Joined(ctx):
			case len(s.join) > 0:
				return joinCluster(ctx, client.Config{Masters: s.join, Secret: s.secret}, s.ID, m.Address())
			case errors.Is(m.Ready(), api.ErrNoMembers):
				s.Log.Warn("waiting to be added to a cluster", "reason", api.ErrNoMembers, "alone", "--peers "+s.ID+"="+m.Address())
			}
			return nil
		})
		return g.Wait()
	}, nil)
}

// joinCluster adds a new master to a cluster. The master must be serving.
func joinCluster(ctx context.Context, to client.Config, id, address string) (err error) {
	cluster, err := client.New(to)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	if _, err := cluster.AddMaster(ctx, id, address, userName()); err != nil {
		return fmt.Errorf("join the cluster: %w", err)
	}
	return nil
}

func masterListCommand() *cli.Command {
	return resultCommand(&cli.Command{Name: "list", Usage: "list the masters of a cluster"},
		func(ctx context.Context, _ *cli.Context, cluster *client.Client) ([]client.Master, error) {
			s, err := cluster.Status(ctx)
			return s.Masters, err
		}, printMasters)
}

func masterAddCommand() *cli.Command {
	return resultCommand(&cli.Command{Name: "add", Usage: "add a running master to a cluster", ArgsUsage: "NAME HOST:PORT"},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) ([]client.Master, error) {
			var address string
			if err := config.Address(&address).Set(c.Args().Get(1)); err != nil {
				return nil, usagef("%s: %w", c.Args().Get(1), err)
			}
			s, err := cluster.AddMaster(ctx, c.Args().First(), address, userName())
			return s.Masters, err
		}, printMasters)
}

func masterRemoveCommand() *cli.Command {
	return resultCommand(&cli.Command{Name: "remove", Usage: "remove a master from a cluster", ArgsUsage: "NAME"},
		func(ctx context.Context, c *cli.Context, cluster *client.Client) ([]client.Master, error) {
			s, err := cluster.RemoveMaster(ctx, c.Args().First(), userName())
			return s.Masters, err
		}, printMasters)
}
