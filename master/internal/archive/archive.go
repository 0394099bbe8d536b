// Package archive keeps the journals of jobs on a master's disk, and what the jobs have logged. It receives each command that the master's replica
// applies, so every master writes the same journals and none has to send them to another. The replica never waits for it.
//
// A journal is the file JOB.journal. Each time something is added, a line with the index of the latest command follows. After a crash, the file is cut
// after the last such line, and the replica applies the later commands again. JOB.logs has what the job has logged. It is fetched from the workers
// when the job has ended. This package is not an API.
package archive

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/coord/queue"
	"fletch/internal/driver/control/journal"
	"fletch/master/state"
)

// Config sets up an Archive.
type Config struct {
	Dir string
	// Bytes limits the disk space of ended jobs. The user who has most loses the oldest journals first. Default: 1 GiB.
	Bytes int64
	// Age limits how long they are kept. Default: 30 days.
	Age time.Duration
	// Known returns the jobs that the master knows, and whether they have ended. The others are removed. It returns nil, and nothing is removed, until
	// the master knows at least the jobs that it knew before it restarted.
	Known func() map[string]bool
	// Owner returns the user of a job, or "" if that is unknown. Default: it is unknown.
	Owner func(job string) string
	// Logs calls add with each line that a job has logged. After an error it is tried again, unless this is the last time. Default: there are no logs.
	Logs func(ctx context.Context, job string, last bool, add func(journal.LogLine) error) error
	// HasRoom reports whether this many bytes may be written. What is refused is missing from the journals and logs. Default: anything may.
	HasRoom func(bytes int) bool
	// Ended is called with each job that has ended. Default: do nothing.
	Ended func(job string)
	Log   *slog.Logger
}

func (c Config) withDefaults() Config {
	c.Bytes, c.Age = cmp.Or(c.Bytes, 1<<30), cmp.Or(c.Age, 30*24*time.Hour)
	if c.Ended == nil {
		c.Ended = func(string) {}
	}
	if c.Owner == nil {
		c.Owner = func(string) string { return "" }
	}
	if c.HasRoom == nil {
		c.HasRoom = func(int) bool { return true }
	}
	return c
}

// Archive holds the journals of one master.
type Archive struct {
	hurry    chan struct{} // holds one request; never closed
	config   Config
	observed *queue.Queue[observed]
	logs     *queue.Queue[string] // jobs whose logs are to be fetched

	mu struct {
		sync.Mutex
		jobs map[string]*entry
	}
}

// Applied is a command that the replica has applied, and what it did.
type Applied struct {
	Command state.Command
	Changes []state.Change
	Err     error // why it was refused
}

// observed is a command, or something else that the goroutine of Run has to know.
type observed struct {
	Applied
	index  uint64
	synced chan<- struct{} // set for a request to sync, and closed then
	gap    bool            // commands are missing here
}

// maxObserved is how many commands may wait to be written, if the disk is slow. Further ones are dropped, which leaves gaps in the journals.
const maxObserved = 100_000

// Open opens the archive in a directory, and makes it if necessary.
func Open(config Config) (*Archive, error) {
	a := &Archive{hurry: make(chan struct{}, 1), config: config.withDefaults(), observed: queue.New[observed](), logs: queue.New[string]()}
	a.mu.jobs = map[string]*entry{}
	if err := os.MkdirAll(config.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("open the jobs' journals: %w", err)
	}
	files, err := os.ReadDir(config.Dir)
	if err != nil {
		return nil, fmt.Errorf("open the jobs' journals: %w", err)
	}
	for _, f := range files {
		job, isJournal := strings.CutSuffix(f.Name(), journalSuffix)
		if !isJournal {
			continue
		}
		if err := a.ensureLocked(job).openLocked(); err != nil { // nobody else has the archive yet
			return nil, fmt.Errorf("open the jobs' journals: %w", err)
		}
	}
	return a, nil
}

// Observe takes the commands of one entry of the log. It returns at once.
func (a *Archive) Observe(index uint64, commands []Applied) {
	all := make([]observed, len(commands))
	for i, c := range commands {
		all[i] = observed{Applied: c, index: index}
	}
	a.put(all...)
}

func (a *Archive) put(all ...observed) {
	if waiting := a.observed.Put(all...); waiting > maxObserved {
		a.observed.Take()
		a.observed.Put(observed{gap: true})
	}
}

// Restored records that the replica has installed a snapshot of another master, skipping commands.
func (a *Archive) Restored() { a.put(observed{gap: true}) }

// syncTimeout is how long the disk may take.
const syncTimeout = 10 * time.Second

// Sync returns when all that was observed is on the disk. The replica calls it before it forgets the commands. It does so even if that fails: then the
// journals are not complete.
func (a *Archive) Sync() {
	done := make(chan struct{})
	a.observed.Put(observed{synced: done})
	select {
	case <-done:
	case <-time.After(syncTimeout):
		a.config.Log.Warn("the disk does not answer: the journals of jobs may not be complete")
	}
}

const (
	// batchDelay is how long commands are collected before they are written as one batch.
	batchDelay = 100 * time.Millisecond
	// pruneInterval is how often old journals are looked for.
	pruneInterval = time.Minute
)

// Run writes the journals until ctx ends.
func (a *Archive) Run(ctx context.Context) {
	stopFetching := backoff.Go(ctx, a.fetchLogs)
	defer stopFetching()
	a.missingLogs()
	prune := time.Tick(pruneInterval)
	for {
		select {
		case <-a.observed.Ready():
			a.write(a.observed.Take())
		case <-prune:
			a.prune(time.Now())
		case <-ctx.Done():
			a.write(a.observed.Take())
			return
		}
		select {
		case <-time.After(batchDelay): // lets entries accumulate
		case <-a.hurry:
		case <-ctx.Done():
		}
	}
}

// Hurry has the current batch written at once, because a reader waits for it.
func (a *Archive) Hurry() {
	select {
	case a.hurry <- struct{}{}:
	default:
	}
}

// write writes what was observed. Errors are logged: a job must not fail because of its journal.
func (a *Archive) write(all []observed) {
	var synced []chan<- struct{}
	changed := map[string]*entry{}
	a.mu.Lock()
	for _, o := range all {
		switch {
		case o.synced != nil:
			synced = append(synced, o.synced)
		case o.gap:
			for job, e := range a.mu.jobs {
				e.gap()
				changed[job] = e
			}
		default:
			for job, changes := range journal.Jobs(o.Command, o.Changes) {
				e := a.ensureLocked(job)
				e.take(o, changes)
				changed[job] = e
			}
		}
	}
	a.mu.Unlock()
	for job, e := range changed {
		ended, err := e.flush(a.config.HasRoom)
		if err != nil {
			a.config.Log.Warn("can't write the journal of a job", "job", job, "error", err)
		}
		if ended {
			a.config.Ended(job)
			a.logs.Put(job)
		}
	}
	if len(synced) == 0 {
		return
	}
	for _, e := range a.entries() {
		if err := e.sync(); err != nil {
			a.config.Log.Warn("can't write the journal of a job", "job", e.job, "error", err)
		}
	}
	for _, done := range synced {
		close(done)
	}
}

func (a *Archive) entries() []*entry {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Values(a.mu.jobs))
}

func (a *Archive) entry(job string) *entry {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.mu.jobs[job]
}

// ensureLocked returns the entry of a job, which it adds if there is none.
func (a *Archive) ensureLocked(job string) *entry {
	if a.mu.jobs[job] == nil {
		a.mu.jobs[job] = newEntry(a.config.Dir, job)
	}
	return a.mu.jobs[job]
}
