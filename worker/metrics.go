package worker

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"fletch/api"
	"fletch/fault"
	"fletch/serve"
	"fletch/storage"
)

// metrics counts what the agent does, for /metrics.
type metrics struct {
	registry  *prometheus.Registry
	started   prometheus.Counter
	ended     *prometheus.CounterVec // by outcome
	executors prometheus.Counter
	calls     callMetrics

	traffic struct { // of the attempts that have ended, with each object store
		sync.Mutex
		byStore map[string]storage.Traffic
	}
}

func newMetrics(a *agent) *metrics {
	m := &metrics{
		registry:  serve.NewRegistry(),
		started:   prometheus.NewCounter(prometheus.CounterOpts{Name: "fletch_worker_attempts_started_total", Help: "Attempts that were ordered."}),
		ended:     prometheus.NewCounterVec(prometheus.CounterOpts{Name: "fletch_worker_attempts_ended_total", Help: "Attempts that ended, by outcome."}, []string{"outcome"}),
		executors: prometheus.NewCounter(prometheus.CounterOpts{Name: "fletch_worker_executors_started_total", Help: "Executor processes that were started."}),
	}
	gauge := func(name, help string, value func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value)
	}
	m.calls = newCallMetrics(m.registry)
	m.traffic.byStore = map[string]storage.Traffic{}
	m.registry.MustRegister(m.started, m.ended, m.executors, serve.Stores{Traffic: m.stores},
		gauge("fletch_worker_connected", "1 while the worker is connected to a leader.", func() float64 {
			if a.link.leader.Load() == nil {
				return 0
			}
			return 1
		}),
		gauge("fletch_worker_block_bytes", "Shuffle blocks in memory.", func() float64 {
			bytes, _ := a.outputs.used()
			return float64(bytes)
		}),
		gauge("fletch_worker_outputs", "Shuffle outputs of finished tasks that the worker holds.", func() float64 {
			n, _ := ask(a, func() int { return len(a.held) })
			return float64(n)
		}),
		gauge("fletch_worker_resident_bytes", "Memory of the executors and of blocks.", func() float64 {
			n, _ := ask(a, a.residentBytes)
			return float64(n)
		}),
		gauge("fletch_worker_calls_in_flight", "Calls that are under way.", func() float64 {
			n, _ := ask(a, a.callsInFlight)
			return float64(n)
		}),
		gauge("fletch_worker_attempts_running", "Attempts that were ordered and have not ended.", func() float64 {
			n, _ := ask(a, func() int { return len(a.attempts) })
			return float64(n)
		}),
	)
	return m
}

// sends registers a function that returns how many bytes of blocks were sent to other workers.
func (m *metrics) sends(bytes func() int64) {
	m.registry.MustRegister(prometheus.NewCounterFunc(
		prometheus.CounterOpts{Name: "fletch_worker_block_bytes_sent_total", Help: "Shuffle blocks that were sent to other workers."},
		func() float64 { return float64(bytes()) }))
}

func (m *metrics) stores(yield func(store string, requests, read, written int64)) {
	m.traffic.Lock()
	defer m.traffic.Unlock()
	for store, t := range m.traffic.byStore {
		yield(store, t.Requests, t.Read, t.Written)
	}
}

// conclude counts the end of an attempt.
func (m *metrics) bill(e *api.AttemptEnded) {
	m.traffic.Lock()
	for store, t := range storage.Billed(e.GetResult().GetCounters()) {
		m.traffic.byStore[store] = m.traffic.byStore[store].Plus(t)
	}
	m.traffic.Unlock()
}

// conclude counts the end of an attempt.
func (m *metrics) conclude(e *api.AttemptEnded) {
	outcome := "succeeded"
	if err := e.GetError().Err(); err != nil {
		outcome = fault.ClassOf(err).String()
	}
	m.ended.WithLabelValues(outcome).Inc()
}
