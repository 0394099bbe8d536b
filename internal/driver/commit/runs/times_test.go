package runs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/plan"
)

func TestTimesNeverExpire(t *testing.T) {
	g := &plan.Graph{Job: "job", Submitted: 2, Run: &plan.RunSpec{ID: "monday", TimesDir: t.TempDir()}}
	file := filepath.Join(g.Run.TimesDir, timesPrefix+hash("job"))
	const others = 30_000
	oldest := fmt.Sprintf(`{"run":%q,"submitted":1}`, hash("sunday/"))
	rest := strings.Repeat(`,{"run":"0123456789abcdef01234567","submitted":1}`, others)
	if err := os.WriteFile(file, []byte(`{"format":1,"runs":[`+oldest+rest+`]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, readOnly := range []bool{true, false} {
		_, err := KeepTime(t.Context(), g, readOnly)
		text, _ := os.ReadFile(file)
		times, _ := parseTimes(text)
		if stored := len(times.Runs) == others+2; err != nil || stored == readOnly {
			t.Fatalf("read-only: %t, %d times: %v", readOnly, len(times.Runs), err)
		}
	}
	g.Run.ID = "sunday"
	_, err := KeepTime(t.Context(), g, false)
	if resume, ok := errors.AsType[*plan.ResumeError](err); !ok || resume.Submitted != 1 {
		t.Errorf("the oldest run has lost its time: %v", err)
	}
}
