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

// counted adds the records to a counter.
func counted(in edges, counter string) edges {
	return engine.Process(in, func(t *engine.Task, e edge, emit func(edge)) error {
		t.Add(counter, 1)
		emit(e)
		return nil
	})
}

// touching unites the edges that leave some nodes with those that enter them, and counts them. Each bit of waits makes a dataset wait for
// one of the two halves.
func touching(all edges, nodes engine.Dataset[int64], waits int) edges {
	delay := func(in edges, sides ...edges) edges {
		for _, side := range sides {
			if waits&1 != 0 {
				in = after(in, side)
			}
			waits >>= 1
		}
		return in
	}
	from := engine.SemiJoinOn(all, nodes, func(e *edge, node *int64) engine.Match { return engine.Equal(&e.From, node) })
	to := engine.SemiJoinOn(delay(all, from), nodes, func(e *edge, node *int64) engine.Match { return engine.Equal(&e.To, node) })
	both := engine.Union(delay(counted(from, "from"), from, to), delay(to, from, to))
	return counted(delay(both, from, to), "both")
}

// Through lookup joins, two stages of one root can bring different records to one function. Both must count, whichever passes they belong
// to. The records that both have must count once.
func TestCountersOfRepeatedReads(t *testing.T) {
	dir := storeEdges(t, 1000)
	cases := []struct {
		name  string
		build func(all edges, nodes engine.Dataset[int64], waits int) edges
		read  int64
	}{
		{"scan", touching, 0},
		{"function", func(all edges, nodes engine.Dataset[int64], waits int) edges {
			return touching(counted(all, "read"), nodes, waits)
		}, 1000},
		{"loop", func(all edges, nodes engine.Dataset[int64], waits int) edges {
			result, _ := engine.Iterate(all, 1, func(state edges) (edges, engine.Dataset[bool]) {
				next := touching(state, nodes, waits)
				return next, engine.Map(next, func(edge) bool { return true })
			})
			return result
		}, 0},
	}
	for _, c := range cases {
		for waits := range 1 << 7 {
			t.Run(fmt.Sprintf("%s,waits=%07b", c.name, waits), func(t *testing.T) {
				t.Parallel()
				job := engine.NewJob("touching")
				parquetio.Write(c.build(parquetio.Read[edge](job, dir), engine.Range(job, 5, 15), waits), t.TempDir()+"/out")
				done := run(t, job, local.Config{})
				got := [...]int64{done.Counters["read"], done.Counters["from"], done.Counters["both"], done.Outputs[0].Rows}
				if want := [...]int64{c.read, 10, 20, 20}; got != want {
					t.Errorf("the counters read, from and both, and the rows written, are %v, want %v", got, want)
				}
			})
		}
	}
}
