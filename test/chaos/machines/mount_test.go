//go:build machines

package machines

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/test/harness"
)

// hide restarts a master or worker on a machine that lacks the file system which others have at a directory.
func (c *cluster) hide(t *testing.T, d *daemon, dir string) {
	t.Helper()
	fletch.Kill(t, d.process.PID)
	harness.Eventually(t, d.name+" has ended", func() bool { return len(d.ended) > 0 })
	d.hidden = dir
	c.up(t)
}

// count runs a word count whose input and output are in a directory that some machines lack. No task may run again because of that, and
// nothing may be left.
func (r *trial) count(dir string) (id string) {
	r.t.Helper()
	input, output, want := filepath.Join(dir, "text"), filepath.Join(dir, "out"), filepath.Join(r.t.TempDir(), "out")
	harness.Must(r.t, os.WriteFile(input, []byte("one two two\nthree three three\n"), 0o600))
	args := []string{fletch.Plugin(r.t, "../../../examples/wordcount"), "--input", input, "--output"}
	r.Run(r.t, 0, append([]string{"run", "--quiet"}, append(args, want)...)...)
	id = r.Detach(r.t, append(args, output)...)
	r.Run(r.t, 0, "job", "wait", "--quiet", id)
	harness.Same(r.t, output, want)
	for _, s := range r.Job(r.t, id).Stages {
		if s.Attempts != s.Tasks {
			r.t.Errorf("stage %d took %d attempts for %d tasks", s.ID, s.Attempts, s.Tasks)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 2 {
		r.t.Errorf("there are %v (%v)", entries, err)
	}
	return id
}

// workerWithoutMount makes the directory of the job's input and output empty for one worker. The others do its work.
func (r *trial) workerWithoutMount() {
	dir := r.t.TempDir()
	lacks := r.workers[r.random.IntN(len(r.workers))]
	r.hide(r.t, lacks, dir)
	id := r.count(dir)
	status := r.Run(r.t, 0, "job", "status", id).Stdout
	if given := lacks.process.Metric(r.t, "fletch_worker_attempts_started_total"); given > 0 && !strings.Contains(status, "worker "+lacks.name+" can't run it") {
		r.t.Errorf("%s was given %.0f attempts, and it is not said that it can't run the job:\n%s", lacks.name, given, status)
	}
}

// outputWithoutMount makes only the directory of the job's output empty for the first worker, which stages it if all are idle. The output must
// not end up there.
func (r *trial) outputWithoutMount() {
	dir := r.t.TempDir()
	r.hide(r.t, r.workers[0], dir)
	r.Run(r.t, 0, "submit", "--quiet", "--partitions", partitions, plugin(r.t), "--output", dir+"/out")
	harness.Same(r.t, dir+"/out", r.quiet)
}

// mastersWithoutMount lets no master see the job's input and output.
func (r *trial) mastersWithoutMount() {
	dir := r.t.TempDir()
	for _, m := range r.masters {
		r.hide(r.t, m, dir)
	}
	r.count(dir)
}

// leaderWithoutMount lets only one master see the job's input and output, while another one leads.
func (r *trial) leaderWithoutMount() {
	dir := r.t.TempDir()
	r.blind(dir)
	r.count(dir)
}

// cancelledWithoutMount cancels a job under a leader that does not see what the previous leader has staged.
func (r *trial) cancelledWithoutMount() {
	j := r.begin()
	dir := filepath.Dir(j.output)
	left := func() error {
		entries, err := os.ReadDir(dir)
		if err == nil && len(entries) > 0 {
			err = fmt.Errorf("%v is left of the job's output", entries)
		}
		return err
	}
	if left() == nil {
		r.t.Fatal("the job has staged nothing")
	}
	r.blind(dir)
	r.Run(r.t, 0, "job", "cancel", j.id)
	harness.Await(r.t, left)
}

// blind lets only one master see a directory, and makes another one lead.
func (r *trial) blind(dir string) {
	r.t.Helper()
	sees := r.masters[0]
	for _, m := range r.masters[1:] {
		r.hide(r.t, m, dir)
	}
	r.hide(r.t, sees, "") // a leader stops leading then
	harness.Await(r.t, func() error {
		leads, err := r.leads()
		if err == nil && leads == sees.name {
			r.hide(r.t, sees, "") // it has won the election
			err = errors.New("the master leads that sees all")
		}
		return err
	})
}
