package master

import (
	"cmp"
	"context"
	"maps"
	"math"
	"net/http"
	"slices"
	"sync"
	"time"

	"fletch/internal/cluster/api"
)

const (
	// usageInterval is the shortest time between two readings of a worker.
	usageInterval = 2 * time.Second
	// maxReadings are kept of each worker: at least ten minutes, in 14 kB.
	maxReadings = 301
	// maxSamples limits a response to about 3 MB. With many workers, each sample covers several readings.
	maxSamples = 20_000
	// usageKept is how long the readings of a silent worker are kept.
	usageKept = time.Minute
)

// usageHistory holds what the workers have used lately, from their heartbeats. It is not replicated. It is safe for concurrent use.
type usageHistory struct {
	mu      sync.Mutex
	workers map[string]*workerUsage
	pruned  time.Time
}

type workerUsage struct {
	cores       int32
	memoryBytes int64
	heard       time.Time
	readings    []reading // the latest last
	resident    int64     // the peak since the latest reading
}

// reading has a worker's totals at one time. Rates come from its own clock, so a delayed heartbeat does not distort them.
type reading struct {
	unixMillis               int64 // by this master's clock
	uptime, cpu              time.Duration
	received, sent, resident int64 // bytes; resident is the peak since the previous reading
}

type (
	usageResponse struct {
		ID          string           `json:"id"`
		Cores       int32            `json:"cores"`
		MemoryBytes int64            `json:"memory_bytes"`
		Samples     []sampleResponse `json:"samples"`
	}
	sampleResponse struct {
		Time          time.Time `json:"time"` // the end of the period
		CPU           float64   `json:"cpu"`  // busy cores
		ResidentBytes int64     `json:"resident_bytes"`
		Received      int64     `json:"received_bytes_per_second"`
		Sent          int64     `json:"sent_bytes_per_second"`
	}
)

// record notes a heartbeat.
func (h *usageHistory) record(now time.Time, hello *api.Hello, beat *api.Heartbeat) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pruneLocked(now)
	w, u := h.workers[hello.GetId()], beat.GetUsage()
	if w == nil {
		w = &workerUsage{readings: make([]reading, 0, maxReadings)}
		h.workers[hello.GetId()] = w
	}
	w.cores, w.memoryBytes, w.heard, w.resident = u.GetCores(), hello.GetMemoryBytes(), now, max(w.resident, beat.GetResidentBytes())
	uptime, cpu := time.Duration(u.GetUptimeNanos()), time.Duration(u.GetCpuNanos())
	w.add(reading{now.UnixMilli(), uptime, cpu, u.GetReceivedBytes(), u.GetSentBytes(), w.resident})
}

func (h *usageHistory) pruneLocked(now time.Time) {
	if h.workers == nil {
		h.workers = map[string]*workerUsage{}
	}
	if now.Sub(h.pruned) >= usageInterval {
		h.pruned = now
		maps.DeleteFunc(h.workers, func(_ string, w *workerUsage) bool { return now.Sub(w.heard) > usageKept })
	}
}

func (w *workerUsage) add(r reading) {
	if n := len(w.readings); n > 0 {
		switch last := w.readings[n-1]; {
		case r.uptime < last.uptime || r.cpu < last.cpu || r.received < last.received || r.sent < last.sent: // it has restarted
			w.readings = w.readings[:0]
		case r.uptime-last.uptime < usageInterval:
			return
		case n == maxReadings:
			w.readings = slices.Delete(w.readings, 0, 1)
		}
	}
	w.readings, w.resident = append(w.readings, r), 0
}

// describe returns the curves of all workers, by ID.
func (h *usageHistory) describe(now time.Time) []usageResponse {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pruneLocked(now)
	all := make([]usageResponse, 0, len(h.workers))
	for id, w := range h.workers {
		all = append(all, usageResponse{id, w.cores, w.memoryBytes, w.samples(max(maxSamples/len(h.workers), 1))})
	}
	slices.SortFunc(all, func(a, b usageResponse) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// samples divides the readings into at most limit periods, and returns the mean rates and the peak memory of each.
func (w *workerUsage) samples(limit int) []sampleResponse {
	samples, last := []sampleResponse{}, len(w.readings)-1
	for i, stride := 0, (last+limit-1)/limit; i < last; i += stride {
		period := w.readings[i+1 : min(i+stride, last)+1]
		from, to := w.readings[i], period[len(period)-1]
		seconds := (to.uptime - from.uptime).Seconds()
		samples = append(samples, sampleResponse{
			Time: time.UnixMilli(to.unixMillis).UTC(), CPU: math.Round(100*(to.cpu-from.cpu).Seconds()/seconds) / 100,
			ResidentBytes: slices.MaxFunc(period, func(a, b reading) int { return cmp.Compare(a.resident, b.resident) }).resident,
			Received:      int64(float64(to.received-from.received) / seconds), Sent: int64(float64(to.sent-from.sent) / seconds),
		})
	}
	return samples
}

// clusterUsage answers with the curves of all workers.
func (s *web) clusterUsage(context.Context, *http.Request) (any, error) {
	l, err := s.leader()
	if err != nil {
		return nil, err
	}
	return map[string][]usageResponse{"workers": l.usage.describe(time.Now())}, nil
}
