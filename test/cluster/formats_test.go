//go:build integration

package cluster

import (
	"bytes"
	"fmt"
	"os"
	"testing"

	"fletch/test/harness"
)

// TestFormats reads one table from files of each format. The result must be the same, in one process and on a cluster that loses a worker.
func TestFormats(t *testing.T) {
	t.Parallel()
	job := plugin(t, "formats")
	c := ownCluster(t)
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

// TestPoolIsReleased runs a job that fails if a worker keeps a pool after its stage.
func TestPoolIsReleased(t *testing.T) {
	t.Parallel()
	job, c, dir := plugin(t, "formats"), sharedCluster(t), t.TempDir()
	// A speculative attempt may outlast its stage, and keep the pool open.
	c.Run(t, 0, "submit", "--quiet", "--single-attempts", job, "--pools", "--output", dir+"/out")
	records := 0
	for _, part := range harness.Parts(t, dir+"/out") {
		records += bytes.Count(part, []byte("land "))
	}
	if records != 1000 {
		t.Errorf("%d records, want 1000", records)
	}
}

// TestGoTypes takes structs with pointers, maps, tags, methods and a codec from JSON through a shuffle to Parquet, and back to the same JSON.
func TestGoTypes(t *testing.T) {
	t.Parallel()
	job, c, dir := plugin(t, "service"), sharedCluster(t), t.TempDir()
	var want []byte
	for n := range 5000 {
		rest := `"labels":null,"payload":null,"cause":null`
		if n%3 > 0 {
			rest = fmt.Sprintf(`"note":"n","labels":{"a":%d.50,"b":[null]},"payload":{"z":%[1]d,"a":1},"cause":{"before":{"before":null}}`, n)
		}
		want = fmt.Appendf(want, `{"number":%d,"day":"2026-05-01","level":"WARN","client":"10.0.0.%d",%s}`+"\n", n, n%97, rest)
	}
	harness.Must(t, os.WriteFile(dir+"/in.jsonl", want, 0o600))
	c.Run(t, 0, "submit", "--quiet", "--partitions", "3", job, "--input", dir+"/in.jsonl", "--output", dir+"/parquet")
	c.Run(t, 0, "submit", "--quiet", "--partitions", "1", job, "--back", "--input", dir+"/parquet", "--output", dir+"/json")
	got, err := os.ReadFile(dir + "/json/part-00000.jsonl")
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %.400s, %v\nwant %.400s", got, err, want)
	}
}
