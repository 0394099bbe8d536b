// Executors of version 1.7 report their traffic with object stores only in the counters of a result.

package worker

import (
	"fletch/api"
	"fletch/internal/files/provider"
)

// bill counts the traffic in the result of an attempt, for executors before version 1.8. Later ones have reported it
// already.
func (a *agent) bill(c *child, m *api.AttemptEnded) {
	if c.traffic.totals != nil {
		return
	}
	for scheme, t := range provider.Billed(m.GetResult().GetCounters()) {
		a.countTraffic(scheme, nil, &api.StoreTraffic{Requests: t.Requests, ReadBytes: t.Read, WrittenBytes: t.Written})
	}
}
