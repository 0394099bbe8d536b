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
	isUnknown  = ledger.Evidence{}
	isSame     = ledger.Evidence{Consumed: true, Same: true}
	isMoved    = ledger.Evidence{Consumed: true, Was: "/in/b"}
	isChanged  = ledger.Evidence{Changed: true}
	isRepeated = ledger.Evidence{Repeats: "/in/b"}
	isMixed    = ledger.Evidence{Mixed: true}
	isLoaded   = ledger.Evidence{Load: &ledger.Entry{}}
	isOfRival  = ledger.Evidence{Rival: "other"}

	hasOtherArguments = ledger.Evidence{Consumed: true, Same: true, Other: &ledger.Arguments{Salt: 1}}
)

// factsOf returns facts with one file, and an output for each piece of evidence.
func factsOf(evidence ...ledger.Evidence) Facts {
	f := Facts{Roots: []string{"/in/"}, Files: []File{{Name: "/in/a", Size: 1, Evidence: evidence}}}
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

func upserts(f Facts)    { f.Outputs[0].Upserts = true }
func unrecorded(f Facts) { f.Outputs[0].Unrecorded = true }
func lost(f Facts)       { f.Outputs[0].Lost = true }
func empty(f Facts)      { f.Outputs[0].Extends = false }
func original(f Facts)   { f.Files[0].Original = true }
func deferred(f Facts)   { f.Files[0].Deferred = true }
func mayRepeat(f Facts)  { f.Files[0].MayRepeat = true }
func repeatsNew(f Facts) { f.Files[0].Repeats = "/in/b" }
func noBytes(f Facts)    { f.Files[0].Size = 0 }

// outcome says what becomes of the file. An exclamation mark stands for a warning that names it.
func outcome(facts Facts, request Request) string {
	result, err := Choose(facts, request)
	in, recorded := result.Recorded[0]
	use := cmp.Or(string(in.Use), "read")
	switch {
	case fault.IsStop(err):
		return "stop"
	case err != nil:
		return err.Error()
	case result.Waiting[0]:
		return "left"
	case !recorded:
		return "skipped"
	case strings.Contains(fmt.Sprint(result.Warnings), in.Name):
		return use + "!"
	}
	return use
}

// outcomes has those of a run without a flag, with --adopt and with --reread.
type outcomes struct {
	name                 string
	facts                Facts
	plain, adopt, reread string
}

func checkOutcomes(t *testing.T, request Request, tests []outcomes) {
	t.Helper()
	adopt, reread := request, request
	adopt.Adopt, reread.Reread = true, true
	for _, test := range tests {
		for request, want := range map[Request]string{request: test.plain, adopt: test.adopt, reread: test.reread} {
			if got := outcome(test.facts, request); got != want {
				t.Errorf("%s with %+v: got %s, want %s", test.name, request, got, want)
			}
		}
	}
}

func TestIncrementalRun(t *testing.T) {
	checkOutcomes(t, Request{}, []outcomes{
		{"new", factsOf(isUnknown), "read", "read", "read"},
		{"beyond the limit", factsOf(isUnknown).with(deferred), "left", "left", "left"},
		{"consumed", factsOf(isSame), "skipped", "skipped", "skipped"},
		{"moved", factsOf(isMoved), "moved", "moved", "moved"},
		{"changed", factsOf(isChanged), "stop", "adopted!", "read!"},
		{"changed, and equal files are usual", factsOf(isChanged).with(mayRepeat), "stop", "adopted!", "read!"},
		{"repeats a consumed file", factsOf(isRepeated), "stop", "adopted!", "read!"},
		{"repeats a new file", factsOf(isUnknown).with(repeatsNew), "stop", "adopted!", "read!"},
		{"may repeat", factsOf(isRepeated).with(mayRepeat), "read", "read", "read"},
		{"other arguments", factsOf(hasOtherArguments), "stop", "skipped", "read!"},
		{"other arguments, but no bytes", factsOf(hasOtherArguments).with(noBytes), "skipped", "skipped", "skipped"},
		{"loaded", factsOf(isLoaded), "stop", "adopted!", "read!"},
		{"upsert of a loaded file", factsOf(isLoaded).with(upserts), "stop", "adopted!", "read!"},
		{"of another job", factsOf(isOfRival), "stop", "adopted!", "read!"},
		{"compacted with new rows", factsOf(isMixed), "stop", "adopted!", "read!"},

		{"empty output", factsOf(isUnknown).with(empty), "read", "adopted!", "read"},
		{"unrecorded rows", factsOf(isUnknown).with(unrecorded), "stop", "adopted!", "read"},
		{"lost index", factsOf(isUnknown).with(lost), "stop", "adopted!", "read"},

		{"in one of two outputs", factsOf(isSame, isUnknown), "stop", "adopted!", "stop"},
		{"in two versions", factsOf(isSame, isChanged), "stop", "adopted!", "read!"},
		{"moved for one output", factsOf(isSame, isMoved), "moved", "moved", "moved"},
		{"of another job in one output", factsOf(isOfRival, isUnknown), "stop", "adopted!", "read!"},
	})
}

func TestNamedLoad(t *testing.T) {
	checkOutcomes(t, Request{Loads: true}, []outcomes{
		{"new", factsOf(isUnknown), "read", "read", "read"},
		{"empty output", factsOf(isUnknown).with(empty), "read", "read", "read"},
		{"consumed", factsOf(isSame), "stop", "skipped", "read!"},
		{"moved", factsOf(isMoved), "stop", "moved!", "read!"},
		{"changed", factsOf(isChanged), "stop", "adopted!", "read!"},
		{"repeated", factsOf(isRepeated), "stop", "adopted!", "read!"},
	})
}

// Without its lookup table, a join would drop the rows of the new file.
func TestLoadAdoptsNoWholeSource(t *testing.T) {
	facts := factsOf(isSame)
	facts.Files = append(facts.Files, File{Name: "/in/b", Size: 1, Evidence: []ledger.Evidence{isUnknown}})
	for source, stops := range []bool{false, true} {
		facts.Files[1].Source = source
		if _, err := Choose(facts, Request{Loads: true, Adopt: true}); fault.IsStop(err) != stops {
			t.Errorf("with the new file in source %d: got %v", source, err)
		}
	}
}

func TestStopForNewNameShowsChangedFile(t *testing.T) {
	facts := factsOf(isChanged)
	facts.Outputs[0].Continues, facts.Outputs[0].Shared = "former", "/in/b"
	_, err := Choose(facts, Request{})
	if text := fmt.Sprint(err); !strings.Contains(text, "job former") || !strings.Contains(text, "/in/a has changed") {
		t.Errorf("got %v", err)
	}
}

func TestRetry(t *testing.T) {
	checkOutcomes(t, Request{Pinned: true}, []outcomes{
		{"original", factsOf(isUnknown).with(original), "read", "read", "read"},
		{"late", factsOf(isUnknown), "left", "left", "left"},
	})
}

func TestRetryAfterHalfACommit(t *testing.T) {
	checkOutcomes(t, Request{Pinned: true, Partial: true}, []outcomes{
		{"original", factsOf(isUnknown).with(original), "read", "read", "read"},
		{"the first try has answered the stop", factsOf(isRepeated).with(original), "read", "read", "read"},
		{"late", factsOf(isChanged), "left", "left", "left"},
		{"in one of two outputs", factsOf(isSame, isUnknown).with(original), "stop", "adopted!", "stop"},
	})
}

func TestStopDescribesEachKindOnce(t *testing.T) {
	facts := factsOf(isChanged)
	for i, e := range []ledger.Evidence{isRepeated, isChanged, isChanged, isOfRival, isChanged, isChanged, isMixed} {
		in := ledger.Input{Name: fmt.Sprint("/in/", i), Size: 1}
		facts.Files = append(facts.Files, File{Input: in, Evidence: []ledger.Evidence{e}})
	}
	_, err := Choose(facts, Request{})
	if !fault.IsStop(err) {
		t.Fatalf("got %v, want a stop", err)
	}
	const others = "likewise /in/1, /in/2, /in/4 and 1 more"
	for _, want := range []string{"/in/a has changed", others, "/in/0 begins with", "job other", "/in/6 may have some rows"} {
		if strings.Count(err.Error(), want) != 1 {
			t.Errorf("%q should have %q once", err, want)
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
