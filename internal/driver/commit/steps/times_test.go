package steps

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/plan"
)

func jobWithTimes(dir string) *Job {
	return &Job{Graph: &plan.Graph{Job: "job", Submitted: 2, Run: &plan.RunSpec{ID: "monday", TimesDir: dir}}}
}

func TestTimesNeverExpire(t *testing.T) {
	j := jobWithTimes(t.TempDir())
	file := filepath.Join(j.Graph.Run.TimesDir, timesPrefix+timesHash("job"))
	const others = 30_000
	oldest := fmt.Sprintf(`{"run":%q,"submitted":1}`, timesHash("sunday/"))
	rest := strings.Repeat(`,{"run":"0123456789abcdef01234567","submitted":1}`, others)
	if err := os.WriteFile(file, []byte(`{"format":1,"runs":[`+oldest+rest+`]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, j.ReadOnly = range []bool{true, false} {
		_, err := j.KeepTime(t.Context())
		text, _ := os.ReadFile(file)
		times, _ := parseTimes(text)
		if stored := len(times.Runs) == others+2; err != nil || stored == j.ReadOnly {
			t.Fatalf("read-only: %t, %d times: %v", j.ReadOnly, len(times.Runs), err)
		}
	}
	j.Graph.Run.ID = "sunday"
	_, err := j.KeepTime(t.Context())
	if resume, ok := errors.AsType[*plan.ResumeError](err); !ok || resume.Submitted != 1 {
		t.Errorf("the oldest run has lost its time: %v", err)
	}
}
