package local_test

import (
	"cmp"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/textio"
	"fletch/local"
	"fletch/master/state"
	"fletch/report"
)

// inMapOrder yields the numbers from 0 to 12n-1, in another order each time.
func inMapOrder(job *engine.Job, n int64) engine.Dataset[int64] {
	return engine.FlatMap(engine.Range(job, 0, n), func(i int64) iter.Seq[int64] {
		set := map[int64]bool{}
		for k := range int64(12) {
			set[12*i+k] = true
		}
		return maps.Keys(set)
	})
}

func randomIDs(job *engine.Job, n int64) engine.Dataset[int64] {
	return engine.Map(engine.Range(job, 0, n), func(int64) int64 { return rand.Int64() })
}

// asLines makes a word of each record.
func asLines[T any](in engine.Dataset[T]) engine.Dataset[string] {
	return engine.Map(in, func(rec T) string { return strings.ReplaceAll(fmt.Sprint(rec), " ", "_") })
}

// widened appends so much to each line that the partitions of a shuffle become separate tasks.
func widened(in engine.Dataset[int64]) engine.Dataset[string] {
	return engine.Map(in, func(i int64) string { return strconv.FormatInt(i, 10) + ":" + payload(i) })
}

func readSorted(t *testing.T, dir string) []string {
	t.Helper()
	return slices.Sorted(slices.Values(readLines(t, dir)))
}

// changes returns the events that say that a task gave other records.
func (l *lossy) changes() []state.Event {
	return slices.DeleteFunc(slices.Clone(l.machine.Job("rerun").Events), func(e state.Event) bool {
		return !strings.Contains(e.Text, "other records")
	})
}

// TestLossOfOtherRecords loses the blocks of functions that give other records each time. Both outputs of each job must
// have the same lines, each of them once.
func TestLossOfOtherRecords(t *testing.T) {
	const n = 120_000
	type lines = engine.Dataset[string]
	type pair struct{ Key, ID int64 }
	for name, declare := range map[string]func(job *engine.Job) (a, b lines){
		"map order, repartition": func(job *engine.Job) (a, b lines) {
			return widened(engine.Range(job, 0, n)), engine.Repartition(widened(inMapOrder(job, n/12)), 2)
		},
		"random, distinct": func(job *engine.Job) (a, b lines) {
			ids := widened(randomIDs(job, n))
			return ids, engine.Distinct(ids)
		},
		"random, count": func(job *engine.Job) (a, b lines) {
			ids := widened(randomIDs(job, n))
			return ids, engine.Map(engine.Count(ids), func(c engine.KV[string, int64]) string { return c.Key })
		},
		"random values of fixed keys": func(job *engine.Job) (a, b lines) {
			pairs := engine.Map(engine.Range(job, 0, n), func(i int64) pair { return pair{i, rand.Int64()} })
			return asLines(pairs), asLines(engine.Summarize(pairs, func(p, r *pair) agg.Columns {
				return agg.Columns{agg.Key(&r.Key, &p.Key), agg.Max(&r.ID, &p.ID)}
			}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir, job := t.TempDir(), engine.NewJob("rerun")
			a, b := declare(job)
			textio.Write(a, filepath.Join(dir, "a"))
			textio.Write(engine.Repartition(b, 2), filepath.Join(dir, "b"))
			l := newLossy(t, job, 2)
			l.run()
			want, got := readSorted(t, filepath.Join(dir, "a")), readSorted(t, filepath.Join(dir, "b"))
			if len(want) != n || !slices.Equal(got, want) {
				t.Errorf("the outputs differ, and have %d and %d lines", len(want), len(got))
			}
			if len(l.changes()) == 0 {
				t.Error("no event says why tasks ran again")
			}
		})
	}
}

// TestLossOfTheSameRecords runs deterministic jobs, whose tasks have less memory when they run again. No checksum may
// differ.
func TestLossOfTheSameRecords(t *testing.T) {
	const n = 150_000
	type lines = engine.Dataset[string]
	type keyed = engine.KV[int64, string]
	type row struct {
		Key   string
		N     int64
		Maybe engine.Optional[int64]
		Tags  map[string][]int32
		At    time.Time
	}
	type summary struct {
		Key             string
		Sum, Odd, Kinds int64
		Most            engine.Optional[int64]
		Median          float64
		Last            time.Time
	}
	rows := func(job *engine.Job) engine.Dataset[row] {
		return engine.Map(engine.Range(job, 0, n), func(i int64) row {
			r := row{Key: payload(i * 7919 % (n / 3)), N: i, At: time.Unix(i, 0).UTC()}
			r.Maybe = engine.Optional[int64]{Value: i, Valid: i%3 == 0}
			if !r.Maybe.Valid {
				r.Maybe.Value = rand.Int64() // it has no meaning
			}
			if i%100 == 0 {
				r.Tags = map[string][]int32{"a": {1}, "b": nil, "c": {int32(i), 2}}
			}
			return r
		})
	}
	keys := func(job *engine.Job) lines { return engine.Map(rows(job), func(r row) string { return r.Key }) }
	side := func(job *engine.Job, size int64) engine.Dataset[keyed] {
		return engine.Map(engine.Range(job, 0, size), func(i int64) keyed { return engine.Pair(i*7919%size, payload(i)) })
	}
	joined := func(job *engine.Job) lines {
		return asLines(engine.FullJoinOn(side(job, n/2), side(job, n/2), sameKey, engine.Pair))
	}
	for name, declare := range map[string]func(job *engine.Job) lines{
		"count":       func(job *engine.Job) lines { return asLines(engine.Count(keys(job))) },
		"nested rows": func(job *engine.Job) lines { return asLines(engine.Shuffle(rows(job), 1)) },
		"grouped maps": func(job *engine.Job) lines {
			return asLines(engine.GroupByKey(engine.KeyBy(rows(job), func(r row) int64 { return r.N / 3 }), func(_ int64, all iter.Seq[row]) iter.Seq[row] { return all }))
		},
		"maps in columns": func(job *engine.Job) lines { return asLines(engine.Repartition(rows(job), 3)) },
		"first of each key": func(job *engine.Job) lines {
			return asLines(engine.DistinctBy(rows(job), func(r row) string { return r.Key }))
		},
		"summarize": func(job *engine.Job) lines {
			return asLines(engine.Summarize(rows(job), func(r *row, s *summary) agg.Columns {
				return agg.Columns{
					agg.Key(&s.Key, &r.Key), agg.Sum(&s.Sum, &r.N), agg.Max(&s.Most.Value, &r.Maybe.Value),
					agg.If(&r.N, func(n int64) bool { return n%2 == 1 }, agg.Count(&s.Odd)),
					agg.CountDistinct(&s.Kinds, &r.N), agg.Median(&s.Median, &r.N), agg.MaxBy(&s.Last, &r.At, &r.N),
				}
			}))
		},
		"count of times in zones": func(job *engine.Job) lines {
			return asLines(engine.Count(engine.Map(rows(job), func(r row) time.Time {
				return time.Unix(r.N*7919%(n/3), 0).In(time.FixedZone("", int(r.N%7)*3600))
			})))
		},
		"sort": func(job *engine.Job) lines {
			return engine.SortBy(keys(job), engine.Asc(func(key string) string { return key }))
		},
		"join, distinct": func(job *engine.Job) lines { return engine.Distinct(joined(job)) },
		"join, shuffle, enumerate": func(job *engine.Job) lines {
			return asLines(engine.Enumerate(engine.Shuffle(joined(job), 1)))
		},
		"join, semi join": func(job *engine.Job) lines {
			again := engine.Map(joined(job), func(line string) keyed { return engine.Pair(int64(len(line)), line) })
			return engine.Distinct(asLines(engine.SemiJoinOn(again, side(job, n), sameKey)))
		},
		"top and limit": func(job *engine.Job) lines {
			all := keys(job)
			return engine.Union(engine.TopN(all, n/4, engine.Asc(func(key string) string { return key })), engine.Limit(all, n/4))
		},
	} {
		t.Run(name, func(t *testing.T) {
			job := engine.NewJob("rerun")
			textio.Write(engine.Repartition(declare(job), 2), filepath.Join(t.TempDir(), "out"))
			l := newLossy(t, job, 2)
			if l.run(); len(l.lost) < 2 || len(l.changes()) > 0 {
				t.Errorf("stages %v have lost what they read, with the events %v", l.lost, l.changes())
			}
		})
	}
}

// TestDamagedShuffleFile damages a file in one process, where no rows are hashed, when half of its readers have
// finished and their blocks are freed.
func TestDamagedShuffleFile(t *testing.T) {
	const n, writers = 72_000, 5
	temp, out, job := t.TempDir(), filepath.Join(t.TempDir(), "out"), engine.NewJob("damaged")
	var parts []engine.Dataset[int64]
	for w := range int64(writers) {
		parts = append(parts, engine.Map(inMapOrder(job, n/12), func(i int64) int64 { return w*n + i }))
	}
	var seen atomic.Int64
	textio.Write(pass(engine.Repartition(widened(engine.Union(parts[0], parts[1:]...)), 8), func(string) error {
		if seen.Add(1) != n*writers/2 {
			return nil
		}
		return zeroLargeFile(temp)
	}), out)
	done, err := local.Run(t.Context(), job, local.Config{TempDir: temp, MemoryBytes: 64 << 20, Parallelism: 1})
	if err != nil {
		t.Fatal(err)
	}
	if lines := readSorted(t, out); len(lines) != n*writers || len(slices.Compact(lines)) != n*writers {
		t.Errorf("%d lines, or some of them twice, want %d", len(lines), n*writers)
	}
	losses := slices.DeleteFunc(slices.Clone(done.Events), func(e report.Event) bool {
		return strings.Contains(e.Text, "other records")
	})
	if len(losses) != 1 || len(done.Events) == 1 {
		t.Errorf("want one loss, and a restart of the readers: %v", done.Events)
	}
}

// zeroLargeFile overwrites one file in a directory.
func zeroLargeFile(dir string) error {
	return filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.IsDir() || info.Size() < 1<<20 {
			return err
		}
		return cmp.Or(os.WriteFile(path, make([]byte, info.Size()), 0o600), filepath.SkipAll)
	})
}
