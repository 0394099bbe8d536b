package randomjob

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"fletch/engine"
)

// Gate holds tasks in the middle of a stage, so that a test can cause a fault just then. Each process lets a share of
// the records pass. Then it takes a place, if one is free, and one task waits until the gate opens. The processes and
// the test communicate through files, so executors must not be confined.
type Gate struct {
	Step   int    // the index of a step of GatedSteps
	Dir    string // for the files; without it, the job has no gate
	Places int    // how many processes are held
}

// Full reports whether all places are taken.
func (g Gate) Full() bool { return exists(g.place(g.Places - 1)) }

// Open lets all tasks continue.
func (g Gate) Open() error { return os.WriteFile(g.opened(), nil, 0o600) }

func (g Gate) place(n int) string { return filepath.Join(g.Dir, fmt.Sprint("place-", n)) }

func (g Gate) opened() string { return filepath.Join(g.Dir, "opened") }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// after returns a function for Process that waits at the gate once it has passed so many records.
func (g Gate) after(records int) func(*engine.Task, record, func(record)) error {
	var passed atomic.Int64
	return func(t *engine.Task, r record, emit func(record)) error {
		emit(r)
		if passed.Add(1) != int64(records) {
			return nil
		}
		held, err := g.takePlace()
		if !held {
			return err
		}
		ctx := t.Context()
		return t.Do(func() error { return g.wait(ctx) })
	}
}

func (g Gate) takePlace() (taken bool, err error) {
	for n := range g.Places {
		if err := os.Mkdir(g.place(n), 0o700); !errors.Is(err, fs.ErrExist) {
			return err == nil, err
		}
	}
	return false, nil
}

func (g Gate) wait(ctx context.Context) error {
	for !exists(g.opened()) {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}
