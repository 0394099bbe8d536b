package master

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"fletch/engine/plan"
	"fletch/fault"
	"fletch/storage"
)

// StateDirs returns the directories in which a master stores its state. dir may hold other files as well.
func StateDirs(dir string) []string {
	return []string{filepath.Join(dir, "raft"), filepath.Join(dir, "journals"), filepath.Join(dir, "plugins")}
}

// checkHidden refuses an output that would replace or extend what is hidden from jobs. The old files pass through the staging directory,
// where the job could read them.
func (m *Master) checkHidden(output plan.Location) error {
	path, ok := storage.Directory(output.Path)
	if !ok || output.Mode == plan.Create {
		return nil
	}
	for _, hidden := range slices.Concat(StateDirs(m.config.Dir), m.config.Hide) {
		if contains(path, hidden) || contains(hidden, path) {
			return fault.WithClass(fault.Permanent, fmt.Errorf("output %s: Fletch hides %s from jobs: choose another output", path, hidden))
		}
	}
	return nil
}

// contains reports whether a path leads to a directory or below it, through any links or mounts. Both have to exist.
func contains(directory, path string) bool {
	dir, err := os.Stat(directory)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	for ; err == nil && path != "/"; path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && os.SameFile(dir, info) {
			return true
		}
	}
	return false
}
