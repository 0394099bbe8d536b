package simulation

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
)

// TestRun simulates a join with a lookup. Its result must be right, and only many cores may take less time than the work.
func TestRun(t *testing.T) {
	for _, cores := range []int{1, 64} {
		job, out := engine.NewJob("join"), filepath.Join(t.TempDir(), "out")
		keyed := func(n int64) engine.Dataset[engine.KV[int64, int64]] {
			return engine.Map(engine.Range(job, 0, n), func(i int64) engine.KV[int64, int64] { return engine.Pair(i, i) })
		}
		matched := engine.SemiJoinOn(keyed(4_000_000), keyed(1000), func(l, r *engine.KV[int64, int64]) engine.Match {
			return engine.Equal(&l.Key, &r.Key)
		})
		csvio.Write(engine.Count(engine.Map(matched, func(engine.KV[int64, int64]) string { return "matches" })), out)
		r, err := Run(t.Context(), job, cores, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		if text, err := os.ReadFile(filepath.Join(out, "part-00000.csv")); string(text) != "key,value\nmatches,1000\n" {
			t.Errorf("%d cores: the output is %q, error %v", cores, text, err)
		}
		if r.Elapsed > r.Work || (r.Elapsed == r.Work) != (cores == 1) {
			t.Errorf("%d cores take %v for %v of work", cores, r.Elapsed, r.Work)
		}
		if !slices.ContainsFunc(r.Serial, func(p Part) bool { return strings.HasPrefix(p.Name, "tables") }) {
			t.Errorf("%d cores: no table is among %v", cores, r.Serial)
		}
	}
}
