package replica

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"fletch/master/internal/archive"
	"fletch/master/state"
)

// Outcome is the result of a command: what state.Machine.Apply returned, or only Err if the command was not applied.
type Outcome struct {
	state.Outcome
	Err error
}

// machine applies the log to the state, as a raft.BatchingFSM. Raft calls it from one goroutine, except for Read and
// Changed.
type machine struct {
	mu struct {
		sync.RWMutex
		state   image
		changed chan struct{} // closed and replaced after each change
	}

	// failure is set if the log can't be applied. After that nothing is applied and no snapshot is taken, because the
	// state could differ from that of the other replicas.
	failure *failure
	growth  *growth
	index   atomic.Uint64 // of the last entry with commands that was applied
	ended   func(*state.Job)

	archive *archive.Archive // nil if there is none
	applied []archive.Applied
	own     bool // the next snapshot to restore is this master's own: the archive has what it covers
}

func newMachine(f *failure, l limits, config Config) *machine {
	m := &machine{failure: f, growth: newGrowth(l), archive: config.Archive, ended: config.Ended}
	m.mu.changed = make(chan struct{})
	m.mu.state.Machine = state.New()
	m.observeLocked()
	return m
}

// observeLocked must follow each replacement of the state.
func (m *machine) observeLocked() {
	m.mu.state.Observe(func(c state.Command, changes []state.Change, err error) {
		for _, change := range changes {
			if change.Before != nil && change.After.Status.Ended() {
				m.ended(change.Before)
			}
		}
		if m.archive != nil {
			m.applied = append(m.applied, archive.Applied{Command: c, Changes: changes, Err: err})
		}
	})
}

func (m *machine) read(f func(*state.Machine)) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	f(m.mu.state.Machine)
}

func (m *machine) changed() <-chan struct{} {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.mu.changed
}

// Apply implements raft.FSM.
func (m *machine) Apply(log *raft.Log) any { return m.ApplyBatch([]*raft.Log{log})[0] }

// ApplyBatch implements raft.BatchingFSM. The answer to an entry of commands is their []Outcome. Raft's own entries
// need no answer, but a place in the list.
func (m *machine) ApplyBatch(logs []*raft.Log) []any {
	answers := make([]any, len(logs))
	for i, log := range logs {
		if log.Type != raft.LogCommand || m.failure.cause() != nil {
			continue
		}
		wasMigrating := m.mu.state.migration != nil
		outcomes, err := m.apply(log.Data)
		if err != nil {
			m.failure.set(fmt.Errorf("apply entry %d of the log: %w", log.Index, err))
			continue
		}
		answers[i] = outcomes
		m.index.Store(log.Index)
		if len(m.applied) > 0 {
			m.archive.Observe(log.Index, m.applied)
			m.applied = nil
		}
		m.growth.add(len(log.Data))
		if wasMigrating && m.mu.state.migration == nil {
			m.growth.compact() // so that no later start reads the old files
		}
	}
	return answers
}

func (m *machine) apply(data []byte) ([]Outcome, error) {
	e, err := decodeEntry(data)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	outcomes, err := m.mu.state.apply(e)
	if e.migrated != nil {
		m.observeLocked()
	}
	m.signalLocked()
	return outcomes, err
}

func (m *machine) signalLocked() {
	close(m.mu.changed)
	m.mu.changed = make(chan struct{})
}

// Snapshot implements raft.FSM. It only takes references. Persist writes them while the log continues.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	if err := m.failure.cause(); err != nil {
		return nil, err
	}
	if m.mu.state.migration != nil {
		return nil, raft.ErrNothingNewToSnapshot
	}
	m.growth.begin()
	return &snapshot{state: m.mu.state.Snapshot(), growth: m.growth, archive: m.archive}, nil
}

// Restore implements raft.FSM. It replaces the state only after it has read the complete snapshot and checked it.
func (m *machine) Restore(from io.ReadCloser) error {
	restored, bytes, err := readSnapshot(from)
	if err != nil {
		err = fmt.Errorf("restore a snapshot: %w", err)
		m.failure.set(err)
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.mu.state = *restored
	m.observeLocked()
	if m.archive != nil && !m.own {
		m.archive.Restored()
	}
	m.own = false
	m.signalLocked()
	m.growth.begin()
	m.growth.end(bytes)
	return nil
}

// snapshot is the state at one index of the log, as a raft.FSMSnapshot.
type snapshot struct {
	state   state.Snapshot
	growth  *growth
	archive *archive.Archive
}

// Persist implements raft.FSMSnapshot.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	if s.archive != nil { // the log may forget the commands after this
		s.archive.Sync()
	}
	bytes, err := writeSnapshot(sink, &s.state)
	if err != nil {
		return errors.Join(fmt.Errorf("write a snapshot: %w", err), sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	s.growth.end(bytes)
	return nil
}

// Release implements raft.FSMSnapshot.
func (s *snapshot) Release() {}
