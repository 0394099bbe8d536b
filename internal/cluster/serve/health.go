package serve

import (
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// NewRegistry returns a registry with the metrics of Go and of the process.
func NewRegistry() *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return r
}

// Health serves pages about a daemon's health: /livez says whether its process should continue, /readyz whether it can
// do its work now. Both answer 503 with the reason if they can't say yes. /metrics has the metrics in the format of
// Prometheus, for requests that guard admits. live and ready are called for each request, at any time, and must not block.
func Health(live, ready func() error, guard func(http.Handler) http.Handler, registry *prometheus.Registry) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /livez", check(live))
	mux.Handle("GET /readyz", check(ready))
	mux.Handle("GET /metrics", guard(promhttp.HandlerFor(registry, promhttp.HandlerOpts{
		Registry:            registry,
		MaxRequestsInFlight: 8,
		Timeout:             10 * time.Second,
	})))
	return mux
}

// Open is a guard for Health that admits every request.
func Open(next http.Handler) http.Handler { return next }

func check(is func() error) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if err := is(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	}
}
