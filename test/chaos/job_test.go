//go:build integration

package chaos

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"fletch/report"
	"fletch/test/harness"
)

// job is a job that is exposed to a storm.
type job struct {
	*field
	t       *testing.T
	figures *figures
	seed    uint64
	random  *rand.Rand
	dir     string // for its output and the moments
	id      string // empty before begin
	ahead   []moment
}

// moment is when a task has reached a split, a group or a line, depending on the stage. The task waits there for the test.
type moment struct{ stage, key int }

// keys is the number of splits, groups and lines.
var keys = []int{200, 50_000, 20_000}

// tasks is the number of the job's tasks with that many partitions.
const (
	tasks      = 256
	partitions = "28"
)

func (j *job) output() string { return filepath.Join(j.dir, "out") }

// file exists as long as tasks wait at a moment.
func (j *job) file(m moment) string {
	return filepath.Join(j.dir, "moments", fmt.Sprint(m.stage, "-", m.key))
}

// begin submits the job with the moments at which it waits.
func (j *job) begin(ahead ...moment) {
	j.t.Helper()
	j.ahead = ahead
	dir := filepath.Join(j.dir, "moments")
	harness.Must(j.t, os.MkdirAll(dir, 0o700))
	for _, m := range ahead {
		harness.Must(j.t, os.WriteFile(j.file(m), nil, 0o600))
	}
	j.id = j.Detach(j.t, slices.Concat(j.submit, []string{"--moments", dir, "--output", j.output()})...)
}

// next waits until a task is at one of the moments ahead.
func (j *job) next() (m moment) {
	j.t.Helper()
	harness.Await(j.t, func() error {
		i := slices.IndexFunc(j.ahead, func(m moment) bool {
			_, err := os.Stat(j.file(m) + ".reached")
			return err == nil
		})
		if i < 0 {
			return fmt.Errorf("job %s has come to none of %v", j.id, j.ahead)
		}
		m = j.ahead[i]
		j.ahead = slices.Delete(j.ahead, i, i+1)
		return nil
	})
	return m
}

// pass has the tasks go on that wait at a moment.
func (j *job) pass(m moment) {
	j.t.Helper()
	harness.Must(j.t, os.Remove(j.file(m)))
}

// finish wants the job to end well, with the right output.
func (j *job) finish() {
	j.t.Helper()
	harness.Must(j.t, j.Up())
	j.Run(j.t, 0, "job", "wait", "--quiet", j.id)
	harness.Same(j.t, j.output(), j.quiet)
	for _, s := range j.status().Stages {
		j.figures.again += s.Attempts - s.Tasks
	}
}

// status asks how the job goes. It waits for a leader.
func (j *job) status() report.Job {
	j.t.Helper()
	ctx, cancel := context.WithTimeout(j.t.Context(), harness.Timeout)
	defer cancel()
	status, err := j.client.Job(ctx, j.id)
	harness.Must(j.t, err)
	return status.Job
}

// abandon has a job that went wrong not disturb the next one.
func (j *job) abandon() {
	err := j.Up()
	if j.id != "" {
		_, cancelErr := j.Execute("job", "cancel", j.id)
		err = errors.Join(err, cancelErr)
	}
	if err != nil {
		j.t.Log(err)
	}
}

// nothingLeft wants nothing of the job to stay: beside its output, in the workers' directories and memory, and no process.
func (j *job) nothingLeft() {
	j.t.Helper()
	harness.Await(j.t, func() error { return errors.Join(j.leftBeside(), j.leftAtWorkers()) })
}

// leftBeside finds files staged beside the output.
func (j *job) leftBeside() error {
	entries, err := os.ReadDir(j.dir)
	for _, e := range entries {
		if e.Name() != "out" && e.Name() != "moments" {
			err = errors.Join(err, fmt.Errorf("%s is left beside the output", e.Name()))
		}
	}
	return err
}

// leftAtWorkers finds intermediate data, and executors except the one that waits for the next job.
func (j *job) leftAtWorkers() (err error) {
	for _, w := range j.Workers {
		err = errors.Join(err, filepath.WalkDir(filepath.Join(j.Dir, w.ID, "work"), func(path string, e fs.DirEntry, err error) error {
			if err == nil && e.Type().IsRegular() {
				err = fmt.Errorf("%s is left", path)
			}
			return err
		}))
		if n := len(fletch.Executors(w)); n > 1 {
			err = errors.Join(err, fmt.Errorf("%s has %d executors", w.ID, n))
		}
		if bytes := w.Metric(j.t, "fletch_worker_block_bytes"); bytes > 0 {
			err = errors.Join(err, fmt.Errorf("%s has %.0f bytes of blocks", w.ID, bytes))
		}
	}
	return err
}
