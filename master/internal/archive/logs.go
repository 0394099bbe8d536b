package archive

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/internal/driver/control/journal"
)

const (
	// logsTimeout is how long fetching the logs of a job may take, and logsTries how often it is tried.
	logsTimeout = 30 * time.Second
	logsTries   = 3
	logsPause   = 5 * time.Second
)

// fetchLogs stores the logs of jobs that have ended.
func (a *Archive) fetchLogs(ctx context.Context) {
	if a.config.Logs == nil {
		return
	}
	for {
		jobs := a.logs.Wait(ctx)
		if len(jobs) == 0 {
			return
		}
		for _, job := range jobs {
			if err := a.tryLogs(ctx, job); err != nil && ctx.Err() == nil {
				a.config.Log.Warn("can't store what a job has logged", "job", job, "error", err)
			}
		}
	}
}

func (a *Archive) tryLogs(ctx context.Context, job string) error {
	for try := 1; ; try++ {
		err := a.storeLogs(ctx, job, try == logsTries)
		if err == nil || try == logsTries || backoff.Sleep(ctx, logsPause) != nil {
			return err
		}
	}
}

// missingLogs asks for the logs that an earlier process has not stored.
func (a *Archive) missingLogs() {
	for _, e := range a.entries() {
		if !e.hasEnded() {
			continue
		}
		if _, err := os.Stat(a.logsPath(e.job)); errors.Is(err, os.ErrNotExist) {
			a.logs.Put(e.job)
		}
	}
}

func (a *Archive) logsPath(job string) string { return filepath.Join(a.config.Dir, job+logsSuffix) }

// storeLogs stores the log of a job. The file appears when it is complete.
func (a *Archive) storeLogs(ctx context.Context, job string, last bool) (err error) {
	ctx, cancel := context.WithTimeout(ctx, logsTimeout)
	defer cancel()
	path := a.logsPath(job)
	f, err := os.OpenFile(path+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	w := bufio.NewWriterSize(limited{f, a.config.HasRoom}, 64<<10)
	size, left := 0, 0
	err = a.config.Logs(ctx, job, last, func(l journal.LogLine) error {
		line := journal.Log(nil, l)
		if size+len(line) > journal.MaxLogBytes {
			left++
			return nil
		}
		size += len(line)
		_, err := w.Write(line)
		return err
	})
	if left > 0 {
		_, full := w.Write(journal.Log(nil, journal.LogLine{Level: "WARN", Text: fmt.Sprintf("%d more lines were left out", left)}))
		err = errors.Join(err, full)
	}
	if err = errors.Join(err, w.Flush()); err == nil && size > 0 {
		err = f.Sync() // or a power cut may leave an empty file, which counts as the whole log
	}
	err = errors.Join(err, f.Close())
	if err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// jobOf returns the job that a file belongs to.
func jobOf(path string) string {
	name, _, _ := strings.Cut(filepath.Base(path), ".")
	return name
}
