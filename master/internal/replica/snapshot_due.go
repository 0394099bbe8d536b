package replica

import (
	"sync"
	"time"
)

// limits say when a snapshot is taken to shorten the log: when the entries applied since the last one exceed them.
type limits struct {
	bytes    int64  // or the size of the last snapshot if that is larger, so that snapshots never write more than the log does
	entries  int64  // even small entries make a restart slower
	trailing uint64 // entries kept before the snapshot, for followers that are slightly behind

	retry time.Duration // the pause after a snapshot that could not be written
}

var defaultLimits = limits{bytes: 28 << 20, entries: 16 << 10, trailing: 2 << 10, retry: 10 * time.Second}

// growth measures how much the log has grown since the last snapshot.
type growth struct {
	limits limits
	due    chan struct{} // capacity 1: a snapshot is due
	mu     struct {
		sync.Mutex
		bytes, entries int64
		last           int64 // bytes of the last snapshot
		compact        bool  // the next snapshot is to free as much of the log as possible

		writing chan struct{} // nil unless a snapshot is due or being written; closed by tried
		failing bool          // the last try has failed
	}
}

func newGrowth(l limits) *growth { return &growth{limits: l, due: make(chan struct{}, 1)} }

// add counts an applied entry.
func (g *growth) add(bytes int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.mu.bytes += int64(bytes)
	g.mu.entries++
	if g.mu.bytes < max(g.limits.bytes, g.mu.last) && g.mu.entries < g.limits.entries {
		return
	}
	g.signalLocked()
}

// unsaved reports whether the state may have changed since the last snapshot that was written.
func (g *growth) unsaved() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.mu.entries > 0 || g.mu.failing
}

// compact asks for a snapshot that replaces the whole log, unless nothing was applied since the last one.
func (g *growth) compact() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.mu.entries > 0 {
		g.mu.compact = true
		g.signalLocked()
	}
}

func (g *growth) signalLocked() {
	if g.mu.writing == nil && !g.mu.failing {
		g.mu.writing = make(chan struct{})
	}
	select {
	case g.due <- struct{}{}:
	default:
	}
}

// writing returns a channel that is closed when the snapshot that is due has shortened the log, or has failed. It is nil if none is due, and
// while snapshots fail.
func (g *growth) writing() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.mu.writing
}

// tried follows each try to take a snapshot.
func (g *growth) tried(succeeded bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.mu.writing != nil {
		close(g.mu.writing)
	}
	g.mu.writing, g.mu.failing = nil, !succeeded
}

// trailing returns how many entries the log is to keep before the next snapshot. See usage.tight.
func (g *growth) trailing(tight bool) uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.mu.compact || tight {
		return 1 // without any, raft-wal creates a file before it removes the others
	}
	return g.limits.trailing
}

// begin restarts the count: a snapshot of everything applied so far is being written.
func (g *growth) begin() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.mu.bytes, g.mu.entries = 0, 0
}

// end records the size of a snapshot that was written.
func (g *growth) end(bytes int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.mu.last, g.mu.compact = bytes, false
}
