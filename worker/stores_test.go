package worker

import (
	"fmt"
	"strings"
	"testing"

	"fletch/api"
)

// TestTrafficIsCountedOnce has an executor that reports its totals, and an older one that has them only in its result.
func TestTrafficIsCountedOnce(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.connected()
	b.inLoop(func(a *agent) {
		current, older := &child{job: &job{}}, &child{job: &job{}}
		for _, n := range []int64{2, 5, 5} {
			a.trafficReported(current, &api.TrafficReport{FetchedBytes: 100 * n, Totals: map[string]*api.StoreTraffic{"s3": {ReadBytes: n, Failures: n, Retries: n - 1}}})
		}
		for _, c := range []*child{current, older} {
			a.bill(c, &api.AttemptEnded{Result: &api.Result{Counters: map[string]int64{"s3 bytes read": 5}}})
		}
		for i := range 2 * maxSchemes {
			a.trafficReported(older, &api.TrafficReport{Totals: map[string]*api.StoreTraffic{fmt.Sprint(i): {Requests: -1}}})
		}
	})
	_, metrics := b.get("/metrics")
	for _, want := range []string{`bytes_read_total{store="s3"} 10`, `failures_total{store="s3"} 5`, `retries_total{store="s3"} 4`} {
		if !strings.Contains(metrics, want+"\n") {
			t.Errorf("the metrics lack %s", want)
		}
	}
	if n := strings.Count(metrics, "fletch_store_requests_total{"); n != maxSchemes {
		t.Errorf("the metrics have %d schemes", n)
	}
	s.beat("the usage", func(h *api.Heartbeat) bool { return h.GetUsage().GetReceivedBytes() == 510 })
}
