package local_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
	"fletch/report"
)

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
		"complete":     {want: "100 101", note: `is used: it was completed \d\w*s ago`, plans: 1},
		"incomplete":   {failAt: 101, want: "200 201", note: "its pieces can't be used, because table", plans: 2},
		"damaged":      {damage: true, want: "200 201", note: "a piece is damaged", plans: 2},
		"read besides": {plain: true, want: "200 201 200 201", note: "has no versions, and runs again for another part of the job", plans: 2},
	} {
		b, dir := &table{}, t.TempDir()
		run := func(resume bool) (report.Job, error) {
			job := engine.NewJob("database")
			read := b.source(job)
			all := engine.Checkpoint(pass(read, func(n int64) error { return map[bool]error{true: errBug}[n == test.failAt] }), "rows", "")
			if all = failUnless(all, resume); test.plain {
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
		got := wordsOf(t, dir+"/out")
		if notes := strings.Join(done.Notes, "\n"); got != test.want || b.plans != test.plans || !regexp.MustCompile(test.note).MatchString(strings.ReplaceAll(notes, "connector.Read", "table")) {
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
	if err != nil || first.commits != 1 || last.commits != 2 || len(filesOf(t, dir+"/log")) != 1 || len(done.Outputs) != 1 || done.Outputs[0].Path != "last" {
		t.Errorf("%d and %d commits, %+v: %v", first.commits, last.commits, done.Outputs, err)
	}
}

// TestSinksWithOneName also has a loop but no checkpoint, and a source that is not read again for the second sink.
func TestSinksWithOneName(t *testing.T) {
	source, first, last, dir := &table{}, &table{}, &table{refuse: connector.Permanent(errBug)}, t.TempDir()
	run := func(resume bool, sinks ...*table) (report.Job, error) {
		job := engine.NewJob("namesakes")
		all, _ := engine.Iterate(source.source(job), 2, halve)
		for _, s := range sinks {
			s.sink(all, "table orders")
		}
		return local.Run(t.Context(), job, local.Config{Resume: resume, Checkpoints: dir, Parallelism: 1})
	}
	if _, err := run(false, first, last); !errors.Is(err, errBug) {
		t.Fatal(err)
	}
	last.refuse = nil
	if _, err := run(true, last); err == nil || !strings.Contains(err.Error(), "the number of outputs named table orders has changed") {
		t.Error(err)
	}
	done, err := run(true, first, last)
	if err != nil || first.commits != 1 || last.commits != 2 || source.plans != 1 {
		t.Errorf("%d and %d commits, %q: %v", first.commits, last.commits, done.Notes, err)
	}
}

// TestResumeAfterPublishing resumes a job that has published its files, with quarantined records, and was then killed.
func TestResumeAfterPublishing(t *testing.T) {
	last, dir := &table{refuse: connector.Permanent(errBug)}, t.TempDir()
	run := func() error {
		job := engine.NewJob("published")
		all := pass(engine.Range(job, 0, 5), func(n int64) error { return map[bool]error{true: errors.New("bad")}[n == 3] })
		all = engine.Checkpoint(all, "all", "")
		csvio.Write(all, dir+"/out")
		last.sink(all, "last")
		_, err := local.Run(t.Context(), job, local.Config{Resume: true, MaxFailedRecords: 1})
		return err
	}
	if err := run(); !errors.Is(err, errBug) {
		t.Fatal(err)
	}
	for _, left := range []string{".out.fletch-killed-3/lock", ".out.checkpoints/.fletch-unfinished-X"} {
		path := filepath.Join(dir, left)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	last.refuse = nil
	if err := run(); err != nil || strings.Count(filesOf(t, dir+"/out")["_quarantine.jsonl"], "\n") != 1 {
		t.Errorf("%q: %v", filesOf(t, dir+"/out"), err)
	}
	if left, _ := filepath.Glob(dir + "/.*"); len(left) > 0 {
		t.Errorf("%q are left", left)
	}
}

// TestNoSecondAppendByMistake fails a job between its outputs. Then it forgets --resume, and adds an output that moves the default directory.
func TestNoSecondAppendByMistake(t *testing.T) {
	last, dir := &table{refuse: connector.Permanent(errBug)}, t.TempDir()
	run := func(config local.Config, want string, outputs ...string) {
		t.Helper()
		job := engine.NewJob("mistakes")
		all := engine.Checkpoint(engine.Range(job, 0, 5), "all", "")
		for _, name := range outputs {
			csvio.WriteWith(all, filepath.Join(dir, name), sink.Append())
		}
		last.sink(all, "last")
		if _, err := local.Run(t.Context(), job, config); !strings.Contains(fmt.Sprint(err), want) || len(filesOf(t, dir+"/log")) != 1 {
			t.Fatalf("%d parts: %v, want %q", len(filesOf(t, dir+"/log")), err, want)
		}
	}
	run(local.Config{}, "repeat the command with --resume", "log")
	last.refuse = nil
	run(local.Config{}, "finish it with --resume", "log")
	run(local.Config{Resume: true}, "add --checkpoints "+dir+"/.log.checkpoints", "debug", "log")
	run(local.Config{Resume: true, Checkpoints: dir + "/.log.checkpoints"}, "<nil>", "debug", "log")
}
