//go:build integration

// Package masters checks that a cluster continues from the directory and the backup that a release's master has
// written. Package stored describes the fixtures. They have no plugins, which are large and only suit their release.
package masters

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/report"
	"fletch/test/harness"
	"fletch/test/stored/internal/fixture"
)

var fletch = harness.New(harness.Patient...)

func TestMain(m *testing.M) { fletch.Main(m, 1) }

// The files of a fixture, besides the cluster's directory and the jobs' outputs.
const (
	secretFile     = "home/.local/state/fletch/secret"
	backupFile     = "backup"
	unfinishedFile = "unfinished.txt" // the ID of the job that was running
	// The answers of the release's master: those that a backup preserves too, and the others.
	backedUpFile  = "backed-up.txt"
	directoryFile = "directory.txt"
)

func TestDirectory(t *testing.T) {
	withFixtures(t, func(t *testing.T, job string) {
		c, stopMaster := startMaster(t) // a worker would fail the unfinished job, whose plugin is missing
		ended, unfinished := jobsOf(t, c)
		wantAnswers(t, backedUpFile, backedUpAnswers(t, c, ended))
		wantAnswers(t, directoryFile, directoryAnswers(t, c, ended, unfinished))
		c.Run(t, 0, "job", "list", "--secret", here(t, "ann.token"))
		c.Run(t, 0, "job", "list", "--secret", here(t, "bob.token"))
		c.Complains(t, 1, "your token", "job", "list", "--secret", here(t, "eve.token"))

		_, err := dial(t, c).Cancel(t.Context(), unfinished, "")
		if err != nil && !needsRebuild(c.Job(t, unfinished)) {
			t.Fatal(err)
		}
		stopMaster()
		c = start(t)
		repeatUnfinished(t, c, job, "--secret", here(t, "ann.token"))
		wantAnswers(t, backedUpFile, backedUpAnswers(t, c, ended))
	})
}

func TestBackup(t *testing.T) {
	withFixtures(t, func(t *testing.T, job string) {
		harness.Must(t, os.RemoveAll("cluster"))
		c := start(t)
		c.Run(t, 0, "master", "restore", here(t, backupFile))
		ended, unfinished := jobsOf(t, c)
		wantAnswers(t, backedUpFile, backedUpAnswers(t, c, ended))
		if j := c.Job(t, unfinished); j.State != report.Failed || !strings.Contains(j.Error, "restored from a backup") {
			t.Errorf("the unfinished job is %s: %s", j.State, j.Error)
		}
		c.Complains(t, 1, "your token", "job", "list", "--secret", here(t, "ann.token"))

		repeatUnfinished(t, c, job)
	})
}

// withFixtures runs a test for each release, with a plugin of the version that is running.
func withFixtures(t *testing.T, test func(t *testing.T, job string)) {
	lockAddresses(t)
	job := fletch.Plugin(t, "../../cluster/testdata/jobs/unruly")
	f := fixture.Fixture{Name: "cluster", Since: "1.9", Write: func(t *testing.T) { write(t, job) }}
	f.Test(t, func(t *testing.T) { test(t, job) })
}

// write leaves a master's directory with a snapshot, and a log that continues it. Each has ended jobs, a token and
// a quota. The master is killed while a job is half done.
func write(t *testing.T, job string) {
	c := start(t)
	createToken(t, c, "ann")
	c.Run(t, 0, "user", "set", "ann", "--weight", "3", "--max-jobs", "7")
	c.Run(t, 0, "submit", "--quiet", "--secret", here(t, "ann.token"), job, "--output", here(t, "first"))
	c.Run(t, 1, "submit", "--quiet", job, "--do", "error", "--output", here(t, "failed"))
	stop(t, c) // with all jobs ended, the master takes a snapshot
	if snapshots, err := filepath.Glob("cluster/m1/raft/snapshots/*.snapshot"); err != nil || len(snapshots) == 0 {
		t.Fatalf("the master has no snapshot: %v", err)
	}

	c = start(t)
	createToken(t, c, "bob")
	createToken(t, c, "eve")
	revokeToken(t, c, "eve")
	c.Run(t, 0, "user", "set", "*", "--max-jobs", "50")
	c.Run(t, 0, "submit", "--quiet", "--id", "monday", job, "--output", here(t, "second"))
	c.Run(t, 0, "job", "cancel", c.Detach(t, job, "--wait", here(t, "never"), "--output", here(t, "cancelled")))
	unfinished := c.Detach(t, "--id", "tuesday", "--lease", "1s", "--single-attempts", job,
		"--wait", here(t, "free"), "--output", here(t, "out"))
	harness.Eventually(t, "the job is half done", func() bool {
		stages := c.Job(t, unfinished).Stages
		return len(stages) > 0 && stages[0].Completed == 4 && stages[0].Running == 4
	})
	harness.Must(t, os.WriteFile(unfinishedFile, []byte(unfinished), 0o600))

	ended, _ := jobsOf(t, c)
	c.Run(t, 0, "master", "backup", here(t, backupFile))
	writeAnswers(t, backedUpFile, backedUpAnswers(t, c, ended))
	writeAnswers(t, directoryFile, directoryAnswers(t, c, ended, unfinished))
	fletch.Kill(t, c.Masters[0].PID, c.Workers[0].PID)
	stop(t, c)
	removeAllBut(t, "cluster", "m1")
	removeAllBut(t, "cluster/m1", "raft", "journals")
	harness.Must(t, os.RemoveAll("cluster/m1/raft/reserve"))
	removeAllBut(t, "home", ".local")
}

func createToken(t *testing.T, c *harness.Cluster, name string) {
	const tenYears = "87600h" // the longest life of a token
	token := c.Run(t, 0, "token", "create", "--valid", tenYears, name).Stdout
	harness.Must(t, os.WriteFile(name+".token", []byte(token), 0o600))
}

func revokeToken(t *testing.T, c *harness.Cluster, name string) {
	tokens, err := dial(t, c).Tokens(t.Context())
	harness.Must(t, err)
	for _, token := range tokens {
		if token.Name == name {
			c.Run(t, 0, "token", "revoke", token.ID)
		}
	}
}

func removeAllBut(t *testing.T, dir string, kept ...string) {
	entries, err := os.ReadDir(dir)
	harness.Must(t, err)
	for _, e := range entries {
		if !slices.Contains(kept, e.Name()) {
			harness.Must(t, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
}

// repeatUnfinished submits the unfinished job again. It has to take over the output that the release has reserved.
func repeatUnfinished(t *testing.T, c *harness.Cluster, job string, flags ...string) {
	harness.Must(t, os.WriteFile("free", nil, 0o600))
	c.Run(t, 0, slices.Concat([]string{"submit", "--quiet", "--id", "tuesday"}, flags,
		[]string{job, "--wait", here(t, "free"), "--output", here(t, "out")})...)

	var counts [10]int
	for n := range 1 << 20 { // as in the job
		counts[n%10]++
	}
	var have, want []string
	for digit, count := range counts {
		want = append(want, fmt.Sprintf("%d,%d", digit, count))
	}
	for _, part := range harness.Parts(t, here(t, "out")) {
		have = append(have, strings.Fields(strings.TrimPrefix(string(part), "key,value\n"))...)
	}
	if slices.Sort(have); !slices.Equal(have, want) {
		t.Errorf("the output has %q, want %q", have, want)
	}
}

// here returns the absolute path of a file of the fixture, for processes with another working directory.
func here(t *testing.T, name string) string {
	path, err := filepath.Abs(name)
	harness.Must(t, err)
	return path
}
