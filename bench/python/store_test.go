//go:build integration

package python

import (
	"os/exec"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
	_ "fletch/storage/s3"
	"fletch/test/servers"
)

// TestStore lets Polars read an output in an object store by its glob.
func TestStore(t *testing.T) {
	interpreter, err := Install(t.Context(), "../bin/python")
	if err != nil {
		t.Fatal(err)
	}
	servers.S3(t)
	job := engine.NewJob("numbers")
	numbers := engine.Repartition(engine.Range(job, 1, 1001), 3)
	csvio.Write(engine.Map(numbers, func(n int64) engine.KV[int64, string] { return engine.Pair(n, "text") }), "s3://bucket/numbers")
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	polars := exec.CommandContext(t.Context(), interpreter, "-c", `
import polars
print(polars.scan_csv("s3://bucket/numbers/part-*.csv").select(polars.len(), polars.col("key").sum()).collect().row(0))`)
	polars.Env = append(polars.Environ(), "AWS_ALLOW_HTTP=true")
	if out, err := polars.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != "(1000, 500500)" {
		t.Errorf("Polars reads %s, %v", out, err)
	}
}
