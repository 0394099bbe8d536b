package executor

import (
	"time"

	"google.golang.org/protobuf/proto"

	"fletch/internal/base/diag/outage"
	stores "fletch/internal/base/diag/traffic"
	"fletch/internal/cluster/api"
)

// traffic is what the agent knows of the executor's traffic.
type traffic struct {
	at   time.Time // when the stores were last looked at
	last *api.TrafficReport
}

// reportTraffic sends the totals and the status of the stores, if there is news.
func (x *executor) reportTraffic() {
	m := &api.TrafficReport{Totals: map[string]*api.StoreTraffic{}}
	for scheme, t := range stores.Totals() {
		m.Totals[scheme] = &api.StoreTraffic{Requests: t.Requests, ReadBytes: t.Read, WrittenBytes: t.Written, Failures: t.Failures, Retries: t.Retries}
	}
	if x.job != nil {
		m.FetchedBytes = x.job.fetch.FetchedBytes()
	}
	now := time.Now()
	for _, s := range outage.Statuses(x.traffic.at) {
		m.Stores = append(m.Stores, api.StoreStatusOf("", s))
	}
	if proto.Size(m) > 0 && !proto.Equal(m, x.traffic.last) {
		x.out.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Traffic{Traffic: m}})
	}
	x.traffic = traffic{now, m}
}
