package sink_test

import (
	"io/fs"
	"testing"
	"testing/synctest"

	"fletch/engine"
	"fletch/internal/base/sys/vfs"
	"fletch/local"
	"fletch/report"
)

// runQuickly runs a job that waits neither for the disk nor for the readers of a replaced output.
func runQuickly(t *testing.T, job *engine.Job, config local.Config) (summary report.Job, err error) {
	defer vfs.Use(unsyncedDisk{})()
	synctest.Test(t, func(t *testing.T) { summary, err = local.Run(t.Context(), job, config) })
	return summary, err
}

type unsyncedDisk struct{ vfs.OS }

func (d unsyncedDisk) OpenFile(path string, flag int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.OS.OpenFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	return unsyncedFile{f}, nil
}

type unsyncedFile struct{ vfs.File }

func (unsyncedFile) Sync() error { return nil }
