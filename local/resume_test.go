package local_test

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/internal/base/plan"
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

func failUnless[T any](in engine.Dataset[T], ok bool) engine.Dataset[T] {
	return pass(in, func(T) error { return map[bool]error{false: errBug}[ok] })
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
	if done := r.resume(local.Config{}, -1, -1, "only the finished pieces"); done.Counters["reused pieces of checkpoint counts"] != 3 {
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
		r.resume(local.Config{}, 1000, 0, "only the finished pieces")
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

func TestOtherArgumentsHaveTheirOwnTime(t *testing.T) {
	r := newResumable(t)
	var times []time.Time
	r.more = func(job *engine.Job, _ engine.Dataset[kv]) { times = append(times, job.Submitted()) }
	r.fail(local.Config{})
	r.args = []string{"tuesday"}
	if r.resume(local.Config{}, 1000, resumableWords, "arguments have changed"); len(times) != 2 {
		t.Errorf("the job was made at %v", times)
	}
}

func TestOneJobInADirectory(t *testing.T) {
	r := newResumable(t)
	second := sync.OnceValue(func() error {
		job := engine.NewJob("resumable")
		csvio.Write(engine.Checkpoint(engine.Range(job, 0, 3), "counts", ""), filepath.Join(r.dir, "other"))
		_, err := local.Run(t.Context(), job, local.Config{Checkpoints: filepath.Join(r.dir, ".out.checkpoints")})
		return err
	})
	r.middle = func(string) error { return map[bool]error{true: errors.New("both run")}[second() == nil] }
	if r.fail(local.Config{}); !strings.Contains(second().Error(), "another job is running") {
		t.Error(second())
	}
}

// TestStoredCheckpoint resumes from files that the first build with format 1 has written. Never write them again.
func TestStoredCheckpoint(t *testing.T) {
	dir, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
	if err := os.CopyFS(dir, os.DirFS("testdata/checkpoints-1")); err != nil {
		t.Fatal(err)
	}
	job, _ := engine.Declare(func([]string) (*engine.Job, error) {
		job := engine.NewJob("stored")
		words := engine.Map(failUnless(engine.Range(job, 0, 10), false), func(n int64) string { return fmt.Sprint("w", n%3) })
		stored := engine.Checkpoint(engine.Count(words), "counts", "7")
		csvio.Write(engine.SortBy(stored, engine.Asc(func(c kv) string { return c.Key })), out)
		return job, nil
	}, []string{"--day", "1"})
	if _, err := local.Run(t.Context(), job, local.Config{Resume: true, Checkpoints: dir, Partitions: 2}); err != nil {
		t.Fatal(err)
	}
	if got := wordsOf(t, out); got != "key,value w0,4 key,value w1,3 w2,3" {
		t.Errorf("%q", got)
	}
}

// TestSortSamplesPieces sorts a checkpoint that is too large to be read whole for the sample.
func TestSortSamplesPieces(t *testing.T) {
	const n = 300_000
	job := engine.NewJob("sampled")
	lines := engine.Map(engine.Range(job, 0, n), func(i int64) string { return fmt.Sprintf("%0200d", i*7919%n) })
	sorted := engine.SortBy(engine.Checkpoint(lines, "lines", ""), engine.Asc(func(s string) string { return s[190:] }))
	out := filepath.Join(t.TempDir(), "out")
	textio.Write(engine.Map(sorted, func(s string) string { return s[194:] }), out)
	done, err := local.Run(t.Context(), job, local.Config{Partitions: 2})
	if err != nil {
		t.Fatal(err)
	}
	var want strings.Builder
	for i := range n {
		fmt.Fprintf(&want, "%06d\n", i)
	}
	files := filesOf(t, out)
	if first := files["part-00000.txt"]; first+files["part-00001.txt"] != want.String() || len(first) < want.Len()/3 || len(first) > want.Len()*2/3 || done.Stages[2].Metrics.RowsIn > n/2 {
		t.Errorf("the first part has %d of %d bytes, after a sample of %d rows", len(first), want.Len(), done.Stages[2].Metrics.RowsIn)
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

// The stage that computes the numbers has the checkpoint as an output, and also as an input of its union.
func TestResumeUnionWithItsCheckpoint(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	for _, resume := range []bool{false, true} {
		job, err := engine.Declare(func([]string) (*engine.Job, error) {
			job := engine.NewJob("union")
			numbers := engine.Range(job, 0, 100)
			counts := engine.Count(engine.Union(numbers, engine.Checkpoint(numbers, "numbers", "1")))
			twice := engine.Filter(counts, func(c engine.KV[int64, int64]) bool { return c.Value == 2 })
			csvio.Write(failUnless(twice, resume), out)
			return job, nil
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		done, err := local.Run(t.Context(), job, local.Config{Resume: resume})
		if resume != (err == nil) || resume && done.Outputs[0].Rows != 100 {
			t.Fatalf("resumed: %t: the outputs %+v, error %v", resume, done.Outputs, err)
		}
	}
}
