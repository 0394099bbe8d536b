//go:build machines

package kubernetes

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"fletch/test/harness"
)

const prometheus = "127.0.0.1:9090"

// autoscale does the work of KEDA: it asks Prometheus the chart's query, and makes the answer the number of workers.
func (r *release) autoscale(t *testing.T) {
	upgrade(t, "metrics.enabled=true")
	background(t, "prometheus", "--config.file", "testdata/prometheus.yaml", "--storage.tsdb.path", t.TempDir(), "--web.listen-address", prometheus)
	rendered := run(t, "helm template fletch %s --values testdata/values.yaml --set autoscaling.enabled=true,autoscaling.prometheus=%s", chart, prometheus)
	_, query, _ := strings.Cut(rendered, " query: ")
	query, _, _ = strings.Cut(query, "\n")
	follow := func(workers int) {
		harness.Await(t, func() error { return answers(query, workers) })
		run(t, "kubectl scale deployment/fletch-worker --replicas %d", workers)
		awaitWorkers(t, workers)
	}
	follow(0)
	j := r.submit(t)
	follow(1)
	harness.Await(t, func() error { return answers("sum(up)", 3+1) }) // the worker is scraped too
	j.finish(t)
	follow(0)
}

// answers returns an error unless a query's only result is want.
func answers(query string, want int) error {
	response, err := http.PostForm("http://"+prometheus+"/api/v1/query", url.Values{"query": {query}})
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var answer struct {
		Data struct{ Result []struct{ Value [2]any } }
	}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return err
	}
	if results := answer.Data.Result; len(results) != 1 || results[0].Value[1] != fmt.Sprint(want) {
		return fmt.Errorf("%s is %v, want %d", query, results, want)
	}
	return nil
}
