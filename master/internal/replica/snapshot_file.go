package replica

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/sys/durable"
)

// errCancelled is the result of checking a cancelled snapshot.
var errCancelled = errors.New("the snapshot was cancelled")

// sink writes a snapshot's file, as a raft.SnapshotSink. It checks the records that pass through it. A snapshot from a
// leader may have been damaged on the leader's disk or on the way, and must not become this replica's newest snapshot.
type sink struct {
	store *snapshots
	name  string
	file  *os.File
	to    *bufio.Writer
	pipe  *io.PipeWriter
	over  bool  // Close or Cancel was called
	err   error // the result of Close from then on

	check sync.WaitGroup // of the records that pass
	found error          // the result of the check; set at its end
}

func newSink(store *snapshots, name string, header []byte) (*sink, error) {
	var f *os.File
	err := store.reserve.spend(0, func() (err error) {
		f, err = os.OpenFile(filepath.Join(store.dir, name+".tmp"), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
		return err
	})
	if err != nil {
		return nil, err
	}
	from, pipe := io.Pipe()
	s := &sink{store: store, name: name, file: f, to: bufio.NewWriterSize(reservedWriter{f, store.reserve}, 256<<10), pipe: pipe}
	s.check.Go(func() {
		err := checkFrames(from)
		s.found = errors.Join(err, from.CloseWithError(err)) // makes a Write after the end fail even if err is nil
	})
	if _, err := s.to.Write(header); err != nil {
		return nil, errors.Join(err, s.Cancel())
	}
	return s, nil
}

// ID implements raft.SnapshotSink.
func (s *sink) ID() string { return s.name }

// Write implements raft.SnapshotSink.
func (s *sink) Write(p []byte) (int, error) {
	if n, err := s.pipe.Write(p); err != nil {
		return n, fmt.Errorf("check the snapshot: %w", err)
	}
	return s.to.Write(p)
}

// Close implements raft.SnapshotSink. The snapshot counts once Close returns nil. Raft calls Close twice.
func (s *sink) Close() error {
	if s.over {
		return s.err
	}
	if err := s.pipe.Close(); err != nil {
		return err
	}
	s.check.Wait()
	if s.found != nil {
		return errors.Join(fmt.Errorf("check the snapshot: %w", s.found), s.Cancel())
	}
	s.over = true
	s.err = s.finish()
	return s.err
}

// finish gives the file its name. The order keeps the invariants of snapshots:
//
//  1. The content is synced before the rename. A crash up to here leaves a .tmp file, which openSnapshots removes. The log is still whole.
//  2. The directory is synced before anything is deleted: older snapshots here, and entries of the log once Close has returned. Otherwise a
//     crash of the machine could keep the deletions and lose the rename.
//  3. A crash after that leaves a surplus snapshot or surplus entries. If the snapshot came from the leader, the log may end before it: see
//     node.checkGap.
func (s *sink) finish() error {
	err := s.to.Flush()
	if err == nil {
		err = s.file.Sync()
	}
	if err := errors.Join(err, s.file.Close()); err != nil {
		return errors.Join(err, os.Remove(s.file.Name()))
	}
	failpoint.Pass(failpoint.SnapshotWritten)
	if err := os.Rename(s.file.Name(), filepath.Join(s.store.dir, s.name)); err != nil {
		return err
	}
	if err := durable.SyncDir(s.store.dir); err != nil {
		return err
	}
	return s.store.reap()
}

// Cancel implements raft.SnapshotSink.
func (s *sink) Cancel() error {
	if s.over {
		return nil
	}
	s.over, s.err = true, errCancelled
	err := s.pipe.CloseWithError(errCancelled)
	s.check.Wait()
	return errors.Join(err, s.file.Close(), os.Remove(s.file.Name()))
}

// checkFrames reads a snapshot up to its end.
func checkFrames(from io.Reader) error {
	r, err := newFrameReader(from)
	if err != nil {
		return err
	}
	for {
		if record, err := r.next(); err != nil || record == nil {
			return err
		}
	}
}
