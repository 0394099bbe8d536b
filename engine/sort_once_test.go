package engine_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// numbersIn writes the numbers below n to a file, in lines of a given width, and reads them.
func numbersIn(t *testing.T, job *engine.Job, name string, n, width int) engine.Dataset[int64] {
	var text []byte
	for i := range n {
		text = fmt.Appendf(text, "%*d\n", width, i)
	}
	if strings.HasSuffix(name, ".gz") {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		w.Write(text)
		w.Close()
		text = packed.Bytes()
	}
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return engine.Map(textio.Read(job, path), func(line string) int64 {
		n, _ := strconv.ParseInt(strings.TrimSpace(line), 10, 64)
		return n
	})
}

// TestSortByRunsFunctionsOnce counts the calls of a function before a sort, and compares the result with a stable sort of the input.
func TestSortByRunsFunctionsOnce(t *testing.T) {
	type numbers = engine.Dataset[int64]
	keyed := func(job *engine.Job, n int64) engine.Dataset[engine.KV[int64, int64]] {
		return engine.KeyBy(engine.Range(job, 0, n), func(n int64) int64 { return n })
	}
	for name, input := range map[string]func(*engine.Job) numbers{
		"small file":     func(job *engine.Job) numbers { return numbersIn(t, job, "a.txt", 1000, 1) },
		"several splits": func(job *engine.Job) numbers { return numbersIn(t, job, "a.txt", 10_000, 1000) },
		"gzip":           func(job *engine.Job) numbers { return numbersIn(t, job, "a.txt.gz", 1000, 1) },
		"range":          func(job *engine.Job) numbers { return engine.Range(job, 0, 300_000) },
		"count":          func(job *engine.Job) numbers { return engine.Keys(engine.Count(engine.Range(job, 0, 1000))) },
		"join":           func(job *engine.Job) numbers { return joinedKeys(keyed(job, 3000), keyed(job, 1000)) },
		"sort": func(job *engine.Job) numbers {
			return engine.SortBy(engine.Range(job, 0, 1000), engine.Desc(func(n int64) int64 { return n }))
		},
		"union": func(job *engine.Job) numbers {
			return engine.Union(engine.Range(job, 0, 300_000), engine.Repartition(engine.Range(job, -1000, 0), 3), engine.Range(job, -2000, -1000))
		},
	} {
		t.Run(name, func(t *testing.T) {
			var calls atomic.Int64
			in := engine.Map(input(engine.NewJob("once")), func(n int64) int64 { calls.Add(1); return n })
			key := func(n int64) int64 { return n % 3 }
			if name == "join" { // it has no order to keep
				key = func(n int64) int64 { return n }
			}
			sorted := engine.SortBy(in, engine.Asc(key))
			for _, partitions := range []int{0, 3, 50} {
				config := local.Config{Partitions: partitions}
				want, err := local.CollectWith(t.Context(), engine.Limit(in, 1<<30), config)
				if err != nil {
					t.Fatal(err)
				}
				slices.SortStableFunc(want, func(a, b int64) int { return cmp.Compare(key(a), key(b)) })
				calls.Store(0)
				got, err := local.CollectWith(t.Context(), sorted, config)
				if err != nil || !slices.Equal(got, want) || calls.Load() != int64(len(want)) {
					t.Errorf("%d partitions: %d calls for %d records, in order: %v; error %v", partitions, calls.Load(), len(want), slices.Equal(got, want), err)
				}
			}
		})
	}
}
