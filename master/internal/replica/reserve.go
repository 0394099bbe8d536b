package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	host "fletch/internal/base/sys/machine"
	"fletch/internal/base/sys/platform"
)

// reserve is a file that holds the disk space into which the log and the snapshots will grow. Neither this master's other files,
// nor other masters, nor other programs can take that space. A write of the replica that finds the disk full shrinks the file
// and tries again.
//
// Invariants:
//
//  1. The file has no content, and nothing depends on its size. After a crash it may be missing or have any size, and fill corrects that.
//  2. spend repeats only operations that supply their data again: creating a file, a write, or replacing a whole file. It never repeats an
//     fsync alone, which could succeed although the kernel has dropped the data.
//  3. If no space can be found, the write fails like any other. A full disk can stop a master, but loses nothing that it has acknowledged.
type reserve struct {
	dir  string                 // the replica's
	free func(bytes int64) bool // Config.Free
	mu   sync.Mutex             // keeps fill from taking back what spend has just released
}

const (
	// overshoot is room for the writes that cross a limit: the size of a file of the log, or the growth at which a snapshot is due.
	overshoot = 4 << 20
	// minReserve has room for the next file of the log, and for the write that fills the current one.
	minReserve = segmentBytes + overshoot
	// smallWrite is the least that is released for a write. fill leaves as much free.
	smallWrite = 256 << 10
	// fullWaits and fullPause are how long a write waits when there is nothing left to free. The masters and workers of one machine have links
	// to the same uploads, whose space is free only when the last of them has removed its link.
	fullWaits = 30
	fullPause = 100 * time.Millisecond
)

// Space describes the disk of a replica, in bytes.
type Space struct {
	Size, Free int64 // of the file system
	Held       int64 // by the reserve
	Missing    int64 // from the reserve: the disk is too full, or can't allocate space in advance
}

// Room returns how much other files may take. It is negative if they have to give some back.
func (s Space) Room() int64 { return s.Free - s.Missing }

// Exhausted reports whether there is no space for the log's next file.
func (s Space) Exhausted() bool { return s.Free+s.Held < segmentBytes }

// Space measures the disk. It may be called at any time.
func (r *Replica) Space() Space { return r.config.reserve.measure().Space }

// Reserve brings the reserve to the size that the replica needs now, as far as the disk allows.
func (r *Replica) Reserve() error {
	if err := r.config.reserve.fill(); err != nil {
		return fmt.Errorf("reserve disk space for the log: %w", err)
	}
	return nil
}

// Compact starts a snapshot that replaces the whole log, if that frees space. Followers that are behind then need the snapshot.
func (r *Replica) Compact() {
	if u := r.config.reserve.measure(); u.log >= segmentBytes+u.growth() {
		r.machine.growth.compact()
	}
}

// usage is what the replica has on its disk, in bytes.
type usage struct {
	Space
	log, snapshots int64
	state          int64 // the largest snapshot
}

// growth returns how much the log grows between two snapshots.
func (u usage) growth() int64 { return max(defaultLimits.bytes, u.state) }

// longestLog returns what the log needs unless its writes exceed overshoot. Its first file may be obsolete but for one entry, and its last one empty.
func (u usage) longestLog() int64 { return u.growth() + 2*segmentBytes + overshoot }

// tight reports whether the log depends on its reserve, which has no space for entries that a snapshot has replaced.
func (u usage) tight() bool { return u.Room() < u.longestLog() }

// wanted returns the size of a full reserve. It shrinks as the log grows, so that the sum stays the same.
func (u usage) wanted() int64 {
	snapshots := (snapshotsKept + 2) * u.state // the next one may be twice as large
	return max(u.longestLog()+snapshots-u.log-u.snapshots, minReserve+2*u.state)
}

func (r *reserve) path() string { return filepath.Join(r.dir, reserveName) }

func (r *reserve) measure() (u usage) {
	if u.Size, u.Free = host.Disk(r.dir); u.Size == 0 {
		u.Size, u.Free = math.MaxInt64, math.MaxInt64 // unknown: the writes report what is wrong
		return u
	}
	u.Held = r.held()
	eachFile(filepath.Join(r.dir, logDir), func(f fs.FileInfo) { u.log += f.Size() })
	eachFile(filepath.Join(r.dir, snapshotDir), func(f fs.FileInfo) {
		if u.snapshots += f.Size(); strings.HasSuffix(f.Name(), snapshotSuffix) {
			u.state = max(u.state, f.Size())
		}
	})
	u.Missing = max(0, u.wanted()-u.Held)
	return u
}

// held returns the space that the file really has. Some file systems accept an allocation, and allocate nothing.
func (r *reserve) held() int64 {
	var info unix.Stat_t
	if unix.Stat(r.path(), &info) != nil {
		return 0
	}
	return min(info.Size, info.Blocks*512)
}

// eachFile calls f with the files of a directory that may be missing or changing.
func eachFile(dir string, f func(fs.FileInfo)) {
	entries, _ := os.ReadDir(dir) //nolint:errcheck // what can't be listed counts as absent
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			f(info)
		}
	}
}

// fill resizes the file. It needs no fsync, because the file has no content.
func (r *reserve) fill() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	u := r.measure()
	if u.Held > u.wanted()+smallWrite {
		return os.Truncate(r.path(), u.wanted())
	}
	more := min(u.Missing, u.Free-smallWrite)
	if more <= 0 {
		return nil
	}
	f, err := os.OpenFile(r.path(), os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		err = errors.Join(platform.Allocate(f, u.Held, more), f.Close())
	}
	if isFull(err) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, unix.EINTR) {
		return nil // Space says what is missing
	}
	return err
}

// spend calls write, which needs about this many bytes and must be safe to repeat. As long as the disk is full, it frees space and
// calls write again. A nil reserve frees nothing.
func (r *reserve) spend(bytes int, write func() error) error {
	err := write()
	if r == nil || !isFull(err) {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for needed, waits := max(int64(bytes), smallWrite), 0; isFull(err) && waits < fullWaits; err = write() {
		if !r.release(needed) && !r.free(needed) {
			waits++
			time.Sleep(fullPause)
		}
	}
	return err
}

// release shrinks the file, and reports whether it could.
func (r *reserve) release(bytes int64) bool {
	held := r.held()
	return held > 0 && os.Truncate(r.path(), max(0, held-bytes)) == nil
}

func isFull(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

// reservedWriter writes to a file, and spends the reserve if the disk is full.
type reservedWriter struct {
	file    *os.File
	reserve *reserve
}

func (w reservedWriter) Write(p []byte) (n int, err error) {
	err = w.reserve.spend(len(p), func() error {
		written, err := w.file.Write(p[n:])
		n += written
		return err
	})
	return n, err
}
