package replica

import (
	"os"
	"testing"

	"fletch/master/state"
)

// TestTextsOfRelease decodes an entry that version 1.9 has encoded. It has a cancellation after a rollback and one in
// doubt, the loss of a worker with and without notice, and the restore of a backup of busyState.
func TestTextsOfRelease(t *testing.T) {
	entry, err := os.ReadFile("testdata/entry-1.9")
	if err != nil {
		t.Fatal(err)
	}
	c, err := decodeEntry(entry)
	if err != nil {
		t.Fatal(err)
	}
	if c[0].(state.Abort).Ending != state.RolledBack || c[1].(state.Abort).Ending != 0 {
		t.Errorf("the cancellations are %+v", c[:2])
	}
	if now := (state.Cancel{Job: "a", Reason: "enough"}).AfterRollback(); now != c[0] {
		t.Errorf("a master of 1.9 would not recognise %+v", now)
	}
	if !c[2].(state.Lose).Drained || c[3].(state.Lose).Drained {
		t.Errorf("the losses are %+v", c[2:4])
	}
	if n := len(c[4].(state.Recover).Backup.Unfinished()); n != 2 {
		t.Errorf("the backup has %d unfinished jobs, want 2", n)
	}
}
