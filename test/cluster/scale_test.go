//go:build integration

package cluster

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"testing"

	"fletch/test/harness"
)

// TestStripesAfterALoss kills a worker while a stripe of a hot key is running. Slices are read again, and the parts must have the records that one
// slot gives them.
func TestStripesAfterALoss(t *testing.T) {
	t.Parallel()
	const lines = 24_000
	c, dir := ownCluster(t), t.TempDir()
	var text []byte
	for i := range lines {
		text = fmt.Appendf(text, "%d %d %0990d\n", i%2*i, i, 0)
	}
	harness.Must(t, os.WriteFile(dir+"/in.txt", text, 0o666))
	args := []string{plugin(t, "sides"), "--hot", dir + "/gate", "--input", dir + "/in.txt", "--output"}
	c.Run(t, 0, slices.Concat([]string{"run", "--quiet", "--parallelism", "1"}, args, []string{dir + "/embedded"})...)

	harness.Must(t, os.WriteFile(dir+"/gate", nil, 0o666))
	id := c.Detach(t, slices.Concat([]string{"--single-attempts"}, args, []string{dir + "/cluster"})...)
	harness.Eventually(t, "only the stripe with line 0 is left", func() bool {
		stages := c.Job(t, id).Stages
		return len(stages) == 3 && stages[2].Tasks > 1 && stages[2].Completed == stages[2].Tasks-1
	})
	w := c.Busy(t)
	executors := fletch.Executors(*w)
	fletch.Kill(t, w.PID)
	fletch.Gone(t, executors...)
	harness.Must(t, os.Remove(dir+"/gate"))
	c.Run(t, 0, "job", "wait", "--quiet", id)

	sorted := func(part []byte) [][]byte { return slices.SortedFunc(bytes.Lines(part), bytes.Compare) }
	want, got, total := harness.Parts(t, dir+"/embedded"), harness.Parts(t, dir+"/cluster"), 0
	for name, part := range got {
		records := sorted(part)
		if total += len(records); !slices.EqualFunc(records, sorted(want[name]), bytes.Equal) || len(records) > lines/4 {
			t.Errorf("%s has %d records, and %d with one slot", name, len(records), len(sorted(want[name])))
		}
	}
	if again := repeated(c.Job(t, id)); total != lines || again < 2 {
		t.Errorf("there are %d records, and %d attempts were made again", total, again)
	}
}
