package ledger_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
)

// output is the destination of a connector in memory, with the command that writes to it next.
type output struct {
	t       testing.TB
	value   []byte
	pages   map[string][]byte
	audit   plan.Audit // until the next commit
	commits int        // their IDs are c1, c2, and so on
	reads   int        // of pages

	job, root string
	command   ledger.Run // without the job; by default, its time is the number of the commit
	upstream  *output    // is in the root, or nil
	stop      error      // of the latest run
}

func newOutput(t testing.TB) *output {
	return &output{t: t, pages: map[string][]byte{}, job: "job", root: "/in/"}
}

func (o *output) Page(_ context.Context, id string) ([]byte, error) {
	o.reads++
	return o.pages[id], nil
}

func (o *output) State(context.Context) (manifest.State, error) {
	parsed, _ := ledger.ParseValue(o.value)
	return parsed.Manifest.State, nil
}

func (o *output) check(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

func (o *output) open() *ledger.Ledger {
	o.t.Helper()
	l, err := ledger.OpenValue(o.t.Context(), "out", o.value, o.audit, o)
	o.check(err)
	return l
}

func (o *output) roots() []plan.Root { return []plan.Root{{Job: o.job, Path: o.root}} }

func (o *output) scope() ledger.Scope { return ledger.Scope{Tracked: true, Roots: o.roots()} }

func (o *output) nextRun() ledger.Run {
	r := o.command
	r.Job, r.Args = o.job, fmt.Sprint(r.Flags)
	r.Flags = plan.Flags{}
	maps.Copy(r.Flags, o.command.Flags)
	r.Submitted = cmp.Or(r.Submitted, int64(o.commits+1))
	return r
}

func (o *output) view() *ledger.View {
	o.t.Helper()
	v, err := o.open().View(o.t.Context(), o.nextRun(), o.scope())
	o.check(err)
	return v
}

// propose returns the commit of an entry by a try that begins now.
func (o *output) propose(e ledger.Entry) plan.Location { return o.proposeAs(ledger.Proposal{Entry: e}) }

func (o *output) proposeAs(p ledger.Proposal) plan.Location {
	e := &p.Entry
	o.commits++
	e.Commit, e.Job = fmt.Sprint("c", o.commits), o.job
	inputs, err := ledger.EncodeInputs(e.Inputs)
	o.check(err)
	seen, err := o.open().View(o.t.Context(), e.Run, ledger.Scope{})
	o.check(err)
	e.Inputs, e.Files = nil, nil
	p.Seen, p.Restores = seen.Number, seen.Restores
	return plan.Location{Mode: plan.Append, Inputs: string(inputs), Update: &plan.Update{
		Commit:    e.Commit,
		Run:       e.Label(),
		Replaces:  e.Replaces,
		Positions: e.Advances,
		Entry:     p.Encode(),
		Repeats:   e.Repair != "",
	}}
}

func (o *output) commit(loc plan.Location, files ...plan.Written) error {
	c, err := o.open().Begin(o.t.Context(), loc, nil)
	if err != nil {
		return err
	}
	pages, err := c.Finish(o.t.Context(), files, 1)
	if err != nil {
		return err
	}
	value, err := c.Value(loc.Update.Commit)
	if err != nil {
		return err
	}
	for _, p := range pages {
		o.pages[p.ID] = p.Content
	}
	maps.DeleteFunc(o.pages, func(id string, _ []byte) bool { return !slices.Contains(c.Manifest.PageIDs(), id) })
	o.value, o.audit = value, plan.Audit{}
	return nil
}

func (o *output) add(e ledger.Entry) {
	o.t.Helper()
	o.check(o.commit(o.propose(e), e.Files...))
}

// load commits an untracked load.
func (o *output) load(files ...storedFile) {
	o.add(ledger.Entry{Name: fmt.Sprint("load", o.commits), Kind: ledger.Full, Inputs: loaded(files)})
}

func loaded(files inputs) (inputs []ledger.Input) {
	for _, f := range files {
		f.Use = ledger.Loaded
		inputs = append(inputs, f.Input)
	}
	return inputs
}

// consumeHashes commits without an entry.
func (o *output) consumeHashes(files ...storedFile) {
	m := o.open().Manifest
	change := consumed.Change{Base: consumed.BaseOf(m), Extends: m.Consumed != nil}
	for _, f := range files {
		change.Entries = append(change.Entries, f.Entry())
	}
	update := &plan.Update{Commit: "old", Roots: o.roots()}
	o.check(o.commit(plan.Location{Mode: plan.Append, Consumes: change.Encode(), Update: update}))
}

// newDisk returns a file system with some files, and the manifest of the output upstream.
func (o *output) newDisk(files inputs) vfs.FS {
	disk := memfs.New(time.Now).Process(nil)
	defer vfs.Use(disk)()
	o.check(vfs.MkdirAll(o.root, 0o777))
	for _, f := range files {
		o.check(vfs.MkdirAll(path.Dir(f.Name), 0o777))
		o.check(vfs.WriteFile(f.Name, []byte(f.content), 0o666))
		o.check(disk.SetModTime(f.Name, f.modified))
	}
	if o.upstream != nil {
		m := manifest.Manifest{Job: "upstream", State: o.upstream.open().Manifest.State}
		for _, f := range files {
			m.Parts = append(m.Parts, manifest.Part{Name: strings.TrimPrefix(f.Name, o.root), Rows: 1, Bytes: f.Size})
		}
		o.check(vfs.WriteFile(o.root+manifest.Name, m.Encode(), 0o666))
		for id, page := range o.upstream.pages {
			o.check(vfs.WriteFile(o.root+manifest.PageName(id), page, 0o666))
		}
	}
	return disk
}

// list lists the root while only these files exist, and returns what the job commits.
func (o *output) list(request newfiles.Request, files inputs) (_ ledger.Proposal, consumes string, _ error) {
	defer vfs.Use(o.newDisk(files))()
	ctx, view := o.t.Context(), o.view()
	source := &plan.Input{Patterns: []string{o.root}, OnlyNew: true, Cut: plan.CutNever}
	g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Source: source}}}
	scope := jobinput.Scope{Request: request, Run: o.nextRun(), Roots: o.roots(), HasRecords: hasRecords}
	scope.Add(o.open(), newfiles.Output{View: view})
	listing, err := jobinput.List(ctx, g, []plan.Stage{{}}, scope)
	o.check(err)
	chosen, err := newfiles.Choose(listing.Tracked(), request)
	if err != nil {
		return ledger.Proposal{}, "", err
	}
	_, err = listing.Split(ctx, chosen, nil)
	o.check(err)
	for _, a := range chosen.Accepted {
		view.Equivalence.Accept(a)
	}
	p := ledger.Proposal{
		Run: scope.Run, Kind: ledger.Incremental, Tracked: true, Agreed: true, Inputs: chosen.Inputs(),
		Position: listing.Positions()[0].Name, Apart: chosen.Apart, Accepts: view.Equivalence.Salts(),
	}
	return p, g.Consumes(), nil
}

// header is the only text without records.
const header = "id,name\n"

func hasRecords(_ context.Context, _ *plan.Node, _ string, text []byte) bool {
	return string(text) != header
}

// The results of run, besides the names of the files that it has read.
const stops, nothing = "a stop", "nothing"

var (
	plain  = newfiles.Request{}
	adopt  = newfiles.Request{Adopt: true}
	reread = newfiles.Request{Reread: true}
)

// run runs an incremental job while these files exist.
func (o *output) run(request newfiles.Request, files ...storedFile) string {
	p, consumes, err := o.list(request, files)
	if o.stop = err; fault.IsStop(err) {
		return stops
	}
	o.check(err)
	loc := o.proposeAs(p)
	loc.Consumes, loc.Update.Roots = consumes, o.roots()
	o.check(o.commit(loc))
	var read []string
	for _, in := range p.Inputs {
		if in.Use == ledger.Consumed {
			read = append(read, in.Name)
		}
	}
	return cmp.Or(strings.Join(read, " "), nothing)
}

func (o *output) expect(want string, request newfiles.Request, files ...storedFile) {
	o.t.Helper()
	if got := o.run(request, files...); got != want {
		o.t.Fatalf("the run gives %s, want %s; its error is %v", got, want, o.stop)
	}
}

// consume runs the job with files that must all be new.
func (o *output) consume(files ...storedFile) {
	o.t.Helper()
	var names []string
	for _, f := range files {
		names = append(names, f.Name)
	}
	o.expect(strings.Join(names, " "), plain, files...)
}

// expectStop runs a job without flags, whose stop must have some words.
func (o *output) expectStop(words string, files ...storedFile) {
	o.t.Helper()
	if o.expect(stops, plain, files...); !strings.Contains(o.stop.Error(), words) {
		o.t.Fatalf("the stop %q lacks %q", o.stop, words)
	}
}

// storedFile is a file on a disk. Its Input has no fingerprint.
type storedFile struct {
	ledger.Input
	content  string
	modified time.Time
}

type inputs = []storedFile

func file(name, content string, seconds int) storedFile {
	modified := time.Unix(int64(seconds), 0)
	return storedFile{ledger.FileOnDisk(name, int64(len(content)), modified), content, modified}
}

var a, b, c = file("/in/a", "apple", 1), file("/in/b", "banana", 2), file("/in/c", "coconut", 3)

// noise returns bytes that don't compress.
func noise(size int) string {
	text := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(text)
	return string(text)
}

func gzipped(content string) string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write([]byte(content))
	_ = w.Close()
	return packed.String()
}

// pageEachEntry makes each commit of a test write a page.
func pageEachEntry(t testing.TB) {
	was := ledger.HeadItems
	ledger.HeadItems = 0
	t.Cleanup(func() { ledger.HeadItems = was })
}
