package api

import (
	"time"

	"fletch/internal/base/diag/outage"
)

// maxStoreText limits the name of a store and its answer, so that both fit into an event.
const maxStoreText = 120

// StoreStatusOf converts the status of a store. Executors leave job empty.
func StoreStatusOf(job string, s outage.Status) *StoreStatus {
	return &StoreStatus{Job: job, Store: Text(s.Store), Answer: Text(s.Answer), WaitedMillis: s.Waited.Milliseconds()}
}

// Plain converts the message. A job's code may have written it, so its fields are capped.
func (m *StoreStatus) Plain() outage.Status {
	waited := time.Duration(min(max(m.GetWaitedMillis(), 0), time.Hour.Milliseconds())) * time.Millisecond
	return outage.Status{Store: cut(m.GetStore(), maxStoreText), Answer: cut(m.GetAnswer(), maxStoreText), Waited: waited}
}
