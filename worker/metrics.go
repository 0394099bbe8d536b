package worker

import (
	"github.com/prometheus/client_golang/prometheus"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/serve"
)

// metrics counts what the agent does, for /metrics.
type metrics struct {
	registry  *prometheus.Registry
	started   prometheus.Counter
	ended     *prometheus.CounterVec // by outcome
	executors prometheus.Counter
	calls     callMetrics
	stores    storeMetrics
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
	m.stores = newStoreMetrics(m.registry)
	m.registry.MustRegister(m.started, m.ended, m.executors,
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "fletch_worker_block_bytes_sent_total", Help: "Shuffle blocks that were sent to other workers."},
			func() float64 { return float64(a.blocks.SentBytes()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "fletch_worker_cpu_seconds_total", Help: "CPU time of the worker, its executors and the programs that they start."},
			func() float64 { return a.usage.cpuTime().Seconds() }),
		gauge("fletch_worker_jobs_waiting_for_store", "Jobs on this worker whose requests to an object store have failed or been unanswered for 4 s.", fromLoop(a, a.waitingForStores)),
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
		gauge("fletch_worker_outputs", "Shuffle outputs of finished tasks that the worker holds.", fromLoop(a, func() int { return len(a.held) })),
		gauge("fletch_worker_resident_bytes", "Memory of the executors and of blocks.", fromLoop(a, a.residentBytes)),
		gauge("fletch_worker_calls_in_flight", "Calls that are under way.", fromLoop(a, a.callsInFlight)),
		gauge("fletch_worker_attempts_running", "Attempts that were ordered and have not ended.", fromLoop(a, func() int { return len(a.attempts) })),
	)
	return m
}

// fromLoop returns the function of a gauge whose value the loop owns. The value is zero once the loop has ended.
func fromLoop[N int | int64](a *agent, value func() N) func() float64 {
	return func() float64 {
		n, _ := ask(a, value)
		return float64(n)
	}
}

// conclude counts the end of an attempt.
func (m *metrics) conclude(e *api.AttemptEnded) {
	outcome := "succeeded"
	if err := e.GetError().Err(); err != nil {
		outcome = fault.ClassOf(err).String()
	}
	m.ended.WithLabelValues(outcome).Inc()
}
