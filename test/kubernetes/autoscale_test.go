//go:build machines

package kubernetes

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"fletch/test/harness"
)

const prometheus = "127.0.0.1:9090"

// autoscale does the work of KEDA: it asks Prometheus the chart's queries, and makes the answers the numbers of workers. The job's last stage
// needs the workers of a dedicated pool.
func (r *release) autoscale(t *testing.T) {
	upgrade(t, "autoscaling.enabled=true,pools.gpu.settings.dedicated=true,pools.gpu.settings.labels=a100,autoscaling.prometheus="+prometheus)
	background(t, "prometheus", "--config.file", "testdata/prometheus.yaml", "--storage.tsdb.path", t.TempDir(), "--web.listen-address", prometheus)
	follow := func(plain, gpu int) {
		t.Helper()
		wanted := map[string]int{"fletch-worker": plain, "fletch-worker-gpu": gpu}
		for name, workers := range wanted {
			query := run(t, "kubectl get scaledobject/%s -o jsonpath={.spec..query}", name)
			harness.Await(t, func() error { return answers(query, workers) })
		}
		for name, workers := range wanted {
			run(t, "kubectl scale deployment/%s --replicas %d", name, workers)
		}
		awaitWorkers(t, plain+gpu)
	}
	follow(0, 0)
	j := r.submit(t, "--label", "gpu")
	follow(1, 0)
	follow(1, 1)
	harness.Await(t, func() error { return answers("sum(up) == count(up)", 3+2) }) // the workers are scraped too, and nothing else
	j.finish(t)
	follow(0, 0)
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
