package api

import (
	"time"

	"fletch/internal/base/coord/ratelimit"
)

// RateRequestsOf returns the message for requests of a job.
func RateRequestsOf(job string, r ratelimit.Requests) *RateRequests {
	m := &RateRequests{Job: job, Withdrawn: r.Withdrawn, Pauses: ratePausesOf(r.Pauses), Requests: make([]*RateRequest, len(r.Calls))}
	for i, call := range r.Calls {
		q := &RateRequest{Id: call.ID, Buckets: make([]uint64, len(call.Charges)), CostNanos: make([]int64, len(call.Charges))}
		for k, c := range call.Charges {
			q.Buckets[k], q.CostNanos[k] = uint64(c.Bucket), int64(c.Cost)
		}
		m.Requests[i] = q
	}
	return m
}

// Plain returns the requests. A job's code may have written the message, so Plain leaves out what is malformed or beyond the caps.
func (m *RateRequests) Plain() ratelimit.Requests {
	r := ratelimit.Requests{Withdrawn: atMost(m.GetWithdrawn(), ratelimit.MaxRequests), Pauses: plainPauses(m.GetPauses())}
	for _, q := range atMost(m.GetRequests(), ratelimit.MaxRequests) {
		n := len(q.GetBuckets())
		if n > ratelimit.MaxCharges || n != len(q.GetCostNanos()) {
			continue
		}
		charges := make([]ratelimit.Charge, n)
		for i, b := range q.GetBuckets() {
			charges[i] = ratelimit.Charge{Bucket: ratelimit.Bucket(b), Cost: time.Duration(q.GetCostNanos()[i])}
		}
		r.Calls = append(r.Calls, ratelimit.Request{ID: q.GetId(), Charges: charges})
	}
	return r
}

// RateGrantsOf returns the message for grants to a job, or to all jobs if job is empty.
func RateGrantsOf(job string, g ratelimit.Grants) *RateGrants {
	m := &RateGrants{Job: job, Resend: g.Resend, Pauses: ratePausesOf(g.Pauses), ClockNanos: int64(g.Clock)}
	for _, call := range g.Calls {
		m.Ids, m.DelayNanos = append(m.Ids, call.ID), append(m.DelayNanos, int64(call.Delay))
	}
	return m
}

// Plain returns the grants.
func (m *RateGrants) Plain() ratelimit.Grants {
	g := ratelimit.Grants{Resend: m.GetResend(), Pauses: plainPauses(m.GetPauses()), Clock: time.Duration(m.GetClockNanos())}
	for i, id := range atMost(m.GetIds(), len(m.GetDelayNanos())) {
		g.Calls = append(g.Calls, ratelimit.Grant{ID: id, Delay: time.Duration(m.GetDelayNanos()[i])})
	}
	return g
}

func ratePausesOf(pauses []ratelimit.Pause) []*RatePause {
	return Each(pauses, func(p ratelimit.Pause) *RatePause {
		return &RatePause{Bucket: uint64(p.Bucket), ForNanos: int64(p.For)}
	})
}

func plainPauses(list []*RatePause) []ratelimit.Pause {
	return Each(atMost(list, ratelimit.MaxPauses), func(p *RatePause) ratelimit.Pause {
		return ratelimit.Pause{Bucket: ratelimit.Bucket(p.GetBucket()), For: time.Duration(p.GetForNanos())}
	})
}

// atMost returns the first n elements of a list, without the memory of the others.
func atMost[T any](list []T, n int) []T {
	if len(list) <= n {
		return list
	}
	return append([]T(nil), list[:n]...)
}
