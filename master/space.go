package master

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"syscall"
	"time"

	"fletch/internal/base/text/units"
	"fletch/internal/cluster/plugins"
	"fletch/master/internal/replica"
)

// The log and the snapshots come first on a master's disk: the replica holds the space that they will need in a reserve. Journals and the logs of
// jobs may use the room beside it, and uploads that room less a margin. So uploads are refused first, then journals get gaps, and the log goes on.

const (
	// journalMargin is the room that journals leave, for the file system's own needs.
	journalMargin = 1 << 20
	// tidyInterval is how often the disk is measured.
	tidyInterval = time.Second
	// recheckBytes is how much of an upload is written between two measurements.
	recheckBytes = 1 << 20
	// collectInterval is how often unneeded uploads are removed from a disk with plenty of room.
	collectInterval = 10 * time.Minute
)

// space is what a master knows about its disk beyond a measurement.
type space struct {
	promised atomic.Int64  // bytes that admitted uploads have yet to write
	jobEnded chan struct{} // capacity 1; never closed
}

// uploadMargin returns the room that uploads leave for journals, and for a state that grows.
func uploadMargin(s replica.Space) int64 { return min(max(s.Size/32, 4<<20), 256<<20) }

// uploadRoom returns how many bytes of further uploads fit on the disk.
func (m *Master) uploadRoom() int64 {
	s := m.replica.Space()
	return s.Room() - uploadMargin(s) - m.space.promised.Load()
}

// hasJournalRoom implements archive.Config.HasRoom.
func (m *Master) hasJournalRoom(bytes int) bool {
	return m.replica.Space().Room()-journalMargin >= int64(bytes)
}

// promise sets room aside for bytes of an upload, and reports whether there is enough. If so, the caller has to subtract them from promised again.
func (m *Master) promise(bytes int64) bool {
	try := func() bool {
		for {
			before := m.space.promised.Load()
			if m.uploadRoom() < bytes {
				return false
			}
			if m.space.promised.CompareAndSwap(before, before+bytes) {
				return true
			}
		}
	}
	return try() || m.dropIdleUploads() && try()
}

// admitted reads an upload as long as the disk has room for it. Its errors for a lack of room are ENOSPC.
type admitted struct {
	io.Reader
	master    *Master
	size      int64
	begun     bool
	promised  int64 // what is left of the promise
	unchecked int64 // bytes since the last measurement
}

func (a *admitted) Read(p []byte) (int, error) {
	switch m := a.master; {
	case !a.begun:
		if !m.promise(a.size) {
			return 0, syscall.ENOSPC
		}
		a.begun, a.promised = true, a.size
	case a.unchecked >= recheckBytes: // other masters and programs know nothing of the promise
		if s := m.replica.Space(); s.Room() < uploadMargin(s)/2 {
			return 0, syscall.ENOSPC
		}
		a.settle(a.unchecked)
		a.unchecked = 0
	}
	n, err := a.Reader.Read(p)
	a.unchecked += int64(n)
	return n, err
}

// settle takes bytes off the promise, because they are on the disk or will not come.
func (a *admitted) settle(bytes int64) {
	bytes = min(bytes, a.promised)
	a.promised -= bytes
	a.master.space.promised.Add(-bytes)
}

// refuseUpload returns the error for an upload that does not fit.
func (m *Master) refuseUpload(size int64) error {
	m.metrics.refused.Inc()
	room := units.Memory(max(0, m.uploadRoom()))
	m.config.Log.Warn("refused an upload, because the disk has no room for it", "size", units.Memory(size), "room", room)
	return fmt.Errorf("no space left on master %s for an upload of %s (it has room for %s): "+
		"try again when other jobs have ended, ship fewer or smaller files, or give the masters more disk space", m.config.ID, units.Memory(size), room)
}

// checkLogSpace refuses new jobs while the log is about to run out of space, so that the running ones can end.
func (m *Master) checkLogSpace() error {
	if m.replica.Space().Exhausted() {
		return fmt.Errorf("no space left on master %s for its log, so it takes no jobs: wait for the running ones, or free space on its disk", m.config.ID)
	}
	return nil
}

// freeForLog implements replica.Config.Free. It removes uploads that no job needs, and then the history of ended jobs.
func (m *Master) freeForLog(bytes int64) bool {
	freed := m.dropUploads(bytes, func(plugins.Stored) bool { return true })
	if freed < bytes {
		freed += m.archive.Shrink(bytes-freed, 0)
	}
	if freed > 0 {
		m.config.Log.Warn("removed unneeded uploads or old journals, because the log needs the disk space", "size", units.Memory(freed))
	}
	return freed > 0
}

// tendDisk keeps the reserve filled and removes what no job needs, until ctx ends.
func (m *Master) tendDisk(ctx context.Context) {
	ticks, collections := time.Tick(tidyInterval), time.Tick(collectInterval)
	for said := ""; ; {
		var problem string
		if err := m.tidy(); err != nil {
			problem = err.Error()
		}
		switch problem {
		case said:
		case "":
			m.config.Log.Info("the disk has room again")
		default:
			m.config.Log.Warn(problem, "dir", m.config.Dir)
		}
		said = problem
		select {
		case <-ticks:
		case <-m.space.jobEnded:
		case <-collections:
			m.collectUploads()
		case <-ctx.Done():
			return
		}
	}
}

var (
	errReserveShort = errors.New("the disk is too full for the log's reserve, and this master stops if the log runs out of space: free disk space")
	errNoUploads    = errors.New("the disk is almost full, so this master refuses uploads until jobs end or disk space is freed")
)

// tidy frees space if the disk is short of it, and fills the reserve. It returns what an operator should know.
func (m *Master) tidy() error {
	// Space is freed before anybody asks for it, because the one who needs it may be another master on the same file system.
	if m.uploadRoom() < plugins.MaxStoredBytes {
		m.dropIdleUploads()
		m.replica.Compact()
		m.archive.Shrink(plugins.MaxStoredBytes, m.replica.Space().Size/4)
	}
	if s := m.replica.Space(); s.Room() < 0 {
		m.freeForLog(-s.Room())
	}
	err := m.replica.Reserve()
	s := m.replica.Space()
	m.metrics.uploadRoom.Set(float64(max(0, s.Room()-uploadMargin(s))))
	m.metrics.logShortfall.Set(float64(max(0, -s.Room())))
	switch {
	case err != nil:
		return err
	case s.Room() < 0:
		return errReserveShort
	case s.Room() <= uploadMargin(s):
		return errNoUploads
	}
	return nil
}
