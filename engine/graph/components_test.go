package graph

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/local"
	"fletch/test/seed"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func ExampleComponents() {
	job := engine.NewJob("islands")
	ferries := engine.FromSlice(job, []engine.KV[string, string]{engine.Pair("Vik", "Orsa"), engine.Pair("Aske", "Vik"), engine.Pair("Lund", "Lund")})
	islands := engine.SortBy(Components(ferries), engine.Asc(func(i engine.KV[string, string]) string { return i.Key }))
	fmt.Println(local.Collect(context.Background(), islands))
	// Output: [{Aske Aske} {Lund Lund} {Orsa Aske} {Vik Aske}] <nil>
}

func components[N any](t *testing.T, config local.Config, edges ...engine.KV[N, N]) []engine.KV[N, N] {
	t.Helper()
	got, err := local.CollectWith(t.Context(), Components(engine.FromSlice(engine.NewJob("test"), edges)), config)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func checkWithUnionFind(t *testing.T, edges, got []engine.KV[int, int]) {
	t.Helper()
	want := map[int]int{}
	var root func(int) int
	root = func(n int) int {
		if p, known := want[n]; known && p != n {
			want[n] = root(p)
		} else {
			want[n] = n
		}
		return want[n]
	}
	for _, e := range edges {
		a, b := root(e.Key), root(e.Value)
		want[max(a, b)] = min(a, b)
	}
	have := map[int]int{}
	for _, n := range got {
		root(n.Key)
		have[n.Key] = n.Value
	}
	if len(got) != len(want) || !maps.Equal(have, want) {
		t.Fatalf("%.300s has the components %.300s", fmt.Sprint(edges), fmt.Sprint(got))
	}
}

// Each small graph has its own job, so that no other one keeps the loop from ending too early.
func TestSmallGraphs(t *testing.T) {
	random := seed.Rand(t)
	for i := range 120 {
		edges := make([]engine.KV[int, int], i%12)
		for i := range edges {
			edges[i] = engine.Pair(random.IntN(10)-5, random.IntN(10)-5)
		}
		checkWithUnionFind(t, edges, components(t, local.Config{Partitions: 1, Check: i < 12}, edges...))
	}
}

func TestStarsAndLongPaths(t *testing.T) {
	random := seed.Rand(t)
	var edges []engine.KV[int, int]
	for i := range 3000 {
		edges = append(edges, engine.Pair(random.IntN(5500), random.IntN(5500)), engine.Pair(-1, -1-i), engine.Pair(11_000, 10_000+i))
	}
	got := components(t, local.Config{Partitions: 3, Parallelism: 1}, edges...)
	checkWithUnionFind(t, edges, got)
	if !slices.Equal(got, components(t, local.Config{Partitions: 3, Parallelism: 4, MemoryBytes: 64 << 20}, edges...)) {
		t.Error("the order depends on the cores or the memory")
	}
}

func TestTypesOfNodes(t *testing.T) {
	type page struct {
		Rank float64
		URL  string
	}
	a, b, c := page{-1, "z"}, page{2, ""}, page{math.NaN(), "a"}
	if got := fmt.Sprint(components(t, local.Config{}, engine.Pair(c, b), engine.Pair(c, a))); strings.Count(got, " {-1 z}}") != 3 {
		t.Error(got)
	}
	if got := fmt.Sprintf("%q", components(t, local.Config{}, engine.Pair("\xff", ""))); got != `[{"\xff" ""} {"" ""}]` {
		t.Error(got)
	}
}

func TestRoundsOfChains(t *testing.T) {
	const log, n = 11, 1 << 11
	shuffled := seed.Rand(t).Perm(n)
	for name, number := range map[string]func(int) int{
		"increasing":    func(i int) int { return i },
		"zigzag":        func(i int) int { return i%2*n + i },
		"inwards":       func(i int) int { return min(2*i, 2*(n-i)-1) },
		"reversed bits": func(i int) int { return int(bits.Reverse16(uint16(i))) },
		"random":        func(i int) int { return shuffled[i] },
	} {
		run := func(rounds int) ([]link, error) {
			chain := engine.Map(engine.Range(engine.NewJob(name), 1, n), func(i int64) link {
				a, b := fmt.Sprintf("%05d", number(int(i)-1)), fmt.Sprintf("%05d", number(int(i)))
				return link{Node: max(a, b), Parent: min(a, b)}
			})
			return local.CollectWith(t.Context(), stars(chain, rounds), local.Config{Partitions: 1})
		}
		if got, err := run(log + 2); err != nil || len(got) != n || slices.ContainsFunc(got, func(l link) bool { return l.Parent != "00000" }) {
			t.Errorf("%s: %d nodes, error %v", name, len(got), err)
		}
		if _, err := run(2); err == nil || !strings.Contains(err.Error(), "not converged in 2 rounds") {
			t.Errorf("%s in too few rounds: %v", name, err)
		}
	}
}
