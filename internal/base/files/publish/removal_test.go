package publish_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/base/files/publish"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

func TestRepairAfterDeath(t *testing.T) {
	deaths := 0
	hookfs.DeathsOn(t, vfs.OS{}, func(t *testing.T, m *hookfs.Mortal) {
		crash := m.Run
		deaths++ // all recoveries at each step would take too long
		then := storagetest.Recoveries[deaths%len(storagetest.Recoveries)]
		storagetest.CrashRepair(t, filepath.Join(t.TempDir(), "out"), "b\n", then, crash)
	})
}

func TestChangesDuringRepair(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	storagetest.Run{Job: "a-1", Name: "a", Parts: []string{"day=1/h=1/a", "day=2/h=1/a"}}.Publish(t, out)
	hookfs.Use(t, hookfs.BeforeSwap(out, func() {
		err := errors.Join(
			os.Rename(out+"/day=1/h=1/part-00000-a-1.txt", out+"/day=1/h=1/renamed.txt"),
			os.WriteFile(out+"/day=2/h=1/.theirs", nil, 0o666))
		if err != nil {
			t.Error(err)
		}
	}))
	storagetest.Run{Job: "a-2", Name: "a", Parts: []string{"day=3/h=1/A"}, Redoes: "a-1"}.Publish(t, out)
	storagetest.WantRows(t, out, "", "day=3/h=1/A")
	for name, want := range map[string]bool{"day=1": false, "day=2/h=1/.theirs": true} {
		if _, err := os.Stat(filepath.Join(out, name)); (err == nil) != want {
			t.Errorf("%s: %v, want it to exist: %t", name, err, want)
		}
	}
}

func TestRebuildChangesFormatDuringAppend(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	storagetest.Run{Job: "a-1", Name: "a", Parts: []string{"a"}}.Publish(t, out)
	slow, err := publish.NewOutput("b-1", plan.Location{Path: out, Suffix: ".txt", Mode: plan.Append})
	if err != nil {
		t.Fatal(err)
	}
	defer slow.Abort()
	part := publish.WritePart(t, slow, "b", 0, "b")
	storagetest.Run{Job: "c-1", Name: "c", Parts: []string{"c"}, Suffix: ".csv", Rebuilds: true}.Publish(t, out)
	if slow.Publish([]plan.Part{part}) == nil {
		t.Error("a part of the former format was appended")
	}
}
