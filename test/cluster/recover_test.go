//go:build integration

package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/test/harness"
	"fletch/test/loopback"
)

// throughFollower returns the cluster for commands that know only a tunnel to a follower.
func throughFollower(t *testing.T, c *harness.Cluster) *harness.Cluster {
	t.Helper()
	leader := c.Leader(t)
	follower := c.Masters[slices.IndexFunc(c.Masters, func(m harness.Process) bool { return m.ID != leader.ID })]
	return fletch.Of(c.Dir, []harness.Process{{Address: loopback.Balancer(t, follower.Address)}}, nil)
}

func wantText(t *testing.T, text, want string) {
	t.Helper()
	if !strings.Contains(text, want) {
		t.Errorf("no %q in:\n%s", want, text)
	}
}

// TestOneAddress uses a cluster through a follower, and kills the leader while commands follow a job.
func TestOneAddress(t *testing.T) {
	t.Parallel()
	unruly, dir := plugin(t, "unruly"), t.TempDir()
	c := fletch.Cluster(t, size)
	remote := throughFollower(t, c)
	id := remote.Detach(t, "--single-attempts", unruly, "--wait", dir+"/free", "--output", dir+"/out")
	wantText(t, remote.Run(t, 0, "master", "audit").Stdout, "from "+loopback.BalancerHost)
	wait, logs := remote.Command(t.Context(), "job", "wait", id), remote.Command(t.Context(), "job", "logs", "--follow", id)
	harness.Must(t, wait.Start())
	harness.Must(t, logs.Start())
	harness.Eventually(t, "the job is half done", func() bool { return halfDone(remote.Job(t, id)) })
	fletch.Kill(t, c.Leader(t).PID)
	harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
	harness.Must(t, wait.Wait())
	harness.Must(t, logs.Wait())
	wantDigits(t, dir+"/out")
	harness.Must(t, c.Up())
}

// TestRecover follows docs/guide/recover.md after two of three masters are lost during a job. The workers keep running.
func TestRecover(t *testing.T) {
	t.Parallel()
	unruly, dir := plugin(t, "unruly"), t.TempDir()
	c := fletch.Cluster(t, size)
	workers := slices.Clone(c.Workers)
	harness.Must(t, os.WriteFile(dir+"/token", []byte(c.Run(t, 0, "token", "create", "ann").Stdout), 0o600))
	done := c.Detach(t, unruly, "--output", dir+"/done")
	c.Run(t, 0, "job", "wait", "--quiet", done)
	unfinished := c.Detach(t, "--single-attempts", unruly, "--wait", dir+"/never", "--output", dir+"/out")
	harness.Eventually(t, "the job is half done", func() bool { return halfDone(c.Job(t, unfinished)) })
	wantText(t, throughFollower(t, c).Run(t, 0, "master", "backup", dir+"/backup").Stderr, "jobs: 2, unfinished: 1")
	c.Complains(t, 1, "has had jobs", "master", "restore", dir+"/backup")

	fletch.Kill(t, c.Masters[1].PID, c.Masters[2].PID)
	c.Run(t, 0, "master", "backup", "--stale", "--master", c.Masters[0].Address, dir+"/backup")
	fletch.Kill(t, c.Masters[0].PID)
	for _, m := range c.Masters {
		harness.Must(t, os.Rename(filepath.Join(c.Dir, m.ID), filepath.Join(dir, m.ID)))
	}
	harness.Must(t, c.Up())
	if !slices.Equal(c.Workers, workers) {
		t.Errorf("the workers are %v, and were %v", c.Workers, workers)
	}
	wantText(t, c.Logs(), "joining the new cluster")
	c.Complains(t, 1, "these masters have none", "master", "backup", dir+"/backup")
	harness.Must(t, os.WriteFile(dir+"/precious", []byte("a,b"), 0o600))
	c.Complains(t, 1, "is not a readable backup", "master", "backup", dir+"/precious")
	c.Complains(t, 1, "not a backup", "master", "restore", dir+"/done/_SUCCESS")
	wantText(t, throughFollower(t, c).Run(t, 0, "master", "restore", dir+"/backup").Stdout, unfinished+": ")

	c.Run(t, 0, "job", "wait", "--quiet", done)
	wantText(t, c.Job(t, unfinished).Error, "restored from a backup")
	c.Complains(t, 1, "your token", "job", "list", "--secret", dir+"/token")
	c.Run(t, 0, "submit", "--quiet", unruly, "--output", dir+"/out") // the unfinished job had reserved it
	wantDigits(t, dir+"/out")
}
