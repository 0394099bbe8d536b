package local_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/fault/faulttest"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
)

type measured struct {
	Day  int64
	Text string
}

// sized writes records with a size of the files, and returns the files' names and lengths in the order of the manifest.
func sized(t *testing.T, dir string, write func(*engine.Job)) (names []string, bytes []int64) {
	t.Helper()
	job := engine.NewJob("sized")
	write(job)
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 2}); err != nil {
		t.Fatal(err)
	}
	var manifest struct {
		Parts []struct {
			Name  string
			Bytes int64
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, "_SUCCESS"))
	if err == nil {
		err = json.Unmarshal(text, &manifest)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range manifest.Parts {
		names, bytes = append(names, p.Name), append(bytes, p.Bytes)
	}
	if there := parts(files(t, dir)); len(there) != len(names) {
		t.Errorf("there are %d files, the manifest names %d", len(there), len(names))
	}
	return names, bytes
}

// TestFileSize writes in every format. The files have about the size, and have all records in their order.
func TestFileSize(t *testing.T) {
	const n, size = 60_000, 200_000
	record := func(i int64) measured { return measured{i / 20_000, fmt.Sprintf("%x", i*i*7919+i)} }
	for name, f := range map[string]struct {
		write func(engine.Dataset[measured], string, ...sink.Option)
		read  func(*engine.Job, string) engine.Dataset[measured]
		more  []sink.Option
		least int64
	}{
		"csv":      {csvio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return csvio.Read[measured](j, p) }, nil, size},
		"csv.gz":   {csvio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return csvio.Read[measured](j, p) }, []sink.Option{sink.Gzip()}, size},
		"json":     {jsonio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return jsonio.Read[measured](j, p) }, nil, size},
		"json.zst": {jsonio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return jsonio.Read[measured](j, p) }, []sink.Option{sink.Zstd()}, size},
		"parquet":  {parquetio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return parquetio.Read[measured](j, p) }, nil, size / 5},
		"arrow":    {arrowio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return arrowio.Read[measured](j, p) }, nil, size},
	} {
		for _, by := range [][]string{nil, {"Day"}} {
			t.Run(fmt.Sprint(name, by), func(t *testing.T) {
				dir := filepath.Join(t.TempDir(), "out")
				names, bytes := sized(t, dir, func(j *engine.Job) {
					f.write(engine.Map(engine.Range(j, 0, n), record), dir, append(f.more, sink.FileSize(size), sink.By(by...))...)
				})
				var got []measured
				for i, name := range names {
					job := engine.NewJob("read")
					some, err := local.Collect(t.Context(), f.read(job, filepath.Join(dir, name)))
					if err != nil {
						t.Fatal(err)
					}
					got = append(got, some...)
					last := i == len(names)-1 || filepath.Dir(name) != filepath.Dir(names[i+1])
					if bytes[i] > size*5/4+64<<10 || bytes[i] < f.least && !last {
						t.Errorf("%s has %d bytes", name, bytes[i])
					}
				}
				if by == nil && !slices.IsSorted(names) {
					t.Errorf("the names do not sort: %q", names)
				}
				slices.SortStableFunc(got, func(a, b measured) int { return int(a.Day - b.Day) }) // directories have another order
				if len(got) != n || len(names) < 2 {
					t.Fatalf("%d records in %d files", len(got), len(names))
				}
				for i, r := range got {
					if r != record(int64(i)) {
						t.Fatalf("record %d is %v, want %v", i, r, record(int64(i)))
					}
				}
			})
		}
	}
}

// TestSmallPartitionsShareFiles has many small partitions, and an empty result.
func TestSmallPartitionsShareFiles(t *testing.T) {
	for n, want := range map[int64]int{30_000: 1, 0: 1} {
		dir := filepath.Join(t.TempDir(), "out")
		names, bytes := sized(t, dir, func(j *engine.Job) {
			counts := engine.Count(engine.Range(j, 0, n))
			csvio.WriteWith(engine.Map(engine.SortBy(counts, engine.Asc(func(kv engine.KV[int64, int64]) int64 { return kv.Key })), func(kv engine.KV[int64, int64]) int64 { return kv.Key }), dir, sink.FileSize(1<<20))
		})
		text := files(t, dir)[names[0]]
		if len(names) != want || strings.Count(text, "\n") != int(n)+1 || !strings.HasPrefix(text, "value\n") {
			t.Errorf("%d records: %q of %d bytes", n, names, bytes)
		}
	}
}

func TestFileSizeRefuses(t *testing.T) {
	for _, size := range []int64{0, -1} {
		job := engine.NewJob("refused")
		textio.WriteWith(engine.FromSlice(job, []string{"a"}), t.TempDir()+"/out", sink.FileSize(size))
		faulttest.Want(t, job.Err(), fault.Permanent, fmt.Sprintf("sink.FileSize(%d)", size), "128<<20")
	}
}
