package publish

import (
	"path/filepath"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/sys/disktest"
)

// Each part of an output is durable before the next step depends on it: the reservation before a job runs, a part and
// its name before its commit counts, parts and manifest before the output appears, and its name before the job has
// succeeded.
func TestOutputIsSyncedStepByStep(t *testing.T) {
	disktest.Syncs(t, func(dir string) error {
		loc := at(filepath.Join(dir, "above", "out"))
		if err := Stage("job-1", loc); err != nil {
			return err
		}
		executor, err := JoinOutput("job-1", loc)
		if err != nil {
			return err
		}
		w, err := executor.Create("a", 0)
		if err != nil {
			return err
		}
		part, err := w.Commit()
		if err != nil {
			return err
		}
		master, err := AdoptOutput("job-1", loc)
		if err != nil {
			return err
		}
		return master.Publish([]plan.Part{part})
	},
		"above/.out.fletch-.cluster", "above", ".",
		"above/.out.fletch-.cluster/job-1/a.00000", "above/.out.fletch-.cluster/job-1",
		"above/.out.fletch-.cluster/job-1/new-*", "above/.out.fletch-.cluster/job-1/publish", "above",
	)
}

// The output of one process is just as durable, but its parts' names need no sync before they are published.
func TestLocalOutputIsSynced(t *testing.T) {
	disktest.Syncs(t, func(dir string) error {
		o, err := NewOutput("job-1", at(filepath.Join(dir, "above", "out")))
		if err != nil {
			return err
		}
		defer o.Abort()
		w, err := o.Create("a", 0)
		if err != nil {
			return err
		}
		part, err := w.Commit()
		if err != nil {
			return err
		}
		return o.Publish([]plan.Part{part})
	},
		"above/.out.fletch-job-1/a.00000", "above/.out.fletch-job-1/new-*", "above/.out.fletch-job-1/publish", "above", ".",
	)
}
