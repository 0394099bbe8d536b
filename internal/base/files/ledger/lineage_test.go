package ledger_test

import (
	"fmt"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// write commits a part that is made from some inputs, and returns it as a reader finds it.
func (o *output) write(kind ledger.Kind, name string, from ...ledger.Input) ledger.Input {
	if kind != ledger.Incremental {
		from = loaded(from)
	}
	o.add(ledger.Entry{Kind: kind, Inputs: from, Files: []plan.Written{{Name: name, Rows: 1}}})
	return file("/in/"+name, name, o.commits)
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

func TestRebuiltOutput(t *testing.T) {
	for _, test := range []struct {
		name    string
		removed bool
		kind    ledger.Kind
		from    ledger.Input
		want    string
	}{
		{"from the same input", true, ledger.Incremental, a, stops},
		{"from moved input", true, ledger.Incremental, file("/done/a", "apple", 2), stops},
		{"by a full load", true, ledger.Full, a, stops},
		{"from other input", true, ledger.Incremental, b, "/in/part-new"},
		{"only appended to", false, ledger.Incremental, a, "/in/part-new"},
	} {
		t.Run(test.name, func(t *testing.T) {
			w, r := newPipeline(t)
			r.consume(w.write(ledger.Incremental, "part-old", a))
			if test.removed {
				w.value = nil
			}
			r.expect(test.want, plain, w.write(test.kind, "part-new", test.from))
		})
	}
}
