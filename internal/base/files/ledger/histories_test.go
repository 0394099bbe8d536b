package ledger_test

import (
	"fmt"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
)

// expectUnread checks that a run stops, or skips files whose rows the output has.
func (o *output) expectUnread(request newfiles.Request, files ...storedFile) {
	o.t.Helper()
	if got := o.run(request, files...); got != stops && got != nothing {
		o.t.Errorf("the run doubles the rows of %s", got)
	}
}

func TestRowsAreNotDoubled(t *testing.T) {
	pageEachEntry(t)
	for name, history := range map[string]func(o *output){
		"restore to a full load": func(o *output) {
			o.load(a)
			o.expect("/in/b", adopt, a, b)
			o.audit.Undone = []string{"c2"}
			o.expect("/in/b", adopt, a, b)
		},
		"loaded file is listed later": func(o *output) {
			o.load(a)
			o.expect("/in/b", reread, b)
			o.expectUnread(plain, a, b)
		},
		"loaded files of one name are copied": func(o *output) {
			o.load(file("/old/eu/a", "apple", 1), file("/old/us/a", "apricot", 2))
			o.expectUnread(adopt, file("/in/eu/a", "apple", 3), file("/in/us/a", "apricot", 4))
		},
		"one of many jobs is renamed": func(o *output) {
			o.consume(a)
			for i := range 20 {
				o.job = fmt.Sprint("customer", i)
				o.consume(file("/in/"+o.job, o.job+"\n", i))
			}
			o.job = "renamed"
			o.expectUnread(plain, a)
		},
		"commit without an entry follows damage": func(o *output) {
			o.consume(a)
			o.value = o.value[1:]
			_ = o.commit(plan.Location{Mode: plan.Append, Update: &plan.Update{Commit: "unnamed"}}) // it may refuse
			o.expectUnread(plain, a)
		},
		"gzip keeps the original": func(o *output) {
			o.consume(a)
			o.expectUnread(plain, a, file("/in/a.gz", gzipped("apple"), 1))
		},
		"file is decompressed": func(o *output) {
			o.consume(file("/in/a.gz", gzipped("apple"), 1))
			o.expectUnread(plain, a)
		},
	} {
		t.Run(name, func(t *testing.T) { history(newOutput(t)) })
	}
}

func TestCompactionHazards(t *testing.T) {
	pageEachEntry(t)
	for name, history := range map[string]func(w, r *output, part storedFile){
		"the compaction uses another mount": func(w, r *output, part storedFile) {
			r.consume(part)
			part.Name = "/mnt" + part.Name
			r.expectUnread(plain, w.write(ledger.Copy, "part-all", part))
		},
		"a full load has read the original": func(w, r *output, part storedFile) {
			r.load(part)
			r.expectUnread(plain, w.write(ledger.Copy, "part-all", part))
		},
		"the reader is renamed": func(w, r *output, part storedFile) {
			r.consume(part)
			r.job = "renamed"
			r.expectUnread(plain, w.write(ledger.Copy, "part-all", part))
		},
		"the page is lost": func(w, r *output, part storedFile) {
			r.consume(part)
			all := w.write(ledger.Copy, "part-all", part)
			clear(w.pages)
			r.expectUnread(plain, all)
		},
		"the original has changed": func(w, r *output, part storedFile) {
			r.consume(part)
			r.expect(stops, plain, w.write(ledger.Copy, "part-all", file(part.Name, "other rows", 9)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, r := newPipeline(t)
			history(w, r, w.write(ledger.Incremental, "part-a", a))
		})
	}
}

func TestRestoreMissesAFileWithACommonHead(t *testing.T) {
	o, head := newOutput(t), noise(ledger.StartBytes)
	kept, gone := file("/in/a", head+"a", 1), file("/in/b", head+"b", 2)
	o.expect("/in/a /in/b", reread, kept, gone)
	o.audit.Undone = []string{"c1"}
	o.expectStop("the rows of /in/b, which", kept)
	o.expect("/in/a /in/done/b", reread, kept, file("/in/done/b", gone.content, 2))
}

func TestRestoreWithADamagedIndex(t *testing.T) {
	o := newOutput(t)
	o.consume(a)
	o.consume(b)
	o.value, o.audit.Undone = o.value[:len(o.value)-1], []string{"c2"}
	o.expect(nothing, adopt, a)
}

func TestDailyRunsNeedNoOldPages(t *testing.T) {
	pageEachEntry(t)
	o := newOutput(t)
	o.write(ledger.Full, "part-a", fillsAPage())
	var files inputs
	for day := range 5 {
		o.root = fmt.Sprintf("/in/%d/", day)
		files = append(files, file(o.root+"a", header+o.root, day))
		o.reads = 0
		_, _, err := o.list(plain, files)
		if o.check(err); day > 0 && o.reads > 0 {
			t.Errorf("the listing reads %d of %d pages", o.reads, len(o.pages))
		}
		o.expect(o.root+"a", plain, files...)
	}
}

func TestRestoreIsTakenBackAfterARun(t *testing.T) {
	o := newOutput(t)
	o.consume(a)
	o.audit.Undone = []string{"c1"}
	o.consume(a, b)
	o.audit = plan.Audit{Undone: []string{"c2"}, Revived: []string{"c1"}}
	o.expect("/in/b", plain, a, b)
}

func TestRotatedFile(t *testing.T) {
	o, rotated, next := newOutput(t), file("/in/a.1", "apple", 1), file("/in/a", "apricot", 2)
	o.consume(a)
	o.expect(stops, plain, next, rotated)
	o.expect("/in/a", reread, next, rotated)
}

func TestRestoreUndoesARename(t *testing.T) {
	o := newOutput(t)
	o.add(ledger.Entry{Kind: ledger.Incremental, Advances: []plan.Advance{{Source: "old", To: "5"}}})
	rename := []plan.Advance{{Source: "old", From: "5"}, {Source: "new", To: "7"}}
	o.add(ledger.Entry{Kind: ledger.Incremental, Advances: rename})
	o.audit.Undone = []string{"c2"}
	v := o.view()
	if _, known := v.Positions["new"]; known || v.Positions["old"] != "5" || len(v.Roots) != 1 {
		t.Errorf("the positions are %q, with the roots %v", v.Positions, v.Roots)
	}
}

func TestLoadWithoutItsInputs(t *testing.T) {
	o := newOutput(t)
	load := o.propose(ledger.Entry{Name: "load", Kind: ledger.Full})
	load.Inputs = ""
	o.check(o.commit(load))
	o.expect(stops, plain, a)
}
