package tablewrites

import (
	"iter"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/local"
)

type padded struct {
	Part, N int64
	Pad     string
}

// Each of four tasks has 20 MB of rows.
func TestFilesOfPartitions(t *testing.T) {
	const tasks, each = 4, 20_000
	pad := strings.Repeat("x", 1000)
	for name, c := range map[string]struct {
		part        func(n int64) int64
		config      local.Config
		fileBytes   int64
		least, most int
	}{
		"one":           {func(int64) int64 { return 0 }, local.Config{}, 1 << 30, tasks, tasks},
		"three mixed":   {func(n int64) int64 { return n % 3 }, local.Config{MemoryBytes: 1 << 30, Parallelism: 2}, 1 << 30, 3 * tasks, 3 * tasks},
		"many mixed":    {func(n int64) int64 { return n % 50 }, local.Config{Parallelism: 64}, 1 << 30, 50, 50},
		"late rows":     {func(n int64) int64 { return max(n%100-94, 0) }, local.Config{}, 1 << 30, tasks + 5, tasks + 5},
		"in order":      {func(n int64) int64 { return n / 5000 }, local.Config{}, 1 << 30, 16, 32},
		"little memory": {func(n int64) int64 { return n % 3 }, local.Config{MemoryBytes: 64 << 20}, 1 << 30, 3, 3*tasks + 3},
		"small files":   {func(int64) int64 { return 0 }, local.Config{}, 20 << 10, 3 * tasks, 400},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLake(t, "delta")
			in := engine.FlatMap(engine.Repartition(engine.Range(newJob(), 0, tasks), tasks), func(task int64) iter.Seq[padded] {
				return func(yield func(padded) bool) {
					for n := task * each; n < (task+1)*each && yield(padded{c.part(n), n, pad}); {
						n++
					}
				}
			})
			done := must(local.Run(t.Context(), write(l, in, l.create, sink.By("part"), sink.FileSize(c.fileBytes)), c.config))
			if files := len(l.names(".parquet")); files < c.least || files > c.most || done.Outputs[0].Parts != files || done.Outputs[0].Rows != tasks*each {
				t.Errorf("%d files, want %d to %d; the summary has %+v", files, c.least, c.most, done.Outputs)
			}
			seen := map[int64]bool{}
			for _, r := range must(local.Collect(t.Context(), read[struct{ Part, N int64 }](l, newJob()))) {
				if seen[r.N] || r.Part != c.part(r.N) {
					t.Fatal("doubled or misplaced:", r)
				}
				seen[r.N] = true
			}
			if len(seen) != tasks*each {
				t.Errorf("the table has %d rows", len(seen))
			}
		})
	}
}
