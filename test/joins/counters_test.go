package joins

import (
	"fmt"
	"iter"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/local"
)

type edges = engine.Dataset[edge]

// after returns the records of in once all of side is known. If side is computed from the same source, that takes a later pass.
func after(in, side edges) edges {
	return engine.Broadcast(in, engine.Count(side), func(e edge, _ []engine.KV[edge, int64]) iter.Seq[edge] {
		return slices.Values([]edge{e})
	})
}

// touching unites the edges that leave some nodes with those that enter them, and counts them. Each bit of waits makes one of three
// datasets wait for one of the two halves.
func touching(all edges, nodes engine.Dataset[int64], waits int) edges {
	from := engine.SemiJoinOn(all, nodes, func(e *edge, node *int64) engine.Match { return engine.Equal(&e.From, node) })
	to := engine.SemiJoinOn(all, nodes, func(e *edge, node *int64) engine.Match { return engine.Equal(&e.To, node) })
	delay := func(in edges) edges {
		for _, side := range []edges{from, to} {
			if waits&1 != 0 {
				in = after(in, side)
			}
			waits >>= 1
		}
		return in
	}
	return engine.Process(delay(engine.Union(delay(from), delay(to))), func(t *engine.Task, e edge, emit func(edge)) error {
		t.Add("seen", 1)
		emit(e)
		return nil
	})
}

// If the planner reads a scan or a loop's state once for each join, two stages of one root bring different records to one function.
// Both must count, whichever passes they belong to.
func TestCountersOfRepeatedReads(t *testing.T) {
	dir := storeEdges(t, 1000)
	for _, inLoop := range []bool{false, true} {
		for waits := range 1 << 6 {
			t.Run(fmt.Sprintf("loop=%t,waits=%06b", inLoop, waits), func(t *testing.T) {
				job := engine.NewJob("touching")
				result, nodes := parquetio.Read[edge](job, dir), engine.Range(job, 5, 15)
				if inLoop {
					result, _ = engine.Iterate(result, 1, func(state edges) (edges, engine.Dataset[bool]) {
						next := touching(state, nodes, waits)
						return next, engine.Map(next, func(edge) bool { return true })
					})
				} else {
					result = touching(result, nodes, waits)
				}
				parquetio.Write(result, t.TempDir()+"/out")
				if done := run(t, job, local.Config{}); done.Counters["seen"] != 20 || done.Outputs[0].Rows != 20 {
					t.Errorf("%d rows are counted and %d written, want 20", done.Counters["seen"], done.Outputs[0].Rows)
				}
			})
		}
	}
}
