package jobinput_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs/hookfs"
)

// ingest is a job that reads only new files.
type ingest struct {
	t       *testing.T
	job     string
	in, out string
	adopt   bool
	jobs    int
}

func newIngest(t *testing.T, names ...string) *ingest {
	dir := t.TempDir()
	j := &ingest{t: t, in: filepath.Join(dir, "in"), out: filepath.Join(dir, "above", "out")}
	must(t, os.Mkdir(j.in, 0o777))
	j.add(names...)
	return j
}

// add writes files with different contents.
func (j *ingest) add(names ...string) {
	for _, name := range names {
		j.put(name+" is here", name)
	}
}

func (j *ingest) put(text, name string) {
	must(j.t, os.MkdirAll(filepath.Dir(filepath.Join(j.in, name)), 0o777))
	must(j.t, os.WriteFile(filepath.Join(j.in, name), []byte(text), 0o666))
}

func (j *ingest) nextID() string {
	j.jobs++
	return fmt.Sprint("ingest-", j.jobs)
}

// listed is the result of a job's list step.
type listed struct {
	id     string        // of the job
	loc    plan.Location // for the commit
	names  []string      // by source: the last elements of its files' names, with spaces between them
	found  []plan.Found
	splits map[int][]plan.Split
}

// tryList lists one source for each pattern, or the input directory.
func (j *ingest) tryList(patterns ...string) (l listed, err error) {
	if len(patterns) == 0 {
		patterns = []string{j.in}
	}
	l.id, l.loc = j.nextID(), appending(j.out)
	g := &plan.Graph{Job: j.job, Adopt: j.adopt}
	var stages []plan.Stage
	for i, pattern := range patterns {
		g.Nodes = append(g.Nodes, plan.Node{ID: i, Kind: plan.Source, Source: &plan.Input{Patterns: strings.Split(pattern, "|"), OnlyNew: true}})
		stages = append(stages, plan.Stage{Root: i}, plan.Stage{Root: i}) // as for a sort
	}
	g.Nodes = append(g.Nodes, plan.Node{ID: len(patterns), Kind: plan.Sink, Sink: &l.loc})
	if l.splits, err = storagetest.ListNew(j.t.Context(), l.id, g, stages); err != nil {
		return l, err
	}
	for i := range patterns {
		var names []string
		for _, s := range l.splits[i] {
			for _, f := range s.Files {
				names = append(names, filepath.Base(f.Path))
			}
		}
		l.names, l.found = append(l.names, strings.Join(names, " ")), append(l.found, *g.Nodes[i].Source.Found)
	}
	return l, nil
}

func (j *ingest) list(patterns ...string) listed {
	j.t.Helper()
	l, err := j.tryList(patterns...)
	must(j.t, err)
	return l
}

// begin returns a function that publishes one part with the names of the new files, or none if there are none.
func (j *ingest) begin(l listed) (commit func() error) {
	j.t.Helper()
	o, err := publish.NewOutput(l.id, l.loc)
	must(j.t, err)
	var parts []plan.Part
	if l.names[0] != "" {
		parts = append(parts, writePart(j.t, o, "a", 0, l.names[0]))
	}
	return func() error { return errors.Join(o.Publish(parts), o.Abort()) }
}

// run runs the job, which must read these files.
func (j *ingest) run(want string, patterns ...string) plan.Found {
	j.t.Helper()
	l := j.list(patterns...)
	if got := strings.Join(l.names, ", "); got != want {
		j.t.Fatalf("the job reads %q, want %q", got, want)
	}
	if l.loc.Consumes != "" {
		must(j.t, j.begin(l)())
	}
	return l.found[0]
}

// wantParts reads the output as another job would.
func (j *ingest) wantParts(want ...string) {
	j.t.Helper()
	files, err := listInput(j.t.Context(), j.out)
	must(j.t, err)
	var got []string
	for _, f := range files {
		text, err := os.ReadFile(f)
		must(j.t, err)
		got = append(got, string(text))
	}
	if !slices.Equal(got, want) {
		j.t.Errorf("the output has %q, want %q", got, want)
	}
}

func TestOnlyNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newIngest(t)
		for _, pattern := range []string{j.in, j.in + "/*.txt"} {
			if found := j.run("", pattern); found != (plan.Found{}) || exists(filepath.Dir(j.out)) {
				t.Errorf("without files, the job has found %+v, or written something", found)
			}
		}
		j.add("m", "sub/n", ".partial")
		j.run("m n")
		if found := j.run(""); found.Consumed != 2 || found.Consumes != "" || found.LeftOut != 1 {
			t.Errorf("found %+v", found)
		}
		j.put("late", "a")
		must(t, os.Chtimes(filepath.Join(j.in, "a"), time.Time{}, time.Unix(1, 0)))
		must(t, os.Remove(filepath.Join(j.in, "m")))
		if found := j.run("a"); found.Files != 1 || found.Bytes != 4 || found.Consumed != 1 {
			t.Errorf("found %+v", found)
		}
		if found := j.run("", j.in+"/a*"); found.Consumed != 1 {
			t.Errorf("a glob has found %+v", found)
		}
		j.wantParts("m n", "a")
		wantAlone(t, filepath.Join(j.out, manifest.Name), manifest.ConsumedName, manifest.Name,
			"part-00000-ingest-3.txt", "part-00001-ingest-5.txt")
		_, err := j.tryList(j.in + "-misspelt")
		faulttest.Want(t, err, fault.Permanent, "does not exist")
	})
}

func TestConsumedUnderAnyName(t *testing.T) {
	j := newIngest(t, "a")
	j.run("a")
	t.Chdir(filepath.Dir(j.in))
	must(t, errors.Join(os.Symlink("in", "link"), os.Symlink("a", "in/alias")))
	for _, pattern := range []string{"in", "./in/", "in/a", "link", "link/a", "file://" + j.in, "*/a", "in/alias", "in|link|in/a"} {
		if found := j.run("", pattern); found.Consumed != 1 {
			t.Errorf("%s: found %+v", pattern, found)
		}
	}
}

func TestConsumedFileChanges(t *testing.T) {
	then := time.Unix(1700000000, 0)
	for name, now := range map[string]struct {
		text string
		time time.Time
	}{"size": {"longer", then}, "time": {"TEXT", then.Add(time.Millisecond)}} {
		hookfs.RunOnFakeClock(t, name, func(t *testing.T) {
			j := newIngest(t)
			set := func(text string, at time.Time) {
				j.put(text, "a")
				must(t, os.Chtimes(filepath.Join(j.in, "a"), at, at))
			}
			set("text", then)
			j.run("a")
			set(now.text, now.time)
			j.add("b")
			_, err := j.tryList()
			faulttest.Want(t, err, fault.Permanent, j.in+"/a has changed", "restore it", "--reread", "--adopt")
			set("text", then)
			j.run("b")

			set(now.text, now.time)
			j.add("c")
			j.adopt = true
			if found := j.run("c"); found.Adopted != 1 || found.Consumed != 1 || found.Files != 1 {
				t.Errorf("found %+v", found)
			}
			j.adopt = false
			j.run("")
			must(t, os.Rename(filepath.Join(j.in, "a"), filepath.Join(j.in, "d")))
			j.run("")
		})
	}
}

// An output without a usable list is refused until the user adopts the present files.
func TestAdopt(t *testing.T) {
	list := func(j *ingest) string { j.run("a"); return filepath.Join(j.out, manifest.ConsumedName) }
	for name, c := range map[string]struct {
		spoil func(j *ingest)
		says  string
	}{
		"never had one": {func(j *ingest) { publishText(t, "plain", at(j.out), "a") }, "no list"},
		"replaced":      {func(j *ingest) { list(j); publishText(t, "plain", replacing(j.out), "a") }, "no list"},
		"no manifest":   {func(j *ingest) { list(j); must(t, os.Remove(filepath.Join(j.out, manifest.Name))) }, "no list"},
		"missing":       {func(j *ingest) { must(t, os.Remove(list(j))) }, "does not exist"},
		"damaged":       {func(j *ingest) { must(t, os.Truncate(list(j), 16)) }, "damaged"},
	} {
		hookfs.RunOnFakeClock(t, name, func(t *testing.T) {
			j := newIngest(t, "a", ".hidden")
			c.spoil(j)
			_, err := j.tryList()
			faulttest.Want(t, err, fault.Permanent, j.out, c.says, "--adopt")
			j.adopt = true
			if found := j.run(", ", j.in+"|"+j.in+"/a", j.in); found.Adopted != 1 || found.Files != 0 {
				t.Errorf("found %+v", found)
			}
			j.adopt = false
			j.add("b")
			j.run("b")
			j.wantParts("a", "b")
		})
	}
}

func TestOutputOfAnotherProgram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newIngest(t, "a")
		must(t, errors.Join(os.MkdirAll(j.out, 0o777), os.WriteFile(j.out+"/0.txt", []byte("theirs"), 0o666)))
		j.run("a")
		j.wantParts("theirs", "a")
	})
}

// Adopting needs neither input files nor an output.
func TestAdoptNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newIngest(t)
		publishText(t, "plain", at(j.out), "old")
		j.adopt = true
		j.run("")
		j.adopt = false
		j.add("a")
		j.run("a")

		must(t, os.RemoveAll(j.out))
		j.adopt = true
		j.run("")
		j.adopt = false
		j.run("")
		j.wantParts()
		must(t, os.Remove(filepath.Join(j.out, manifest.Name)))
		_, err := j.tryList()
		faulttest.Want(t, err, fault.Permanent, "--adopt")
	})
}

// arrivals is a provider whose directory has other files in each listing. A file's size is the length of its word, in which + is not part of the name.
type arrivals struct{ listings *[]string }

var arriving = arrivals{new([]string)}

func init() { provider.Register("arriving", arriving) }

func (a arrivals) List(context.Context, string) (files []provider.Info, _ error) {
	for name := range strings.FieldsSeq((*a.listings)[0]) {
		files = append(files, provider.Info{Name: "arriving://in/" + strings.TrimRight(name, "+"), Size: int64(len(name))})
	}
	*a.listings = (*a.listings)[1:]
	return files, nil
}

func (arrivals) Open(context.Context, string) (provider.File, error) { return nil, os.ErrNotExist }

func TestSourcesShareFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newIngest(t, "a.x", "b.y")
		j.run("a.x, a.x b.y", j.in+"/*.x", j.in)
		j.run(", ", j.in+"/*.x", j.in)

		// b arrives after the first source was listed, and c after the second.
		*arriving.listings = []string{"a", "a b", "a b c"}
		j.run("a b, a b", "arriving://in", "arriving://in")
		*arriving.listings = []string{"a b c", "a b c"}
		j.run("c, c", "arriving://in", "arriving://in")
		*arriving.listings = []string{"d", "d+"}
		_, err := j.tryList("arriving://in", "arriving://in")
		faulttest.Want(t, err, fault.User, "in/d has changed while the job ran")
	})
}

// What is appended to a file after its listing would be lost, so the job must not record it.
func TestNewFileGrows(t *testing.T) {
	j := newIngest(t, "a")
	r := j.list().splits[0][0].Files[0]
	read := func() error {
		f, err := provider.OpenRange(t.Context(), r)
		must(t, err)
		return f.Close()
	}
	must(t, read())
	j.put("a is here, and more", "a")
	faulttest.Want(t, read(), fault.User, r.Path+" has changed while the job ran")
}

// A table may write old rows into new files.
func TestOnlyNewRefusesTables(t *testing.T) {
	j := newIngest(t, "part-0.parquet")
	j.put(`{"protocol":{"minReaderVersion":1}}`+"\n"+`{"metaData":{}}`+"\n"+`{"add":{"path":"part-0.parquet","size":4}}`, "_delta_log/00000000000000000000.json")
	_, err := j.tryList()
	faulttest.Want(t, err, fault.Permanent, "Delta Lake", "OnlyNewFiles", "TablesAsFiles")
}

// watchedList calls a function before each read.
type watchedList struct {
	consumed.File
	before func() error
}

func (w *watchedList) ReadAt(p []byte, offset int64) (int, error) {
	if err := w.before(); err != nil {
		return 0, err
	}
	return w.File.ReadAt(p, offset)
}

// watch lists the input with such a function.
func (j *ingest) watch(before func() error) (plan.Found, error) {
	ctx := j.t.Context()
	l, err := publish.OpenLedger(ctx, appending(j.out))
	must(j.t, err)
	defer l.Close()
	w := &watchedList{l.File, func() error { return nil }}
	l.File = w
	scope := jobinput.Scope{Run: ledger.Run{Flags: plan.Flags{}}}
	view, err := l.View(ctx, scope.Run, ledger.Scope{Tracked: true})
	must(j.t, err)
	_, err = l.Position(scope.Run, view.Equivalence) // verifies the list
	must(j.t, err)
	w.before = before
	scope.Add(l, newfiles.Output{View: view})
	source := &plan.Input{Patterns: []string{j.in}, OnlyNew: true}
	g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Source: source}}}
	files, err := jobinput.List(ctx, g, []plan.Stage{{}}, scope)
	if err != nil {
		return plan.Found{}, err
	}
	if unconsumed := files.Tracked().Files; len(unconsumed) > 0 {
		j.t.Errorf("%d files may be new", len(unconsumed))
	}
	_, err = files.Split(ctx, newfiles.Result{}, nil)
	return *g.Nodes[0].Source.Found, err
}

func TestConsumedFilesVanishDuringListing(t *testing.T) {
	j := newIngest(t, "a", "b", "c", "d/e", "f/g")
	j.run("a b c e g")
	_, err := j.watch(func() error {
		for _, name := range []string{"a", "b", "c", "d", "f"} {
			must(t, os.RemoveAll(filepath.Join(j.in, name)))
		}
		return nil
	})
	must(t, err)
}

func TestUnreadableListMakesNothingNew(t *testing.T) {
	j := newIngest(t, "a")
	j.run("a")
	failure := hookfs.ErrDied
	if _, err := j.watch(func() (err error) { err, failure = failure, nil; return err }); !errors.Is(err, hookfs.ErrDied) {
		t.Errorf("listed with %v", err)
	}
}

func TestConsumedFilesTakeNoMemory(t *testing.T) {
	const files = 20 * listing.EntriesAtOnce
	j := newIngest(t, "0")
	for i := 1; i < files; i++ {
		must(t, os.Link(filepath.Join(j.in, "0"), filepath.Join(j.in, fmt.Sprint(i))))
	}
	j.adopt = true
	j.run("")
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before, grown, reads := heap(), int64(0), 0
	found, err := j.watch(func() error {
		if reads++; reads%20 == 1 {
			grown = max(grown, heap()-before)
		}
		return nil
	})
	if err != nil || found.Consumed != files || grown > 20*files {
		t.Errorf("%d files are consumed, in %d bytes: %v", found.Consumed, grown, err)
	}
}

// An output may have consumed files without roots. The first job to store one must not make the others lose their files.
func TestJobsWithoutRootsShareTheirPosition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newIngest(t, "a")
		first := j.list()
		change := consumed.Change{Base: consumed.BaseOf(manifest.Manifest{})}
		inputs, err := ledger.DecodeInputs([]byte(first.loc.Inputs))
		must(t, err)
		change.Entries = []consumed.Entry{inputs[0].Entry()}
		first.loc.Consumes = change.Encode()
		first.loc.Update = &plan.Update{Roots: []plan.Root{{Job: "other", Path: "/elsewhere/"}}}
		must(t, j.begin(first)())
		j.job = "second"
		j.put("more", "b")
		j.run("b")
	})
}

func TestGlobOfFilesBesideItsDirectories(t *testing.T) {
	j := newIngest(t, "day/a")
	both := j.in + "/*|" + j.in + "/*/"
	j.run("a", j.in+"/*")
	j.add("day/b", "stray")
	_, err := j.tryList(j.in + "/*")
	faulttest.Want(t, err, fault.Permanent, "would skip them", j.in+"/stray")
	j.run("b stray", both)
}

// listInput returns the names of the files that a job would read.
func listInput(ctx context.Context, pattern string) (names []string, _ error) {
	splits, err := listing.Splits(ctx, []string{pattern})
	for _, s := range splits {
		for _, f := range s.Files {
			names = append(names, f.Path)
		}
	}
	return slices.Compact(names), err
}
