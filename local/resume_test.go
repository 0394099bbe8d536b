package local_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/connector"
	"fletch/engine"
	"fletch/engine/plan"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
	"fletch/report"
	"fletch/test/seed"
)

var errBug = errors.New("a bug")

// resumable is a job whose parts a test changes between runs. It counts words, stores the counts, and sorts them.
type resumable struct {
	t       *testing.T
	dir     string
	version string
	args    []string
	early   func(word string) error // before the shuffle
	middle  func(word string) error // between the shuffle and the checkpoint
	late    error                   // after it
	more    func(job *engine.Job, counts engine.Dataset[kv])

	words, counts atomic.Int64 // calls of the first two functions
}

const resumableWords = 200

func newResumable(t *testing.T) *resumable {
	r := &resumable{t: t, dir: t.TempDir(), late: errBug}
	var text strings.Builder
	for i := range 1000 {
		fmt.Fprintln(&text, "w", i*i%resumableWords+i%resumableWords*1000)
	}
	r.write("in.txt", text.String())
	return r
}

func (r *resumable) write(name, text string) {
	if err := os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

func pass[T any](in engine.Dataset[T], f func(T) error) engine.Dataset[T] {
	return engine.Process(in, func(_ *engine.Task, rec T, emit func(T)) error {
		err := f(rec)
		if err == nil {
			emit(rec)
		}
		return err
	})
}

func (r *resumable) declare([]string) (*engine.Job, error) {
	call := func(calls *atomic.Int64, f func(string) error, word string) error {
		if calls.Add(1); f != nil {
			return f(word)
		}
		return nil
	}
	job := engine.NewJob("resumable")
	words := pass(textio.Read(job, filepath.Join(r.dir, "in.txt")), func(w string) error { return call(&r.words, r.early, w) })
	counts := pass(engine.Count(words), func(c kv) error { return call(&r.counts, r.middle, c.Key) })
	counts = engine.Checkpoint(counts, "counts", r.version)
	csvio.Write(engine.SortBy(pass(counts, func(kv) error { return r.late }), engine.Desc(func(c kv) int64 { return c.Value })), filepath.Join(r.dir, "out"))
	if r.more != nil {
		r.more(job, counts)
	}
	return job, nil
}

func (r *resumable) try(config local.Config) (report.Job, error) {
	r.words.Store(0)
	r.counts.Store(0)
	job, err := engine.Declare(r.declare, r.args)
	if err != nil {
		r.t.Fatal(err)
	}
	if config.Partitions == 0 {
		config.Partitions = 4
	}
	return local.Run(r.t.Context(), job, config)
}

// fail runs the job up to its bug, and then fixes that.
func (r *resumable) fail(config local.Config) {
	r.t.Helper()
	if done, err := r.try(config); !errors.Is(err, errBug) || done.Checkpoints != filepath.Join(r.dir, ".out.checkpoints") {
		r.t.Fatalf("checkpoints in %q: %v", done.Checkpoints, err)
	}
	r.late = nil
}

// resume resumes the job, and checks its calls, its notes, and that it ends as an undisturbed one does.
func (r *resumable) resume(config local.Config, words, counts int64, note string) report.Job {
	r.t.Helper()
	config.Resume = true
	done, err := r.try(config)
	if err != nil {
		r.t.Fatal(err)
	}
	if w, c := r.words.Load(), r.counts.Load(); words >= 0 && (w != words || c != counts) || !strings.Contains(strings.Join(done.Notes, "\n"), note) {
		r.t.Errorf("%d words and %d counts, want %d and %d; notes %q, want %q", w, c, words, counts, done.Notes, note)
	}
	if left := r.stored("*"); len(left) > 0 {
		r.t.Errorf("%q are left", left)
	}
	got := filesOf(r.t, filepath.Join(r.dir, "out"))
	if err := os.RemoveAll(filepath.Join(r.dir, "out")); err != nil {
		r.t.Fatal(err)
	}
	config.Resume, r.more = false, nil
	if _, err := r.try(config); err != nil || !maps.Equal(got, filesOf(r.t, filepath.Join(r.dir, "out"))) {
		r.t.Errorf("an undisturbed run has other files: %v", err)
	}
	return done
}

func (r *resumable) stored(pattern string) []string {
	names, _ := filepath.Glob(filepath.Join(r.dir, ".out.checkpoints", pattern))
	return names
}

// filesOf returns the files of an output without _SUCCESS, which names its job.
func filesOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	names, _ := filepath.Glob(dir + "/*.*")
	files := map[string]string{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		files[filepath.Base(name)] = string(text)
	}
	if len(files) == 0 {
		t.Fatalf("%s has no files", dir)
	}
	return files
}

// damage changes a file in one of three ways.
func damage(t *testing.T, path string, how int) {
	t.Helper()
	text, err := os.ReadFile(path)
	switch {
	case err != nil:
	case how%3 == 0:
		err = os.Remove(path)
	case how%3 == 1:
		err = os.Truncate(path, int64(len(text)/2))
	default:
		text[min(40, len(text)-1)] ^= 1
		err = os.WriteFile(path, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestResumeSkipsWork(t *testing.T) {
	r := newResumable(t)
	r.fail(local.Config{})
	r.resume(local.Config{}, 0, 0, "checkpoint counts is used: it was completed")
}

func TestNothingIsReusedWithoutResume(t *testing.T) {
	r := newResumable(t)
	r.fail(local.Config{})
	r.early = func(string) error { return errBug }
	if done, err := r.try(local.Config{}); !errors.Is(err, errBug) || !strings.Contains(done.Notes[0], "discarded") {
		t.Fatalf("%q: %v", done.Notes, err)
	}
	r.early = nil
	r.resume(local.Config{}, 1000, resumableWords, "checkpoint counts is computed: it is incomplete")
}

func TestStaleCheckpoints(t *testing.T) {
	for why, change := range map[string]func(*resumable, *local.Config){
		`its version has changed from "" to "2"`: func(r *resumable, _ *local.Config) { r.version = "2" },
		"the job's arguments have changed":       func(r *resumable, _ *local.Config) { r.args = []string{"--fast"} },
		"the number of partitions":               func(_ *resumable, c *local.Config) { c.Partitions = 3 },
		"the input of textio.Read": func(r *resumable, _ *local.Config) { // of the same size and with the same end, in the same second
			path := filepath.Join(r.dir, "in.txt")
			info, _ := os.Stat(path)
			text, _ := os.ReadFile(path)
			r.write("in.txt", strings.Replace(string(text), "w 0\nw 1001\n", "w 1001\nw 0\n", 1))
			os.Chtimes(path, time.Time{}, info.ModTime().Truncate(time.Second).Add(time.Duration((info.ModTime().Nanosecond()+1000)%1e9)))
		},
	} {
		r, config := newResumable(t), local.Config{}
		r.fail(config)
		change(r, &config)
		r.resume(config, 1000, resumableWords, why)
	}
}

func TestStalePlanAndType(t *testing.T) {
	run := func(config local.Config, build func(numbers) numbers) report.Job {
		job := engine.NewJob("plan")
		csvio.Write(build(engine.Range(job, 0, 10)), filepath.Join(t.TempDir(), "out"))
		done, err := local.Run(t.Context(), job, config)
		if err != nil {
			t.Fatal(err)
		}
		return done
	}
	double := func(n int64) int64 { return 2 * n }
	plain := func(in numbers) numbers { return engine.Checkpoint(engine.Map(in, double), "c", "") }
	for want, build := range map[string]func(numbers) numbers{
		"c is used": func(in numbers) numbers { // operators beside it and after it shift its number
			return engine.Union(engine.Map(in, double), engine.Distinct(plain(in)))
		},
		"the operators before it": func(in numbers) numbers { return plain(engine.Filter(in, func(int64) bool { return true })) },
		"its record type has changed": func(in numbers) numbers {
			small := engine.Checkpoint(engine.Map(in, func(n int64) int32 { return int32(n) }), "c", "")
			return engine.Map(small, func(n int32) int64 { return int64(n) })
		},
		"the previous run did not have it": func(in numbers) numbers { return engine.Checkpoint(engine.Map(in, double), "d", "") },
	} {
		config := local.Config{Checkpoints: t.TempDir(), KeepCheckpoints: true}
		run(config, plain)
		config.Resume = true
		if notes := strings.Join(run(config, build).Notes, "\n"); !strings.Contains(notes, want) {
			t.Errorf("%q, want %q", notes, want)
		}
	}
}

func TestResumeUnfinished(t *testing.T) {
	r := newResumable(t)
	r.middle = func(string) error {
		if r.counts.Load() > resumableWords-10 {
			return errBug
		}
		return nil
	}
	r.fail(local.Config{})
	r.middle = nil
	if done := r.resume(local.Config{}, -1, -1, "only its finished pieces are used"); done.Counters["reused pieces of checkpoint counts"] != 3 {
		t.Errorf("%v", done.Counters)
	}
}

func TestDamagedPieceIsComputedAgain(t *testing.T) {
	for how := range 3 {
		r := newResumable(t)
		r.fail(local.Config{})
		damage(t, r.stored("fletch-piece.*")[2], how)
		if done := r.resume(local.Config{}, -1, -1, "computed again: a piece is damaged"); done.Counters["reused pieces of checkpoint counts"] != 3 {
			t.Errorf("%v", done.Counters)
		}
		r = newResumable(t)
		r.fail(local.Config{})
		damage(t, r.stored("fletch-seal.*")[0], how)
		r.resume(local.Config{}, 1000, 0, "only its finished pieces are used")
	}
}

func TestResumeKeepsQuarantine(t *testing.T) {
	for _, damaged := range []bool{false, true} {
		r, config := newResumable(t), local.Config{MaxFailedRecords: 10}
		r.early = func(w string) error { return map[bool]error{true: errors.New("bad")}[w == "w 1001"] }
		r.more = func(_ *engine.Job, counts engine.Dataset[kv]) { // a failure that is not one of a record
			engine.To(counts, engine.Sink[kv]{Op: "Broken", Location: plan.Location{Path: filepath.Join(r.dir, "broken"), Suffix: ".x"},
				Open: func(*engine.Task, io.Writer) (engine.Writer, error) { return nil, errBug }})
		}
		r.late = nil
		r.fail(config)
		r.more = nil
		words, counts, note := int64(0), int64(0), "is used"
		if damaged {
			damage(t, r.stored("fletch-quarantine.*")[0], 2)
			words, counts, note = -1, -1, "computed again"
		}
		if done := r.resume(config, words, counts, note); done.FailedRecords != 5 {
			t.Errorf("%d records are quarantined", done.FailedRecords)
		}
	}
}

func TestResumeKeepsTime(t *testing.T) {
	dir := t.TempDir()
	var times []time.Time
	declare := func([]string) (*engine.Job, error) {
		job := engine.NewJob("time")
		times = append(times, job.Submitted())
		stored := engine.Checkpoint(engine.Range(job, 0, 3), "c", "")
		csvio.Write(pass(stored, func(int64) error { return map[bool]error{true: errBug}[len(times) == 1] }), filepath.Join(dir, fmt.Sprint(job.Submitted().Year())))
		return job, nil
	}
	job, _ := engine.DeclareAt(declare, nil, time.Date(1999, 12, 31, 23, 59, 0, 0, time.UTC))
	failed, err := local.Run(t.Context(), job, local.Config{})
	if !errors.Is(err, errBug) {
		t.Fatal(err)
	}
	config := local.Config{Resume: true, Checkpoints: failed.Checkpoints}
	job, _ = declare(nil)
	if _, err := local.Run(t.Context(), job, config); err == nil || !strings.Contains(err.Error(), "pass its function to engine.Declare") {
		t.Error(err)
	}
	job, _ = engine.Declare(declare, nil)
	if done, err := local.Run(t.Context(), job, config); err != nil || done.Outputs[0].Path != filepath.Join(dir, "1999") || !times[len(times)-1].Equal(times[0]) {
		t.Errorf("%+v at %v: %v", done.Outputs, times, err)
	}
}

// table is a connector in memory.
type table struct {
	plans, reads, commits int
	refuse                error
}

func (b *table) source(job *engine.Job) numbers {
	return connector.Read(job, connector.Source[int64, int]{
		Name: "table",
		Plan: func(context.Context) ([]connector.Split[int], error) {
			b.plans++
			return []connector.Split[int]{{Value: 0}, {Value: 1}}, nil
		},
		Read: func(_ context.Context, split int, emit func(int64) error) error {
			b.reads++
			return emit(int64(100*b.plans + split)) // it changes between runs
		},
	})
}

func (b *table) sink(in numbers, name string) {
	connector.Write(in, connector.Sink[int64, int]{
		Name: name,
		Write: func(_ context.Context, _, _ string, records iter.Seq[int64]) (n int, _ error) {
			for range records {
				n++
			}
			return n, nil
		},
		Commit: func(context.Context, string, []int) error {
			b.commits++
			return b.refuse
		},
	})
}

// TestUnversionedSource resumes a job that reads a database. All its records must be from one reading.
func TestUnversionedSource(t *testing.T) {
	for name, test := range map[string]struct {
		failAt        int64 // a record before the checkpoint; otherwise the job fails after it
		damage, plain bool
		want, note    string
		plans         int
	}{
		"complete":     {want: "100 101", note: "is used: it was completed 0s ago", plans: 1},
		"incomplete":   {failAt: 101, want: "200 201", note: "its pieces can't be used, because table", plans: 2},
		"damaged":      {damage: true, want: "200 201", note: "a piece is damaged", plans: 2},
		"read besides": {plain: true, want: "200 201 200 201", note: "has no versions, and runs again for another part of the job", plans: 2},
	} {
		b, dir := &table{}, t.TempDir()
		run := func(resume bool) (report.Job, error) {
			job := engine.NewJob("database")
			read := b.source(job)
			all := engine.Checkpoint(pass(read, func(n int64) error { return map[bool]error{true: errBug}[n == test.failAt] }), "rows", "")
			if all = pass(all, func(int64) error { return map[bool]error{false: errBug}[resume] }); test.plain {
				all = engine.Union(all, read)
			}
			textio.Write(engine.Map(all, func(n int64) string { return fmt.Sprint(n) }), dir+"/out")
			return local.Run(t.Context(), job, local.Config{Resume: resume, Parallelism: 1})
		}
		if _, err := run(false); !errors.Is(err, errBug) {
			t.Fatalf("%s: %v", name, err)
		}
		if pieces, _ := filepath.Glob(dir + "/.out.checkpoints/fletch-piece.*"); test.damage {
			damage(t, pieces[0], 2)
		}
		done, err := run(true)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		files := filesOf(t, dir+"/out")
		var got []string
		for _, file := range slices.Sorted(maps.Keys(files)) {
			got = append(got, strings.Fields(files[file])...)
		}
		if notes := strings.Join(done.Notes, "\n"); strings.Join(got, " ") != test.want || b.plans != test.plans || !strings.Contains(strings.ReplaceAll(notes, "connector.Read", "table"), test.note) {
			t.Errorf("%s: %q after %d plans; %s", name, got, b.plans, notes)
		}
	}
}

// TestPublishedOutputsAreSkipped fails a job between its outputs.
func TestPublishedOutputsAreSkipped(t *testing.T) {
	first, last, dir := &table{}, &table{refuse: connector.Permanent(errBug)}, t.TempDir()
	run := func(config local.Config, args ...string) (report.Job, error) {
		job, _ := engine.Declare(func([]string) (*engine.Job, error) {
			job := engine.NewJob("outputs")
			all := engine.Checkpoint(engine.Range(job, 0, 5), "all", "")
			csvio.Write(all, dir+"/new")
			csvio.WriteWith(all, dir+"/log", sink.Append())
			first.sink(all, "first")
			last.sink(all, "last")
			return job, nil
		}, args)
		return local.Run(t.Context(), job, config)
	}
	if _, err := run(local.Config{}); !errors.Is(err, errBug) {
		t.Fatal(err)
	}
	last.refuse = nil
	if _, err := run(local.Config{Resume: true}, "--other"); err == nil || !strings.Contains(err.Error(), "but the job's arguments have changed since") {
		t.Error(err)
	}
	done, err := run(local.Config{Resume: true})
	if err != nil || first.commits != 1 || last.commits != 2 || len(filesOf(t, dir+"/log")) != 1 || len(done.Outputs) != 1 {
		t.Errorf("%d and %d commits, %+v: %v", first.commits, last.commits, done.Outputs, err)
	}
}

// TestRandomResume fails random jobs with checkpoints, damages what they have stored, and resumes them.
func TestRandomResume(t *testing.T) {
	first := seed.Get(t)
	for i := range 10 * uint64(*randomJobs) {
		t.Run(fmt.Sprintf("FLETCH_TEST_SEED=%d", first+i), func(t *testing.T) {
			var budget atomic.Int64 // of calls, after which the job fails
			r, job := rand.New(rand.NewPCG(first+i, 1)), engine.NewJob("random")
			s, other := source(job, r, 2000), source(job, r, 1000)
			var path []string
			for k := range 2 + r.IntN(3) {
				step := steps[r.IntN(len(steps))]
				s, other, path = small(step.add(s, other)), s, append(path, step.name)
				s.in = pass(s.in, func(kv) error { return map[bool]error{true: errBug}[budget.Add(-1) < 0] })
				if r.IntN(3) > 0 {
					s.in, path = engine.Checkpoint(s.in, fmt.Sprint("after", k), ""), append(path, "Checkpoint")
				}
			}
			config := local.Config{Partitions: r.IntN(5), Checkpoints: t.TempDir()}
			collect := func() ([]kv, error) { return local.CollectWith(t.Context(), s.in, config) }
			budget.Store(1 << 40)
			want, err := collect()
			calls := 1<<40 - budget.Load()
			if err != nil {
				t.Fatalf("%v: %v", path, err)
			}
			for config.Resume = true; ; calls += calls / 4 {
				budget.Store(r.Int64N(calls + 1))
				got, err := collect()
				if err == nil && (s.fixed && !slices.Equal(got, want) || !slices.Equal(slices.SortedFunc(slices.Values(got), byRecord), slices.SortedFunc(slices.Values(s.want), byRecord))) {
					t.Fatalf("%v: %d records, want %d", path, len(got), len(want))
				} else if err == nil {
					return
				} else if !errors.Is(err, errBug) {
					t.Fatalf("%v: %v", path, err)
				}
				if files, _ := filepath.Glob(config.Checkpoints + "/fletch-[ps]*"); len(files) > 0 && r.IntN(3) == 0 {
					damage(t, files[r.IntN(len(files))], r.Int())
				}
			}
		})
	}
}
