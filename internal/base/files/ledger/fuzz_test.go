package ledger_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// usedOutput has entries of each kind.
func usedOutput(t testing.TB) *output {
	o := newOutput(t)
	o.consume(a)
	o.load(b)
	o.write(ledger.Copy, "part-all", o.write(ledger.Incremental, "part-c", c))
	return o
}

// exercise asks a ledger all questions, with and without a restore. Any of them may fail, but none may panic.
func (o *output) exercise() {
	ctx := o.t.Context()
	for _, audit := range []plan.Audit{{}, {Undone: []string{"c1"}, Revived: []string{"c2"}}} {
		l, err := ledger.OpenValue(ctx, "out", o.value, audit, o)
		if err != nil {
			continue
		}
		r := ledger.Run{Job: o.job, Name: "load1", Args: "other"}
		v, err := l.View(ctx, r, o.scope())
		if err != nil {
			continue
		}
		_, _ = l.Lacks(ctx, r, ledger.Full, "out", l, "other")
		p, err := l.Position(r, v.Equivalence)
		if err != nil {
			continue
		}
		files := []ledger.Input{file("/in/done/a", "apple", 1).Input, a.Input, b.Input, {Name: "outpart-all"}}
		files[0].Fingerprint = ledger.FingerprintOf(ledger.Ends{Start: []byte("apple"), Text: []byte("apple")})
		_, _ = p.Unsampled(ctx)
		_, _ = p.FindStale(ctx, l, files)
		if evidence, err := p.Examine(ctx, files, v); err == nil {
			_ = p.Trace(ctx, l, []*ledger.Input{&files[3]}, []*ledger.Evidence{&evidence[3]}, map[string]string{})
			_ = p.Compare(ctx, files, evidence, movedApple{})
		}
	}
}

// movedApple implements ledger.Files for one file.
type movedApple struct{}

func (movedApple) EachText(_ context.Context, files []int, use func(int, []byte)) error {
	for _, i := range files {
		use(i, []byte("apple"))
	}
	return nil
}

func (movedApple) HasRecords(context.Context, int, int, string) (bool, error) { return true, nil }

func (movedApple) IsGone(ledger.Input) (bool, error) { return true, nil }

// FuzzValue checks that a connector's value keeps its index through a commit that consumes nothing.
func FuzzValue(f *testing.F) {
	value := usedOutput(f).value
	f.Add(value)
	f.Add(value[:len(value)-1])
	f.Add(value[1:])
	f.Fuzz(func(t *testing.T, value []byte) {
		o := newOutput(t)
		o.value = value
		o.exercise()
		_, intact := ledger.ParseValue(value)
		if _, err := ledger.OpenValue(t.Context(), "out", value, plan.Audit{}, o); err != nil || !intact {
			return
		}
		update := &plan.Update{Commit: "next"}
		if o.commit(plan.Location{Mode: plan.Append, Update: update}) != nil {
			return
		}
		_, was, _ := bytes.Cut(value, []byte("\n"))
		_, is, _ := bytes.Cut(o.value, []byte("\n"))
		if !o.open().Manifest.Has(update) || !bytes.Equal(was, is) {
			t.Errorf("%q becomes %q", value, o.value)
		}
	})
}

// withPosition returns a value in which one position is replaced.
func withPosition(t *testing.T, value []byte, key, text string) []byte {
	parsed, _ := ledger.ParseValue(value)
	parsed.Manifest.Positions[key] = text
	line, err := json.Marshal(parsed.Manifest)
	if err != nil {
		t.Fatal(err)
	}
	return append(line, value[bytes.IndexByte(value, '\n'):]...)
}

func FuzzHead(f *testing.F) {
	used := usedOutput(f)
	f.Add(used.view().Positions[manifest.LedgerKey])
	f.Add(`{"format":2,"jobs":{"job":{"args":"x","equivalent":[[1,2],[]]}}}`)
	f.Add(`{"jobs":null,"undone":null,"open_page":true,"entries":[null]}`)
	next := used.propose(ledger.Entry{Kind: ledger.Full, Replaces: true})
	pageEachEntry(f)
	f.Fuzz(func(t *testing.T, head string) {
		o := newOutput(t)
		o.value = withPosition(t, used.value, manifest.LedgerKey, head)
		o.exercise()
		_, err := ledger.OpenValue(t.Context(), "out", o.value, plan.Audit{}, o)
		if err == nil && o.commit(next) == nil {
			o.exercise()
		}
	})
}

// FuzzPage gives each page the right ID, or it would count as lost.
func FuzzPage(f *testing.F) {
	pageEachEntry(f)
	used := usedOutput(f)
	f.Add(string(used.pages[used.view().PageIDs()[0]]), false)
	f.Add(`{"number":1,"commit":"c1","kind":"full","inputs":[{"name":"/in/b","hashed":"AA=="}]}
{"number":2,"kind":"copy","inputs":[{"name":"/in/part-all","size":1}],"files":[{"name":"part-all","rows":1}]}`, true)
	f.Fuzz(func(t *testing.T, page string, compress bool) {
		if compress {
			page = gzipped(page)
		}
		o, id := newOutput(t), fmt.Sprintf("4-%.8x", sha256.Sum256([]byte(page)))
		o.value, o.pages[id] = withPosition(t, used.value, manifest.PagesKey, id), []byte(page)
		o.exercise()
	})
}

// FuzzProposal checks that a proposal is refused, or becomes the next entry.
func FuzzProposal(f *testing.F) {
	used := usedOutput(f)
	number := used.view().Number
	loc := used.propose(ledger.Entry{Kind: ledger.Incremental, Inputs: []ledger.Input{b.Input}})
	f.Add(loc.Update.Entry, loc.Inputs)
	f.Add(`{"number":-1,"seen":-1,"position":"p","apart":["job"],"accepts":[1,1]}`, "")
	f.Fuzz(func(t *testing.T, proposal, encoded string) {
		o := newOutput(t)
		o.value = used.value
		update := &plan.Update{Commit: "next", Entry: proposal, Roots: o.roots()}
		if proposal == "" || o.commit(plan.Location{Mode: plan.Append, Inputs: encoded, Update: update}) != nil {
			return
		}
		if o.exercise(); o.view().Number != number+1 {
			t.Errorf("entry %d follows entry %d", o.view().Number, number)
		}
	})
}
