//go:build integration

package cluster

import (
	"os"
	"strings"
	"testing"

	"fletch/test/harness"
)

// TestPasswordInArguments runs a job whose result and error depend on a password among its arguments. The workers have
// no sandbox, and the leader changes while the job runs.
func TestPasswordInArguments(t *testing.T) {
	t.Parallel()
	const password = "Lp3yU8dc6NsG1"
	job := plugin(t, "login")
	for _, open := range []bool{false, true} {
		settings := []string{"FLETCH_UNCONFINED=true"}
		if open {
			settings = append(settings, "FLETCH_INSECURE=true")
		}
		c := fletch.Cluster(t, harness.Size{Masters: 3, Workers: 1, Memory: "256MiB", Environment: settings})
		dir, backups := t.TempDir(), t.TempDir()
		id := c.Detach(t, job, "--password", password, "--wait", dir+"/free", "--output", dir+"/out")
		harness.Eventually(t, "the job runs", func() bool { return strings.Contains(c.Run(t, 0, "job", "logs", id).Stdout, "waiting") })
		c.Run(t, 0, "master", "backup", backups+"/running")
		for _, p := range c.Processes() { // the next leader has only the log, and the worker needs the arguments again
			fletch.Kill(t, p.PID)
		}
		harness.Must(t, c.Up())
		harness.Must(t, os.WriteFile(dir+"/free", nil, 0o600))
		c.Run(t, 0, "job", "wait", "--quiet", id)
		if text, err := os.ReadFile(dir + "/out/part-00000.txt"); string(text) != password+"\n" {
			t.Errorf("the job has got the password %q, %v", text, err)
		}

		c.Complains(t, 1, `can't log in with \*\*\*`, "submit", job, "--password", password, "--output", dir+"/failed")
		c.Complains(t, 1, "also in the job's plan", "submit", job, "--password", password, "--output", dir+"/"+password)
		c.Run(t, 0, "master", "backup", backups+"/ended")
		wantNoneBelow(t, []string{password}, backups, dir+"/out/_SUCCESS")
		if !open {
			wantNoneBelow(t, []string{password}, c.Dir)
		}
	}
}
