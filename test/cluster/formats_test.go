//go:build integration

package cluster

import (
	"os"
	"testing"

	"fletch/test/harness"
)

// TestFormats reads one table from files of each format. The result must be the same, in one process and on a cluster that loses a worker.
func TestFormats(t *testing.T) {
	t.Parallel()
	job := plugin(t, "formats")
	c := fletch.Cluster(t, size)
	dir := t.TempDir()
	c.Run(t, 0, "submit", "--quiet", job, "--output", dir+"/table")
	for _, format := range []string{"csv", "json", "arrow", "parquet"} {
		args := []string{"--partitions", "3", job, "--input", dir + "/table", "--format", format}
		c.Run(t, 0, append([]string{"run", "--quiet"}, append(args, "--output", dir+"/embedded-"+format)...)...)
		harness.Same(t, dir+"/embedded-"+format, dir+"/embedded-csv")

		id := c.Detach(t, append(append([]string{"--single-attempts"}, args...), "--wait", dir+"/free-"+format, "--output", dir+"/cluster-"+format)...)
		harness.Eventually(t, "the table is being read", func() bool {
			j := c.Job(t, id)
			return len(j.Stages) > 0 && j.Stages[0].Running > 0
		})
		w := c.Busy(t)
		executors := fletch.Executors(*w)
		fletch.Kill(t, w.PID)
		fletch.Gone(t, executors...)
		harness.Must(t, os.WriteFile(dir+"/free-"+format, nil, 0o600))
		c.Run(t, 0, "job", "wait", "--quiet", id)
		harness.Same(t, dir+"/cluster-"+format, dir+"/embedded-csv")
		harness.Must(t, c.Up())
	}
}
