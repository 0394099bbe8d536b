package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft-wal/types"

	"fletch/internal/base/sys/durable"
)

// metaName is the file beside the log's own files.
const metaName = "meta.json"

// Raft records a vote with two writes, in this order, before it gives the vote.
const (
	voteKey      = "LastVoteTerm"
	candidateKey = "LastVoteCand"
)

// meta stores the list of the log's files, the term and the vote. It implements types.MetaStore with one small file,
// which is replaced at each change. Changes are rare. raft-wal's own store (bbolt) does not check what it reads: a byte
// that the disk has changed could take back a vote, or crash the process.
//
// Invariants:
//
//  1. The file is replaced atomically, and the value in memory changes only once the file is durable. So raft never acts on a term or a vote
//     that a crash could take back.
//  2. raft-wal adds a file to the list before it creates it, and takes one off the list before it deletes it. So a crash leaves at worst a
//     last file that is missing, which is created again, or unlisted files, which are deleted.
//  3. It follows that this file exists before any other one in the directory. If only the others exist, it was lost, and the vote with it.
type meta struct {
	failure *failure // see files
	reserve *reserve
	path    string
	mu      sync.Mutex
	metaValue
}

// metaValue is the content of the file.
type metaValue struct {
	Log    types.PersistentState `json:"log"`
	Stable map[string][]byte     `json:"stable"` // what raft stores; the map is replaced, never changed
}

// Load implements types.MetaStore.
func (m *meta) Load(dir string) (types.PersistentState, error) {
	m.path = filepath.Join(dir, metaName)
	err := durable.Read(m.path, &m.metaValue)
	if errors.Is(err, fs.ErrNotExist) {
		return m.Log, mustBeNew(dir)
	}
	if err != nil {
		return m.Log, err
	}
	list, err := repairTail(dir, m.Log)
	if err == nil && len(list.Segments) > len(m.Log.Segments) {
		err = m.CommitState(list)
	}
	return list, err
}

// mustBeNew returns an error if a log exists but the list of its files is gone. raft-wal would start a new log.
func mustBeNew(dir string) error {
	files, err := os.ReadDir(dir)
	for _, f := range files {
		if f.Name() != metaName+durable.TemporarySuffix {
			return fmt.Errorf("%s has %s, but %s is missing: %w", dir, f.Name(), metaName, errDamaged)
		}
	}
	return err
}

// CommitState implements types.MetaStore.
func (m *meta) CommitState(log types.PersistentState) error {
	err := m.change(func(v *metaValue) { v.Log = log })
	if err != nil {
		err = fmt.Errorf("write the list of the log's files: %w", err)
		m.failure.set(err)
	}
	return err
}

// SetStable implements types.MetaStore.
func (m *meta) SetStable(key, value []byte) error {
	return m.change(func(v *metaValue) {
		stable := maps.Clone(v.Stable)
		if stable == nil {
			stable = map[string][]byte{}
		}
		stable[string(key)] = value
		if string(key) == voteKey {
			// After a crash before the second write, an earlier term's candidate would seem to have this term's vote.
			// Raft would confirm that vote without comparing the logs.
			delete(stable, candidateKey)
		}
		v.Stable = stable
	})
}

func (m *meta) change(f func(*metaValue)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	next := m.metaValue
	f(&next)
	if err := m.reserve.spend(0, func() error { return durable.Write(m.path, next) }); err != nil {
		return err
	}
	m.metaValue = next
	return nil
}

// GetStable implements types.MetaStore.
func (m *meta) GetStable(key []byte) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.Stable[string(key)], nil
}

// Close implements types.MetaStore.
func (m *meta) Close() error { return nil }
