package worker

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"time"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/sys/machine"
	"fletch/internal/cluster/plugins"
)

// Config configures a worker. A zero field takes its default.
type Config struct {
	// Dir holds what outlives the process: the worker's identity, plugins and logs. It is created if it is missing.
	Dir string
	// ID names the worker in its cluster. Default: the ID in Dir, or a new random one.
	ID string
	// Cluster is the ID of the worker's cluster. Default: the cluster in Dir, or the first one that accepts the worker.
	Cluster string
	// Masters are addresses of masters. One that can be reached is enough to find the leader.
	Masters []string
	// Listen is the address of the HTTP server. Default: any free port of 127.0.0.1.
	Listen string
	// Advertise is the address where others reach the worker. Default: the address that it listens on.
	Advertise string
	// Insecure permits a Listen beyond loopback.
	Insecure bool
	// Metrics is one more address, which serves only /livez, /readyz and /metrics, without authentication. Default: none.
	Metrics string
	// Credentials authenticate this worker and its peers; nil if the cluster has no secret.
	Credentials *trust.Credentials
	// Unconfined runs jobs without a sandbox. Otherwise Dir and Hide are hidden from a job, except for its own files, if this machine supports that.
	Unconfined bool
	// Sandbox is the only kind that is tried: Namespaces or Landlock. Default: the first of these that works.
	Sandbox string
	// UnconfinedSecrets accepts jobs with secrets even if there is no sandbox.
	UnconfinedSecrets bool
	// Ephemeral says that no process will continue with Dir after Shutdown, so the worker hands its outputs to others.
	Ephemeral bool
	// Hide are more directories and files that jobs must not see.
	Hide []string
	// Version is the program's version, which the masters show.
	Version string
	// Slots is how many attempts run at a time. Those that wait for data use no core. Default: two per core, because
	// the tables of more attempts would compete for its caches.
	Slots int
	// Parallelism is how many cores an executor uses at a time. Default: all.
	Parallelism int
	// MemoryBytes is what executors and blocks may use together. Default: half of the machine's memory, or of the
	// cgroup's limit.
	MemoryBytes int64
	// DiskBytes is what the worker may store in Dir. Default: all that its file system has.
	DiskBytes int64
	// Labels say what the worker offers to tasks: see plan.ParseLabels.
	Labels []string
	// Dedicated keeps away the tasks that ask for no label.
	Dedicated bool
	// StuckAfter is how long an attempt may go without finishing a record. Default: 10 minutes.
	StuckAfter time.Duration
	// Executable is the program whose command "executor serve" is an executor. Default: this program.
	Executable string
	// Log receives what the agent does. Default: nothing is logged.
	Log *slog.Logger

	// check verifies a stored file. Default: checkFile.
	check func(path, sha256 string, fetched bool) error
	// remove deletes what a dead executor has left. Default: os.RemoveAll.
	remove func(path string) error
	// started gives tests the agent before it runs. It may be nil.
	started func(*agent)
	// waits are changed by tests.
	waits waits
}

// waits are the agent's deadlines and pauses.
type waits struct {
	hello   time.Duration // for a new executor to say Hello
	welcome time.Duration // for a master to welcome the worker; longer after each failure
	load    time.Duration // for an executor to start and load its job
	stop    time.Duration // for a stopped attempt to end
	end     time.Duration // for an executor to end
	profile time.Duration // in addition, if it has a profile to send
	dump    time.Duration // for an executor to print its stacks, which are the only clue to a function that hangs
	evict   time.Duration // like dump, for one that exceeds its share while the worker's memory is short
	drain   time.Duration // for the output of an executor that has ended, if another process holds its pipes
	fetch   time.Duration // for a plugin to arrive
	offer   time.Duration // for a follower to say that it has a plugin, before the leader is asked
	stall   time.Duration // for that follower to send the next chunk
	files   time.Duration // for a job's files to arrive, which all workers may be fetching at once
	poll    time.Duration // between two checks of the executors' memory
	shrink  time.Duration // for an executor to adapt to a smaller share
	idle    time.Duration // for the next task, before an executor loses its share
	send    time.Duration // for the reader of a log to take a portion
	search  time.Duration // for a leader to be found before a warning is logged
	refused time.Duration // for its own masters to return while another one refuses the worker
	deposed time.Duration // for a leader to notice that it has a successor
	backoff time.Duration // the longest pause between two questions to a master
	release time.Duration // for the leader to release a worker whose time to leave is up
	late    time.Duration // for a master to welcome the worker before other masters are asked whether they lead
	save    time.Duration // for the disk to store the outputs at a shutdown, beyond the time to leave
}

var defaultWaits = waits{
	hello:   30 * time.Second,
	welcome: 10 * time.Second,
	load:    time.Minute,
	stop:    10 * time.Second,
	end:     2 * time.Second,
	profile: 15 * time.Second,
	dump:    30 * time.Second,
	evict:   2 * time.Second,
	drain:   time.Second,
	fetch:   2 * time.Minute,
	offer:   500 * time.Millisecond,
	stall:   5 * time.Second,
	files:   30 * time.Minute,
	poll:    100 * time.Millisecond,
	shrink:  5 * time.Second,
	idle:    30 * time.Second,
	send:    30 * time.Second,
	search:  5 * time.Second,
	refused: time.Minute,
	deposed: 10 * time.Second,
	backoff: 250 * time.Millisecond,
	release: 2 * time.Second,
	late:    500 * time.Millisecond,
	save:    8 * time.Second,
}

const (
	slotsPerCore  = 2
	maxSlots      = 4096
	defaultListen = "127.0.0.1:0"
)

// withDefaults returns the configuration with its defaults, or everything that is wrong with it.
func (c Config) withDefaults() (Config, error) {
	var errs []error
	require := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	require(c.Dir != "", "the worker's data directory is missing")
	require(len(c.Masters) > 0, "the addresses of the masters are missing")
	require(c.ID == "" || validName(c.ID), "the worker's ID is %q: use letters, digits, '-' and '.', at most %d", c.ID, maxName)
	require(c.Slots >= 0 && c.Slots <= maxSlots, "the worker has %d slots: use 1 to %d", c.Slots, maxSlots)
	require(c.Parallelism >= 0, "the parallelism is %d: use at least 1", c.Parallelism)
	require(c.MemoryBytes == 0 || c.MemoryBytes >= machine.LeastMemory, "the worker has %d bytes of memory: give it at least %d MiB", c.MemoryBytes, machine.LeastMemory>>20)
	require(c.StuckAfter >= 0, "attempts are stuck after %v: use a positive duration", c.StuckAfter)
	require(!c.Dedicated || len(c.Labels) > 0, "a dedicated worker takes only tasks that ask for one of its labels, but it has none: set --labels")
	c.Listen = cmp.Or(c.Listen, defaultListen)
	c.Parallelism = cmp.Or(c.Parallelism, runtime.GOMAXPROCS(0))
	c.Slots = cmp.Or(c.Slots, slotsPerCore*c.Parallelism)
	c.StuckAfter = cmp.Or(c.StuckAfter, 10*time.Minute)
	c.Executable = cmp.Or(c.Executable, plugins.ThisFile)
	c.waits = cmp.Or(c.waits, defaultWaits)
	if c.MemoryBytes == 0 {
		c.MemoryBytes = machine.DefaultMemory()
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.check == nil {
		c.check = checkFile
	}
	if c.remove == nil {
		c.remove = os.RemoveAll
	}
	return c, errors.Join(errs...)
}

// maxName is the length of the longest name of a job or worker, so that a file name has room for more.
const maxName = 100

// validName reports whether s can be the name of a job or worker, and so part of a file name.
func validName(s string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-."
	if s == "" || len(s) > maxName || s[0] == '.' || s[0] == '-' {
		return false
	}
	return strings.Trim(s, allowed) == ""
}
