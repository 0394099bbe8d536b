package source_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

type twoColumns struct{ A, B int64 }

// TestChosenColumns reads the columns under each other's names, and none of them.
func TestChosenColumns(t *testing.T) {
	t.Run("parquet", func(t *testing.T) {
		chooseColumns(t, parquetio.Write, parquetio.Read[twoColumns], parquetio.Read[struct{}])
	})
	t.Run("csv", func(t *testing.T) { chooseColumns(t, csvio.Write, csvio.Read[twoColumns], csvio.Read[struct{}]) })
	t.Run("json", func(t *testing.T) {
		chooseColumns(t, jsonio.Write, jsonio.ReadWith[twoColumns], jsonio.ReadWith[struct{}])
	})
	t.Run("arrow", func(t *testing.T) {
		chooseColumns(t, arrowio.Write, arrowio.ReadWith[twoColumns], arrowio.ReadWith[struct{}])
	})
}

type readFunc[T, O any] = func(*engine.Job, string, ...O) engine.Dataset[T]

func chooseColumns[O ~source.Option](t *testing.T, write func(engine.Dataset[twoColumns], string), read readFunc[twoColumns, O], rows readFunc[struct{}, O]) {
	const n = 20_000
	dir, job := t.TempDir()+"/out", engine.NewJob("columns")
	write(engine.Map(engine.Range(job, 0, n), func(i int64) twoColumns { return twoColumns{i, -i} }), dir)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	swapped := read(job, dir, O(source.Column("A", "B")), O(source.Column("B", "A")))
	if got, err := local.Collect(t.Context(), engine.TopN(swapped, 1, engine.Asc(func(r twoColumns) int64 { return r.A }))); !slices.Equal(got, []twoColumns{{1 - n, n - 1}}) {
		t.Errorf("the first record is %v: %v", got, err)
	}
	count := engine.Summarize(rows(job, dir), func(_ *struct{}, n *int64) agg.Columns { return agg.Columns{agg.Count(n)} })
	if got, err := local.CollectWith(t.Context(), count, local.Config{SplitBytes: 64 << 10}); !slices.Equal(got, []int64{n}) {
		t.Errorf("the count is %v: %v", got, err)
	}
	if got, err := local.Collect(t.Context(), rows(job, dir)); len(got) != n {
		t.Errorf("%d records: %v", len(got), err)
	}
}

func TestMistakesOfColumn(t *testing.T) {
	for want, declare := range map[string]func(*engine.Job){
		"has no such field":   func(job *engine.Job) { csvio.Read[twoColumns](job, "in", source.Column("C", "A")) },
		`""): give the field`: func(job *engine.Job) { jsonio.ReadWith[twoColumns](job, "in", source.Column("A", "")) },
		`"y"): give the field`: func(job *engine.Job) {
			arrowio.ReadWith[twoColumns](job, "in", source.Column("A", "x"), source.Column("A", "y"))
		},
		`both read the column "B"`:  func(job *engine.Job) { parquetio.Read[twoColumns](job, "in", source.Column("A", "B")) },
		"no columns to choose from": func(job *engine.Job) { textio.ReadWith(job, "in", source.Column("A", "B")) },
	} {
		job := engine.NewJob("mistake")
		if declare(job); !strings.Contains(fmt.Sprint(job.Err()), want) {
			t.Errorf("the error is %v, want %q in it", job.Err(), want)
		}
	}
}
