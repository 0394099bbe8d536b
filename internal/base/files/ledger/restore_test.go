package ledger_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
)

func TestRestore(t *testing.T) {
	pageEachEntry(t)
	for _, test := range []struct {
		name    string
		undone  []string
		request newfiles.Request
		files   inputs
		want    string
	}{
		{"one run", []string{"c2"}, plain, inputs{a, b}, "/in/b"},
		{"all runs", []string{"c1", "c2"}, plain, inputs{a, b}, "/in/a /in/b"},
		{"its input has moved", []string{"c2"}, plain, inputs{file("/in/done/b", "banana", 2)}, "/in/done/b"},
		{"its input is gone", []string{"c2"}, plain, inputs{a, c}, stops},
		{"its input is given up", []string{"c2"}, adopt, inputs{a, c}, "/in/c"},
	} {
		t.Run(test.name, func(t *testing.T) {
			o := newOutput(t)
			o.consume(a)
			o.consume(b)
			o.audit.Undone = test.undone
			o.expect(test.want, test.request, test.files...)
			if test.want != stops {
				o.expect(nothing, plain, test.files...)
			}
		})
	}
}

func TestRestoreBringsBackAnEarlierVersion(t *testing.T) {
	o := newOutput(t)
	changed := file("/in/a", "apricot", 2)
	o.consume(a)
	o.expect("/in/a", reread, changed)
	o.audit.Undone = []string{"c2"}
	o.expect(stops, plain, changed)
}

func TestReviveFiles(t *testing.T) {
	o := newOutput(t)
	o.consume(a)
	o.audit.Undone = []string{"c1"}
	o.expect("/in/b", adopt, b)
	o.audit = plan.Audit{Undone: []string{"c2"}, Revived: []string{"c1"}}
	o.expect("/in/b", plain, a, b)
}

func TestRestoreAndReviveRuns(t *testing.T) {
	o := newOutput(t)
	advance := func(from, to string) {
		advances := []plan.Advance{{Source: "queue", From: from, To: to}}
		o.add(ledger.Entry{Kind: ledger.Incremental, Name: to, Advances: advances})
	}
	expect := func(position string, commits ...string) {
		t.Helper()
		v := o.view()
		if v.Positions["queue"] != position || !slices.Equal(v.Commits, commits) || len(v.Runs) != len(commits) {
			t.Fatalf("got %q after %v of %q, want %q after %v",
				v.Positions["queue"], v.Commits, v.Runs, position, commits)
		}
	}
	advance("", "10")
	advance("10", "20")
	advance("20", "30")
	o.audit.Undone = []string{"c2", "c3"}
	expect("10", "c1")
	advance("10", "40")
	o.audit = plan.Audit{Undone: []string{"c4"}, Revived: []string{"c2", "c3"}}
	expect("30", "c1", "c2", "c3")
}

func TestRestoreOfAnUnknownCommit(t *testing.T) {
	o := newOutput(t)
	o.consumeHashes(a)
	if o.audit.Undone = []string{""}; !o.view().Ahead {
		t.Error("the position does not count as ahead of the rows")
	}
}

func TestTimeOfTheReplacer(t *testing.T) {
	pageEachEntry(t)
	o := newOutput(t)
	expect := func(want int64) {
		t.Helper()
		if v := o.view(); v.ReplacerSubmitted != want {
			t.Fatalf("after %d commits, the replacer %q has the time %d, want %d",
				o.commits, v.Replacer, v.ReplacerSubmitted, want)
		}
	}
	o.add(ledger.Entry{Kind: ledger.Full, Name: "tuesday", Submitted: 2, Replaces: true})
	o.add(ledger.Entry{Kind: ledger.Full, Name: "wednesday", Submitted: 3})
	expect(2)
	o.add(ledger.Entry{Kind: ledger.Full, Name: "monday", Submitted: 1, Replaces: true})
	expect(1)
	o.audit.Undone = []string{"c3"}
	expect(2)
	withoutEntry := &plan.Update{Commit: "old", Run: "job/thursday/0", Replaces: true}
	o.check(o.commit(plan.Location{Mode: plan.Append, Update: withoutEntry}))
	expect(0)
}

func TestRestoreBringsBackAnAdoptedVersion(t *testing.T) {
	o := newOutput(t)
	o.expect(nothing, adopt, a)
	o.expect("/in/a", reread, file("/in/a", "apricot", 2))
	o.audit.Undone = []string{"c2"}
	o.expectStop("has changed", file("/in/a", "apricot", 2))
}

func TestRestoreKeepsOldRunNames(t *testing.T) {
	o := newOutput(t)
	load := func(name string) ledger.Entry { return ledger.Entry{Job: o.job, Name: name, Kind: ledger.Full} }
	o.add(load("kept"))
	o.add(load("undone"))
	later := o.propose(load("later"))
	for i := range 1000 {
		later.Update.Supersedes = append(later.Update.Supersedes, fmt.Sprint("job/", i, "/0"))
	}
	o.check(o.commit(later))
	o.audit.Undone = []string{"c2"}
	if err := o.commit(o.propose(load("kept"))); !errors.Is(err, manifest.ErrDuplicate) {
		t.Errorf("a run commits twice: %v", err)
	}
	o.add(load("undone"))
}
