package worker

import (
	"github.com/prometheus/client_golang/prometheus"

	"fletch/internal/base/plan"
)

// callMetrics counts the calls of all attempts while they run, whatever their outcome.
type callMetrics struct {
	done, reused, failed, started, retried, limitWait prometheus.Counter
}

func newCallMetrics(registry *prometheus.Registry) callMetrics {
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "fletch_worker_calls_total", Help: "Requests of engine.Call by outcome: done, reused without a call, or failed for good.",
	}, []string{"outcome"})
	m := callMetrics{
		done: requests.WithLabelValues("done"), reused: requests.WithLabelValues("reused"), failed: requests.WithLabelValues("failed"),
		started: prometheus.NewCounter(prometheus.CounterOpts{Name: "fletch_worker_calls_started_total", Help: "Calls that were started, with retries. A batch is one call."}),
		retried: prometheus.NewCounter(prometheus.CounterOpts{Name: "fletch_worker_calls_retried_total", Help: "Calls that were made again after an error."}),
		limitWait: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "fletch_worker_calls_limit_wait_seconds_total", Help: "Time that calls have waited for rate limits and for pauses that a service asked for, added up.",
		}),
	}
	registry.MustRegister(requests, m.started, m.retried, m.limitWait)
	return m
}

// advance brings the counts of an attempt up to those of its latest report, and counts the difference. Only InFlight can fall, so nothing
// is counted twice.
func (m *callMetrics) advance(known *plan.CallCounts, latest plan.CallCounts) {
	raise := func(count *int64, to int64) float64 {
		by := max(to-*count, 0)
		*count += by
		return float64(by)
	}
	m.done.Add(raise(&known.Done, latest.Done))
	m.reused.Add(raise(&known.Reused, latest.Reused))
	m.failed.Add(raise(&known.Failed, latest.Failed))
	m.started.Add(raise(&known.Started, latest.Started))
	m.retried.Add(raise(&known.Retried, latest.Retried))
	m.limitWait.Add(raise(&known.LimitWaitNanos, latest.LimitWaitNanos) / 1e9)
	known.InFlight = latest.InFlight
}

func (a *agent) callsInFlight() (n int64) {
	for _, t := range a.attempts {
		n += t.calls.InFlight
	}
	return n
}
