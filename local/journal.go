package local

import (
	"cmp"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/text/logtext"
	"fletch/internal/driver/control/journal"
	"fletch/master/state"
	"fletch/report"
)

// journalFile is the file of Config.Journal.
type journalFile struct {
	mu struct {
		sync.Mutex
		file   *os.File
		began  time.Time
		logged int64 // bytes of log lines
		err    error // the first one
	}
}

// openJournal opens the journal if the user wants one, and copies the log to it.
func (p *prepared) openJournal() error {
	if p.config.Journal == "" {
		return nil
	}
	file, err := os.Create(p.config.Journal)
	if err != nil {
		return fault.Permanentf("create the job's journal: %w", err)
	}
	f := &journalFile{}
	f.mu.file, f.mu.began = file, time.Now()
	level := slog.LevelInfo
	if p.config.LogLevel != nil {
		level = p.config.LogLevel.Level()
	}
	p.config.Log = slog.New(slog.NewMultiHandler(p.config.Log.Handler(), logtext.New(level, f.log)))
	p.journal = f
	return nil
}

// record passes the journal of the loop's job to its history, and to its file if it has one.
func (l *loop) record() {
	writer := journal.NewWriter(l.id)
	writer.Describe = func(*state.Job, time.Time) report.Job { return l.view() }
	if l.config.args != nil {
		writer.Args = *l.config.args
	}
	var lines []byte
	l.machine.Observe(func(c state.Command, changes []state.Change, err error) {
		lines = writer.Append(lines[:0], c, changes, err)
		l.history.Write(lines) //nolint:errcheck // it never fails
		if f := l.journal; f != nil {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.writeLocked(lines)
		}
	})
}

func (f *journalFile) writeLocked(lines []byte) {
	if f.mu.err == nil && len(lines) > 0 {
		_, f.mu.err = f.mu.file.Write(lines)
	}
}

// close returns an error if the journal is not complete. It may be called on nil.
func (f *journalFile) close() error {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	err := cmp.Or(f.mu.err, f.mu.file.Close())
	f.mu.err = os.ErrClosed // abandoned functions may still log
	if err != nil {
		return fmt.Errorf("the job is done, but its journal is not complete: %w", err)
	}
	return nil
}

func (f *journalFile) log(r logtext.Record) {
	f.mu.Lock()
	defer f.mu.Unlock()
	secrets := mask.Own()
	line := journal.Log(nil, journal.LogLine{
		At: r.Time.Sub(f.mu.began).Microseconds(), Level: r.Level.String(), Text: secrets.Text(r.Text),
		Message: secrets.Text(r.Message), Attrs: []byte(secrets.JSON(r.Attrs)),
	})
	if f.mu.logged += int64(len(line)); f.mu.logged <= journal.MaxLogBytes {
		f.writeLocked(line)
	}
}
