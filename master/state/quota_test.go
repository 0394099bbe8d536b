package state

import "testing"

func TestQuotas(t *testing.T) {
	m := New()
	for i, step := range []struct {
		set     SetQuota
		want    Quota // of ann
		refused bool
	}{
		{SetQuota{User: "ann", Settings: QuotaSettings{Weight: new(int32(0))}}, Quota{Weight: 1, MaxPriority: 10}, true},
		{SetQuota{User: "ann", Settings: QuotaSettings{MaxPriority: new(int32(11))}}, Quota{Weight: 1, MaxPriority: 10}, true},
		{SetQuota{User: "ann", Settings: QuotaSettings{MaxDiskBytes: new(int64(-1))}}, Quota{Weight: 1, MaxPriority: 10}, true},
		{SetQuota{User: "*", Settings: QuotaSettings{MaxJobs: new(int32(5)), MaxPriority: new(int32(0))}}, Quota{Weight: 1, MaxJobs: 5}, false},
		{SetQuota{User: "ann", Settings: QuotaSettings{Weight: new(int32(3))}}, Quota{Weight: 3, MaxJobs: 5}, false},
		{SetQuota{User: "ann", Settings: QuotaSettings{MaxJobs: new(int32(0))}}, Quota{Weight: 3}, false},
		{SetQuota{User: "ann", Replace: true}, Quota{Weight: 1, MaxJobs: 5}, false},
	} {
		for range 2 {
			if _, err := m.Apply(step.set); (err != nil) != step.refused || m.Quota("ann") != step.want {
				t.Errorf("step %d: ann has %+v: %v", i, m.Quota("ann"), err)
			}
		}
	}
	if audit := m.Audit(); len(m.Quotas()) != 1 || len(audit) != 4 || audit[0].Subject != "* max-priority=0 max-jobs=5" {
		t.Errorf("the machine has the quotas %v and the audit log %v", m.Quotas(), audit)
	}
}
