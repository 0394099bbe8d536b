package replica

import (
	"errors"

	"github.com/hashicorp/raft"
)

// raftSnapshots are the snapshots as raft gets them: a new one removes the entries that it supersedes from the log.
//
// Raft does that itself for a raft.MonotonicLogStore, but by emptying the log. It then still counts on the entries
// after the snapshot, and refuses all that the leader sends in their place. So the disk does not implement that
// interface, and those entries stay until raft finds that they conflict with the leader's.
type raftSnapshots struct {
	*snapshots
	disk *disk
}

// Create implements raft.SnapshotStore.
func (s raftSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, t raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.snapshots.Create(version, index, term, members, membersIndex, t)
	if err != nil {
		return nil, err
	}
	return supersedingSink{SnapshotSink: sink, disk: s.disk, index: index, term: term}, nil
}

// supersedingSink is a snapshot that ends with the entry of this index and term.
type supersedingSink struct {
	raft.SnapshotSink
	disk        *disk
	index, term uint64
}

// Close implements raft.SnapshotSink.
func (s supersedingSink) Close() error {
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	return s.disk.dropSuperseded(s.index, s.term)
}

// dropSuperseded deletes the entries up to a durable snapshot's last one, unless the log has that entry. If it does
// not, the snapshot came from a leader. The entries may then be a former leader's, which must never be sent to a
// follower, and the log may end too early for the next entry, since it can't have gaps.
func (d *disk) dropSuperseded(index, term uint64) error {
	var entry raft.Log
	err := d.GetLog(index, &entry)
	if err == nil && entry.Term == term {
		return nil
	}
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	first, err := d.FirstIndex()
	if err != nil {
		return err
	}
	last, err := d.LastIndex()
	if err != nil {
		return err
	}
	return d.DeleteRange(first, min(index, last))
}
