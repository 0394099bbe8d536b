package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
	"fletch/shuffle"
	"fletch/shuffle/transfer"
)

// outputs are what attempts have left on this worker for others to read. They are in memory files as long as the budget
// allows, and otherwise in files in the directories of their jobs.
//
// They are never synced, because the task that made one can run again. That is safe for these reasons:
//
//  1. The masters count on an output only during the epoch in which this worker has reported it.
//  2. A new process is a new incarnation, which ends the epoch, unless it has checked that it has all outputs: see restartState.
//  3. Each output has its attempt's name and checksums. So a missing or damaged one fails its reader, and never yields other records.
type outputs struct {
	registry *transfer.Registry
	budget   int64        // for the bytes in memory
	yielded  atomic.Int64 // the part of it that new outputs leave to tasks
	files    int          // the maximum number of memory files
	mu       struct {
		sync.Mutex
		bytes int64
		files int
	}
}

// newOutputs returns outputs that may use budget bytes of memory.
func newOutputs(budget int64) (*outputs, error) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return nil, fmt.Errorf("read the limit of open files: %w", err)
	}
	return &outputs{registry: transfer.NewRegistry(), budget: budget, files: int(min(limit.Cur, 1<<20) / 2)}, nil
}

// take counts a memory file against the budget. It returns false if there is no room.
func (o *outputs) take(bytes int64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if bytes < 0 || o.mu.bytes+bytes > o.budget-o.yielded.Load() || o.mu.files >= o.files {
		return false
	}
	o.mu.bytes += bytes
	o.mu.files++
	return true
}

// give undoes take.
func (o *outputs) give(bytes int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mu.bytes -= bytes
	o.mu.files--
}

// used returns the bytes in memory, and the number of memory files.
func (o *outputs) used() (bytes int64, files int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.mu.bytes, o.mu.files
}

// jobOutputs are the outputs of one job.
type jobOutputs struct {
	all   *outputs
	job   string
	dir   atomic.Pointer[string] // of its files
	bytes atomic.Int64           // in memory
	mu    struct {
		sync.Mutex
		ended     bool
		reserved  map[string]memoryFile // by attempt, not yet committed
		committed map[string]memoryFile // by attempt; the zero memoryFile for an output on disk
	}
}

// memoryFile is a file without a name. Its memory is freed when the last process that has it open closes it, or when it
// is truncated.
type memoryFile struct {
	file  *os.File // belongs to the registry from commit until drop
	bytes int64    // how much is counted
}

func (o *outputs) newJob(job, dir string) *jobOutputs {
	j := &jobOutputs{all: o, job: job}
	j.dir.Store(&dir)
	j.mu.reserved = map[string]memoryFile{}
	j.mu.committed = map[string]memoryFile{}
	return j
}

var errEnded = errors.New("the job has ended")

// reserve creates a memory file for an attempt. The caller owns the returned file. It is nil if memory is short.
func (j *jobOutputs) reserve(attempt string, bytes int64) (*os.File, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.mu.ended {
		return nil, errEnded
	}
	if _, twice := j.mu.reserved[attempt]; twice {
		return nil, fmt.Errorf("attempt %s has already reserved memory", attempt)
	}
	if !j.all.take(bytes) {
		return nil, nil
	}
	f, err := platform.MemoryFile("fletch " + attempt)
	if err != nil {
		j.all.give(bytes)
		return nil, nil // the attempt writes to a disk file instead, or reports that the disk is full too
	}
	theirs, err := duplicate(f)
	if err != nil {
		j.all.give(bytes)
		return nil, errors.Join(err, f.Close())
	}
	j.mu.reserved[attempt] = memoryFile{f, bytes}
	j.bytes.Add(bytes)
	return theirs, nil
}

func duplicate(f *os.File) (*os.File, error) {
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("duplicate a descriptor: %w", err)
	}
	return os.NewFile(uintptr(fd), f.Name()), nil
}

// commit turns what an attempt has written into its output. The data is in the reserved memory or in a disk file.
func (j *jobOutputs) commit(attempt string) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.mu.ended {
		return errEnded
	}
	if m, ok := j.mu.reserved[attempt]; ok {
		info, err := m.file.Stat()
		if err != nil {
			return err
		}
		if info.Size() > 0 {
			j.all.registry.Add(j.job, attempt, m.file)
			delete(j.mu.reserved, attempt)
			j.mu.committed[attempt] = m
			return nil
		}
	}
	if _, err := os.Stat(j.path(attempt)); err != nil {
		return fmt.Errorf("the attempt's blocks are gone: %w", err)
	}
	j.addFileLocked(attempt)
	return j.releaseLocked(attempt)
}

// release frees memory that was reserved for an attempt and not committed.
func (j *jobOutputs) release(attempt string) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.releaseLocked(attempt)
}

func (j *jobOutputs) releaseLocked(attempt string) error {
	m, ok := j.mu.reserved[attempt]
	if !ok {
		return nil
	}
	delete(j.mu.reserved, attempt)
	j.all.give(m.bytes)
	j.bytes.Add(-m.bytes)
	// The executor may still have it open. The registry also truncates committed files.
	return errors.Join(m.file.Truncate(0), m.file.Close())
}

// open returns the file of an output, or nil. The caller closes it.
func (j *jobOutputs) open(attempt string) (*os.File, error) {
	j.mu.Lock()
	m, committed := j.mu.committed[attempt]
	j.mu.Unlock()
	var f *os.File
	var err error
	switch {
	case m.file != nil:
		f, err = j.all.registry.Open(j.job, attempt)
	case committed:
		f, err = vfs.OpenRegularOS(j.path(attempt))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return f, err
}

// drop releases an output. The caller must call remove, which deletes the data and may take a long time.
func (j *jobOutputs) drop(attempt string) (remove func() error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.dropLocked(attempt)
}

func (j *jobOutputs) dropLocked(attempt string) (remove func() error) {
	m := j.mu.committed[attempt]
	delete(j.mu.committed, attempt)
	drop := j.all.registry.Drop(j.job, attempt)
	if m.file == nil {
		return drop
	}
	j.bytes.Add(-m.bytes)
	return func() error {
		defer j.all.give(m.bytes)
		return drop()
	}
}

// sweep deletes files that are not outputs: those that a dead executor has left. No executor of the job may be running.
// It may take a long time.
func (j *jobOutputs) sweep(remove func(path string) error) error {
	entries, err := os.ReadDir(*j.dir.Load())
	keep := j.files() // after the listing, because a copy may arrive at any time
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the job has ended
	}
	for _, e := range entries {
		if !keep[e.Name()] {
			err = errors.Join(err, remove(filepath.Join(*j.dir.Load(), e.Name())))
		}
	}
	return err
}

// files returns the file names of the outputs on disk.
func (j *jobOutputs) files() map[string]bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	names := map[string]bool{}
	for attempt := range j.mu.committed {
		names[shuffle.FileName(attempt)] = true
	}
	return names
}

// end releases all outputs. None can be added after that. The caller must call remove, as with drop.
func (j *jobOutputs) end() (remove func() error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.mu.ended = true
	var errs []error
	for attempt := range j.mu.reserved {
		errs = append(errs, j.releaseLocked(attempt))
	}
	var removes []func() error
	for attempt := range j.mu.committed {
		removes = append(removes, j.dropLocked(attempt))
	}
	return func() error {
		for _, remove := range removes {
			errs = append(errs, remove())
		}
		return errors.Join(errs...)
	}
}

// restore makes a file that the previous process has left an output again.
func (j *jobOutputs) restore(attempt string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.addFileLocked(attempt)
}

// receive makes the file at path an output, by renaming it.
func (j *jobOutputs) receive(attempt, path string) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if err := os.Rename(path, j.path(attempt)); err != nil {
		return err
	}
	j.addFileLocked(attempt)
	return nil
}

func (j *jobOutputs) addFileLocked(attempt string) {
	j.all.registry.AddPath(j.job, attempt, j.path(attempt))
	j.mu.committed[attempt] = memoryFile{}
}

// path returns the path of an output that is on disk.
func (j *jobOutputs) path(attempt string) string {
	return filepath.Join(*j.dir.Load(), shuffle.FileName(attempt))
}

// persist writes the outputs in memory to disk. It returns the lengths of all outputs, by attempt. None may be added
// or dropped meanwhile.
func (j *jobOutputs) persist(ctx context.Context) (lengths map[string]int64, err error) {
	j.mu.Lock()
	committed := maps.Clone(j.mu.committed)
	j.mu.Unlock()
	lengths = map[string]int64{}
	for attempt, m := range committed {
		if m.file != nil {
			err = j.write(ctx, attempt)
		}
		if err != nil {
			return nil, fmt.Errorf("keep the output of %s: %w", attempt, err)
		}
		info, err := os.Stat(j.path(attempt))
		if err != nil {
			return nil, err
		}
		lengths[attempt] = info.Size()
	}
	return lengths, nil
}

// writeBytes is how much is written before the deadline is checked again.
const writeBytes = 8 << 20

// write writes an output from memory to disk.
func (j *jobOutputs) write(ctx context.Context, attempt string) error {
	from, err := j.all.registry.Open(j.job, attempt)
	if err != nil {
		return err
	}
	defer from.Close()
	if err = os.Remove(j.path(attempt)); err != nil && !errors.Is(err, fs.ErrNotExist) { // it may be a link; see package vfs
		return err
	}
	to, err := os.OpenFile(j.path(attempt), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	for err == nil {
		if err = context.Cause(ctx); err == nil {
			_, err = io.CopyN(to, from, writeBytes)
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return errors.Join(err, to.Close())
}

// detach frees the outputs in memory, and leaves the files on disk to the next process.
func (j *jobOutputs) detach() (err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.mu.ended = true
	for attempt := range j.mu.reserved {
		err = errors.Join(err, j.releaseLocked(attempt))
	}
	for attempt, m := range j.mu.committed {
		if m.file != nil {
			err = errors.Join(err, j.dropLocked(attempt)())
		}
	}
	return err
}
