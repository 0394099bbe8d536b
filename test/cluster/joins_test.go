//go:build integration

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/internal/diag/failpoint"
	"fletch/local"
	"fletch/test/harness"
	"fletch/test/internal/joingraph"
	"fletch/test/seed"
)

// TestRandomJoins compares joins of several inputs with nested loops. A worker is killed in each job, with blocks whose keys filter others.
func TestRandomJoins(t *testing.T) {
	t.Parallel()
	armed := size
	armed.Masters, armed.Failpoints = 1, true
	c, first := fletch.Cluster(t, armed), seed.Get(t)
	for padded, graphs := range map[bool]uint64{false: 12, true: 2} {
		dir, want := t.TempDir(), map[uint64][]string{}
		for s := first; s < first+graphs; s++ {
			want[s] = storeGraph(t, s, padded, fmt.Sprint(dir, "/in/", s))
		}
		killed := c.Arm(t, failpoint.WorkerCommitted, failpoint.Order{Action: failpoint.Kill, Passage: int(2 * graphs)})
		id := c.Detach(t, plugin(t, "joins"), fmt.Sprint("--seed=", first), fmt.Sprint("--graphs=", graphs), fmt.Sprint("--padded=", padded),
			"--input", dir+"/in", "--output", dir+"/out")
		killed()
		harness.Must(t, c.Up())
		c.Run(t, 0, "job", "wait", "--quiet", id)
		for s, lines := range want {
			var got []string
			for _, part := range harness.Parts(t, fmt.Sprint(dir, "/out/", s)) {
				got = slices.AppendSeq(got, strings.Lines(string(part)))
			}
			if slices.Sort(got); !slices.Equal(got, lines) {
				t.Errorf("seed %d, padded: %t: %d results, want %d", s, padded, len(got), len(lines))
			}
		}
		if plan := c.Run(t, 0, "job", "explain", id).Stdout; !padded && !strings.Contains(plan, " rows dropped)") {
			t.Errorf("the plan does not say what its filters have dropped:\n%.2000s", plan)
		}
	}
}

// storeGraph writes the tables of a graph, and returns its results as sorted lines.
func storeGraph(t *testing.T, s uint64, padded bool, dir string) (lines []string) {
	t.Helper()
	g, results := joingraph.New(s, padded)
	if job := engine.NewJob("store"); g.Store(job, dir) {
		_, err := local.Run(t.Context(), job, local.Config{})
		harness.Must(t, err)
	}
	for _, r := range results {
		lines = append(lines, fmt.Sprintln(r))
	}
	slices.Sort(lines)
	return lines
}
