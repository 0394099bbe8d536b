package ledger_test

import (
	"fmt"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// redoFirst replaces the first commit of an output.
var redoFirst = ledger.Entry{
	Name: "monday", Submitted: 1, Kind: ledger.Incremental, Repair: plan.Redo, Repaired: 5, Redoes: []string{"c1"},
}

func TestReplacedParts(t *testing.T) {
	const redoAdvice, rebuildAdvice = "(--id reader --redo)", "--rebuild"
	for name, test := range map[string]struct {
		replace func(w *output) inputs // returns the parts that are left
		advice  string
	}{
		"redone": {func(w *output) inputs { return inputs{w.writeAs(redoFirst, "part-new")} }, redoAdvice},
		"redone without rows": {func(w *output) inputs {
			w.add(redoFirst)
			return nil
		}, redoAdvice},
		"redone and compacted": {func(w *output) inputs {
			return inputs{w.write(ledger.Copy, "part-new", w.writeAs(redoFirst, "part-between"))}
		}, rebuildAdvice},
		"rebuilt": {func(w *output) inputs {
			rebuild := ledger.Entry{Kind: ledger.Incremental, Repair: plan.Rebuild, Replaces: true}
			return inputs{w.writeAs(rebuild, "part-new")}
		}, rebuildAdvice},
		"replaced": {func(w *output) inputs {
			return inputs{w.writeAs(ledger.Entry{Kind: ledger.Full, Replaces: true}, "part-new")}
		}, rebuildAdvice},
		"removed and written again": {func(w *output) inputs {
			w.value = nil
			return inputs{w.write(ledger.Incremental, "part-new")}
		}, rebuildAdvice},
	} {
		for _, adopts := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/adopts=", adopts), func(t *testing.T) {
				w, r := newPipeline(t)
				r.command.Name = "reader"
				r.consume(w.writeAs(ledger.Entry{Name: "monday", Kind: ledger.Incremental}, "part-old"))
				r.command.Name = ""
				parts := test.replace(w)
				r.expectStop(test.advice, parts...)
				switch {
				case adopts:
					r.expect(nothing, adopt, parts...)
				case len(parts) > 0:
					r.expect("/in/part-new", reread, parts...)
				default:
					r.expect(nothing, reread)
				}
				parts = append(parts, w.write(ledger.Incremental, "part-next"))
				r.expect("/in/part-next", plain, parts...)
			})
		}
	}
}

func TestRedoOfAnUnreadPart(t *testing.T) {
	w, r := newPipeline(t)
	w.writeAs(ledger.Entry{Name: "monday", Kind: ledger.Incremental}, "part-old")
	read := w.write(ledger.Incremental, "part-read")
	r.consume(read)
	r.expect("/in/part-new", plain, read, w.writeAs(redoFirst, "part-new"))
}

func TestAdoptionSkipsOnlyReplacements(t *testing.T) {
	w, r := newPipeline(t)
	r.consume(w.writeAs(ledger.Entry{Name: "monday", Kind: ledger.Incremental}, "part-old"))
	r.expect("/in/part-next", adopt, w.writeAs(redoFirst, "part-new"), w.write(ledger.Incremental, "part-next"))
}

// The output has as many entries as the reader has seen, or fewer.
func TestUpstreamIsRestoredFromABackup(t *testing.T) {
	w, r := newPipeline(t)
	first := w.write(ledger.Incremental, "part-a")
	backup := w.value
	r.consume(first, w.write(ledger.Incremental, "part-b"))
	w.value = backup
	r.expectStop("restored", first)
	r.expectStop("restored", first, w.write(ledger.Incremental, "part-c"))
}

func TestReplacementInAMovedDirectory(t *testing.T) {
	w, r := newPipeline(t)
	r.consume(w.writeAs(ledger.Entry{Name: "monday", Kind: ledger.Incremental}, "part-old"))
	w.writeAs(redoFirst, "part-new")
	r.root = "/moved/"
	r.expect(stops, plain, file("/moved/part-new", "other rows", 2))
}

func TestRestoreOfTheReaderKeepsItsAdoption(t *testing.T) {
	w, r := newPipeline(t)
	r.consume(w.writeAs(ledger.Entry{Name: "monday", Kind: ledger.Incremental}, "part-old"))
	part := w.writeAs(redoFirst, "part-new")
	r.expect(nothing, adopt, part)
	r.audit.Undone = []string{"c2"}
	r.expect(nothing, plain, part)
}

func TestAppendsNeedNoPagesOfTheReader(t *testing.T) {
	pageEachEntry(t)
	w, r := newPipeline(t)
	first := w.write(ledger.Incremental, "part-a")
	r.consume(first)
	r.reads = 0
	_, _, err := r.list(plain, inputs{first, w.write(ledger.Incremental, "part-b")})
	if r.check(err); r.reads > 0 {
		t.Errorf("the listing reads %d pages", r.reads)
	}
}
