package worker

import (
	"github.com/prometheus/client_golang/prometheus"

	"fletch/internal/cluster/api"
)

// A job can register its own schemes, so the values of the label are capped.
const (
	maxSchemes     = 32
	maxSchemeBytes = 32
)

// storeMetrics counts the traffic of all executors with object stores. The loop owns it.
type storeMetrics struct {
	requests, read, written, failures, retries *prometheus.CounterVec

	schemes map[string]bool
}

func newStoreMetrics(registry *prometheus.Registry) storeMetrics {
	m := storeMetrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "fletch_store_requests_total", Help: "Requests to object stores, with those that were repeated."}, []string{"store"}),
		read:     prometheus.NewCounterVec(prometheus.CounterOpts{Name: "fletch_store_bytes_read_total", Help: "Bytes that were read from object stores."}, []string{"store"}),
		written:  prometheus.NewCounterVec(prometheus.CounterOpts{Name: "fletch_store_bytes_written_total", Help: "Bytes that were written to object stores."}, []string{"store"}),
		failures: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "fletch_store_failures_total", Help: "Requests to object stores that ended in a server error, throttling, a timeout or a failed connection.",
		}, []string{"store"}),
		retries: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "fletch_store_retries_total", Help: "Requests to object stores that repeated a failed one."}, []string{"store"}),
		schemes: map[string]bool{},
	}
	registry.MustRegister(m.requests, m.read, m.written, m.failures, m.retries)
	for _, scheme := range []string{"s3", "gs", "az", "https"} { // rate() misses the first rise of a series that does not begin at zero
		m.advance(scheme, nil, nil)
	}
	return m
}

// advance counts the difference between two totals, and reports whether there is room for the scheme.
func (m *storeMetrics) advance(scheme string, before, now *api.StoreTraffic) bool {
	if !m.schemes[scheme] && (len(m.schemes) >= maxSchemes || len(scheme) > maxSchemeBytes) {
		return false
	}
	m.schemes[scheme] = true
	add := func(to *prometheus.CounterVec, n int64) { to.WithLabelValues(scheme).Add(float64(max(n, 0))) }
	add(m.requests, now.GetRequests()-before.GetRequests())
	add(m.read, now.GetReadBytes()-before.GetReadBytes())
	add(m.written, now.GetWrittenBytes()-before.GetWrittenBytes())
	add(m.failures, now.GetFailures()-before.GetFailures())
	add(m.retries, now.GetRetries()-before.GetRetries())
	return true
}
