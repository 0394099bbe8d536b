package format_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/fileio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/textio"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

type (
	wide struct {
		N    int64
		Text string
	}
	narrow struct{ N int64 }
)

// wideFile returns a file of n records with about 100 bytes each, which can't be compressed much.
func wideFile(t *testing.T, format string, n int) []byte {
	r := rand.New(rand.NewPCG(1, 2))
	records := make([]wide, n)
	for i := range records {
		records[i] = wide{int64(i), fmt.Sprintf("%x", [6]uint64{r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64()})}
	}
	dir := filepath.Join(t.TempDir(), format)
	job := engine.NewJob("write")
	map[string]func(engine.Dataset[wide], string){
		"csv": csvio.Write[wide], "json": jsonio.Write[wide], "parquet": parquetio.Write[wide], "arrow": arrowio.Write[wide],
	}[format](engine.Repartition(engine.FromSlice(job, records), 1), dir)
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 1}); err != nil {
		t.Fatal(err)
	}
	return firstPart(t, dir)
}

// ones returns a 1 for each record of some files.
func ones[T any](job *engine.Job, format, pattern string) engine.Dataset[int] {
	switch format {
	case "text":
		return engine.Map(textio.Read(job, pattern), func(string) int { return 1 })
	case "files":
		return engine.Map(fileio.Read(job, pattern), func(fileio.File) int { return 1 })
	case "csv":
		return engine.Map(csvio.Read[T](job, pattern), func(T) int { return 1 })
	case "json":
		return engine.Map(jsonio.Read[T](job, pattern), func(T) int { return 1 })
	case "parquet":
		return engine.Map(parquetio.Read[T](job, pattern), func(T) int { return 1 })
	}
	return engine.Map(arrowio.Read[T](job, pattern), func(T) int { return 1 })
}

// expectCount runs a job on one core.
func expectCount(t *testing.T, in engine.Dataset[int], want int) {
	t.Helper()
	expectCountWith(t, in, want, local.Config{Parallelism: 1, MemoryBytes: 2 << 30})
}

func expectCountWith(t *testing.T, in engine.Dataset[int], want int, config local.Config) {
	t.Helper()
	got, err := local.CollectWith(t.Context(), engine.Count(in), config)
	if err != nil || !slices.Equal(got, []engine.KV[int, int64]{engine.Pair(1, int64(want))}) {
		t.Errorf("counted %v, want %d; error %v", got, want, err)
	}
}

// Each small file takes one request, and many are in flight.
func TestSmallRemoteFiles(t *testing.T) {
	const files, rows = 300, 10
	for format, stored := range map[string]string{"csv": "csv", "json": "json", "parquet": "parquet", "arrow": "arrow", "text": "json", "files": "json"} {
		content := wideFile(t, stored, rows)
		synctest.Test(t, func(t *testing.T) {
			d := objecttest.NewDistant(t)
			for i := range files {
				d.Add(t, fmt.Sprintf("in/%03d", i), content)
			}
			want := files * rows
			if format == "files" {
				want = files
			}
			expectCount(t, ones[wide](engine.NewJob("read"), format, d.Root+"in"), want)
			d.Check(t, format, objecttest.Cost{Requests: files, RoundTrips: 3, Bytes: int64(files * len(content))})
		})
	}
}

// Tasks that have little to read wait for the store together, although there is one core.
func TestWaitingTasksGiveUpTheirSeats(t *testing.T) {
	const tasks, rows = 32, 10
	for _, format := range formats {
		content := wideFile(t, format, rows)
		synctest.Test(t, func(t *testing.T) {
			d, job := objecttest.NewDistant(t), engine.NewJob("read")
			var all []engine.Dataset[int]
			for i := range tasks {
				d.Add(t, fmt.Sprint("in/", i), content)
				all = append(all, ones[wide](job, format, fmt.Sprint(d.Root, "in/", i)))
			}
			expectCount(t, engine.Union(all[0], all[1:]...), tasks*rows)
			d.Check(t, format, objecttest.Cost{Requests: tasks, RoundTrips: 4, Bytes: int64(tasks * len(content))})
		})
	}
}

// On 64 cores the memory for reading ahead is divided among many tasks, and each reads little of a large file.
func TestRemoteFilesOnManyCores(t *testing.T) {
	const much, little = 16 << 30, 256 << 20
	for _, c := range []struct {
		format      string
		files, rows int
		requests    int64
		trips       map[int64]int64 // by memory
	}{
		{"parquet", 100, 11_000, 220, map[int64]int64{much: 4, little: 30}},
		{"parquet", 1, 180_000, 40, map[int64]int64{much: 4, little: 16}},
		{"json", 1000, 10, 1000, map[int64]int64{much: 6, little: 12}},
		{"json", 1, 180_000, 120, map[int64]int64{much: 4, little: 16}},
		{"csv", 1, 180_000, 120, map[int64]int64{much: 4}}, // it has no quotes, so the tasks look further ahead than little memory holds
	} {
		content := wideFile(t, c.format, c.rows)
		for memory, trips := range c.trips {
			test := func(t *testing.T) {
				d := objecttest.NewDistant(t)
				runtime.GOMAXPROCS(64) // the cleanup of d restores it
				defer debug.SetMemoryLimit(debug.SetMemoryLimit(memory))
				for i := range c.files {
					d.Add(t, fmt.Sprintf("in/%04d", i), content)
				}
				expectCountWith(t, ones[wide](engine.NewJob("read"), c.format, d.Root+"in"), c.files*c.rows, local.Config{Parallelism: 64, MemoryBytes: memory})
				d.Check(t, c.format, objecttest.Cost{Requests: c.requests, RoundTrips: trips, Bytes: int64(c.files*len(content)) * 3 / 2})
			}
			t.Run(fmt.Sprintf("%d %s in %d MiB", c.files, c.format, memory>>20), func(t *testing.T) { synctest.Test(t, test) })
		}
	}
}

// The batches of an Arrow file are fetched ahead, and only the columns that are needed.
func TestRemoteArrowFile(t *testing.T) {
	const rows = 35_000
	content := wideFile(t, "arrow", rows)
	synctest.Test(t, func(t *testing.T) {
		d := objecttest.NewDistant(t)
		d.Add(t, "in", content)
		expectCount(t, ones[wide](engine.NewJob("read"), "arrow", d.Root+"in"), rows)
		d.Check(t, "all columns", objecttest.Cost{Requests: 6, RoundTrips: 3, Bytes: int64(len(content)) * 11 / 10})
		expectCount(t, ones[narrow](engine.NewJob("read"), "arrow", d.Root+"in"), rows)
		d.Check(t, "one column", objecttest.Cost{Requests: 40, RoundTrips: 3, Bytes: 8 * rows * 3 / 2})
	})
}
