package main

import (
	"cmp"
	"path/filepath"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/auth/trust"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/xdg"
	"fletch/master"
	"fletch/worker"
)

// workerSettings are the settings of a worker.
type workerSettings struct {
	worker.Config
	secret   string
	shutdown time.Duration
	log      logSettings
}

func (s *workerSettings) section() config.Section {
	return config.Section{Name: "worker", Settings: append([]config.Setting{
		{Name: "master", Usage: "connect to the masters at `ADDRESSES`: host:port,... (default: " + defaultMasterAddress + ")", Value: config.Addresses(&s.Masters)},
		{Name: "listen", Usage: "serve on `HOST:PORT` (default: a free port of 127.0.0.1, for a cluster on one machine)", Value: config.Address(&s.Listen)},
		{Name: "advertise", Usage: "tell other processes to connect to `HOST:PORT` (default: the address of --listen)", Value: config.Address(&s.Advertise)},
		{Name: "dir", Usage: "store the data in `DIR` (default: fletch/worker in $XDG_STATE_HOME)", Value: config.Text(&s.Dir)},
		{Name: "id", Usage: "name this worker `NAME` (default: the name stored in DIR, or a new one)", Value: config.Text(&s.ID)},
		{Name: "cluster", Usage: "belong to the cluster `NAME`, and refuse other clusters (default: the one stored in DIR, or any)", Value: config.Text(&s.Cluster)},
		{Name: "slots", Usage: "run up to `N` attempts at a time, besides those that wait for a store (default: 2 for each core)", Value: config.Count(&s.Slots, 1, 1<<14)},
		{Name: "parallelism", Usage: "let a job use `N` cores at a time (default: all)", Value: config.Count(&s.Parallelism, 1, 4096)},
		{Name: "memory", Usage: "use up to `SIZE`, such as 8GiB (default: half of the memory)", Value: config.Size(&s.MemoryBytes, machine.LeastMemory, 1<<60)},
		{Name: "disk", Usage: "store up to `SIZE` in DIR, such as 100GiB (default: all that its file system has)", Value: config.Size(&s.DiskBytes, 64<<20, 1<<60)},
		{Name: "labels", Usage: "also run the tasks that ask for some of these `LABELS`, such as gpu,a100", Value: config.Labels(&s.Labels)},
		{Name: "dedicated", Usage: "run only tasks that ask for a label", Value: config.Switch(&s.Dedicated)},
		{Name: "stuck-after", Usage: "stop an attempt that finishes no record for `DURATION` (default: 10m)", Value: config.Duration(&s.StuckAfter, time.Second)},
		{Name: "leave-within", Usage: "after SIGTERM, finish running attempts for up to `DURATION` (default: 30s)", Value: config.Duration(&s.shutdown, time.Second)},
		{Name: "ephemeral", Usage: "after SIGTERM, leave for good: hand the results of finished tasks to other workers", Value: config.Switch(&s.Ephemeral)},
		secretSetting(&s.secret),
		{Name: "metrics-listen", Usage: "also serve /livez, /readyz and /metrics on `HOST:PORT`, without authentication", Value: config.Address(&s.Metrics)},
		{Name: "insecure", Usage: "accept unauthenticated connections: anyone who can reach the port can read intermediate data", Value: config.Switch(&s.Insecure)},
		{Name: "hide", Usage: "hide the files and directories `PATHS` from jobs, in addition to the secret and the data of other jobs", Value: config.Paths(&s.Hide)},
		{Name: "sandbox", Usage: "confine jobs only with this `KIND` of sandbox: namespaces or landlock (default: the first that works)", Value: config.Choice(&s.Sandbox, worker.Namespaces, worker.Landlock)},
		{Name: "unconfined", Usage: "run jobs without a sandbox, with the same access as the worker", Value: config.Switch(&s.Unconfined)},
		{Name: "unconfined-secrets", Usage: "run jobs that have secrets even without a sandbox, where other jobs can read them", Value: config.Switch(&s.UnconfinedSecrets)},
	}, s.log.settings()...)}
}

func workerCommand() *cli.Command {
	var s workerSettings
	return command(&cli.Command{
		Name: "worker", Usage: "run a worker",
		Description: `A worker runs the attempts that the leading master orders, with a separate process for each job.
It serves the results of the attempts to the other workers.

On SIGTERM it finishes running attempts for up to --leave-within, stores their results in DIR, and
ends. If it is started again soon, it continues with these results. With --ephemeral it hands them
to other workers instead. Ctrl-C or a second SIGTERM stops it immediately, and the cluster repeats
its work. http://HOST:PORT has /livez, /readyz and /metrics.`,
	}, s.run, s.section())
}

// siblingMasterDir returns .../fletch/master for a worker's directory in .../fletch. That is where a master on the same machine stores
// its data, both by default and in the packages.
func siblingMasterDir(dir string) []string {
	if dir, err := filepath.Abs(dir); err == nil && filepath.Base(filepath.Dir(dir)) == "fletch" {
		return []string{filepath.Join(filepath.Dir(dir), "master")}
	}
	return nil
}

// readMasterSection applies the configuration file's [master] section to the worker. The master's data and secret are hidden from jobs.
// A worker on loopback inherits insecure if neither has a secret, so that files which set it only for the master keep working.
func (s *workerSettings) readMasterSection(c *cli.Context) error {
	var dir, secret string
	var insecure bool
	err := config.ReadFile(c, config.Section{Name: "master", Settings: []config.Setting{
		{Name: "dir", Value: config.Text(&dir)}, secretSetting(&secret), {Name: "insecure", Value: config.Switch(&insecure)},
	}})
	if filepath.IsAbs(dir) { // the master may have another working directory
		s.Hide = append(s.Hide, master.StateDirs(dir)...)
	}
	if secret != "" {
		s.Hide = append(s.Hide, secretPaths(secret)...)
	}
	s.Insecure = s.Insecure || insecure && secret == "" && s.secret == "" && !reachable(s.Listen)
	return err
}

// defaultShutdownTimeout is how long a worker may finish running attempts after SIGTERM. It is shorter than the usual time limit
// of service managers.
const defaultShutdownTimeout = 30 * time.Second

// run runs a worker until it has been drained or a signal stops it.
func (s *workerSettings) run(c *cli.Context) (err error) {
	if err := platform.RequireLinux("a worker"); err != nil {
		return err
	}
	if s.Dir == "" {
		if s.Dir, err = xdg.State("worker"); err != nil {
			return err
		}
	}
	if len(s.Masters) == 0 {
		s.Masters = []string{defaultMasterAddress}
	}
	if err = s.readMasterSection(c); err != nil {
		return err
	}
	s.Version = thisVersion().String()
	s.Log = s.log.logger(c.App.ErrWriter)
	s.Credentials, err = daemonCredentials(s.Log, trust.Worker, s.ID, s.secret, s.Listen, s.Insecure)
	if err != nil {
		return err
	}
	s.Hide = slices.Concat(s.Hide, secretPaths(s.secret), siblingMasterDir(s.Dir))
	w, err := worker.New(s.Config)
	if err != nil {
		return err
	}
	s.Log.Info("serving", "worker", w.ID(), "address", w.Address(), "dir", s.Dir, "version", s.Version)
	return serve(c, s.Log, w.Run, func() { w.Shutdown(cmp.Or(s.shutdown, defaultShutdownTimeout)) })
}
