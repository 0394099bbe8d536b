package replica

import (
	"testing"

	"fletch/master/state"
)

// TestQuotasAreRestored takes quotas through the log, a backup and a restore. Those of the new cluster win.
func TestQuotasAreRestored(t *testing.T) {
	apply := func(m *state.Machine, c state.Command) {
		message, err := commandOf(c)
		if err == nil {
			c, err = stateCommand(message)
		}
		if err == nil {
			_, err = m.Apply(c)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	old, restored := state.New(), state.New()
	for _, user := range []string{"ann", "bob"} {
		apply(old, state.SetQuota{User: user, Settings: state.QuotaSettings{
			Weight: new(int32(2)), MaxPriority: new(int32(0)), MaxJobs: new(int32(3)), MaxSlots: new(int32(4)), MaxUploadBytes: new(int64(5)), MaxDiskBytes: new(int64(6)),
		}})
	}
	apply(restored, state.SetQuota{User: "bob", Settings: state.QuotaSettings{Weight: new(int32(7))}})
	apply(restored, state.Recover{ID: "first", Backup: old.Snapshot().Backup("root", backupTime)})
	want := state.Quota{Weight: 2, MaxJobs: 3, MaxSlots: 4, MaxUploadBytes: 5, MaxDiskBytes: 6}
	if ann, bob := restored.Quota("ann"), restored.Quota("bob"); ann != want || bob.Weight != 7 {
		t.Errorf("ann has %+v, and bob %+v", ann, bob)
	}
}
