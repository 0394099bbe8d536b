package newfiles

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
)

// What an output may know of the file /in/a.
var (
	unknown   = ledger.Evidence{}
	same      = ledger.Evidence{Known: true, Same: true}
	changed   = ledger.Evidence{Known: true}
	loaded    = ledger.Evidence{Load: &ledger.Entry{}}
	ofRival   = ledger.Evidence{Rival: "other"}
	moved     = ledger.Evidence{Twins: []ledger.Twin{{Name: "/in/b", Identical: true, Gone: true}}}
	similar   = ledger.Evidence{Twins: []ledger.Twin{{Name: "/in/b", Gone: true}}}
	duplicate = ledger.Evidence{Twins: []ledger.Twin{{Name: "/in/b", Identical: true}}}
	namesake  = ledger.Evidence{Twins: []ledger.Twin{{Name: "/in/eu/a"}}}
	relocated = ledger.Evidence{Twins: []ledger.Twin{{Name: "/old/a"}}}
	compacted = ledger.Evidence{Lineage: &ledger.Lineage{Consumed: true}}
	mixed     = ledger.Evidence{Lineage: &ledger.Lineage{Consumed: true, Unread: true}}
	rebuilt   = ledger.Evidence{Lineage: &ledger.Lineage{Rebuilt: true, Unread: true}}
)

// factsOf returns facts with one file, and an output for each piece of evidence.
func factsOf(evidence ...ledger.Evidence) Facts {
	f := Facts{Roots: []string{"/in/"}, Files: []File{{Name: "/in/a", Evidence: evidence}}}
	for i := range evidence {
		f.Outputs = append(f.Outputs, Output{View: &ledger.View{Name: fmt.Sprint("out", i)}, Extends: true})
	}
	return f
}

func (f Facts) with(changes ...func(Facts)) Facts {
	for _, change := range changes {
		change(f)
	}
	return f
}

func upserts(f Facts)   { f.Outputs[0].Upserts = true }
func done(f Facts)      { f.Outputs[0].Done = true }
func repaired(f Facts)  { f.Outputs[0].Repaired = true }
func untracked(f Facts) { f.Outputs[0].Untracked = true }
func lost(f Facts)      { f.Outputs[0].Lost = true }
func empty(f Facts)     { f.Outputs[0].Extends = false }
func original(f Facts)  { f.Files[0].Original = true }
func deferred(f Facts)  { f.Files[0].Deferred = true }

// outcome says what becomes of the file. An exclamation mark stands for a warning that names it.
func outcome(facts Facts, request Request) string {
	result, err := Choose(facts, request)
	in, recorded := result.Recorded[0]
	use := cmp.Or(string(in.Use), "read")
	switch {
	case err != nil:
		return "stop"
	case !recorded:
		return "left"
	case strings.Contains(fmt.Sprint(result.Warnings), in.Name):
		return use + "!"
	}
	return use
}

func TestStandingsAndFlags(t *testing.T) {
	for _, test := range []struct {
		name                 string
		facts                Facts
		plain, adopt, reread string
	}{
		{"new", factsOf(unknown), "read", "read", "read"},
		{"beyond the limit", factsOf(unknown).with(deferred), "left", "left", "left"},
		{"changed", factsOf(changed), "stop", "adopted!", "read!"},
		{"moved", factsOf(moved), "moved", "moved", "moved"},
		{"like a vanished file", factsOf(similar), "stop", "adopted!", "read!"},
		{"like a present file", factsOf(duplicate), "read", "read", "read"},
		{"like a present file of its name", factsOf(namesake), "read!", "read!", "read!"},
		{"like a file in a former root", factsOf(relocated), "stop", "adopted!", "read!"},
		{"loaded", factsOf(loaded), "stop", "adopted!", "read!"},
		{"of another job", factsOf(ofRival), "stop", "adopted!", "read!"},
		{"compacted", factsOf(compacted), "moved", "moved", "moved"},
		{"compacted with new rows", factsOf(mixed), "stop", "adopted!", "read!"},
		{"rebuilt", factsOf(rebuilt), "stop", "adopted!", "read!"},

		{"upsert of a loaded file", factsOf(loaded).with(upserts), "read", "read", "read"},
		{"upsert of a mixed part", factsOf(mixed).with(upserts), "read", "read", "read"},
		{"upsert of a rebuilt part", factsOf(rebuilt).with(upserts), "read", "read", "read"},

		{"empty output", factsOf(unknown).with(empty), "read", "adopted!", "read"},
		{"untracked rows", factsOf(unknown).with(untracked), "stop", "adopted!", "read"},
		{"lost index", factsOf(unknown).with(lost), "stop", "adopted!", "read"},

		{"in one of two outputs", factsOf(same, unknown), "stop", "adopted!", "stop"},
		{"in two versions", factsOf(same, changed), "stop", "adopted!", "stop"},
		{"in two accepted versions", factsOf(same, changed).with(repaired), "moved", "moved", "moved"},
		{"loaded, and of another job", factsOf(loaded, ofRival), "stop", "adopted!", "stop"},
		{"of another job in one output", factsOf(ofRival, unknown), "stop", "adopted!", "read!"},

		{"half committed", factsOf(same, unknown).with(done), "read", "read", "read"},
		{"half committed in doubt", factsOf(same, similar).with(done, original), "read!", "read!", "read!"},
		{"new after half a commit", factsOf(unknown, unknown).with(done), "left", "left", "left"},
	} {
		want := map[Request]string{{}: test.plain, {Adopt: true}: test.adopt, {Reread: true}: test.reread}
		for request, want := range want {
			if got := outcome(test.facts, request); got != want {
				t.Errorf("%s with %+v: got %s, want %s", test.name, request, got, want)
			}
		}
	}
}

func TestRetryReadsOnlyOriginals(t *testing.T) {
	for want, facts := range map[string]Facts{"left": factsOf(unknown), "read": factsOf(unknown).with(original)} {
		if got := outcome(facts, Request{Pinned: true}); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestStopDescribesEachKindOnce(t *testing.T) {
	facts := factsOf(changed)
	for i, e := range []ledger.Evidence{similar, changed, changed, ofRival, changed, changed, mixed} {
		in := ledger.Input{Name: fmt.Sprint("/in/", i)}
		facts.Files = append(facts.Files, File{Input: in, Evidence: []ledger.Evidence{e}})
	}
	_, err := Choose(facts, Request{})
	if err == nil || fault.ClassOf(err) != fault.Permanent {
		t.Fatalf("got %v, want a permanent error", err)
	}
	const others = "likewise /in/1, /in/2, /in/4 and 1 more"
	for _, want := range []advice{"input /in/a", others, changedAdvice, eitherAdvice, rivalAdvice, mixedAdvice} {
		if strings.Count(err.Error(), string(want)) != 1 {
			t.Errorf("%q should have %q once", err, want)
		}
	}
}

func TestCheckLoad(t *testing.T) {
	for stops, all := range map[bool][]ledger.Evidence{
		true:  {same, changed, moved, similar, compacted},
		false: {unknown, duplicate, ofRival},
	} {
		for _, e := range all {
			if err := CheckLoad(factsOf(e)); (err != nil) != stops {
				t.Errorf("%+v: got %v", e, err)
			}
		}
	}
}

func TestLimit(t *testing.T) {
	for limit, want := range map[Limit][]int64{
		{}:          {10, 20, 30, 1},
		{Files: 2}:  {10, 20},
		{Bytes: 1}:  {10},
		{Bytes: 29}: {10},
		{Bytes: 30}: {10, 20},
	} {
		var got []int64
		for _, size := range []int64{10, 20, 30, 1} {
			if limit.Takes(size) {
				got = append(got, size)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%+v takes %v, want %v", limit, got, want)
		}
	}
}
