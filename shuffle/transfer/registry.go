package transfer

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"fletch/shuffle"
)

// Registry holds the committed outputs of one worker, by job and attempt. It is safe for concurrent use. An output's
// index is read when the output is first asked for, and kept.
type Registry struct {
	mu struct {
		sync.RWMutex
		jobs map[string]map[string]*shuffle.File
	}
}

// NewRegistry returns an empty Registry.
func NewRegistry() *Registry {
	r := &Registry{}
	r.mu.jobs = map[string]map[string]*shuffle.File{}
	return r
}

// Add makes f, a memfd, the output of an attempt. The Registry owns f.
func (r *Registry) Add(job, attempt string, f *os.File) {
	r.add(job, attempt, shuffle.FileIn(attempt, f))
}

// AddPath makes the file at path the output of an attempt.
func (r *Registry) AddPath(job, attempt, path string) {
	r.add(job, attempt, shuffle.FileAt(attempt, path))
}

func (r *Registry) add(job, attempt string, f *shuffle.File) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mu.jobs[job] == nil {
		r.mu.jobs[job] = map[string]*shuffle.File{}
	}
	r.mu.jobs[job][attempt] = f
}

// Open opens an output for another process to read. If there is none, the error is fs.ErrNotExist.
func (r *Registry) Open(job, attempt string) (*os.File, error) {
	f := r.file(job, attempt)
	if f == nil {
		return nil, fmt.Errorf("output of attempt %s: %w", attempt, fs.ErrNotExist)
	}
	return f.Open()
}

// file returns an output, or nil.
func (r *Registry) file(job, attempt string) *shuffle.File {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.mu.jobs[job][attempt]
}

// Drop makes outputs unavailable. The caller then calls remove, which may take long: it deletes the files, and the memory of others even if
// they are open elsewhere, so that their transfers break off. Missing outputs are not an error.
func (r *Registry) Drop(job string, attempts ...string) (remove func() error) {
	var dropped []*shuffle.File
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range attempts {
		if f := r.mu.jobs[job][a]; f != nil {
			dropped = append(dropped, f)
			delete(r.mu.jobs[job], a)
		}
	}
	if len(r.mu.jobs[job]) == 0 {
		delete(r.mu.jobs, job)
	}
	return func() (err error) {
		for _, f := range dropped {
			err = errors.Join(err, f.Remove())
		}
		return err
	}
}
