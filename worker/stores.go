package worker

import (
	"time"

	"fletch/internal/base/diag/outage"
	"fletch/internal/cluster/api"
)

// childTraffic is what an executor has reported about its traffic.
type childTraffic struct {
	totals       map[string]*api.StoreTraffic // by scheme; nil before its first report
	fetchedBytes int64
	unsent       map[string]outage.Status // by store: the latest status, until a heartbeat takes it
	outages      outage.Tracker
}

// trafficReported handles an executor's TrafficReport.
func (a *agent) trafficReported(c *child, m *api.TrafficReport) {
	if c.job == nil {
		return
	}
	t := &c.traffic
	if t.totals == nil {
		t.totals, t.unsent = map[string]*api.StoreTraffic{}, map[string]outage.Status{}
	}
	for scheme, now := range m.GetTotals() {
		if a.countTraffic(scheme, t.totals[scheme], now) {
			t.totals[scheme] = now
		}
	}
	a.usage.receivedBytes.Add(max(m.GetFetchedBytes()-t.fetchedBytes, 0))
	t.fetchedBytes = m.GetFetchedBytes()
	for _, status := range m.GetStores()[:min(len(m.GetStores()), outage.MaxStores)] {
		s := status.Plain()
		if _, known := t.unsent[s.Store]; known || len(t.unsent) < outage.MaxStores {
			t.unsent[s.Store] = s
		}
		a.logOutages(c, t.outages.Observe(time.Now(), "", s))
	}
}

// checkOutages forgets the outages that executors no longer report.
func (a *agent) checkOutages(now time.Time) {
	for c := range a.children {
		a.logOutages(c, c.traffic.outages.Tick(now))
	}
}

func (a *agent) logOutages(c *child, events []outage.Event) {
	for _, e := range events {
		a.config.Log.Log(a.ctx, e.Level, e.Text, "job", c.job.order.GetJob())
	}
}

// countTraffic counts the difference between two totals, and reports whether the metrics have room for the scheme.
func (a *agent) countTraffic(scheme string, before, now *api.StoreTraffic) bool {
	if !a.metrics.stores.advance(scheme, before, now) {
		return false
	}
	a.usage.receivedBytes.Add(max(now.GetReadBytes()-before.GetReadBytes(), 0))
	a.usage.writtenBytes.Add(max(now.GetWrittenBytes()-before.GetWrittenBytes(), 0))
	return true
}

// storeStatuses returns what executors have reported about stores since the last call.
func (a *agent) storeStatuses() (all []*api.StoreStatus) {
	for c := range a.children {
		for _, s := range c.traffic.unsent {
			all = append(all, api.StoreStatusOf(c.job.order.GetJob(), s))
		}
		clear(c.traffic.unsent)
	}
	return all
}

// waitingForStores returns how many jobs wait for a store on this worker.
func (a *agent) waitingForStores() (n int) {
	for c := range a.children {
		if c.traffic.outages.Waits() != "" {
			n++
		}
	}
	return n
}
