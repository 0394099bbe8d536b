package worker

import (
	"fmt"
	"strings"
	"testing"

	"fletch/internal/cluster/api"
)

// TestTrafficIsCountedOnce has an executor that repeats its totals, and one that reports too many schemes.
func TestTrafficIsCountedOnce(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.connected()
	b.inLoop(func(a *agent) {
		current, flooding := &child{job: &job{}}, &child{job: &job{}}
		for _, n := range []int64{2, 5, 5} {
			a.trafficReported(current, &api.TrafficReport{FetchedBytes: 100 * n, Totals: map[string]*api.StoreTraffic{"s3": {ReadBytes: n, Failures: n, Retries: n - 1}}})
		}
		for i := range 2 * maxSchemes {
			a.trafficReported(flooding, &api.TrafficReport{Totals: map[string]*api.StoreTraffic{fmt.Sprint(i): {Requests: -1}}})
		}
	})
	_, metrics := b.get("/metrics")
	for _, want := range []string{`bytes_read_total{store="s3"} 5`, `failures_total{store="s3"} 5`, `retries_total{store="s3"} 4`} {
		if !strings.Contains(metrics, want+"\n") {
			t.Errorf("the metrics lack %s", want)
		}
	}
	if n := strings.Count(metrics, "fletch_store_requests_total{"); n != maxSchemes {
		t.Errorf("the metrics have %d schemes", n)
	}
	s.beat("the usage", func(h *api.Heartbeat) bool { return h.GetUsage().GetReceivedBytes() == 505 })
}
