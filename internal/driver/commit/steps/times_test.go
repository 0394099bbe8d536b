package steps

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"fletch/internal/base/plan"
)

func jobWithTimes(dir string) *Job {
	return &Job{Graph: &plan.Graph{Job: "job", Submitted: 2, Run: &plan.RunSpec{ID: "monday", TimesDir: dir}}}
}

func TestTimesAreBounded(t *testing.T) {
	j := jobWithTimes(t.TempDir())
	file := filepath.Join(j.Graph.Run.TimesDir, timesPrefix+timesHash("job"))
	full, _ := json.Marshal(runTimes{timesFormat, slices.Repeat([]runTime{{"other", 1}}, maxTimes)})
	if err := os.WriteFile(file, full, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, j.ReadOnly = range []bool{true, false} {
		_, err := j.KeepTime(t.Context())
		text, _ := os.ReadFile(file)
		times, _ := parseTimes(text)
		if err != nil || len(times.Runs) != maxTimes {
			t.Fatalf("%d times: %v", len(times.Runs), err)
		}
		if stored := times.Runs[maxTimes-1].Submitted == 2; stored == j.ReadOnly {
			t.Errorf("read-only: %t, stored: %t", j.ReadOnly, stored)
		}
	}
}

func TestTimesAreOptional(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if warnings, err := jobWithTimes(file).KeepTime(t.Context()); err != nil || len(warnings) != 1 {
		t.Errorf("%q: %v", warnings, err)
	}
}
