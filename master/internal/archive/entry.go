package archive

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"fletch/internal/driver/control/journal"
	"fletch/master/state"
)

const (
	journalSuffix = ".journal"
	logsSuffix    = ".logs"
	// maxJournal limits a journal in bytes. Beyond it, the lines of attempts are left out.
	maxJournal = 256 << 20
)

// entry is the journal of one job.
type entry struct {
	job, path string

	mu struct {
		sync.Mutex
		id      string          // names what the file has: see Excerpt
		writer  *journal.Writer // nil before the first command of this process
		pending []byte          // lines that are not in the file yet
		index   uint64          // of the latest command whose lines are in the file or in pending
		known   uint64          // index when this process began
		size    int64           // of the file
		last    mark            // in the file
		partial bool            // commands are missing
		ended   bool
		dirty   bool // the file has changed since the last sync
	}
}

func newEntry(dir, job string) *entry {
	e := &entry{job: job, path: filepath.Join(dir, job+journalSuffix)}
	e.mu.id = rand.Text()
	return e
}

// mark ends a batch of lines. Anything after the last mark of a file is ignored.
type mark struct {
	Event   string `json:"event"` // written
	Index   uint64 `json:"index"`
	Partial bool   `json:"partial,omitempty"` // commands are missing before it
	Ended   bool   `json:"ended,omitempty"`   // the job has ended
}

const marked = "written"

// openLocked continues with what the file has, and cuts off what a crash left unfinished.
func (e *entry) openLocked() (err error) {
	f, err := os.OpenFile(e.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	end, last, err := lastMark(f, info.Size())
	if err != nil {
		return err
	}
	e.mu.id = rand.Text()
	e.mu.size, e.mu.last, e.mu.index, e.mu.known = end, last, last.Index, last.Index
	e.mu.partial, e.mu.ended, e.mu.writer, e.mu.pending = last.Partial, last.Ended, nil, nil
	if end < info.Size() {
		err = f.Truncate(end)
	}
	return err
}

// lastMark returns the last mark of a file, and where it ends.
func lastMark(f io.ReaderAt, size int64) (end int64, last mark, err error) {
	for length := int64(64 << 10); ; length *= 2 {
		from := max(0, size-length)
		tail := make([]byte, size-from)
		if _, err := f.ReadAt(tail, from); err != nil {
			return 0, mark{}, err
		}
		for before := tail; ; {
			at := bytes.LastIndex(before, []byte(`{"event":"`+marked+`"`))
			if at < 0 {
				break
			}
			line, _, whole := bytes.Cut(tail[at:], []byte("\n"))
			if whole && json.Unmarshal(line, &last) == nil {
				return from + int64(at+len(line)+1), last, nil
			}
			before = tail[:at]
		}
		if from == 0 {
			return 0, mark{}, nil
		}
	}
}

// take adds what a command says about the job, unless the journal has it already.
func (e *entry) take(o observed, changes []state.Change) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if o.index <= e.mu.known || e.mu.ended {
		return // the replica has applied the command again after a restart
	}
	if e.mu.writer == nil {
		e.mu.writer = journal.NewWriter(e.job)
		e.mu.writer.Continues = e.mu.size > 0
	}
	if !e.mu.writer.Continues && len(changes) > 0 && changes[0].Before != nil {
		e.mu.partial = true // this master has not seen how the job began
	}
	ends := len(changes) > 0 && changes[len(changes)-1].After.Status.Ended()
	if _, isCommit := o.Command.(state.Commit); isCommit && e.mu.size > maxJournal && !ends {
		e.mu.partial = true
		return
	}
	e.mu.pending = e.mu.writer.Append(e.mu.pending, o.Command, changes, o.Err)
	e.mu.index = o.index
	e.mu.ended = ends
}

// gap records that commands are missing.
func (e *entry) gap() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.mu.partial = e.mu.partial || !e.mu.ended
}

// flush writes the pending lines to the file, and whether some are missing. It returns whether the job has ended with them.
func (e *entry) flush(hasRoom func(bytes int) bool) (ended bool, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.mu.pending) == 0 && (e.mu.size == 0 || e.mu.partial == e.mu.last.Partial) {
		return false, nil
	}
	last := mark{marked, e.mu.index, e.mu.partial, e.mu.ended}
	line, err := json.Marshal(last)
	if err != nil {
		return false, err
	}
	lines := append(append(e.mu.pending, line...), '\n')
	e.mu.pending = nil
	if !hasRoom(len(lines)) {
		return false, e.failed(errNoRoom)
	}
	f, err := os.OpenFile(e.path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return false, e.failed(err)
	}
	_, err = f.WriteAt(lines, e.mu.size)
	if err = errors.Join(err, f.Close()); err != nil {
		return false, e.failed(err)
	}
	e.mu.size += int64(len(lines))
	e.mu.last, e.mu.dirty = last, true
	if e.mu.ended {
		e.mu.writer = nil
	}
	return e.mu.ended, nil
}

// failed notes that lines could not be written. It returns the error the first time: the disk may stay full for long.
func (e *entry) failed(err error) error {
	if e.mu.writer != nil {
		e.mu.writer.Continues = e.mu.size > 0
	}
	if e.mu.partial {
		return nil
	}
	e.mu.partial = true
	return err
}

func (e *entry) sync() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.mu.dirty {
		return nil
	}
	f, err := os.OpenFile(e.path, os.O_WRONLY, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil // it was removed to free space
	}
	if err == nil {
		err = errors.Join(f.Sync(), f.Close())
	}
	if err != nil {
		return fmt.Errorf("sync a journal: %w", err)
	}
	e.mu.dirty = false
	return nil
}

// hasEnded reports whether the journal has the end of the job.
func (e *entry) hasEnded() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.mu.ended
}
