package parquetio

import (
	"math"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/internal/base/plan"
	"fletch/local"
	"fletch/test/seed"
)

// realigned reports how far a reader may move its boundaries.
type realigned struct {
	engine.Reader
	bytes chan<- int64
}

func (r realigned) Restrict(p exec.Pushdown) { r.bytes <- p.RealignBytes }

// TestRealignmentFollowsSlots checks that whole row groups leave no task of a function without work, and that all tasks agree on the boundaries.
func TestRealignmentFollowsSlots(t *testing.T) {
	path := t.TempDir() + "/hits"
	writeHits(t, path, drawHits(seed.Rand(t), 150_000), 10_000, 2000)
	file, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	type records = engine.Dataset[struct{}]
	plain := func(in records) records { return in }
	filter := func(in records) records { return engine.Filter(in, func(struct{}) bool { return true }) }
	sort := func(in records) records {
		return engine.SortBy(filter(in), engine.Asc(func(struct{}) int { return 0 }))
	}
	sortJoined := func(in records) records {
		keys := engine.Map(in, func(struct{}) int64 { return 0 })
		joined := engine.SemiJoinOn(keys, engine.Distinct(keys), engine.Equal[int64])
		return sort(engine.Map(joined, func(int64) struct{} { return struct{}{} }))
	}
	sortLater := func(in records) records { return sort(engine.Distinct(in)) }
	for _, c := range []struct {
		config local.Config
		then   func(records) records
		want   func(tasks int64) int64
	}{
		{local.Config{Parallelism: 1}, filter, func(int64) int64 { return math.MaxInt64 }},
		{local.Config{Parallelism: 64, MemoryBytes: 4 << 30}, filter, func(tasks int64) int64 { return file.Size() / tasks }},
		{local.Config{Parallelism: 64, MemoryBytes: 4 << 30}, plain, func(tasks int64) int64 { return file.Size() / tasks * 4 }},
		{local.Config{SplitBytes: 1 << 20}, plain, func(int64) int64 { return 1 << 20 }},
		{local.Config{Parallelism: 64, MemoryBytes: 4 << 30}, sort, func(int64) int64 { return 0 }},
		{local.Config{Parallelism: 1}, sortJoined, func(int64) int64 { return 0 }},
		{local.Config{Parallelism: 1}, sortLater, func(int64) int64 { return math.MaxInt64 }},
	} {
		src, got := newSource(reflect.TypeFor[struct{}](), path, nil), make(chan int64, 1000)
		open := src.Open
		src.Open = func(task *engine.Task, split plan.Split) (engine.Reader, error) {
			r, err := open(task, split)
			return realigned{r, got}, err
		}
		rows := c.then(engine.From(engine.NewJob("count"), src))
		if _, err := local.CollectWith(t.Context(), countOf(rows), c.config); err != nil || len(got) == 0 {
			t.Fatal(len(got), err)
		}
		close(got)
		want := c.want(int64(len(got)))
		for bytes := range got {
			if bytes != want {
				t.Errorf("%d slots: a boundary may move by %d of %d bytes, want %d", c.config.Parallelism, bytes, file.Size(), want)
			}
		}
	}
}

// TestSmallSplitsAreEven follows the advice for a stage with too few tasks: each split must get its share of the rows,
// whether the row groups are larger than the splits or smaller.
func TestSmallSplitsAreEven(t *testing.T) {
	const rows, splits = 150_000, 5
	for _, groupRows := range []int{rows, rows/7 + 1} {
		path := t.TempDir() + "/hits"
		writeHits(t, path, drawHits(seed.Rand(t), rows), groupRows, 2000)
		file, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		job := engine.NewJob("copy")
		Write(engine.Filter(Read[hit](job, path), func(hit) bool { return true }), path+".out")
		if _, err := local.Run(t.Context(), job, local.Config{SplitBytes: file.Size()/splits + 1}); err != nil {
			t.Fatal(err)
		}
		parts, err := filepath.Glob(path + ".out/part-*")
		if err != nil || len(parts) != splits {
			t.Fatalf("groups of %d rows: the parts %v, want %d; error %v", groupRows, parts, splits, err)
		}
		for _, part := range parts {
			got, err := local.Collect(t.Context(), Read[hit](engine.NewJob("read"), part))
			if mean := rows / splits; err != nil || len(got) > mean+mean/5 {
				t.Errorf("groups of %d rows: a part has %d rows, want about %d; error %v", groupRows, len(got), mean, err)
			}
		}
	}
}
