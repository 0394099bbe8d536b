package local_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/local"
)

// TestJournalKnowsOfProfile checks what keeps the advice from asking for a profile that the job has recorded.
func TestJournalKnowsOfProfile(t *testing.T) {
	dir := t.TempDir()
	for _, profile := range []string{"", filepath.Join(dir, "cpu.pprof")} {
		config := local.Config{Journal: filepath.Join(dir, "journal"), Profile: profile}
		if _, err := local.CollectWith(t.Context(), engine.Range(engine.NewJob("profiled"), 0, 1), config); err != nil {
			t.Fatal(err)
		}
		lines, err := os.ReadFile(config.Journal)
		if err != nil || strings.Contains(string(lines), `"profiled":true`) != (profile != "") {
			t.Errorf("with the profile %q, the journal is %s: %v", profile, lines, err)
		}
	}
}
