//go:build integration

package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/internal/base/diag/failpoint"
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
	c := fletch.Cluster(t, armed)
	for padded, count := range map[bool]uint64{false: 12, true: 2} {
		graphs := storeGraphs(t, count, padded)
		killed := c.Arm(t, failpoint.WorkerCommitted, failpoint.Order{Action: failpoint.Kill, Passage: int(2 * count)})
		id := graphs.submit(t, c)
		killed()
		harness.Must(t, c.Up())
		graphs.check(t, c, id)
		if plan := c.Run(t, 0, "job", "explain", id).Stdout; !padded && !strings.Contains(plan, " rows dropped)") {
			t.Errorf("the plan does not say what its filters have dropped:\n%.2000s", plan)
		}
	}
}

// joinGraphs are the inputs of a job that joins random graphs with consecutive seeds.
type joinGraphs struct {
	dir    string
	first  uint64
	padded bool
	want   map[uint64][]string // by seed
}

func storeGraphs(t *testing.T, count uint64, padded bool) joinGraphs {
	t.Helper()
	g := joinGraphs{dir: t.TempDir(), first: seed.Get(t), padded: padded, want: map[uint64][]string{}}
	for s := g.first; s < g.first+count; s++ {
		g.want[s] = storeGraph(t, s, padded, fmt.Sprint(g.dir, "/in/", s))
	}
	return g
}

func (g joinGraphs) submit(t *testing.T, c *harness.Cluster) (id string) {
	t.Helper()
	return c.Detach(t, plugin(t, "joins"), fmt.Sprint("--seed=", g.first), fmt.Sprint("--graphs=", len(g.want)),
		fmt.Sprint("--padded=", g.padded), "--input", g.dir+"/in", "--output", g.dir+"/out")
}

// check waits for the job, and compares its outputs with the nested loops.
func (g joinGraphs) check(t *testing.T, c *harness.Cluster, id string) {
	t.Helper()
	c.Run(t, 0, "job", "wait", "--quiet", id)
	for s, lines := range g.want {
		var got []string
		for _, part := range harness.Parts(t, fmt.Sprint(g.dir, "/out/", s)) {
			got = slices.AppendSeq(got, strings.Lines(string(part)))
		}
		if slices.Sort(got); !slices.Equal(got, lines) {
			t.Errorf("seed %d, padded: %t: %d results, want %d", s, g.padded, len(got), len(lines))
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
