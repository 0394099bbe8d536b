package replica

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

func openLog(config Config, f *failure) (store, error) {
	return openFiles(filepath.Join(config.Dir, logDir), segmentBytes, config.Log, f, config.reserve)
}

// openFiles opens a log whose files have about this many bytes.
func openFiles(dir string, bytes int, log *slog.Logger, f *failure, r *reserve) (*wal.WAL, error) {
	filer := segment.NewFiler(dir, reservedFS{fs.New(), r})
	w, err := wal.Open(dir, wal.WithMetaStore(&meta{failure: f, reserve: r}), wal.WithSegmentFiler(&files{Filer: filer, failure: f}),
		wal.WithSegmentSize(bytes), wal.WithLogger(newRaftLog(log)))
	if errors.Is(err, os.ErrNotExist) { // as in a copy that was made while the master ran
		err = fmt.Errorf("%w: %w", errDamaged, err)
	}
	return w, err
}

// files creates and opens the log's files, as a types.SegmentFiler. raft-wal creates the next file in the background,
// and only logs an error there. Without the failure, the master would stop at its next entry without saying why.
type files struct {
	*segment.Filer
	failure *failure
}

// Create implements types.SegmentFiler.
func (f *files) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	w, err := f.Filer.Create(info)
	if err != nil {
		err = fmt.Errorf("create a file for the log, which needs %d MiB: %w", info.SizeLimit>>20, err)
		f.failure.set(err)
	}
	return w, err
}

// reservedFS is a file system for raft-wal that spends the reserve if the disk is full.
type reservedFS struct {
	types.VFS
	reserve *reserve
}

// Create implements types.VFS. A failed try removes its file, because raft-wal creates files exclusively. If a crash leaves that file, repairTail
// removes it.
func (v reservedFS) Create(dir, name string, size uint64) (types.WritableFile, error) {
	var f types.WritableFile
	err := v.reserve.spend(int(size), func() (err error) {
		if f, err = v.VFS.Create(dir, name, size); isFull(err) {
			_ = os.Remove(filepath.Join(dir, name)) //nolint:errcheck // if the file is still there, the next try says so
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return reservedFile{f, v.reserve}, nil
}

// OpenWriter implements types.VFS.
func (v reservedFS) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := v.VFS.OpenWriter(dir, name)
	if err != nil {
		return nil, err
	}
	return reservedFile{f, v.reserve}, nil
}

// reservedFile is a file of the log. The write that fills it goes beyond the space that it got at its creation. A write can be repeated,
// unlike an fsync.
type reservedFile struct {
	types.WritableFile
	reserve *reserve
}

// WriteAt implements io.WriterAt.
func (f reservedFile) WriteAt(p []byte, at int64) (n int, err error) {
	err = f.reserve.spend(len(p), func() (err error) {
		n, err = f.WritableFile.WriteAt(p, at)
		return err
	})
	return n, err
}
