package local_test

import (
	"slices"
	"testing"

	"fletch/engine"
	"fletch/local"
)

func TestShuffleDependsOnlyOnSeedAndRecords(t *testing.T) {
	const n = 20_000
	records := engine.Range(engine.NewJob("shuffle"), 0, n)
	want := recordsWith(t, engine.Shuffle(records, 1), local.Config{})
	for _, config := range []local.Config{{Partitions: 13, MemoryBytes: 64 << 20}, {Parallelism: 64}} {
		if got := recordsWith(t, engine.Shuffle(engine.Repartition(records, 3), 1), config); !slices.Equal(got, want) {
			t.Errorf("%+v: another order", config)
		}
	}

	// A record's tenth of one order must say nothing about its tenth of the input, or of the next seed's order.
	tenth := make([]int, n)
	for at, r := range want {
		tenth[r] = at * 10 / n
	}
	for name, other := range map[string]integers{"the input": records, "the next seed": engine.Shuffle(records, 2)} {
		var cells [100]float64
		for at, r := range recordsWith(t, other, local.Config{}) {
			cells[at*10/n*10+tenth[r]]++
		}
		chiSquared := 0.0
		for _, count := range cells {
			chiSquared += (count - n/100) * (count - n/100) / (n / 100)
		}
		if chiSquared > 140 { // 81 degrees of freedom
			t.Errorf("the order is related to that of %s: chi-squared is %.0f", name, chiSquared)
		}
	}
}
