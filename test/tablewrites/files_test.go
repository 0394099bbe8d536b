package tablewrites

import (
	"iter"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/format/sink"
	"fletch/internal/base/plan"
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
		"small files":   {func(int64) int64 { return 0 }, local.Config{}, 8 << 10, 3 * tasks, 400},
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

// places is a port that notes where rows go.
type places struct {
	exec.Port
	parts *[]uint32
}

func (p places) Write(rec arrow.Record, parts []uint32) error {
	*p.parts = append(*p.parts, parts...)
	return p.Port.Write(rec, parts)
}

// One attempt of a task may write a file where another shuffles the rows. The readers of the shuffle may use different attempts.
func TestFilesGoWhereTheirRowsWould(t *testing.T) {
	shuffled := func(part int64, rowBytes int) (parts []uint32) {
		l := newLake(t, "delta")
		in := engine.Map(engine.Repartition(engine.Range(newJob(), 0, 2), 1), func(n int64) padded { return padded{part, n, strings.Repeat("x", rowBytes)} })
		job := write(l, in, l.create, sink.By("part"))
		declared := job.Program()[len(job.Program())-1].Steps
		steps := declared.In(must(job.Graph()))
		route := steps.Route
		steps.Route = func(t *exec.Task, id string, to exec.Shuffled) (exec.Transfer, error) {
			to.Port = places{to.Port, &parts}
			return route(t, id, to)
		}
		declared.In = func(*plan.Graph) *exec.Connector { return steps }
		must(0, l.run(job, local.Config{Partitions: 16}))
		return parts
	}
	for part := range int64(3) {
		if rows, file := shuffled(part, 1), shuffled(part, 3<<20); len(rows) != 2 || len(file) != 1 || rows[0] != file[0] {
			t.Errorf("the rows go to %v, and their file to %v", rows, file)
		}
	}
}
