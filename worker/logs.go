package worker

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"fletch/internal/base/text/truncate"
	"fletch/internal/cluster/api"
)

const (
	logBytes     = 16 << 20 // of one job; later records are counted and dropped
	logTextBytes = 64 << 10 // of one record
	logPartBytes = 16 << 10 // of its message, and of its attributes
	logJobs      = 100      // jobs whose logs are kept
)

// logLine is a record of a job's log, as it is stored and served: one line of JSON.
type logLine struct {
	Time    time.Time `json:"time"`
	Attempt string    `json:"attempt,omitempty"` // empty if the executor itself printed it
	Level   string    `json:"level"`             // as slog names it; stdout or stderr for printed text
	Text    string    `json:"text"`
	// Message and Attrs are as in api.LogLine.
	Message string          `json:"message,omitempty"`
	Attrs   json.RawMessage `json:"attrs,omitempty"`
}

// logs holds what jobs log on this worker, one file for each job. A file's name starts with a growing number, so the
// oldest files are known without a clock.
type logs struct {
	dir string
	mu  struct {
		sync.Mutex
		next int
		jobs map[string]*jobLog
	}
}

// openLogs opens the logs in dir.
func openLogs(dir string) (*logs, error) {
	l := &logs{dir: dir}
	l.mu.jobs = map[string]*jobLog{}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		number, job, ok := parseLogName(e.Name())
		if !ok {
			continue
		}
		l.mu.next = max(l.mu.next, number+1)
		l.mu.jobs[job] = newJobLog(filepath.Join(dir, e.Name()), number)
	}
	return l, l.pruneLocked()
}

func logName(number int, job string) string { return fmt.Sprintf("%08d_%s.jsonl", number, job) }

func parseLogName(name string) (number int, job string, ok bool) {
	head, tail, _ := strings.Cut(name, "_")
	number, err := strconv.Atoi(head)
	job = strings.TrimSuffix(tail, ".jsonl")
	return number, job, err == nil && number >= 0 && validName(job) && name == logName(number, job)
}

// open returns the log of a job that starts, or starts again.
func (l *logs) open(job string) (*jobLog, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	j := l.mu.jobs[job]
	if j == nil {
		j = newJobLog(filepath.Join(l.dir, logName(l.mu.next, job)), l.mu.next)
		l.mu.next++
		l.mu.jobs[job] = j
	}
	return j, errors.Join(j.open(), l.pruneLocked())
}

// get returns the log of a job, or nil.
func (l *logs) get(job string) *jobLog {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.mu.jobs[job]
}

// pruneLocked deletes the oldest logs beyond logJobs. It keeps those of running jobs, and of the latest to end: masters have yet to fetch them.
func (l *logs) pruneLocked() error {
	var ended []string
	for job, j := range l.mu.jobs {
		if j.hasEnded() {
			ended = append(ended, job)
		} else {
			j.number = l.mu.next
		}
	}
	surplus := min(len(l.mu.jobs)-logJobs, len(ended)-logJobs/2)
	if surplus <= 0 {
		return nil
	}
	slices.SortFunc(ended, func(a, b string) int { return l.mu.jobs[a].number - l.mu.jobs[b].number })
	var errs []error
	for _, job := range ended[:surplus] {
		if err := os.Remove(l.mu.jobs[job].path); !errors.Is(err, os.ErrNotExist) { // somebody may have deleted it to free space
			errs = append(errs, err)
		}
		delete(l.mu.jobs, job)
	}
	return errors.Join(errs...)
}

// jobLog is the log of one job.
type jobLog struct {
	path   string
	number int // orders the logs by their last use; guarded by logs.mu
	mu     struct {
		sync.Mutex
		file    *os.File // nil if the job has ended
		size    int64
		dropped int64
		changed chan struct{} // closed at the next line and at the end
	}
}

func newJobLog(path string, number int) *jobLog {
	j := &jobLog{path: path, number: number}
	j.mu.changed = make(chan struct{})
	return j
}

func (j *jobLog) open() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.mu.file != nil {
		return nil
	}
	f, err := os.OpenFile(j.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("open the job's log: %w", err)
	}
	info, err := f.Stat()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	j.mu.file, j.mu.size, j.mu.dropped = f, info.Size(), 0
	return nil
}

func (j *jobLog) hasEnded() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.mu.file == nil
}

// add appends a record with the current time.
func (j *jobLog) add(level, text string) {
	j.append(logLine{Time: time.Now(), Level: level, Text: text})
}

// append appends a record. If the log can't be written, the record counts as dropped, because a job must not fail
// because of its log.
func (j *jobLog) append(line logLine) {
	b, err := line.encode()
	j.mu.Lock()
	defer j.mu.Unlock()
	if err != nil || j.mu.file == nil || j.mu.size+int64(len(b)) > logBytes {
		j.mu.dropped++
		return
	}
	j.writeLocked(b)
}

func (line logLine) encode() ([]byte, error) {
	if len(line.Text) > logTextBytes {
		line.Text = line.Text[:logTextBytes] + "... (cut)"
	}
	line.Text = api.Text(line.Text)
	line.Message = truncate.Marked(line.Message, logPartBytes, "... (cut)")
	isObject := bytes.HasPrefix(line.Attrs, []byte("{"))
	if len(line.Attrs) > logPartBytes || !isObject || !json.Valid(line.Attrs) {
		line.Attrs = nil
	}
	b, err := json.Marshal(line)
	return append(b, '\n'), err
}

func (j *jobLog) writeLocked(b []byte) {
	if _, err := j.mu.file.Write(b); err != nil {
		j.mu.dropped++
		_ = j.mu.file.Truncate(j.mu.size) //nolint:errcheck // at worst a broken line stays
		return
	}
	j.mu.size += int64(len(b))
	close(j.mu.changed)
	j.mu.changed = make(chan struct{})
}

// end closes the log, after a line about dropped records. The log stays readable.
func (j *jobLog) end() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.mu.file == nil {
		return nil
	}
	if j.mu.dropped > 0 {
		text := fmt.Sprintf("%d more records were dropped: the limit for a job's log is %d MiB on each worker", j.mu.dropped, logBytes>>20)
		if b, err := (logLine{Time: time.Now(), Level: "WARN", Text: text}).encode(); err == nil {
			j.writeLocked(b)
		}
	}
	err := j.mu.file.Close()
	j.mu.file = nil
	close(j.mu.changed)
	j.mu.changed = make(chan struct{})
	return err
}

// state returns how many bytes can be read, whether the log has ended, and a channel that is closed at the next change.
func (j *jobLog) state() (size int64, ended bool, changed <-chan struct{}) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.mu.size, j.mu.file == nil, j.mu.changed
}

// copyTo writes the log to w. With follow it continues with new lines until the job or ctx ends. After each portion it
// calls flush.
func (j *jobLog) copyTo(ctx context.Context, w io.Writer, follow bool, flush func() error) error {
	f, err := os.Open(j.path)
	if errors.Is(err, os.ErrNotExist) {
		return nil // it was deleted meanwhile
	}
	if err != nil {
		return err
	}
	defer f.Close()
	var sent int64
	for {
		size, ended, changed := j.state()
		if ended || !follow {
			_, err := io.Copy(w, f)
			return errors.Join(err, flush())
		}
		n, err := io.CopyN(w, f, size-sent)
		sent += n
		if err := errors.Join(err, flush()); err != nil { // even of an empty log: the reader waits only briefly for the headers
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
