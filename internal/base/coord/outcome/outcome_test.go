package outcome

import (
	"testing"
	"time"
)

func TestTries(t *testing.T) {
	var tries Tries
	for _, try := range []struct {
		name    string
		outcome Commit
		reached int // of three sinks
	}{
		{"a certain failure", Commit{Published: No}, 0},
		{"the second sink rolls back", Commit{Published: Partly, Uncommitted: 2}, 1},
		{"no answer", Commit{Published: Maybe}, 3},
		{"a certain failure after that", Commit{Published: No}, 3},
	} {
		if tries = tries.After(try.outcome); tries.Reached(3) != try.reached {
			t.Errorf("%s: %d sinks may be committed, want %d", try.name, tries.Reached(3), try.reached)
		}
	}
}

func TestRetry(t *testing.T) {
	const patience = 5 * time.Minute
	retry := Retry{Began: time.Unix(1, 0), MaxPause: time.Minute}
	for _, try := range []struct {
		at          time.Duration
		rolledBack  bool
		pause, left time.Duration
	}{
		{0, false, 100 * time.Millisecond, patience},
		{4 * time.Minute, false, 30 * time.Second, time.Minute},
		{20 * time.Minute, true, 5 * time.Second, 40 * time.Minute},
		{21 * time.Minute, false, time.Minute, 4 * time.Minute},
		{time.Hour, true, 5 * time.Second, 0},
	} {
		pause, left := retry.Failed(retry.Began.Add(try.at), patience, try.rolledBack)
		if pause != try.pause || left != try.left {
			t.Errorf("at %v: a pause of %v with %v left, want %v and %v", try.at, pause, left, try.pause, try.left)
		}
	}
}
