//go:build integration

package cluster

import (
	"encoding/json"
	"testing"

	"fletch/client"
	"fletch/fault"
	"fletch/report"
	"fletch/test/harness"
)

// TestStopIsMarked stops a job before the cluster has added it, and afterwards.
func TestStopIsMarked(t *testing.T) {
	t.Parallel()
	c, job := sharedCluster(t), plugin(t, "stopping")
	for _, when := range []string{"plan", "read"} {
		args := []string{when, t.TempDir() + "/out"}
		for _, command := range []string{"run", "submit"} {
			var j report.Job
			result := c.Run(t, 1, append([]string{command, "--json", job}, args...)...)
			harness.Must(t, json.Unmarshal([]byte(result.Stdout), &j))
			if !j.Stopped || j.State != report.Failed || j.Name != "stopping" || j.Error == "" {
				t.Errorf("%s, %s: %+v", when, command, j)
			}
		}
		j, err := dial(t, c).Run(t.Context(), job, client.Submission{Args: args})
		if !fault.IsStop(err) || !j.Stopped || when == "read" && !c.Job(t, j.ID).Stopped {
			t.Errorf("%s: %+v: %v", when, j, err)
		}
	}
}
