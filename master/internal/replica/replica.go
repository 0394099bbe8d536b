// Package replica keeps a state.Machine the same on all masters of a cluster, with hashicorp/raft. Commands go into a
// replicated log and are durable on a quorum before they are applied. Snapshots shorten the log. The masters elect a
// leader. Layout on disk: docs/format/raft.md.
//
// The committer packs commands into entries. Raft writes the entries to the disk and, through the stream, to the other
// masters. The disk layer below raft-wal adds deadlines, and a codec adds checksums. The machine applies what is
// committed. Messages of other masters reach raft through the inbox. The reserve holds the disk space that the log and
// the snapshots will need.
//
// The replica stops when it cannot trust something: a write that fails or hangs, a damaged entry, or one of a newer
// version. Run returns, the process must exit, and the other masters continue without it. This package is not an API.
package replica

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// Replica is one master's copy of the state.
type Replica struct {
	config    Config
	directory *directory
	failure   *failure
	machine   *machine
	committer *committer
	stream    *stream
	logged    atomic.Pointer[loggedNeeds] // nil until Needed has read the files
	// transferTimeout is how long a new leader waits for a transfer of leadership that started in an earlier term.
	transferTimeout time.Duration
	// migratedPartBytes is how much of a migrated state goes into one entry.
	migratedPartBytes int

	mu struct {
		sync.Mutex
		raft    *raft.Raft // nil before Run has started it, and after Run has begun to stop it
		disk    *disk      // nil before Run has verified it
		replays uint64     // see node
	}
	requests sync.WaitGroup // those that raft has yet to answer; added to while mu.raft is set
	started  chan struct{}  // closed once raft runs
	stopped  chan struct{}  // closed when Run has begun to stop
}

// Open checks or creates the directory, and locks it. Nothing runs before Run.
func Open(config Config) (*Replica, error) { return open(config, defaultLimits) }

func open(config Config, l limits) (*Replica, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	d, err := openDirectory(config.Dir, identity{Format: format, Cluster: config.Cluster, ID: config.ID})
	if err != nil {
		return nil, err
	}
	f := newFailure()
	r := &Replica{
		config: config, directory: d, failure: f, machine: newMachine(f, l, config), committer: newCommitter(), stream: newStream(config),
		transferTimeout: 2 * transportTimeout, migratedPartBytes: packBytes,
		started: make(chan struct{}), stopped: make(chan struct{}),
	}
	g := &r.stream.generation
	g.number.Store(d.identity.Generation)
	g.blank = r.blank
	g.store = func(number uint64) error {
		return config.reserve.spend(0, func() error { return d.setGeneration(number) })
	}
	return r, nil
}

// Close releases a replica that was never run.
func (r *Replica) Close() error { return r.directory.close() }

// Read calls f with the state. f may keep the snapshots that it takes from the machine, because they never change. It
// must not keep the machine.
func (r *Replica) Read(f func(*state.Machine)) { r.machine.read(f) }

// Job returns the current snapshot of a job, or nil.
func (r *Replica) Job(id string) (j *state.Job) {
	r.Read(func(m *state.Machine) { j = m.Job(id) })
	return j
}

// Changed returns a channel that is closed at the next change of the state.
func (r *Replica) Changed() <-chan struct{} { return r.machine.changed() }

// Replayed reports whether the state has at least what it had when an earlier process ended. Before that, it may lack jobs.
func (r *Replica) Replayed() bool {
	if r.machine.migrating() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.mu.raft != nil && r.mu.raft.AppliedIndex() >= r.mu.replays
}

// running returns raft while it runs, otherwise nil.
func (r *Replica) running() *raft.Raft {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.mu.raft
}

// ask sends raft a request and waits for its result until ctx ends. A request can't be cancelled.
func (r *Replica) ask(ctx context.Context, question func(*raft.Raft) raft.Future) error {
	r.mu.Lock()
	running := r.mu.raft
	if running != nil {
		r.requests.Add(1)
	}
	r.mu.Unlock()
	if running == nil {
		return raft.ErrNotLeader
	}
	answer := make(chan error, 1)
	go func() {
		defer r.requests.Done()
		answer <- question(running).Error()
	}()
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrUnknown, context.Cause(ctx))
	case <-r.failure.context.Done():
		return fmt.Errorf("%w: %w", ErrUnknown, r.failure.cause())
	}
}

// translate turns an error from raft into an api.NotLeader or an ErrUnknown.
func (r *Replica) translate(err error) error {
	switch {
	case err == nil, errors.Is(err, ErrUnknown):
		return err
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		leader, _ := r.Leader()
		return &api.NotLeader{Leader: leader.Address}
	}
	return fmt.Errorf("%w: %w", ErrUnknown, err)
}
