package engine_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/engine/internal/operator/optest"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/textio"
	"fletch/local"
)

type textDataset = engine.Dataset[string]

const (
	keptRecords = 48
	// mostKept is how many batches a task may keep: the current one, the one that a decoder had before, and that of the last keys.
	mostKept = 3
)

// oneTask has ample memory, so nothing is freed because memory is short.
var oneTask = local.Config{Parallelism: 1, Partitions: 1, MemoryBytes: 4 << 30}

// rare keeps the beginning of one in so many records, and watches it.
func rare(w *optest.Watcher, in textDataset, every int) textDataset {
	seen := 0
	some := engine.Filter(in, func(string) bool { seen++; return seen%every == 0 })
	return engine.Map(some, func(s string) string {
		if w.Add(s); seen/every%8 == 0 {
			w.Count()
		}
		return s[:20]
	})
}

// kibibytes returns n batches of 256 records with 1 KiB each.
func kibibytes(n int) textDataset {
	return engine.FromSlice(engine.NewJob("test"), slices.Repeat([]string{strings.Repeat("x", 1<<10)}, 256*n))
}

func collectSome[T any](t *testing.T, in engine.Dataset[T], config local.Config) []T {
	t.Helper()
	got, err := local.CollectWith(t.Context(), in, config)
	if err != nil || len(got) == 0 {
		t.Fatalf("%d records, %v", len(got), err)
	}
	return got
}

func same(s string) string { return s }

func first[V any](key string, _ iter.Seq[V]) iter.Seq[string] { return slices.Values([]string{key}) }

func TestOperatorsKeepNoBatchesOfRareRecords(t *testing.T) {
	pairs := func(in textDataset) engine.Dataset[engine.KV[string, string]] { return engine.KeyBy(in, same) }
	for name, operator := range map[string]func(textDataset) textDataset{
		"sink":        func(in textDataset) textDataset { return in },
		"Repartition": func(in textDataset) textDataset { return engine.Repartition(in, 2) },
		"Limit":       func(in textDataset) textDataset { return engine.Limit(in, 1000) },
		"Distinct":    func(in textDataset) textDataset { return engine.Distinct(in) },
		"GroupByKey":  func(in textDataset) textDataset { return engine.GroupByKey(pairs(in), first[string]) },
		"SortBy":      func(in textDataset) textDataset { return engine.SortBy(in, engine.Asc(same)) },
		"TopN":        func(in textDataset) textDataset { return engine.TopN(in, 1000, engine.Asc(same)) },
		"Pipe":        func(in textDataset) textDataset { return engine.Pipe(in, "cat") },
		"FullJoinOn": func(in textDataset) textDataset {
			either := func(l, r engine.Optional[string]) string { return max(l.Value, r.Value) }
			return engine.FullJoinOn(in, engine.FromSlice(in.Job(), []string{"a"}), engine.Equal[string], either)
		},
		"Broadcast": func(in textDataset) textDataset {
			return engine.Broadcast(engine.Range(in.Job(), 0, 1), in, func(_ int64, all []string) iter.Seq[string] { return slices.Values(all) })
		},
		"MapBatches": func(in textDataset) textDataset {
			return engine.MapBatches[string, string](in, func(_ *engine.Task, rec arrow.Record) (arrow.Record, error) { rec.Retain(); return rec, nil })
		},
		"Call": func(in textDataset) textDataset {
			out, _ := engine.Call(in, func(_ context.Context, s string) (string, error) { return s, nil }, engine.CallOptions[string]{})
			return out
		},
		"nested": func(in textDataset) textDataset {
			nested := engine.Map(in, func(s string) map[int64][]*string { return map[int64][]*string{0: {&s}} })
			return engine.Map(engine.Repartition(nested, 1), func(m map[int64][]*string) string { return *m[0][0] })
		},
		"counter": func(in textDataset) textDataset {
			n := 0
			return engine.Process(in, func(t *engine.Task, s string, emit func(string)) error {
				n++
				t.Add(s[:1+n%20], 1)
				emit("")
				return nil
			})
		},
		"long keys among short ones": func(in textDataset) textDataset {
			n := 0
			return engine.Distinct(engine.FlatMap(in, func(s string) iter.Seq[string] {
				words := slices.Repeat([]string{"short"}, 256)
				words[n], n = s, n+1
				return slices.Values(words)
			}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := new(optest.Watcher)
			if collectSome(t, operator(rare(w, kibibytes(keptRecords), 256)), oneTask); w.Most > mostKept {
				t.Errorf("%d batches were in memory", w.Most)
			}
		})
	}
}

// TestAccumulatorsKeepFewBatches has accumulators that keep each value. They may keep the batches of a few MiB of input.
func TestAccumulatorsKeepFewBatches(t *testing.T) {
	type pair = engine.KV[int64, string]
	type list = engine.KV[int64, []string]
	const kept, every, most = 32, 4 * 256, 12
	for name, fold := range map[string]func(engine.Dataset[pair]) int{
		"Reduce": func(in engine.Dataset[pair]) int {
			return len(collectSome(t, engine.Reduce(in, func(a, _ string) string { return a }), oneTask))
		},
		"Max": func(in engine.Dataset[pair]) int {
			return len(collectSome(t, engine.Summarize(in, func(p, r *pair) agg.Columns {
				return agg.Columns{agg.Key(&r.Key, &p.Key), agg.Max(&r.Value, &p.Value)}
			}), oneTask))
		},
		"Top": func(in engine.Dataset[pair]) int {
			return len(collectSome(t, engine.Summarize(in, func(p *pair, r *list) agg.Columns {
				return agg.Columns{agg.Count(&r.Key), agg.Top(&r.Value, &p.Value, &p.Key, 1000)}
			}), oneTask)[0].Value)
		},
	} {
		w, n := new(optest.Watcher), int64(0)
		in := engine.KeyBy(rare(w, kibibytes(4*kept), every), func(string) int64 { n++; return n })
		if got := fold(in); got != kept || w.Most > most {
			t.Errorf("%s: %d values, and %d batches were in memory", name, got, w.Most)
		}
	}
}

// TestPartsOfLargeResultsAreCopied keeps a little of each record that a function has made, all from one batch.
func TestPartsOfLargeResultsAreCopied(t *testing.T) {
	const size = 300 << 10
	large := func(int64) string { return strings.Repeat("x", size) }
	type file struct{ Content []byte }
	for name, made := range map[string]func(engine.Dataset[int64]) textDataset{
		"Map": func(in engine.Dataset[int64]) textDataset { return engine.Map(in, large) },
		"FlatMap": func(in engine.Dataset[int64]) textDataset {
			return engine.FlatMap(in, func(n int64) iter.Seq[string] { return slices.Values([]string{large(n)}) })
		},
		"bytes": func(in engine.Dataset[int64]) textDataset {
			files := engine.Map(in, func(int64) file { return file{make([]byte, size)} })
			return engine.Map(files, func(f file) string { return unsafe.String(&f.Content[0], 100) })
		},
	} {
		w := new(optest.Watcher)
		if got := collectSome(t, rare(w, made(engine.Range(engine.NewJob("test"), 0, keptRecords)), 1), oneTask); len(got) != keptRecords || w.Most > mostKept {
			t.Errorf("%s: %d records, of which %d were in memory", name, len(got), w.Most)
		}
	}
}

// TestGroupKeepsNoSpilledBatches yields a few values of a group that is read from disk.
func TestGroupKeepsNoSpilledBatches(t *testing.T) {
	const rows = 48 << 10
	w := new(optest.Watcher)
	in := engine.KeyBy(kibibytes(rows/256), func(string) bool { return true })
	got := collectSome(t, engine.GroupByKey(in, func(_ bool, values iter.Seq[string]) iter.Seq[string] {
		return func(yield func(string) bool) {
			n := 0
			for s := range values {
				if n++; n%512 == 0 && n <= rows/4 { // the last ones are not spilled
					w.Add(s)
					w.Count()
					yield(s[:20])
				}
			}
		}
	}), local.Config{Parallelism: 1, Partitions: 1, MemoryBytes: 64 << 20})
	if len(got) != rows/4/512 || w.Most > mostKept {
		t.Errorf("%d records, and %d batches were in memory", len(got), w.Most)
	}
}

// TestCallsKeepNoViews has results that are small parts of large responses. Its requests would be views of one batch if they were not copied.
func TestCallsKeepNoViews(t *testing.T) {
	var mu sync.Mutex
	var responses, requests optest.Watcher
	in := engine.Map(engine.Range(engine.NewJob("test"), 0, keptRecords), func(n int64) []string { return []string{fmt.Sprintf("%100d", n)} })
	out, _ := engine.Call(in, func(_ context.Context, request []string) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		response := strings.Repeat("x", 1<<10)
		responses.Add(response)
		requests.Add(request[0])
		responses.Count()
		requests.Count()
		return response[:20], nil
	}, engine.CallOptions[[]string]{Concurrency: 1})
	// A few calls that have ended may wait for the task.
	if collectSome(t, out, oneTask); max(responses.Most, requests.Most) > keptRecords/2 {
		t.Errorf("%d responses and %d requests were in memory", responses.Most, requests.Most)
	}
}

func TestSourcesKeepNoBatchesOfRareRecords(t *testing.T) {
	const rows, every = 16 << 10, 1 << 10 // one record of each MiB
	type row struct{ Text string }
	dir, padding := t.TempDir(), strings.Repeat("x", 1000)
	job := engine.NewJob("test")
	parquetio.Write(engine.Map(engine.Range(job, 0, rows), func(n int64) row { return row{fmt.Sprint(n, padding)} }), filepath.Join(dir, "parquet"))
	if _, err := local.Run(t.Context(), job, oneTask); err != nil {
		t.Fatal(err)
	}
	// A compressed file is one split.
	compressed := func(name, header, line string) string {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		_, err := io.WriteString(w, header+strings.Repeat(line+"\n", rows))
		path := filepath.Join(dir, name)
		if err := errors.Join(err, w.Close(), os.WriteFile(path, b.Bytes(), 0o600)); err != nil {
			t.Fatal(err)
		}
		return path
	}
	text := func(in engine.Dataset[row]) textDataset { return engine.Map(in, func(r row) string { return r.Text }) }
	for name, read := range map[string]func(*engine.Job) textDataset{
		"text": func(job *engine.Job) textDataset { return textio.Read(job, compressed("a.txt.gz", "", padding)) },
		"CSV": func(job *engine.Job) textDataset {
			return text(csvio.Read[row](job, compressed("a.csv.gz", "Text\n", padding)))
		},
		"JSON": func(job *engine.Job) textDataset {
			return text(jsonio.Read[row](job, compressed("a.jsonl.gz", "", `{"Text":"`+padding+`"}`)))
		},
		"Parquet": func(job *engine.Job) textDataset {
			return text(parquetio.Read[row](job, filepath.Join(dir, "parquet")))
		},
	} {
		w := new(optest.Watcher)
		// A batch of JSON may have 4 of these records.
		if got := collectSome(t, rare(w, read(engine.NewJob("test")), every), oneTask); len(got) != rows/every || w.Most > 8 {
			t.Errorf("%s: %d records, of which %d were in memory", name, len(got), w.Most)
		}
	}
}

func TestLargeItemsEndBatch(t *testing.T) {
	const size = 1 << 20
	var before, during runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	in := engine.FromSlice(engine.NewJob("test"), slices.Repeat([]string{strings.Repeat("x", size)}, 64))
	collectSome(t, engine.Map(in, func(s string) int {
		if during.HeapAlloc == 0 {
			runtime.GC()
			runtime.ReadMemStats(&during)
		}
		return len(s)
	}), oneTask)
	if during.HeapAlloc > before.HeapAlloc+16*size {
		t.Errorf("the heap has grown from %d to %d bytes", before.HeapAlloc, during.HeapAlloc)
	}
}
