package api

import (
	"reflect"
	"testing"

	"fletch/internal/base/coord/ratelimit"
)

func TestRates(t *testing.T) {
	pauses := []ratelimit.Pause{{Bucket: 2, For: 3}}
	requests := ratelimit.Requests{
		Withdrawn: []uint64{1}, Pauses: pauses, Calls: []ratelimit.Request{{ID: 4, Charges: []ratelimit.Charge{{Bucket: 5, Cost: 6}, {Bucket: 7}}}},
	}
	m := RateRequestsOf("a", requests)
	tooMany := ratelimit.MaxCharges + 1
	m.Requests = append(m.Requests, &RateRequest{Buckets: []uint64{1}}, &RateRequest{Buckets: make([]uint64, tooMany), CostNanos: make([]int64, tooMany)})
	if got := m.Plain(); !reflect.DeepEqual(got, requests) {
		t.Errorf("requests: %+v", got)
	}
	m = &RateRequests{Withdrawn: make([]uint64, 1<<17), Pauses: make([]*RatePause, 1<<17), Requests: make([]*RateRequest, 1<<17)}
	if n := m.Plain().Len(); n != 2*ratelimit.MaxRequests+ratelimit.MaxPauses {
		t.Errorf("%d entries are left of a large message", n)
	}

	grants := ratelimit.Grants{Resend: true, Pauses: pauses, Clock: 8, Calls: []ratelimit.Grant{{ID: 4, Delay: -9}}}
	g := RateGrantsOf("a", grants)
	g.Ids = append(g.Ids, 10) // without a delay
	if got := g.Plain(); !reflect.DeepEqual(got, grants) {
		t.Errorf("grants: %+v", got)
	}
}
