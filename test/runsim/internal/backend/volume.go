// Package backend has the simulated disk, object store and database, and the outputs in them. Jobs reach them through
// calls that package sched orders. Users and other programs read and change them directly, while no process runs.
package backend

import (
	"time"

	"fletch/test/runsim/internal/sched"
)

// Caller makes the calls of one process: see sched.Process.Do.
type Caller func(c sched.Call, perform func() error) error

// Volume is a disk or a bucket, as other programs use it. Names are relative to its root.
type Volume interface {
	// URL returns the name that a job uses.
	URL(name string) string
	// Files returns the files at and below a name. Callers must not change their content.
	Files(name string) map[string]File
	// Put creates or replaces a file.
	Put(name string, f File)
	// Remove removes the files at and below a name.
	Remove(name string)
}

// File is the content of a file.
type File struct {
	Content  []byte
	Modified time.Time // zero: now
}

// check panics on an error that no job can have caused.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
