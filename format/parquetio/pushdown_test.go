package parquetio

import (
	"database/sql"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/engine/exec"
	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/parquet"
	"fletch/format/source"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
	"fletch/local"
	"fletch/test/seed"
)

// mostRead returns the most rows and bytes that a stage reads to compute a dataset.
func mostRead[T any](t *testing.T, in engine.Dataset[T]) (rows, bytes int64) {
	Write(in, t.TempDir()+"/out")
	done, err := local.Run(t.Context(), in.Job(), local.Config{Parallelism: 1, SplitBytes: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range done.Stages {
		rows, bytes = max(rows, s.Metrics.RowsIn), max(bytes, s.Metrics.BytesIn)
	}
	return rows, bytes
}

func TestJobsReadLess(t *testing.T) {
	all, path := drawHits(seed.Rand(t), 10_000), t.TempDir()+"/hits"
	writeHits(t, path, all, 2000, 2000)
	for i, key := range hitKeys {
		job := engine.NewJob("join")
		few := those(all[:10], func(h hit) bool { return h.Text.Valid })
		if rows, _ := mostRead(t, engine.SemiJoinOn(Read[hit](job, path), engine.FromSlice(job, few), key.on)); rows > 1000 {
			t.Errorf("a join by key %d decodes %d rows", i, rows)
		}
	}
	job, nulls := engine.NewJob("nulls"), those(all, func(h hit) bool { return !h.Key.Valid })
	if got, err := local.Collect(t.Context(), engine.SemiJoinOn(Read[hit](job, path), engine.FromSlice(job, nulls[:1]), hitKeys[1].on)); len(got) != len(nulls) {
		t.Errorf("an empty Optional matches %d of %d nulls: %v", len(got), len(nulls), err)
	}
	type sized struct{ Size uint64 }
	total := func(of func(into, of *uint64) agg.Column) (rows, bytes int64) {
		return mostRead(t, engine.Summarize(Read[sized](engine.NewJob("total"), path), func(h, r *sized) agg.Columns { return agg.Columns{of(&r.Size, &h.Size)} }))
	}
	rows, bytes := total(agg.Max)
	if _, scanned := total(agg.Key); rows != int64(len(all)) || bytes > tailBytes || scanned <= tailBytes {
		t.Errorf("a maximum counts %d rows, and reads %d of %d bytes", rows, bytes, scanned)
	}
	if _, bytes := mostRead(t, countOf(Read[struct{}](engine.NewJob("count"), path))); bytes > tailBytes {
		t.Errorf("a count reads %d bytes", bytes)
	}
}

// TestMinimumOfSQLNull has a null that is a zero in its record, but not in the statistics.
func TestMinimumOfSQLNull(t *testing.T) {
	type row struct{ Key sql.NullInt64 }
	all, path := drawHits(seed.Rand(t), 3), t.TempDir()+"/hits"
	all[0].Key, all[1].Key, all[2].Key = engine.Some[int64](5), engine.Optional[int64]{}, engine.Some[int64](7)
	writeHits(t, path, all, 3, 3)
	got, err := local.Collect(t.Context(), engine.Summarize(Read[row](engine.NewJob("least"), path, source.Natural()), func(r *row, least *int64) agg.Columns {
		return agg.Columns{agg.Min(least, &r.Key.Int64)}
	}))
	if !slices.Equal(got, []int64{0}) {
		t.Errorf("the minimum is %v, want 0: %v", got, err)
	}
}

// keyedReader reads records in row groups of 100 rows. It adds the rows that it quarantines to a list.
func keyedReader[V any](t *testing.T, all []keyed[V], quarantined *[]int64, options ...Option) *reader {
	_, content := fileOf(t, slices.Collect(slices.Chunk(slices.Collect(slices.Chunk(all, 100)), 1)), nil)
	return newReader(&taskEnv{
		ctx: t.Context(), start: atOnce, memory: accountOf(inputtest.Ample()), dictionaries: true,
		reject: func(_ string, row int64, _ []byte, _ error) (bool, error) {
			if quarantined != nil {
				*quarantined = append(*quarantined, row)
			}
			return quarantined != nil, nil
		},
	}, schemaFor[keyed[V]](t), newOptions(options), plan.Split{Files: []plan.FileRange{storagetest.Put("keyed", content)}})
}

func TestCutoff(t *testing.T) {
	var all []keyed[int64]
	for row := range int64(500) {
		all = append(all, keyed[int64]{row, row / 3})
	}
	for name, c := range map[string]struct {
		top         int
		descending  bool
		cutoff      *where.Value
		options     []Option
		first, last int
	}{
		"ties stay":                 {cutoff: &where.Value{Kind: where.Int, Int: 50}, last: 152},
		"ties stay, descending":     {cutoff: &where.Value{Kind: where.Int, Int: 50}, descending: true, first: 150, last: 499},
		"by statistics":             {top: 100, last: 101},
		"by statistics, descending": {top: 100, descending: true, first: 399, last: 499},
		"groups are too small":      {top: 101, last: 499},
		"a group matches in part":   {top: 10, options: []Option{Where("Row", ">", 95)}, first: 96, last: 200},
	} {
		r := keyedReader(t, all, nil, c.options...)
		r.Restrict(exec.Pushdown{Top: c.top, Restrictions: []exec.Restriction{{Column: 1, Descending: c.descending, Cutoff: func() *where.Value { return c.cutoff }}}})
		if rows := readRows(t, r, all, false); len(rows) != c.last+1-c.first || rows[0] != c.first {
			t.Errorf("%s: the rows %v, want %d to %d", name, rows, c.first, c.last)
		}
	}
}

// TestWholeGroups cuts a row group in the middle.
func TestWholeGroups(t *testing.T) {
	g := &parquet.Group{Rows: 100, Bytes: 2 * blockBytes}
	for realign, want := range map[int64][2]int64{0: {50, 50}, g.Bytes - 1: {50, 50}, g.Bytes: {0, 100}} {
		for i, n := range want {
			in := plan.FileRange{Offset: int64(i) * blockBytes, Length: blockBytes, Size: g.Bytes}
			s := &scan{pushdown: &exec.Pushdown{RealignBytes: realign}, file: &file{in: in, footer: &parquet.Footer{Groups: make([]parquet.Group, manyGroups)}}}
			if got := s.rowsOf(g); got.to-got.from != n {
				t.Errorf("realigned by %d: half %d has the rows %v, want %d", realign, i, got, n)
			}
		}
	}
}

func TestFunctionOfWhere(t *testing.T) {
	var all []keyed[string]
	for row := range 200 {
		all = append(all, keyed[string]{int64(row), []string{"yes", "no"}[row%2]})
	}
	all[3].V, all[151].V, all[153].V = "", "", ""
	calls := map[string]int{}
	yes := Where("V", "if", func(s string) bool { calls[s]++; return s[0] == 'y' })
	var quarantined []int64
	rows := readRows(t, keyedReader(t, all, &quarantined, yes, Where("Row", "!=", 3)), all, false)
	if len(rows) != 100 || !slices.Equal(quarantined, []int64{151, 153}) || calls["yes"] != 2 || calls["no"] != 2 {
		t.Errorf("%d rows after the calls %v, and %v are quarantined", len(rows), calls, quarantined)
	}
	quarantined = nil
	if rows := readRows(t, keyedReader(t, all, &quarantined, Where("Row", "if", func(int8) bool { return true })), all, false); len(rows) != 128 || len(quarantined) != 72 {
		t.Errorf("%d rows fit the parameter, and %v are quarantined", len(rows), quarantined)
	}
	for want, option := range map[string]Option{
		`row 4: column "V" has a value on which the function of Where has panicked`: yes,

		"has a function of int,":   Where("V", "if", func(int) bool { return true }),
		"has a function of []int,": Where("Row", "if", func(...int) bool { return true }),
		"without Optional":         Where("V", "if", func(engine.Optional[string]) bool { return true }),
		"has a function of *int":   Where("Row", "if", func(*int64) bool { return true }),
		"has a function of struct": Where("Row", "if", func(struct{ Row int64 }) bool { return true }),
		`on column "Row"`:          Where("Row", "contains", "1"),
	} {
		r := keyedReader(t, all, nil, option)
		if _, err := r.Next(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error is %v, want %q in it", err, want)
		}
		r.Close()
	}
}

func TestMistakesOfSubstringsAndFunctions(t *testing.T) {
	for want, options := range map[string][]Option{
		"if takes one function":       {Where("V", "if"), Where("V", "if", nil), Where("V", "if", (func(int) bool)(nil)), Where("V", "if", strings.ToLower), Where("V", "if", strings.Contains)},
		"takes one or more strings":   {Where("V", "contains"), Where("V", "suffix")},
		"use a string":                {Where("V", "contains", 1), Where("V", "suffix", nil)},
		"one named column":            {Where("V", "contains", Column("W"))},
		"InDirectories does not take": {source.InDirectories("V", "suffix", "a")},
	} {
		for _, option := range options {
			job := engine.NewJob("mistake")
			if Read[hit](job, "in", option); !strings.Contains(fmt.Sprint(job.Err()), want) {
				t.Errorf("the error is %v, want %q in it", job.Err(), want)
			}
		}
	}
}

// TestSelectionOfViews has long strings in batches that end early, and in columns that give up their pages.
func TestSelectionOfViews(t *testing.T) {
	type row struct {
		Key  engine.Optional[int64]
		URL  string
		Text engine.Optional[string]
	}
	random, path := seed.Rand(t), t.TempDir()+"/hits"
	drawn := drawHits(random, 2500)
	writeHits(t, path, drawn, 2500, 1900)
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var all []row
	for _, h := range drawn {
		all = append(all, row{h.Key, h.URL, h.Text})
	}
	checkSelection(t, random, storagetest.Put("views", content), all, 30, []string{"Key"}, []string{"URL", "Text"})
}
