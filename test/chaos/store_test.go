//go:build integration

package chaos

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"fletch/internal/base/diag/failpoint"
	"fletch/test/harness"
	"fletch/test/servers"
)

// parts is how many parts an output in the store has. Each is so large that it is uploaded by an executor, and completed by the commit step.
const parts = 14

// TestStore runs sorts from and to an object store.
func TestStore(t *testing.T) {
	store := servers.S3(t)
	f := newField(t, "512MiB", store.Environment...)
	f.dir, f.quiet = store.Dir, filepath.Join(t.TempDir(), "quiet")
	f.plugin = fletch.Plugin(t, "../../examples/terasort")
	f.Run(t, 0, "submit", "--quiet", f.plugin, "gen", "--records", "100000", "--output", "s3://bucket/lines")
	f.Run(t, 0, "submit", "--quiet", "--partitions", strconv.Itoa(parts), f.plugin, "--input", "s3://bucket/lines", "--output", f.quiet)
	storms := f.expose(t, storm{"store", 1, 50, (*job).store})
	t.Logf("%s", table([]*figures{storms}))
	harness.Await(t, store.Left)
}

// store strikes at each step of an output on its way into the store: while a part is uploaded, when an upload is completed, and before the
// manifest makes the parts count.
func (j *job) store() {
	j.t.Helper()
	passage := 1 + j.random.IntN(parts)
	uploading := j.stop(failpoint.OutputUploading, passage)
	j.id = j.Detach(j.t, "--single-attempts", "--partitions", strconv.Itoa(parts), j.plugin,
		"--input", "s3://bucket/lines", "--output", "s3://bucket/"+filepath.Base(j.dir)+"/out")
	executor := uploading()
	defer goOn(executor)
	completing := j.stop(failpoint.OutputCompleting, passage)
	linked := j.stop(failpoint.OutputLinked, 1) // now: the successor of a stopped publisher does not wait for the test
	switch j.random.IntN(3) {
	case 0:
		fletch.Kill(j.t, executor)
		j.figures.faults["executors killed at an upload"]++
	case 1:
		worker := slices.IndexFunc(j.Workers, func(w harness.Process) bool { return slices.Contains(fletch.Executors(w), executor) })
		fletch.Kill(j.t, j.Workers[worker].PID)
		j.figures.faults["workers killed at an upload"]++
	case 2:
		fletch.Kill(j.t, j.Leader(j.t).PID)
		j.revive(0)
		goOn(executor)
		j.figures.faults["leaders killed at an upload"]++
	}
	first := completing()
	defer goOn(first)
	gone := j.random.IntN(2) == 0
	if gone {
		fletch.Kill(j.t, first)
		j.figures.faults["publishers killed at a completion"]++
	}
	second := linked()
	defer goOn(second)
	if !gone {
		goOn(first) // two processes publish the output at the same time
		j.figures.faults["publishers stopped at a completion"]++
	}
	if gone || j.random.IntN(2) == 0 {
		fletch.Kill(j.t, second)
		j.figures.faults["publishers killed before the manifest"]++
	}
}

// stop stops the process that passes a failpoint at this passage. The returned function waits for that.
func (j *job) stop(p failpoint.Point, passage int) (stopped func() (pid int)) {
	j.t.Helper()
	fired := j.Arm(j.t, p, failpoint.Order{Action: failpoint.Stop, Passage: passage})
	return func() (pid int) {
		j.t.Helper()
		pid = fired()
		harness.Await(j.t, func() error { // until then, it could not be resumed
			stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
			if err == nil && !bytes.Contains(stat, []byte(") T ")) {
				err = fmt.Errorf("process %d has not stopped yet: %s", pid, stat)
			}
			return err
		})
		return pid
	}
}
