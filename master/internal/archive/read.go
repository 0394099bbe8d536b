package archive

import (
	"errors"
	"io"
	"os"

	"fletch/internal/driver/control/journal"
)

// Excerpt is a part of a journal, in whole lines.
type Excerpt struct {
	*io.SectionReader
	io.Closer
	ID      string // of the journal: the same job has other ones on other masters, whose lines are not at the same places
	From    int64
	Ended   bool // nothing follows
	Partial bool // some of what happened is missing
}

// ErrUnknown means that there is no journal of the job.
var ErrUnknown = errors.New("there is no journal of the job")

// Read returns the journal of a job.
func (a *Archive) Read(job string) (*Excerpt, error) {
	e := a.entry(job)
	if e == nil {
		return nil, ErrUnknown
	}
	e.mu.Lock() // the file and its size belong together
	defer e.mu.Unlock()
	f, err := os.Open(e.path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, ErrUnknown
	}
	if err != nil {
		return nil, err
	}
	return &Excerpt{SectionReader: io.NewSectionReader(f, 0, e.mu.size), Closer: f, ID: e.mu.id, Ended: e.mu.ended, Partial: e.mu.partial}, nil
}

// Skip leaves out the first bytes, which the caller has read from the journal with an ID. If that was another journal, all of this one is left.
func (x *Excerpt) Skip(id string, from int64) {
	if id == x.ID && from <= x.Size() {
		x.From, x.SectionReader = from, io.NewSectionReader(x.SectionReader, from, x.Size()-from)
	}
}

// Logs returns what a job has logged, as lines of its journal, and whether that is all. It returns ErrUnknown if that is not stored, or not yet.
func (a *Archive) Logs(job string) (lines io.ReadCloser, all bool, err error) {
	f, err := os.Open(a.logsPath(job))
	if errors.Is(err, os.ErrNotExist) {
		return nil, false, ErrUnknown
	}
	if err != nil {
		return nil, false, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, false, errors.Join(err, f.Close())
	}
	return f, info.Size() < journal.MaxLogBytes/2, nil // no line is as long as the other half
}

// Adopt stores the journal of a job that has ended, from another master.
func (a *Archive) Adopt(job string, from io.Reader) (err error) {
	f, err := os.CreateTemp(a.config.Dir, job+".*.tmp")
	if err != nil {
		return err
	}
	_, err = io.Copy(limited{f, a.config.HasRoom}, from)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	a.mu.Lock()
	e := a.ensureLocked(job)
	a.mu.Unlock()
	e.mu.Lock() // what was observed of the job must not get into the new file
	defer e.mu.Unlock()
	if err = os.Rename(f.Name(), e.path); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return e.openLocked()
}
