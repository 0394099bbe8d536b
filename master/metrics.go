package master

import (
	"github.com/prometheus/client_golang/prometheus"

	"fletch/internal/cluster/api"
	"fletch/internal/cluster/serve"
	"fletch/master/lead"
	"fletch/master/state"
)

// metrics are what this master reports at /metrics.
type metrics struct {
	registry  *prometheus.Registry
	leads     prometheus.Gauge
	term      prometheus.Gauge
	workers   prometheus.Gauge
	running   prometheus.Gauge
	wanted    prometheus.Gauge
	pending   prometheus.Gauge
	kinds     *prometheus.GaugeVec
	kindNames map[string]bool // that kinds has; the leader's loop owns it
	slots     prometheus.Gauge
	ended     *prometheus.CounterVec
	jobs      *prometheus.GaugeVec
	jobsEnded *prometheus.CounterVec
	applied   prometheus.Histogram
	requests  *prometheus.CounterVec

	uploadRoom   prometheus.Gauge
	logShortfall prometheus.Gauge
	refused      prometheus.Counter

	byUser map[*prometheus.GaugeVec]func(*api.User) int64
	users  []*api.User // that these have; the leader's loop owns it
}

func newMetrics() *metrics {
	m := &metrics{registry: serve.NewRegistry()}
	gauge := func(name, help string) prometheus.Gauge {
		g := prometheus.NewGauge(prometheus.GaugeOpts{Namespace: "fletch", Subsystem: "master", Name: name, Help: help})
		m.registry.MustRegister(g)
		return g
	}
	m.leads = gauge("leads", "1 while this master leads.")
	m.term = gauge("term", "The last term in which this master led.")
	m.workers = gauge("workers", "Connected workers; 0 unless this master leads.")
	m.running = gauge("running_attempts", "Attempts that are running; 0 unless this master leads.")
	m.wanted = gauge("workers_wanted", "Workers that the cluster could use now, for autoscalers; 0 unless this master leads.")
	m.kinds = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Namespace: "fletch", Subsystem: "master", Name: "kind_workers_wanted", Help: "Workers with these labels that the cluster could use now; only while this master leads.",
	}, []string{"labels"})
	m.registry.MustRegister(m.kinds)
	m.pending = gauge("pending_tasks", "Tasks that wait for a slot; 0 unless this master leads.")
	m.slots = gauge("slots", "Slots of the workers that take tasks; 0 unless this master leads.")
	m.uploadRoom = gauge("upload_room_bytes", "Disk space that is left for the plugins, programs and files of jobs.")
	m.logShortfall = gauge("log_shortfall_bytes", "Disk space that the log may need and the disk lacks; above 0, free disk space.")
	m.byUser = map[*prometheus.GaugeVec]func(*api.User) int64{}
	userGauge := func(name, help string, value func(*api.User) int64) {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Namespace: "fletch", Subsystem: "master", Name: name, Help: help}, []string{"user"})
		m.registry.MustRegister(g)
		m.byUser[g] = value
	}
	userGauge("user_running_jobs", "Jobs of a user that make progress.", func(u *api.User) int64 { return int64(u.GetRunningJobs()) })
	userGauge("user_waiting_jobs", "Jobs of a user that wait.", func(u *api.User) int64 { return int64(u.GetWaitingJobs()) })
	userGauge("user_slots", "Slots that a user's jobs fill.", func(u *api.User) int64 { return int64(u.GetHoldings().GetSlots()) })
	userGauge("user_pending_tasks", "Tasks of a user that wait for a slot.", func(u *api.User) int64 { return int64(u.GetHoldings().GetPendingTasks()) })
	userGauge("user_memory_bytes", "Memory of a user's jobs on all workers.", func(u *api.User) int64 { return u.GetHoldings().GetMemoryBytes() })
	userGauge("user_disk_bytes", "Disk space of a user's jobs on all workers.", func(u *api.User) int64 { return u.GetHoldings().GetDiskBytes() })
	userGauge("user_upload_bytes", "Disk space of a user's plugins, programs and files on the leader.", (*api.User).GetUploadBytes)
	m.refused = prometheus.NewCounter(prometheus.CounterOpts{
		Namespace: "fletch", Subsystem: "master", Name: "uploads_refused_total", Help: "Uploads for which this master's disk had no room.",
	})
	m.ended = prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: "fletch", Subsystem: "master", Name: "attempts_ended_total", Help: "Attempts by outcome.",
	}, []string{"outcome"})
	m.jobs = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Namespace: "fletch", Subsystem: "master", Name: "jobs",
		Help: "Jobs that have not ended: running, or waiting because none of their tasks can run now; 0 unless this master leads.",
	}, []string{"state"})
	m.setJobs(0, 0)
	m.jobsEnded = prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: "fletch", Subsystem: "master", Name: "jobs_ended_total", Help: "Jobs that ended while this master led, by outcome.",
	}, []string{"outcome"})
	// Start all counters at 0, because Prometheus sees no increase in a counter that starts at 1.
	for _, s := range []state.Status{state.Succeeded, state.Failed, state.Cancelled} {
		m.jobsEnded.WithLabelValues(s.String())
	}
	for _, outcome := range lead.Outcomes() {
		m.ended.WithLabelValues(outcome)
	}
	m.applied = prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: "fletch", Subsystem: "master", Name: "apply_seconds", Help: "Time to make a batch of commands durable on a quorum.",
		Buckets: prometheus.ExponentialBuckets(0.0005, 2, 14),
	})
	m.requests = prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: "fletch", Subsystem: "master", Name: "requests_total",
		Help: "Requests that have changed something, by call and authenticated user; the user is empty if the cluster is open.",
	}, []string{"call", "user"})
	m.registry.MustRegister(m.requests, m.ended, m.jobs, m.jobsEnded, m.applied, m.refused)
	return m
}

// setUsers replaces the gauges of users. It does not reset them, because a scrape would then miss some.
func (m *metrics) setUsers(users []*api.User) {
	names := map[string]bool{}
	for gauge, value := range m.byUser {
		for _, u := range users {
			if names[u.GetName()] = true; u.GetName() != state.AllUsers {
				gauge.WithLabelValues(u.GetName()).Set(float64(value(u)))
			}
		}
		for _, u := range m.users {
			if !names[u.GetName()] {
				gauge.DeleteLabelValues(u.GetName())
			}
		}
	}
	m.users = users
}

func (m *metrics) setJobs(running, waiting int) {
	m.jobs.WithLabelValues("running").Set(float64(running))
	m.jobs.WithLabelValues("waiting").Set(float64(waiting))
}

func (m *metrics) setDemand(d lead.Demand) {
	m.wanted.Set(float64(d.WorkersWanted))
	m.pending.Set(float64(d.PendingTasks))
	m.slots.Set(float64(d.Slots))
	names := map[string]bool{}
	for _, k := range d.Kinds {
		if !names[k.Name()] { // more workers of this kind would not help the tasks that are too large for it
			names[k.Name()] = true
			m.kinds.WithLabelValues(k.Name()).Set(float64(k.WorkersWanted))
		}
	}
	for name := range m.kindNames {
		if !names[name] {
			m.kinds.DeleteLabelValues(name)
		}
	}
	m.kindNames = names
}
