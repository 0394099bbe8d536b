package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"fletch/internal/cluster/api"
)

// snapshotsKept is how many snapshots stay on the disk. One may be under way to a follower when the next is written.
const snapshotsKept = 2

// maxMetaBytes limits raft's own data about a snapshot. Most of it is the list of members.
const maxMetaBytes = 1 << 20

const snapshotSuffix = ".snapshot"

// snapshots are the files of a directory, as a raft.SnapshotStore. Each file has a frame with raft's data about the
// snapshot, followed by the records of the state. A file gets its final name once it is complete on the disk and
// checked.
//
// Invariants:
//
//  1. The newest snapshot and the log together have every entry, without a gap. Raft cuts the log only after sink.Close has returned nil,
//     and node.checkGap verifies the result at each start.
//  2. A file with its final name was complete and durable when it got that name. So an unreadable one is damaged, not unfinished.
//  3. An older snapshot is no substitute for the newest one, because the log may have been cut since. It is kept only for transfers.
type snapshots struct {
	dir     string
	reserve *reserve
}

// openSnapshots creates the directory, and removes files that a crash left unfinished.
func openSnapshots(dir string, r *reserve) (*snapshots, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	unfinished, err := filepath.Glob(filepath.Join(dir, "*"+snapshotSuffix+".tmp"))
	if err != nil {
		return nil, err
	}
	for _, name := range unfinished {
		if err := os.Remove(name); err != nil {
			return nil, err
		}
	}
	return &snapshots{dir: dir, reserve: r}, nil
}

// snapshotName returns a name whose order is raft's order of snapshots.
func snapshotName(index, term uint64) string {
	return fmt.Sprintf("%020d-%020d%s", term, index, snapshotSuffix)
}

// Create implements raft.SnapshotStore.
func (s *snapshots) Create(_ raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	meta := &api.SnapshotMeta{Index: index, Term: term, Members: raft.EncodeConfiguration(members), MembersIndex: membersIndex}
	payload, err := proto.Marshal(meta)
	if err != nil {
		return nil, err
	}
	frame := binary.LittleEndian.AppendUint32(nil, uint32(len(payload)))
	frame = binary.LittleEndian.AppendUint32(frame, crc32.Checksum(payload, castagnoli))
	return newSink(s, snapshotName(index, term), append(frame, payload...))
}

// List implements raft.SnapshotStore. The newest snapshot comes first. An unreadable one is an error, because an older
// one in its place would need entries that the log no longer has.
func (s *snapshots) List() ([]*raft.SnapshotMeta, error) {
	names, err := s.names()
	if err != nil {
		return nil, err
	}
	var list []*raft.SnapshotMeta
	for _, name := range names {
		meta, content, err := s.Open(name)
		if err != nil {
			return nil, err
		}
		if err := content.Close(); err != nil {
			return nil, err
		}
		list = append(list, meta)
	}
	return list, nil
}

// names returns the files, the newest first.
func (s *snapshots) names() ([]string, error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), snapshotSuffix) {
			names = append(names, e.Name())
		}
	}
	slices.Reverse(names)
	return names, nil
}

// Open implements raft.SnapshotStore. The caller has to check the content that the reader returns.
func (s *snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	f, err := os.Open(filepath.Join(s.dir, id))
	if err != nil {
		return nil, nil, err
	}
	meta, err := readMeta(f)
	if err == nil && snapshotName(meta.Index, meta.Term) != id {
		err = errDamaged
	}
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("read snapshot %s: %w", f.Name(), err), f.Close())
	}
	meta.ID = id
	return meta, f, nil
}

// readMeta reads raft's data about a snapshot, up to the snapshot's content.
func readMeta(f *os.File) (*raft.SnapshotMeta, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	var header [frameHeader]byte
	if _, err := io.ReadFull(f, header[:]); err != nil {
		return nil, truncated(err)
	}
	length := binary.LittleEndian.Uint32(header[:])
	if length > maxMetaBytes {
		return nil, errDamaged
	}
	payload := make([]byte, length)
	if _, err := io.ReadFull(f, payload); err != nil {
		return nil, truncated(err)
	}
	if crc32.Checksum(payload, castagnoli) != binary.LittleEndian.Uint32(header[4:]) {
		return nil, errDamaged
	}
	var m api.SnapshotMeta
	if err := proto.Unmarshal(payload, &m); err != nil {
		return nil, fmt.Errorf("decode raft's data about it: %w", err)
	}
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, Index: m.GetIndex(), Term: m.GetTerm(),
		Configuration: raft.DecodeConfiguration(m.GetMembers()), ConfigurationIndex: m.GetMembersIndex(),
		Size: info.Size() - int64(frameHeader) - int64(length),
	}, nil
}

// reap removes all but the newest snapshots.
func (s *snapshots) reap() error {
	names, err := s.names()
	if err != nil {
		return err
	}
	for _, name := range names[min(snapshotsKept, len(names)):] {
		if err := os.Remove(filepath.Join(s.dir, name)); err != nil {
			return err
		}
	}
	return nil
}
