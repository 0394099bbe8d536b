package manifest

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"fletch/internal/base/plan"
)

func label(job string, run int) string { return fmt.Sprintf("%s/%d/args", job, run) }

// afterRuns returns the state after some runs of a job, as a reader of the manifest finds it.
func afterRuns(t *testing.T, job string, runs int) (s State) {
	t.Helper()
	for i := range runs {
		var err error
		if s, err = s.Next(&plan.Update{Run: label(job, i)}, i%100 == 0); err != nil {
			t.Fatal(err)
		}
	}
	return Parse(Manifest{State: s}.Encode()).State
}

func TestRunNamesNeverExpire(t *testing.T) {
	const runs = maxRuns + 200
	s := afterRuns(t, "job", runs)
	if len(s.Runs) != maxRuns || len(s.OldRuns) != 200*oldRunBytes {
		t.Errorf("there are %d labels, and %d bytes for older ones", len(s.Runs), len(s.OldRuns))
	}
	for i := range runs {
		if _, err := s.Next(&plan.Update{Run: label("job", i)}, false); !errors.Is(err, ErrDuplicate) {
			t.Fatalf("run %d commits again: %v", i, err)
		}
	}
	for _, other := range []string{"", label("job", runs), label("other", 0), "job/0/other"} {
		if s.HasLabel(other) {
			t.Errorf("the state has %q", other)
		}
	}
}

func TestSameNameWithOtherArguments(t *testing.T) {
	s := afterRuns(t, "job", maxRuns+2)
	s.AddLabels("job/0/second", "job/0/second") // the first is old by now
	for label, want := range map[string]int{
		"job/0/args": 1, "job/0/second": 1, "job/0/third": 2,
		"job/1/args": 0, "job/1/other": 1, "job/10/args": 0, "job/10/other": 1,
		"other/0/other": 0, "": 0,
	} {
		if got := s.CountSameName(label); got != want {
			t.Errorf("%q: got %d, want %d", label, got, want)
		}
	}
}

// A repair gives an old run a second label.
func TestRepairedRunCountsOnce(t *testing.T) {
	s := afterRuns(t, "job", maxRuns+1)
	s.AddLabels(label("job", 0))
	if got := s.CountSameName("job/0/other"); got != 1 {
		t.Errorf("got %d runs", got)
	}
}

func TestCopyHasTheNamesOfBothOutputs(t *testing.T) {
	const runs = maxRuns + 2
	replaced, original := afterRuns(t, "own", runs), afterRuns(t, "job", runs)
	copied := replaced.Inherit(original)
	for i := range runs {
		if !copied.HasLabel(label("own", i)) || !copied.HasLabel(label("job", i)) {
			t.Fatalf("the copy lacks a run %d", i)
		}
	}
	inPlace := original.Inherit(original)
	if !slices.Equal(inPlace.Runs, original.Runs) || !slices.Equal(inPlace.OldRuns, original.OldRuns) {
		t.Error("a copy in place changes the names")
	}
}

func TestRemoveLabel(t *testing.T) {
	before := afterRuns(t, "job", maxRuns+2)
	s := before
	s.RemoveLabel(label("job", 0))
	s.RemoveLabel(label("job", 2))
	s.RemoveLabel("job/1/other")
	for run, want := range []bool{false, true, false, true} {
		if s.HasLabel(label("job", run)) != want || !before.HasLabel(label("job", run)) {
			t.Errorf("run %d: want %t, and no change of the earlier state", run, want)
		}
	}
}
