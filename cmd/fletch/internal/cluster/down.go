package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"fletch/internal/base/sys/flock"
)

// Ended lists what Down has stopped.
type Ended struct {
	Dir     string   `json:"dir"`
	Stopped []string `json:"stopped"` // IDs
	Killed  []string `json:"killed"`  // those of them that did not end in time
	Deleted bool     `json:"deleted"`
}

// Down stops the cluster in a directory. With remove, it also deletes the cluster's data there.
func Down(ctx context.Context, dir string, remove bool) (*Ended, error) {
	e := &Ended{Dir: dir, Stopped: []string{}, Killed: []string{}}
	if _, err := os.Stat(stateFile(dir)); errors.Is(err, os.ErrNotExist) {
		return e, nil
	}
	lock, err := flock.WaitPath(ctx, filepath.Join(dir, "lock"))
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	s, err := load(dir)
	if err != nil || s == nil {
		return e, err
	}
	for _, group := range [][]*Process{s.Workers, s.Masters} {
		ended, killed, stopErr := stop(group, stopGrace)
		err = errors.Join(err, stopErr)
		e.Stopped = append(e.Stopped, ended...)
		e.Killed = append(e.Killed, killed...)
	}
	if err != nil || !remove {
		return e, errors.Join(err, s.save(dir))
	}
	if err := s.remove(dir); err != nil {
		return e, fmt.Errorf("delete the cluster's data: %w", err)
	}
	e.Deleted = true
	return e, nil
}

// remove deletes a cluster's data, and its directory if nothing else is in it.
func (s *state) remove(dir string) error {
	names := []string{"logs"}
	for _, p := range s.all() {
		names = append(names, p.ID)
	}
	var errs []error
	for _, name := range append(names, "cluster.json.new", "cluster.json", "lock") {
		errs = append(errs, os.RemoveAll(filepath.Join(dir, name)))
	}
	if entries, err := os.ReadDir(dir); err == nil && len(entries) == 0 {
		errs = append(errs, os.Remove(dir))
	}
	return errors.Join(errs...)
}
