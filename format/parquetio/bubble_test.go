package parquetio

import (
	"testing"
	"testing/synctest"

	"fletch/engine"
	"fletch/local"
)

// A compressor has a channel, whose use in another bubble ends the process.
func TestJobsInBubblesShareNoCompressor(t *testing.T) {
	for range 10 {
		synctest.Test(t, func(t *testing.T) {
			job := engine.NewJob("write")
			Write(engine.Range(job, 0, 10), t.TempDir()+"/out")
			if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
				t.Fatal(err)
			}
		})
	}
}
