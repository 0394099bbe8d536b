package worker

import (
	"strings"
	"testing"

	"fletch/internal/cluster/api"
)

// Calls count while their attempt runs, once however often they are reported, and still after the attempt has failed.
func TestCallMetrics(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	s.job("enrich", b.plugin, "ok", "call")
	s.start("enrich", "enrich_0", 0)
	s.beat("a heartbeat with the calls", func(beat *api.Heartbeat) bool { return progressOf(beat, "enrich_0").GetCalls().GetDone() == 5 })
	want := func(inFlight string) {
		t.Helper()
		_, metrics := b.get("/metrics")
		for _, line := range []string{
			`total{outcome="done"} 5`, `total{outcome="reused"} 1`, `total{outcome="failed"} 2`,
			"started_total 14", "retried_total 3", "limit_wait_seconds_total 5", "in_flight " + inFlight,
		} {
			if !strings.Contains(metrics, "\nfletch_worker_calls_"+line+"\n") {
				t.Errorf("/metrics lacks %s", line)
			}
		}
	}
	want("4")
	s.stop("enrich_0", "not needed")
	s.end("enrich_0")
	want("0")
}
