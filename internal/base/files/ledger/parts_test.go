package ledger_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// write commits a part that is made from some inputs, and returns it as a reader finds it.
func (o *output) write(kind ledger.Kind, name string, from ...storedFile) storedFile {
	return o.writeAs(ledger.Entry{Kind: kind, Inputs: loaded(from)}, name)
}

func (o *output) writeAs(e ledger.Entry, name string) storedFile {
	e.Files, e.Submitted = []plan.Written{{Name: name, Rows: 1}}, cmp.Or(e.Submitted, int64(o.commits+1))
	o.add(e)
	return file("/in/"+name, "rows of "+name+".", o.commits)
}

func newPipeline(t *testing.T) (writer, reader *output) {
	writer, reader = newOutput(t), newOutput(t)
	reader.upstream = writer
	return writer, reader
}

func TestCompactedParts(t *testing.T) {
	pageEachEntry(t)
	for read, want := range []string{"/in/part-all", stops, nothing} {
		for _, twice := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d of 2 consumed/twice=%v", read, twice), func(t *testing.T) {
				w, r := newPipeline(t)
				parts := inputs{w.write(ledger.Incremental, "part-a", a), w.write(ledger.Incremental, "part-b", b)}
				for _, part := range parts[:read] {
					r.consume(part)
				}
				if twice {
					parts = inputs{w.write(ledger.Copy, "part-between", parts...)}
				}
				r.expect(want, plain, w.write(ledger.Copy, "part-all", parts...))
			})
		}
	}
}

func TestPartitionsAreTracedSeparately(t *testing.T) {
	w, r := newPipeline(t)
	parts := inputs{w.write(ledger.Incremental, "k=1/part-a", a), w.write(ledger.Incremental, "k=2/part-b", b)}
	r.consume(parts[0])
	files := []plan.Written{{Name: "k=1/part-all", Rows: 1}, {Name: "k=2/part-all", Rows: 1}}
	w.add(ledger.Entry{Kind: ledger.Copy, Inputs: loaded(parts), Files: files})
	r.expect("/in/k=2/part-all", plain, file("/in/k=1/part-all", "x", 3), file("/in/k=2/part-all", "y", 3))
}

func TestPartIsKnownWhereverItsDirectoryIs(t *testing.T) {
	w, r := newPipeline(t)
	parts := inputs{w.write(ledger.Incremental, "part-a"), w.write(ledger.Incremental, "part-b")}
	r.consume(parts[0])
	r.root = "/copy/"
	copies := inputs{file("/copy/part-a", parts[0].content, 8), file("/copy/part-b", parts[1].content, 9)}
	r.expect("/copy/part-b", plain, copies...)
	w.write(ledger.Copy, "part-all", parts...)
	r.expect(nothing, plain, file("/copy/part-all", "all", 10))
}

func TestEqualPartsAreDifferentRows(t *testing.T) {
	w, r := newPipeline(t)
	var parts inputs
	for _, name := range []string{"part-a", "part-b", "part-c"} {
		parts = append(parts, file(w.write(ledger.Incremental, name).Name, "apple", 1))
	}
	r.consume(parts[:2]...)
	r.expect("/in/part-c", plain, parts...)
}

func TestPartUnderOtherArguments(t *testing.T) {
	w, r := newPipeline(t)
	part := w.write(ledger.Incremental, "part-a")
	r.under("region=eu").consume(part)
	all := w.write(ledger.Copy, "part-all", part)
	r.under("region=us").expectStop("other arguments", all)
	r.under("region=eu").expect(nothing, plain, all)
}

func TestOutputsOf(t *testing.T) {
	for name, want := range map[string][]string{
		"/in/a":                     nil,
		"/part-0":                   {"/"},
		"/in/eu/part-0":             {"/in/eu/"},
		"s3://b/out/k=1/j=2/part-0": {"s3://b/out/", "s3://b/out/k=1/", "s3://b/out/k=1/j=2/"},
	} {
		if got := ledger.OutputsOf(name); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
