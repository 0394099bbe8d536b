package local_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/internal/base/diag/faulttest"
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
	const n, size = 60_000, 100_000
	record := func(i int64) measured { return measured{i / 20_000, fmt.Sprintf("%x", i*i*7919+i)} }
	for name, f := range map[string]struct {
		write func(engine.Dataset[measured], string, ...sink.Option)
		read  func(*engine.Job, string) engine.Dataset[measured]
		more  []sink.Option
	}{
		"csv":      {csvio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return csvio.Read[measured](j, p) }, nil},
		"csv.gz":   {csvio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return csvio.Read[measured](j, p) }, []sink.Option{sink.Gzip()}},
		"json":     {jsonio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return jsonio.Read[measured](j, p) }, nil},
		"json.zst": {jsonio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return jsonio.Read[measured](j, p) }, []sink.Option{sink.Zstd()}},
		"parquet":  {parquetio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return parquetio.Read[measured](j, p) }, nil},
		"arrow":    {arrowio.WriteWith[measured], func(j *engine.Job, p string) engine.Dataset[measured] { return arrowio.Read[measured](j, p) }, nil},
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
					if bytes[i] > size*5/4+int64(len(by)*len(f.more))*64<<10 || bytes[i] < size*3/4 && !last { // a compressor does not say what it has buffered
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

// fileTexts returns the parts that a job writes, in their order.
func fileTexts(t *testing.T, config local.Config, write func(job *engine.Job, dir string)) (texts []string) {
	t.Helper()
	job, dir := engine.NewJob("files"), filepath.Join(t.TempDir(), "out")
	write(job, dir)
	if _, err := local.Run(t.Context(), job, config); err != nil {
		t.Fatal(err)
	}
	all := files(t, dir)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if strings.HasPrefix(filepath.Base(name), "part-") {
			texts = append(texts, all[name])
		}
	}
	return texts
}

// TestFilesSpanPartitions sorts records whose length and compression change along the way. Partitions are smaller than files in one run, and
// larger in another.
func TestFilesSpanPartitions(t *testing.T) {
	const n, size = 30_000, 300_000
	line := func(i int64) string {
		noise := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, i)))
		return fmt.Sprintf("%05d %s", i, [...]string{noise, strings.Repeat(noise, 4), noise[:16] + strings.Repeat("-", 100)}[i/4000%3])
	}
	var first []string
	for _, config := range []local.Config{{Parallelism: 1, MemoryBytes: 64 << 20, Partitions: 2}, {Parallelism: 16, Partitions: 40}} {
		got := fileTexts(t, config, func(j *engine.Job, dir string) {
			lines := engine.SortBy(engine.Map(engine.Range(j, 0, n), line), engine.Asc(func(s string) string { return s }))
			textio.WriteWith(lines, dir, sink.FileSize(size), sink.Gzip())
		})
		if first == nil {
			first = got
		}
		if len(got) < 3 || !slices.Equal(got, first) {
			t.Errorf("%+v: %d files, other than the %d before", config, len(got), len(first))
		}
		for i, text := range got {
			if len(text) > size*5/4 || len(text) < size*3/4 && i < len(got)-1 {
				t.Errorf("file %d has %d bytes", i, len(text))
			}
		}
	}
}

func TestRowsOfFiles(t *testing.T) {
	for _, c := range []struct {
		option sink.Option
		want   []int
	}{
		{sink.FileRows(400), []int{400, 400, 201}},
		{sink.FileRows(500), []int{500, 500}},
		{sink.FileRows(1), []int{1, 1, 1}},
		{sink.FileRows(math.MaxInt64), []int{700}},
		{sink.FileRows(5), []int{0}},
		{sink.Files(1), []int{900}},
		{sink.Files(3), []int{333, 334, 334}},
		{sink.Files(5), []int{0, 0, 1, 0, 1}},
		{sink.Files(3), []int{0, 0, 0}},
	} {
		want, n := make([]string, len(c.want)), int64(0)
		for i, rows := range c.want {
			for range rows {
				want[i], n = want[i]+fmt.Sprintln(n), n+1
			}
		}
		for _, partitions := range []int{0, 7} {
			got := fileTexts(t, local.Config{Partitions: partitions}, func(j *engine.Job, dir string) {
				sorted := func(lo, hi int64) engine.Dataset[int64] {
					return engine.SortBy(engine.Range(j, lo, hi), engine.Asc(itself))
				}
				textio.WriteWith(engine.Map(engine.Union(sorted(0, n/2), sorted(n/2, n)), func(i int64) string { return fmt.Sprint(i) }), dir, c.option)
			})
			if !slices.Equal(got, want) {
				t.Errorf("%d partitions: got %.20q, want files with %v rows", partitions, got, c.want)
			}
		}
	}
}

func TestRowsOfFilesInDirectories(t *testing.T) {
	got := fileTexts(t, local.Config{}, func(j *engine.Job, dir string) {
		csvio.WriteWith(engine.Map(engine.Range(j, 0, 7), func(i int64) measured { return measured{i % 2, fmt.Sprint(i)} }), dir, sink.By("Day"), sink.FileRows(2))
	})
	if want := []string{"Text\n0\n2\n", "Text\n4\n6\n", "Text\n1\n3\n", "Text\n5\n"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFileOptionsRefuse(t *testing.T) {
	for want, options := range map[string][]sink.Option{
		"sink.FileSize(0): give a size in bytes": {sink.FileSize(0)},
		"sink.FileSize(-1)":                      {sink.FileSize(-1)},
		"sink.FileRows(0)":                       {sink.FileRows(0)},
		"sink.Files(0)":                          {sink.Files(0)},
		"only one of":                            {sink.FileSize(1), sink.FileRows(1)},
		"and sink.Files":                         {sink.Files(1), sink.FileRows(1)},
		"replace sink.Files":                     {sink.Files(1), sink.By("Day")},
	} {
		job := engine.NewJob("refused")
		csvio.WriteWith(engine.FromSlice(job, []measured{{}}), t.TempDir()+"/out", options...)
		faulttest.Want(t, job.Err(), fault.Permanent, want)
	}
}
