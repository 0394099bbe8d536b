package api

import (
	"cmp"

	"fletch/report"
)

// Report returns the user in a message.
func (m *User) Report() report.User {
	q := m.GetQuota()
	return report.User{
		Name: m.GetName(), RunningJobs: int(m.GetRunningJobs()), WaitingJobs: int(m.GetWaitingJobs()),
		Holdings: *cmp.Or(m.GetHoldings(), &Holdings{}).Report(), UploadBytes: m.GetUploadBytes(),
		Quota: report.Quota{
			Weight: int(q.GetWeight()), MaxPriority: int(q.GetMaxPriority()), MaxJobs: int(q.GetMaxJobs()), MaxSlots: int(q.GetMaxSlots()),
			MaxUploadBytes: q.GetMaxUploadBytes(), MaxDiskBytes: q.GetMaxDiskBytes(),
		},
	}
}

// Report returns the holdings in a message, or nil if there is none.
func (m *Holdings) Report() *report.Holdings {
	if m == nil {
		return nil
	}
	return &report.Holdings{Slots: int(m.GetSlots()), PendingTasks: int(m.GetPendingTasks()), MemoryBytes: m.GetMemoryBytes(), DiskBytes: m.GetDiskBytes()}
}
