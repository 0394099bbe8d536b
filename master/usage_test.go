package master

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"fletch/internal/cluster/api"
)

// steady returns the heartbeat of a worker that has kept 1.5 cores busy for some seconds.
func steady(seconds, resident int64) *api.Heartbeat {
	return &api.Heartbeat{ResidentBytes: resident, Usage: &api.Usage{
		UptimeNanos: seconds * 1e9, CpuNanos: seconds * 15e8, ReceivedBytes: seconds * 2e9, SentBytes: seconds * 1e9, Cores: 2,
	}}
}

func TestUsage(t *testing.T) {
	var h usageHistory
	at, hello := func(second int64) time.Time { return time.Unix(second, 0).UTC() }, &api.Hello{Id: "w1"}
	h.record(at(0), &api.Hello{Id: "w2"}, &api.Heartbeat{})
	h.record(at(0), hello, steady(10, 1))
	h.record(at(1), hello, steady(11, 9))
	h.record(at(2), hello, steady(12, 2))
	h.record(at(7), hello, steady(14, 3)) // it arrives late
	if all := h.describe(at(7)); !slices.Equal(all[0].Samples, []sampleResponse{{at(2), 1.5, 9, 2e9, 1e9}, {at(7), 1.5, 3, 2e9, 1e9}}) || len(all[1].Samples) > 0 {
		t.Errorf("the curves are %+v", all)
	}
	h.record(at(60), hello, steady(1, 1)) // it has restarted, and w2 is gone
	h.record(at(62), hello, steady(3, 1))
	if all := h.describe(at(62)); len(all) != 1 || !slices.Equal(all[0].Samples, []sampleResponse{{at(62), 1.5, 1, 2e9, 1e9}}) {
		t.Errorf("the curves are %+v", all)
	}
}

func TestUsageOfManyWorkers(t *testing.T) {
	var h usageHistory
	for second := int64(0); second <= 700; second += 2 {
		for w := range 1000 {
			h.record(time.Unix(second, 0), &api.Hello{Id: fmt.Sprint(w)}, steady(second, 64<<30))
		}
	}
	all := h.describe(time.Unix(700, 0))
	if text, err := json.Marshal(all); err != nil || len(text) > 3<<20 || cap(h.workers["0"].readings) > maxReadings {
		t.Errorf("the response has %d bytes, and a worker has room for %d readings: %v", len(text), cap(h.workers["0"].readings), err)
	}
	if s := all[999].Samples; len(s) != 20 || s[0].Time.Unix() != 130 || s[19].Time.Unix() != 700 || s[19].CPU != 1.5 {
		t.Errorf("the samples are %+v", s)
	}
}
