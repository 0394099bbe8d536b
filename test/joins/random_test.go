// Package joins compares random joins of several inputs with nested loops. test/cluster runs the same joins on a cluster.
package joins

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/local"
	"fletch/test/internal/joingraph"
	"fletch/test/seed"
)

var graphs = flag.Int("graphs", 40, "how many random joins to run; a tenth as many are too large for the memory")

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestRandomGraphs(t *testing.T) {
	configs := []local.Config{{}, {Parallelism: 1, MemoryBytes: 64 << 20, Partitions: 3}, {Parallelism: 16, MaxFailedRecords: 1}}
	runGraphs(t, *graphs, false, configs)
}

func TestRandomGraphsInLittleMemory(t *testing.T) {
	runGraphs(t, *graphs/10, true, []local.Config{{MemoryBytes: 64 << 20}})
}

func runGraphs(t *testing.T, n int, padded bool, configs []local.Config) {
	first := seed.Get(t)
	for i := range uint64(seed.Cases(n)) {
		t.Run(fmt.Sprintf("FLETCH_TEST_SEED=%d", first+i), func(t *testing.T) {
			g, want := joingraph.New(first+i, padded)
			dir := t.TempDir()
			if job := engine.NewJob("store"); g.Store(job, dir) {
				if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
					t.Fatal(err)
				}
			}
			results := g.Declare(engine.NewJob("join"), dir) // each run plans the same job again
			for _, config := range configs {
				got, err := local.CollectWith(t.Context(), results, config)
				if err != nil {
					t.Fatalf("%v %v with %+v: %v", g.Inputs, g.Conditions, config, err)
				}
				slices.SortFunc(got, func(a, b joingraph.Result) int { return slices.Compare(a[:], b[:]) })
				if !slices.Equal(got, want) {
					t.Fatalf("%v %v with %+v: %d results, want %d", g.Inputs, g.Conditions, config, len(got), len(want))
				}
			}
		})
	}
}
