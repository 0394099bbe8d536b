//go:build integration

package cluster

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/diag/failpoint"
	"fletch/test/harness"
)

// TestReplace kills the leader or the publishing executor at each point while it replaces an output. Until the job has succeeded, the old output or the new one is
// there, whole.
func TestReplace(t *testing.T) {
	t.Parallel()
	failing := size
	failing.Failpoints = true
	c := fletch.Cluster(t, failing)
	counts := plugin(t, "wordcount")
	old, short := filepath.Join(t.TempDir(), "out"), filepath.Join(t.TempDir(), "short")
	harness.Must(t, os.WriteFile(short, []byte("a b a\n"), 0o600))
	c.Run(t, 0, "submit", "--quiet", counts, "--input", texts(t), "--output", old)
	long := whole(t, old)
	c.Complains(t, 1, "already exists", "submit", "--quiet", counts, "--input", short, "--output", old)
	for i, p := range []failpoint.Point{failpoint.MasterPublishing, failpoint.OutputLinked, failpoint.MasterPublished} {
		input, before, after := short, long, "key,value\na,2\nb,1\n"
		if i%2 == 1 {
			input, before, after = texts(t), after, before
		}
		fired := c.Arm(t, p, failpoint.Order{Action: failpoint.Kill, Passage: 1})
		id := c.Detach(t, "--overwrite", counts, "--input", input, "--output", old)
		fired()
		if now := whole(t, old); now != before && now != after {
			t.Errorf("after a death at %s, the output is %.100q", p, now)
		}
		c.Run(t, 0, "job", "wait", "--quiet", id)
		if now := whole(t, old); now != after {
			t.Errorf("after a death at %s and the job's success, the output is %.100q", p, now)
		}
		harness.Must(t, c.Up())
	}
	harness.Await(t, func() error { // what a repeated commit has left is removed after the job has ended
		left, err := os.ReadDir(filepath.Dir(old))
		if len(left) != 1 {
			return fmt.Errorf("next to the output is %v", left)
		}
		return err
	})
}

// whole returns the text of an output's parts.
func whole(t *testing.T, dir string) string {
	t.Helper()
	parts := harness.Parts(t, dir)
	var all strings.Builder
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		all.Write(parts[name])
	}
	return all.String()
}

// TestDirectories kills the executors of a job that writes a directory for each digit.
func TestDirectories(t *testing.T) {
	t.Parallel()
	c := ownCluster(t)
	dir := t.TempDir()
	id := c.Detach(t, "--single-attempts", plugin(t, "unruly"), "--directories", "--wait", dir+"/free", "--output", dir+"/out")
	harness.Eventually(t, "the job is half done", func() bool { return halfDone(c.Job(t, id)) })
	fletch.KillExecutors(t, c.Workers...)
	harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
	c.Run(t, 0, "job", "wait", "--quiet", id)
	for digit := range 10 {
		files, err := filepath.Glob(fmt.Sprintf("%s/out/key=%d/part-*.csv", dir, digit))
		harness.Must(t, err)
		if len(files) != 1 {
			t.Fatalf("digit %d has the files %v", digit, files)
		}
		// 1,048,576 numbers end in 0 to 5 once more than in 6 to 9.
		want := map[bool]string{true: "value\n104858\n", false: "value\n104857\n"}[digit < 6]
		if text, err := os.ReadFile(files[0]); err != nil || string(text) != want {
			t.Errorf("digit %d has %q, %v, want %q", digit, text, err, want)
		}
	}
	if left, err := os.ReadDir(dir + "/out"); err != nil || len(left) != 11 {
		t.Errorf("the output has %v, %v", left, err)
	}
}
