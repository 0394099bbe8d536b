package replica

import (
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Raft is safe only if a master never forgets an entry that it has acknowledged, its term or its vote. Invariants:
//
//  1. A write is durable when it returns nil. Raft acknowledges and votes only after that.
//  2. After a write has failed or timed out, no other one is started, and the master stops. So only the last write can be incomplete.
//  3. An entry is verified whenever it is read, and all entries are read before raft starts. So damage is never applied or sent to a follower.
//  4. Damage stops the master. Cutting the log there would drop entries that a quorum may depend on.
//
// The exception to 4 is damage in the last write before a crash, which looks like an interrupted write, and is dropped: see repairTail and
// endKey. A master that has lost its whole directory is handled in abstain.go.

// store is the log, with the few numbers that raft stores beside it. raft-wal implements it.
type store interface {
	raft.LogStore
	raft.StableStore
	Close() error
}

// disk adds deadlines to a store. A leader whose disk hangs keeps sending heartbeats, and so blocks the cluster. After
// an fsync that failed, a second one may succeed without the data. So after the first failure no operation is tried
// again.
type disk struct {
	store
	deadline time.Duration
	failure  *failure
	abstains atomic.Bool // see abstainsKey
}

// try runs an operation. If it takes too long, it is left behind, because nothing can interrupt it.
func (d *disk) try(what string, op func() error) error {
	if err := d.failure.cause(); err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- op() }()
	timer := time.NewTimer(d.deadline)
	defer timer.Stop()
	select {
	case err := <-done:
		if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
			d.failure.set(fmt.Errorf("%s: %w", what, err))
		}
		return err
	case <-timer.C:
		err := fmt.Errorf("%s: the disk has not answered within %s", what, d.deadline)
		d.failure.set(err)
		return err
	}
}

// GetLog implements raft.LogStore.
func (d *disk) GetLog(index uint64, log *raft.Log) error {
	var found raft.Log // an overdue read may write this after GetLog has returned
	err := d.try(fmt.Sprintf("read entry %d of the log", index), func() error { return d.read(index, &found) })
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	*log = found
	return err
}

// read reads an entry and checks it.
func (d *disk) read(index uint64, log *raft.Log) (err error) {
	defer func() {
		if recover() != nil { // raft-wal's decoder panics at some damaged records
			err = errDamaged
		}
	}()
	err = d.store.GetLog(index, log)
	switch {
	case errors.Is(err, raft.ErrLogNotFound):
		return err
	case err != nil:
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	return verifyChecksum(log)
}

// StoreLog implements raft.LogStore.
func (d *disk) StoreLog(log *raft.Log) error { return d.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (d *disk) StoreLogs(logs []*raft.Log) error {
	checksummed := make([]*raft.Log, len(logs))
	for i, log := range logs {
		checksummed[i] = withChecksum(log)
	}
	return d.try("append to the log", func() error { return d.store.StoreLogs(checksummed) })
}

// DeleteRange implements raft.LogStore.
func (d *disk) DeleteRange(first, last uint64) error {
	if first == 0 {
		return nil // the first index of an empty log; raft-wal would replace its file
	}
	return d.try("cut the log", func() error { return d.store.DeleteRange(first, last) })
}

// Set implements raft.StableStore.
func (d *disk) Set(key, value []byte) error {
	return d.try("write the vote", func() error { return d.store.Set(key, value) })
}

// SetUint64 implements raft.StableStore. If it can't write a vote, the vote is not given.
func (d *disk) SetUint64(key []byte, value uint64) error {
	if string(key) == voteKey && d.abstains.Load() {
		return errAbstains
	}
	return d.try("write the term", func() error { return d.store.SetUint64(key, value) })
}

// endKey stores the last index of the log after a clean shutdown. raft-wal takes damage at the very end of the log for a
// write that a crash interrupted, and drops it. After a clean shutdown there is no such write.
//
// It is written after raft has stopped, and reset before raft starts, because raft may cut off entries that conflict with a new leader's. With
// a stale value, a crash after that would look like damage.
var endKey = []byte("fletch-end")

// verify reads the whole log, because the disk may have changed it since it was written.
func (d *disk) verify() error {
	first, err := d.FirstIndex()
	if err != nil {
		return err
	}
	last, err := d.LastIndex()
	if err != nil {
		return err
	}
	end, err := d.GetUint64(endKey)
	if err != nil {
		return err
	}
	if last < end {
		return fmt.Errorf("the log ends at entry %d, but it ended at %d when the master stopped: %w", last, end, errDamaged)
	}
	for i := first; i <= last && i > 0; i++ {
		var entry raft.Log
		if err := d.GetLog(i, &entry); err != nil {
			return fmt.Errorf("read entry %d of the log: %w", i, err)
		}
		if entry.Type != raft.LogCommand {
			continue
		}
		if _, err := checkEntry(entry.Data); err != nil {
			return fmt.Errorf("read entry %d of the log: %w", i, err)
		}
	}
	if end == 0 {
		return nil
	}
	return d.SetUint64(endKey, 0)
}

// markEnd stores the last index of the log, now that nothing writes to the log any more.
func (d *disk) markEnd() error {
	last, err := d.LastIndex()
	if err != nil {
		return err
	}
	return d.try("write the end of the log", func() error { return d.store.SetUint64(endKey, last) })
}

// raftDisk is the disk as raft gets it. Raft panics if it can't read an entry or write its term, on goroutines where
// nothing can recover. So these two calls don't return after a failure: see docs/internals/tricks.md.
type raftDisk struct{ *disk }

// GetLog implements raft.LogStore.
func (d raftDisk) GetLog(index uint64, log *raft.Log) error {
	return exitOnFailure(d.disk.GetLog(index, log))
}

// SetUint64 implements raft.StableStore.
func (d raftDisk) SetUint64(key []byte, value uint64) error {
	return exitOnFailure(d.disk.SetUint64(key, value))
}

// exitOnFailure ends the goroutine, unless raft can handle err. Raft's deferred calls answer the requests that wait for
// it, and Replica.Run shuts it down and returns the failure.
func exitOnFailure(err error) error {
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) && !errors.Is(err, errAbstains) {
		runtime.Goexit()
	}
	return err
}
