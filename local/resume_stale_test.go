package local_test

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/internal/base/files/provider"
	"fletch/local"
	"fletch/report"
	_ "fletch/storage/https"
)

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

// TestStaleRecords changes something between a failed and a resumed run. The output must be that of the changed job.
func TestStaleRecords(t *testing.T) {
	var resumed bool
	either := func(first, second string) string { return map[bool]string{false: first, true: second}[resumed] }
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, either("old", "new")) }))
	defer server.Close()
	files := unversioned{}
	provider.Register("unversioned", files)
	type lines = engine.Dataset[string]
	stored := func(in lines) lines { return failUnless(engine.Checkpoint(in, "c", ""), resumed) }
	order := func() engine.Order[string] {
		if resumed {
			return engine.Desc(strings.Clone)
		}
		return engine.Asc(strings.Clone)
	}
	ab := func(job *engine.Job) lines { return engine.FromSlice(job, []string{"a", "b"}) }
	for name, test := range map[string]struct {
		build func(*engine.Job) lines
		want  string
	}{
		"a page without a version, read twice": {func(job *engine.Job) lines {
			read := textio.Read(job, server.URL+"/a.txt")
			return engine.Union(stored(read), read)
		}, "new new"},
		"another file without a version": {func(job *engine.Job) lines {
			files["unversioned://d/"+either("a", "b")] = either("a\n", "b\n")
			return stored(textio.Read(job, "unversioned://d"))
		}, "a b"},
		"the direction of TopN":   {func(job *engine.Job) lines { return stored(engine.TopN(ab(job), 1, order())) }, "b"},
		"the direction of SortBy": {func(job *engine.Job) lines { return stored(engine.SortBy(ab(job), order())) }, "b a"},
		"a slice":                 {func(job *engine.Job) lines { return stored(engine.FromSlice(job, []string{either("a", "b")})) }, "b"},
		"an earlier checkpoint": {func(job *engine.Job) lines {
			return stored(engine.Checkpoint(engine.Map(ab(job), func(s string) string { return s + either("1", "2") }), "earlier", either("1", "2")))
		}, "a2 b2"},
	} {
		out := filepath.Join(t.TempDir(), "out")
		for _, resumed = range []bool{false, true} {
			job, _ := engine.Declare(func([]string) (*engine.Job, error) {
				job := engine.NewJob("stale")
				textio.Write(test.build(job), out)
				return job, nil
			}, nil)
			if _, err := local.Run(t.Context(), job, local.Config{Resume: resumed}); resumed && err != nil || !resumed && !errors.Is(err, errBug) {
				t.Fatalf("%s: %v", name, err)
			}
		}
		if got := wordsOf(t, out); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

func wordsOf(t *testing.T, dir string) string {
	files := filesOf(t, dir)
	var words []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		words = append(words, strings.Fields(files[name])...)
	}
	return strings.Join(words, " ")
}

// unversioned is a provider that knows no versions of its files.
type unversioned map[string]string

type textFile struct{ *strings.Reader }

func (textFile) Close() error { return nil }

func (p unversioned) List(context.Context, string) (all []provider.Info, _ error) {
	for _, name := range slices.Sorted(maps.Keys(p)) {
		all = append(all, provider.Info{Name: name, Size: int64(len(p[name]))})
	}
	return all, nil
}

func (p unversioned) Open(_ context.Context, name string) (provider.File, error) {
	return textFile{strings.NewReader(p[name])}, nil
}

// TestOrderAcrossRounds has a loop that samples what the previous round has joined. Two runs may keep other records.
func TestOrderAcrossRounds(t *testing.T) {
	dir, same := t.TempDir(), func(n int64) int64 { return n }
	for _, resume := range []bool{false, true} {
		job := engine.NewJob("order")
		links := engine.KeyBy(engine.Range(job, 0, 100), same)
		state, _ := engine.Iterate(engine.Range(job, 0, 100), 2, func(in numbers) (numbers, engine.Dataset[bool]) {
			next := engine.JoinOn(engine.KeyBy(engine.Sample(in, 0.5, 1), same), links, sameKey, leftKey)
			return next, engine.Map(next, func(int64) bool { return false })
		})
		csvio.Write(engine.Checkpoint(failUnless(engine.Count(state), resume), "c", ""), dir+"/out")
		done, err := local.Run(t.Context(), job, local.Config{Resume: resume})
		if resume && (err != nil || !strings.Contains(fmt.Sprint(done.Notes), "is order-dependent")) {
			t.Errorf("%q: %v", done.Notes, err)
		}
	}
}

func TestRecordWithAPath(t *testing.T) {
	r := newResumable(t)
	r.fail(local.Config{})
	text, err := os.ReadFile(r.stored("fletch-run")[0])
	if err != nil {
		t.Fatal(err)
	}
	value, _, _ := strings.Cut(string(text), "\n")
	value = regexp.MustCompile(`"id":"counts-[0-9a-f]+"`).ReplaceAllString(value, `"id":"x/../../outside"`)
	sum := crc32.Checksum([]byte(value), crc32.MakeTable(crc32.Castagnoli))
	r.write(".out.checkpoints/fletch-run", fmt.Sprintf("%s\nfletch-checkpoint 0001 %08x %08x\n", value, len(value), sum))
	if _, err := r.try(local.Config{Resume: true}); err == nil || !strings.Contains(err.Error(), "an ID that no job has made") {
		t.Error(err)
	}
}
