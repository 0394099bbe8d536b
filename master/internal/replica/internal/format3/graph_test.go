package format3

import (
	"context"
	"os"
	"testing"

	"google.golang.org/protobuf/proto"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/delta"
	"fletch/format/sink"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// jobWithRoles has every role, a sort and a table. Version 1.9 has made testdata/graph-1.9.pb of it.
func jobWithRoles() *engine.Job {
	job := engine.NewJob("roles")
	sample := engine.Sample(engine.Range(job, 0, 10), 0.5, 1)
	sorted := engine.SortBy(sample, engine.Asc(func(n int64) int64 { return n }))
	delta.Write(engine.Enumerate(sorted), "/sorted")
	csvio.Write(engine.Enumerate(engine.Shuffle(sample, 1)), "/shuffled")
	csvio.Write(engine.Enumerate(engine.Repartition(sample, 2)), "/dealt")
	batches := engine.ProcessBatch(sample, 2, func(*engine.Task, []int64, func(int64)) error { return nil })
	echo := func(_ context.Context, n int64) (int64, error) { return n, nil }
	results, _ := engine.Call(batches, echo, engine.CallOptions[int64]{Concurrency: 1})
	csvio.WriteWith(engine.Enumerate(results), "/sized", sink.FileSize(1<<20))
	return job
}

// TestRolesOfReleasedGraph expects the roles that the engine sets, in graphs that were stored without them.
func TestRolesOfReleasedGraph(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	want, err := jobWithRoles().Graph()
	must(err)
	stored, err := os.ReadFile("testdata/graph-1.9.pb")
	must(err)
	m := new(api.Graph)
	must(proto.Unmarshal(stored, m))
	restoreRoles(m)
	released, err := m.Plan()
	must(err)
	must(plan.Diff(released, want))
	for i, n := range released.Nodes {
		if w := want.Nodes[i]; n.Role != w.Role || n.WritesTable() != w.WritesTable() {
			t.Errorf("%s: role %d, table %v, want %d, %v", n.Op, n.Role, n.WritesTable(), w.Role, w.WritesTable())
		}
	}
}
