package ledger_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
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
	upstream  *output // is in the root, or nil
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

func (o *output) view() *ledger.View {
	o.t.Helper()
	v, err := o.open().View(o.t.Context(), ledger.Run{Job: o.job}, o.roots())
	o.check(err)
	return v
}

// propose returns the commit of an entry by a try that begins now.
func (o *output) propose(e ledger.Entry) plan.Location {
	o.commits++
	e.Commit, e.Job = fmt.Sprint("c", o.commits), o.job
	inputs, err := ledger.EncodeInputs(e.Inputs)
	o.check(err)
	seen, err := o.open().View(o.t.Context(), e.Run, nil)
	o.check(err)
	e.Inputs, e.Files = nil, nil
	return plan.Location{Mode: plan.Append, Inputs: string(inputs), Update: &plan.Update{
		Commit:    e.Commit,
		Run:       e.Label(),
		Replaces:  e.Replaces,
		Positions: e.Advances,
		Entry:     ledger.Proposal{Entry: e, Seen: seen.Number}.Encode(),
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

// load commits a named full load.
func (o *output) load(files ...ledger.Input) {
	o.add(ledger.Entry{Name: fmt.Sprint("load", o.commits), Kind: ledger.Full, Inputs: loaded(files)})
}

func loaded(files []ledger.Input) (inputs []ledger.Input) {
	for _, f := range files {
		f.Fingerprint, f.Use = ledger.Fingerprint{}, ledger.Loaded
		inputs = append(inputs, f)
	}
	return inputs
}

// consumeHashes commits without an entry.
func (o *output) consumeHashes(files ...ledger.Input) {
	m := o.open().Manifest
	change := consumed.Change{Base: consumed.BaseOf(m), Extends: m.Consumed != nil}
	for _, f := range files {
		change.Entries = append(change.Entries, f.Entry())
	}
	update := &plan.Update{Commit: "old", Roots: o.roots()}
	o.check(o.commit(plan.Location{Mode: plan.Append, Consumes: change.Encode(), Update: update}))
}

// list gathers the facts as package jobinput does. No other files exist.
func (o *output) list(files []ledger.Input) (*ledger.Position, newfiles.Facts) {
	p, err := o.open().Position(o.job)
	o.check(err)
	unknown := slices.DeleteFunc(slices.Clone(files), func(f ledger.Input) bool {
		_, same, err := p.Index.Find(f.Entry())
		o.check(err)
		return same || !strings.HasPrefix(f.Name, o.root)
	})
	out := newfiles.Output{View: o.view(), Extends: p.Extends, Damage: p.Damage}
	facts := newfiles.Facts{Outputs: []newfiles.Output{out}, Roots: []string{o.root}}
	evidence, err := p.Examine(o.t.Context(), unknown, out.View, facts.Roots)
	o.check(err)
	parts := map[string]*ledger.Evidence{}
	for i, f := range unknown {
		for k, twin := range evidence[i].Twins {
			exists := slices.ContainsFunc(files, func(f ledger.Input) bool { return f.Name == twin.Name })
			evidence[i].Twins[k].Gone = !exists
		}
		parts[strings.TrimPrefix(f.Name, o.root)] = &evidence[i]
		facts.Files = append(facts.Files, newfiles.File{Input: f, Evidence: evidence[i : i+1]})
	}
	if o.upstream != nil {
		upstream := o.upstream.open()
		upstream.Name = o.root
		o.check(p.Trace(o.t.Context(), upstream, parts))
	}
	return p, facts
}

// The results of run, besides the names of the files that it has read.
const stops, nothing = "a stop", "nothing"

var (
	plain  = newfiles.Request{}
	adopt  = newfiles.Request{Adopt: true}
	reread = newfiles.Request{Reread: true}
)

// run runs an incremental job while these files exist.
func (o *output) run(request newfiles.Request, files ...ledger.Input) string {
	p, facts := o.list(files)
	chosen, err := newfiles.Choose(facts, request)
	if err != nil {
		o.t.Log(err)
		return stops
	}
	change := p.Change()
	change.Entries = chosen.Entries(facts)
	loc := o.propose(ledger.Entry{Kind: ledger.Incremental, Position: p.Name, Inputs: chosen.Inputs()})
	var proposal ledger.Proposal
	o.check(json.Unmarshal([]byte(loc.Update.Entry), &proposal))
	proposal.Apart = chosen.Apart
	loc.Consumes, loc.Update.Roots, loc.Update.Entry = change.Encode(), o.roots(), proposal.Encode()
	o.check(o.commit(loc))
	var read []string
	for _, in := range chosen.Inputs() {
		if in.Use == ledger.Consumed {
			read = append(read, in.Name)
		}
	}
	return cmp.Or(strings.Join(read, " "), nothing)
}

func (o *output) expect(want string, request newfiles.Request, files ...ledger.Input) {
	o.t.Helper()
	if got := o.run(request, files...); got != want {
		o.t.Fatalf("the run gives %s, want %s", got, want)
	}
}

// consume runs the job with files that must all be new.
func (o *output) consume(files ...ledger.Input) {
	o.t.Helper()
	var names []string
	for _, f := range files {
		names = append(names, f.Name)
	}
	o.expect(strings.Join(names, " "), plain, files...)
}

type inputs = []ledger.Input

// file returns a file with a modification time, or an object with a version.
func file(name, content string, version int) ledger.Input {
	text, size := []byte(content), int64(len(content))
	in := ledger.FileOnDisk(name, size, time.Unix(int64(version), 0))
	if !in.OnDisk() {
		in = ledger.Object(name, size, fmt.Sprint(version))
	}
	start, end := text[:min(size, ledger.StartBytes)], text[max(size-ledger.EndBytes, 0):]
	in.Fingerprint = ledger.FingerprintOf(name, start, end)
	return in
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
