package local_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/textio"
	"fletch/local"
	"fletch/test/seed"
)

// quarantined is a line of a quarantine.
type quarantined struct {
	Operator, Error, File, Position string
	Offset                          *int64
	Record                          any
	Bytes                           int `json:"record_bytes"`
}

func quarantine(t *testing.T, content string) (lines []quarantined) {
	t.Helper()
	for line := range strings.Lines(content) {
		var q quarantined
		if err := json.Unmarshal([]byte(line), &q); err != nil {
			t.Fatalf("%v in %s", err, line)
		}
		lines = append(lines, q)
	}
	return lines
}

var errBadRecord = errors.New("bad record")

func isBad(r kv) bool { return strings.HasPrefix(r.Key, "!") }

// failing are operators that pass on their records and fail on bad ones, some after passing on more.
var failing = []func(engine.Dataset[kv]) engine.Dataset[kv]{
	func(in engine.Dataset[kv]) engine.Dataset[kv] {
		return engine.Map(in, func(r kv) kv {
			if isBad(r) {
				panic(errBadRecord)
			}
			return r
		})
	},
	func(in engine.Dataset[kv]) engine.Dataset[kv] {
		return engine.Filter(in, func(r kv) bool { return !isBad(r) || []bool{}[len(r.Key)] })
	},
	func(in engine.Dataset[kv]) engine.Dataset[kv] {
		return engine.FlatMap(in, func(r kv) iter.Seq[kv] {
			return func(yield func(kv) bool) {
				if yield(r) && isBad(r) {
					panic(errBadRecord)
				}
			}
		})
	},
	func(in engine.Dataset[kv]) engine.Dataset[kv] {
		return engine.Process(in, func(_ *engine.Task, r kv, emit func(kv)) error {
			emit(r)
			if isBad(r) {
				return errBadRecord
			}
			return nil
		})
	},
}

// badSource is a source with some records on which the functions after it fail. The job wants the others.
func badSource(job *engine.Job, r *rand.Rand, n int) stream {
	good := source(job, r, n).want
	all := slices.Clone(good)
	for range 1 + r.IntN(20) {
		all = slices.Insert(all, r.IntN(len(all)), engine.Pair(strings.Repeat("!", 100), r.Int64N(3)))
	}
	s := stream{engine.FromSlice(job, all), good, true}
	for range r.IntN(3) {
		narrow := steps[r.IntN(len(steps))]
		if slices.Contains([]string{"Map", "Map to fewer keys", "Filter", "Broadcast"}, narrow.name) {
			s = narrow.add(s, s)
		}
	}
	s.in = failing[r.IntN(len(failing))](s.in)
	return s
}

// TestRandomJobsQuarantine runs random jobs on inputs with records that functions fail on. The result must be that of an
// input without these records.
func TestRandomJobsQuarantine(t *testing.T) {
	const rows = 50_000
	first := seed.Get(t)
	for i := range uint64(*randomJobs) {
		seed := first + i
		t.Run(fmt.Sprintf("FLETCH_TEST_SEED=%d", seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1))
			job := engine.NewJob("bad record")
			s, other := badSource(job, r, rows), badSource(job, r, rows/2)
			var path []string
			for range 1 + r.IntN(3) {
				step := steps[r.IntN(len(steps))]
				path = append(path, step.name)
				s, other = step.add(s, other), s
			}
			slices.SortFunc(s.want, byRecord)
			for _, config := range []local.Config{{Partitions: 5}, {Partitions: 3, Parallelism: 1, MemoryBytes: 64 << 20}} {
				config.MaxFailedRecords = 40
				got, err := local.CollectWith(t.Context(), s.in, config)
				if err != nil {
					t.Fatalf("%v with %+v: %v", path, config, err)
				}
				slices.SortFunc(got, byRecord)
				if !slices.Equal(got, s.want) {
					t.Errorf("%v with %+v: %d records, want %d", path, config, len(got), len(s.want))
				}
			}
		})
	}
	t.Logf("%d jobs from seed %d on", *randomJobs, first)
}

// TestFailureInALaterPass uses functions that fail on records which an earlier stage has already read and used. Its
// results must be made again without them.
func TestFailureInALaterPass(t *testing.T) {
	records := []kv{engine.Pair("!", int64(1)), engine.Pair("a", int64(2)), engine.Pair("!!", int64(3)), engine.Pair("b", int64(4))}
	job, out := engine.NewJob("passes"), filepath.Join(t.TempDir(), "out")
	in := engine.FromSlice(job, records)
	first := engine.TopN(in, 2, engine.Asc(func(r kv) string { return r.Key }))
	joined := engine.Broadcast(in, first, func(r kv, first []kv) iter.Seq[kv] {
		return func(yield func(kv) bool) { yield(engine.Pair(r.Key+first[0].Key+first[1].Key, r.Value)) }
	})
	jsonio.Write(failing[0](joined), out)
	result, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 2})
	if err != nil {
		t.Fatal(err)
	}
	got := files(t, out)
	if want := `{"key":"aab","value":2}` + "\n" + `{"key":"bab","value":4}` + "\n"; got["part-00000.jsonl"] != want {
		t.Errorf("the result is %q, want %q", got["part-00000.jsonl"], want)
	}
	if n := len(quarantine(t, got["_quarantine.jsonl"])); n != 2 || result.FailedRecords != 2 || result.Stages[0].FailedRecords != 2 {
		t.Errorf("%d records in the quarantine, %d counted, %d of the first stage: want 2", n, result.FailedRecords, result.Stages[0].FailedRecords)
	}
}

// sums is an aggregator that fails on negative values.
type sums struct{}

func (sums) Add(acc *int64, v int64) {
	if *acc += v; v < 0 {
		panic(errBadRecord)
	}
}
func (sums) Merge(acc *int64, other int64) { *acc += other }
func (sums) Finish(acc int64) int64        { return acc }

func unless(bad bool, n int64) int64 {
	if bad {
		panic(errBadRecord)
	}
	return n
}

// TestFailedRecords uses functions of every kind that fail on two of 3000 records. These are records of the input, or
// records that a stage has made from them. Without a quarantine, the first one fails the job, and the error shows it.
func TestFailedRecords(t *testing.T) {
	const rows = 3000
	bad := func(n int64) bool { return n == 1000 || n == 2000 }
	number := func(line string) int64 { n, _ := strconv.ParseInt(line, 10, 64); return n }
	self := func(n int64) int64 { return n }
	pair := func(n int64) engine.KV[int64, int64] { return engine.Pair(n, n) }
	key := func(r engine.KV[int64, int64]) int64 { return r.Key }
	fail := func(n int64) int64 { return unless(bad(n), n) }
	for name, c := range map[string]struct {
		of       func(in engine.Dataset[int64]) engine.Dataset[int64]
		operator string
		inFile   bool
	}{
		"Map":      {func(in engine.Dataset[int64]) engine.Dataset[int64] { return engine.Map(in, fail) }, "Map", true},
		"KeyBy":    {func(in engine.Dataset[int64]) engine.Dataset[int64] { return engine.Map(engine.KeyBy(in, fail), key) }, "KeyBy", true},
		"sort key": {func(in engine.Dataset[int64]) engine.Dataset[int64] { return engine.SortBy(in, engine.Asc(fail)) }, "SortBy", true},
		"top key":  {func(in engine.Dataset[int64]) engine.Dataset[int64] { return engine.TopN(in, rows, engine.Asc(fail)) }, "TopN", true},
		"Fold": {func(in engine.Dataset[int64]) engine.Dataset[int64] {
			negative := engine.Map(in, func(n int64) engine.KV[int64, int64] {
				if bad(n) {
					return engine.Pair(n, -n)
				}
				return engine.Pair(n, n)
			})
			return engine.Map(engine.Summarize(negative, func(n, r *engine.KV[int64, int64]) agg.Columns {
				return agg.Columns{agg.Key(&r.Key, &n.Key), agg.Fold(&r.Value, &n.Value, sums{})}
			}), key)
		}, "Summarize", true},
		"behind a lookup": {func(in engine.Dataset[int64]) engine.Dataset[int64] {
			joined := engine.LeftJoinOn(engine.Map(in, pair), engine.Map(engine.Range(in.Job(), 0, 10), pair), sameKey, leftKey)
			return engine.Repartition(engine.Map(joined, fail), 2)
		}, "Map", true},
		"behind a join": {func(in engine.Dataset[int64]) engine.Dataset[int64] {
			joined := engine.JoinOn(engine.Map(in, pair), engine.Map(engine.Range(in.Job(), 0, rows), pair), sameKey, leftKey)
			return engine.Map(joined, fail)
		}, "Map", false},
		"behind a group": {func(in engine.Dataset[int64]) engine.Dataset[int64] {
			return engine.Map(engine.GroupByKey(engine.Map(in, pair), func(k int64, _ iter.Seq[int64]) iter.Seq[int64] { return slices.Values([]int64{k}) }), fail)
		}, "Map", false},
		"behind a sum": {func(in engine.Dataset[int64]) engine.Dataset[int64] {
			return engine.Map(sumByKey(engine.Map(in, pair)), func(r engine.KV[int64, int64]) int64 { return fail(r.Key) })
		}, "Map", false},
		"behind a sort": {func(in engine.Dataset[int64]) engine.Dataset[int64] {
			return engine.Map(engine.SortBy(in, engine.Desc(self)), fail)
		}, "Map", false},
		"behind a repartition": {func(in engine.Dataset[int64]) engine.Dataset[int64] {
			return engine.Map(engine.Repartition(in, 3), fail)
		}, "Map", false},
	} {
		t.Run(name, func(t *testing.T) {
			in, out := filepath.Join(t.TempDir(), "in.txt"), filepath.Join(t.TempDir(), "out")
			var text strings.Builder
			want := map[int64]int{}
			for n := range int64(rows) {
				fmt.Fprintln(&text, n)
				if !bad(n) {
					want[n] = 1
				}
			}
			write(t, in, text.String())
			job := engine.NewJob("failing")
			textio.Write(engine.Map(c.of(engine.Map(textio.Read(job, in), number)), func(n int64) string { return fmt.Sprint(n) }), out)

			_, err := local.Run(t.Context(), job, local.Config{Partitions: 3})
			parts := []string{c.operator + " (local/quarantine_test.go:", "panic: bad record"}
			if c.inFile {
				parts = append(parts, fmt.Sprintf("at the record %s byte %d (\"1000\")", in, strings.Index(text.String(), "\n1000\n")+1))
			} else {
				parts = append(parts, "of partition ", "000")
			}
			for _, part := range parts {
				if err == nil || !strings.Contains(err.Error(), part) {
					t.Errorf("error %v, want one with %q", err, part)
				}
			}
			result, err := local.Run(t.Context(), job, local.Config{Partitions: 3, MaxFailedRecords: 2})
			if err != nil {
				t.Fatal(err)
			}
			found := files(t, out)
			got := map[int64]int{}
			for _, line := range readLines(t, out) {
				got[number(line)]++
			}
			if !maps.Equal(got, want) {
				t.Errorf("%d lines, want %d", len(got), len(want))
			}
			lines := quarantine(t, found["_quarantine.jsonl"])
			if len(lines) != 2 || result.FailedRecords != 2 || result.Quarantine != filepath.Join(out, "_quarantine.jsonl") {
				t.Errorf("%d records in %q, %d lines", result.FailedRecords, result.Quarantine, len(lines))
			}
			for _, q := range lines {
				if !strings.HasPrefix(q.Operator, c.operator) || q.Error != "panic: bad record" || (q.File == in) != c.inFile || (q.Position == "") != c.inFile ||
					c.inFile && (*q.Offset >= int64(text.Len()) || !strings.HasPrefix(text.String()[*q.Offset:], q.Record.(string)+"\n")) {
					t.Errorf("a line of the quarantine is %+v", q)
				}
			}
			if text := found["_SUCCESS"]; !strings.Contains(text, `"name": "_quarantine.jsonl"`) {
				t.Errorf("the manifest does not know of the quarantine: %s", text)
			}
		})
	}
}

// limited is a sum that fails beyond 100.
type limited struct{ sums }

func (limited) Add(acc *int64, v int64) {
	*acc += v
	unless(*acc > 100, 0)
}

// TestNextRecordIsNotBlamed uses a failing record that changes the state for the next records of its key. Only the
// failing record may be quarantined.
func TestNextRecordIsNotBlamed(t *testing.T) {
	job, out := engine.NewJob("limited"), filepath.Join(t.TempDir(), "out")
	in := engine.FromSlice(job, []kv{engine.Pair("a", int64(1)), engine.Pair("a", int64(1000)), engine.Pair("a", int64(2)), engine.Pair("a", int64(3))})
	jsonio.Write(foldByKey(in, limited{}), out)
	result, err := local.Run(t.Context(), job, local.Config{Partitions: 1, MaxFailedRecords: 3})
	if err != nil {
		t.Fatal(err)
	}
	if got := files(t, out)["part-00000.jsonl"]; got != `{"key":"a","value":6}`+"\n" || result.FailedRecords != 1 {
		t.Errorf("%d records are quarantined, the others come to %q", result.FailedRecords, got)
	}
}

// TestReduceOfABadRecord uses a failing function that gets two records. It is impossible to tell which one is to blame,
// so none is quarantined.
func TestReduceOfABadRecord(t *testing.T) {
	job, out := engine.NewJob("reduce"), filepath.Join(t.TempDir(), "out")
	in := engine.FromSlice(job, []kv{engine.Pair("a", int64(-1)), engine.Pair("a", int64(1)), engine.Pair("a", int64(2))})
	jsonio.Write(engine.Reduce(in, func(a, b int64) int64 { return unless(a < 0 || b < 0, a+b) }), out)
	_, err := local.Run(t.Context(), job, local.Config{Partitions: 1, MaxFailedRecords: 2})
	if err == nil || !strings.Contains(err.Error(), "Reduce (local/quarantine_test.go:") || !strings.Contains(err.Error(), "panic: bad record") {
		t.Errorf("error %v", err)
	}
}

// TestFailuresAfterASample uses functions that fail on sampled records. The search must find the same records as the
// run that counts.
func TestFailuresAfterASample(t *testing.T) {
	bad := func(n int64) bool { return n%100 == 7 }
	sample := func(numbers iter.Seq[int64], f func(int64) int64, config local.Config) ([]int64, error) {
		job := engine.NewJob("sample")
		return local.CollectWith(t.Context(), engine.Map(engine.Sample(engine.FromSlice(job, slices.Collect(numbers)), 0.3, 1), f), config)
	}
	all := func(yield func(int64) bool) {
		for n := int64(0); n < 3000 && yield(n); n++ {
		}
	}
	set := map[int64]bool{}
	got, err := sample(all, func(n int64) int64 { set[n] = set[n] || bad(n); return unless(bad(n), n) }, local.Config{Partitions: 1, Parallelism: 1, MaxFailedRecords: 30})
	if err != nil {
		t.Fatal(err)
	}
	rest := func(yield func(int64) bool) {
		for n := range all {
			if !set[n] && !yield(n) {
				return
			}
		}
	}
	want, err := sample(rest, func(n int64) int64 { return n }, local.Config{Partitions: 1, Parallelism: 1})
	if err != nil || len(want) < 500 || !slices.Equal(got, want) {
		t.Errorf("%d records, want the %d of an input without those that fail: %v", len(got), len(want), err)
	}
}

// TestFailingSortKeys makes the key function of a sort fail, at different positions of the sort in the job. The
// position decides from which records the bounds are made.
func TestFailingSortKeys(t *testing.T) {
	for before := range 16 {
		job := engine.NewJob("keys")
		in := engine.Range(job, 0, 3000)
		for range before {
			in = engine.Map(in, func(n int64) int64 { return n })
		}
		sorted := engine.SortBy(in, engine.Asc(func(n int64) int64 { return unless(n == 1000 || n == 2000, n) }))
		if got, err := local.CollectWith(t.Context(), sorted, local.Config{Partitions: 3, MaxFailedRecords: 2}); err != nil || len(got) != 2998 {
			t.Errorf("after %d operators: %d records, error %v", before, len(got), err)
		}
	}
}

// TestRefusedKeyOfSerializedRecord has a key that can't be encoded, in a record that a sort serializes.
func TestRefusedKeyOfSerializedRecord(t *testing.T) {
	lists := engine.Map(engine.Range(engine.NewJob("keys"), 0, 1000), func(n int64) []any {
		if n == 777 {
			return []any{make(chan int)}
		}
		return []any{n}
	})
	got, err := local.CollectWith(t.Context(), engine.Shuffle(lists, 1), local.Config{MaxFailedRecords: 1})
	if err != nil || len(got) != 999 {
		t.Errorf("%d records, error %v", len(got), err)
	}
}

// TestFailingTopKey makes the key function of a TopN fail when the kept records exceed the memory.
func TestFailingTopKey(t *testing.T) {
	const rows = 12_500 // the first 12,000 take more than the 32 MiB that tasks have
	padding := strings.Repeat(".", 3000)
	run := func(most int) ([]string, error) {
		job := engine.NewJob("top")
		texts := engine.Map(engine.Range(job, 0, rows), func(n int64) string { return fmt.Sprintf("%06d", n) + padding })
		top := engine.TopN(texts, rows, engine.Desc(func(s string) string {
			unless(strings.HasPrefix(s, "012000"), 0)
			return s
		}))
		return local.CollectWith(t.Context(), top, local.Config{Partitions: 1, Parallelism: 1, MemoryBytes: 64 << 20, MaxFailedRecords: most})
	}
	if _, err := run(0); err == nil || !strings.Contains(err.Error(), "TopN (local/quarantine_test.go:") || !strings.Contains(err.Error(), "item 12000") {
		t.Errorf("error %.300v, want one that names the record", err)
	}
	if got, err := run(1); err != nil || len(got) != rows-1 {
		t.Errorf("%d records, error %.300v", len(got), err)
	}
}

// noisy is an aggregator whose results differ in each run, as sums of floats may in their last bits.
type noisy struct{ sums }

var finished atomic.Int64

func (noisy) Finish(int64) int64 { return finished.Add(1) }

// TestRecordThatComesOutDifferently makes a function fail three times on a record that differs in each run. The last
// run succeeds with it, so it is not in the quarantine.
func TestRecordThatComesOutDifferently(t *testing.T) {
	failures := 0
	job, out := engine.NewJob("noisy"), filepath.Join(t.TempDir(), "out")
	pairs := engine.Map(engine.Range(job, 0, 10), func(n int64) engine.KV[int64, int64] { return engine.Pair(n, n) })
	jsonio.Write(engine.Map(foldByKey(pairs, noisy{}), func(r engine.KV[int64, int64]) int64 {
		if r.Key == 5 && failures < 3 {
			failures++
			panic(errBadRecord)
		}
		return r.Key
	}), out)
	result, err := local.Run(t.Context(), job, local.Config{Partitions: 1, MaxFailedRecords: 1})
	if err != nil {
		t.Fatal(err)
	}
	if result.FailedRecords != 0 || result.Outputs[0].Rows != 10 || failures != 3 {
		t.Errorf("%d records are quarantined, %d are written after %d failures", result.FailedRecords, result.Outputs[0].Rows, failures)
	}
}

// TestTooManyFailedRecords fails at the first record beyond the limit, in one task or in several.
func TestTooManyFailedRecords(t *testing.T) {
	dir := t.TempDir()
	for _, files := range []int{1, 3} {
		in := filepath.Join(dir, fmt.Sprint(files))
		job := engine.NewJob("failing")
		counts := engine.Count(engine.Map(engine.Range(job, 0, int64(files)*50_000), func(n int64) int64 { return unless(n%25_000 == 7, n) }))
		jsonio.Write(counts, in)
		_, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 2*files - 1})
		for _, part := range []string{"too many records fail", fmt.Sprintf("may set %d aside", 2*files-1), "(local/quarantine_test.go:", "panic: bad record", "item 7"} {
			if err == nil || !strings.Contains(err.Error(), part) {
				t.Errorf("%d: error %v, want one with %q", files, err, part)
			}
		}
		if _, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 2 * files}); err != nil {
			t.Error(err)
		}
	}
}

// TestUnreadableRecords quarantines records that csvio can't read, including one with an unclosed quote.
func TestUnreadableRecords(t *testing.T) {
	type row struct {
		Name  string `fletch:"name"`
		Count int    `fletch:"count"`
	}
	in, out := filepath.Join(t.TempDir(), "in.csv"), filepath.Join(t.TempDir(), "out")
	write(t, in, "name,count\na,1\nb,x\nc,3,3\n\"f,5\n\"d\nd\",4\n"+strings.Repeat("e", 5000)+"\n")
	job := engine.NewJob("unreadable")
	rows := engine.Map(csvio.Read[row](job, in), func(r row) row {
		if r.Name == "a" {
			panic(errBadRecord)
		}
		return r
	})
	csvio.Write(rows, out)
	result, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 5})
	if err != nil {
		t.Fatal(err)
	}
	got := files(t, out)
	if want := "name,count\n\"d\nd\",4\n"; got["part-00000.csv"] != want || result.FailedRecords != 5 {
		t.Errorf("%d records were quarantined, what is left is %q, want %q", result.FailedRecords, got["part-00000.csv"], want)
	}
	for i, want := range []string{
		`offset":11,"record":{"Name":"a","Count":1}`, `"error":"column 2 (count): \"x\" is not a valid int64","file":"` + in + `","offset":15,"record":"b,x"`,
		`"error":"the record has 3 fields, but the file's first record has 2"`, `continues after its closing quote`, `"record":"` + strings.Repeat("e", 4<<10) + `...","record_bytes":5000}`,
	} {
		if lines := strings.Split(got["_quarantine.jsonl"], "\n"); !strings.Contains(lines[i], want) {
			t.Errorf("line %d is %s, want one with %s", i, lines[i], want)
		}
	}
}

// oneWay is a value that can't be read back if it is "bad".
type oneWay struct{ text string }

func (o oneWay) MarshalText() ([]byte, error) { return []byte(o.text), nil }

func (o *oneWay) UnmarshalText(text []byte) error {
	if o.text = string(text); o.text == "bad" {
		return errBadRecord
	}
	return nil
}

// TestUnreadableRowOfALookup fails the job, as a join with a shuffle does. No line of the file that is being read is to blame.
func TestUnreadableRowOfALookup(t *testing.T) {
	job := engine.NewJob("lookup")
	type row struct{ Good string }
	rows := csvio.Read[row](job, linesFile(t, 1000, func(i int) string { return []string{"Good", "bad"}[i%2] }))
	table := engine.Map(engine.FromSlice(job, []string{"good", "bad"}), func(s string) engine.KV[string, oneWay] { return engine.Pair(s, oneWay{s}) })
	joined := engine.LeftJoinOn(engine.KeyBy(rows, func(r row) string { return r.Good }), table, sameKey, leftKey)
	textio.Write(joined, filepath.Join(t.TempDir(), "out"))
	if result, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 5}); err == nil || !strings.Contains(err.Error(), errBadRecord.Error()) {
		t.Errorf("%d records were quarantined, and the error is %v", result.FailedRecords, err)
	}
}
