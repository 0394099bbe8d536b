//go:build integration

package cluster

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/test/harness"
	"fletch/test/loopback"
	"fletch/test/servers"
)

// outages are the requests that fail in turn, each with another status: those of the list step, the begin step, a task and the commit.
// The writes of the probe are spared. They overlap with the first two steps, and would join their outages into one.
var outages = []struct {
	request *regexp.Regexp
	status  int
}{
	{regexp.MustCompile(`^(GET|HEAD) `), 503},
	{regexp.MustCompile(`^PUT .*/_temporary/fletch`), 500},
	{regexp.MustCompile(`^GET .*/in.txt`), 429},
	{regexp.MustCompile(`^PUT .*/_SUCCESS`), 502},
}

// TestOutage ends each outage only when it is shown.
func TestOutage(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"submit", "run"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			store, current := servers.S3At(t, loopback.Address()), new(atomic.Int32)
			harness.Must(t, os.WriteFile(store.Dir+"/in.txt", []byte("a b a\n"), 0o644))
			c := ownCluster(t, append(store.Environment, "AWS_ENDPOINT_URL="+failing(t, store.Endpoint, current))...)
			stderr, err := os.Create(t.TempDir() + "/stderr")
			harness.Must(t, err)
			defer stderr.Close()
			cmd := c.Command(t.Context(), command, plugin(t, "wordcount"), "--input", "s3://bucket/in.txt", "--output", "s3://bucket/out")
			cmd.Stderr = stderr
			harness.Must(t, cmd.Start())
			for _, o := range outages {
				want := fmt.Sprint("store s3://bucket: ", o.status, " ", http.StatusText(o.status))
				if awaitText(t, stderr.Name(), want); command == "submit" {
					checkOutage(t, c, awaitText(t, stderr.Name(), `wordcount-\S+`), want)
				}
				current.Add(1)
			}
			harness.Must(t, cmd.Wait())
			awaitText(t, stderr.Name(), `store s3://bucket answers again after \d`)
		})
	}
}

// failing returns a proxy for a store, which has the current one of the outages.
func failing(t *testing.T, endpoint string, current *atomic.Int32) string {
	t.Helper()
	target, err := url.Parse(endpoint)
	harness.Must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if i := int(current.Load()); i < len(outages) && outages[i].request.MatchString(r.Method+" "+r.URL.Path) {
			w.WriteHeader(outages[i].status)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// awaitText returns the first match of a pattern in a file, once there is one.
func awaitText(t *testing.T, path, pattern string) (match string) {
	t.Helper()
	harness.Await(t, func() error {
		text, err := os.ReadFile(path)
		if match = string(regexp.MustCompile(pattern).Find(text)); err == nil && match == "" {
			err = fmt.Errorf("%s is not in:\n%s", pattern, text)
		}
		return err
	})
	return match
}

func checkOutage(t *testing.T, c *harness.Cluster, id, want string) {
	t.Helper()
	harness.Eventually(t, "the status and the API name "+want, func() bool {
		return c.Job(t, id).Waits == want && strings.Contains(ask(t, c, "jobs/"+id), `"waits":"`+want)
	})
	awaitText(t, c.Dir+"/logs/"+c.Masters[0].ID+".log", "waiting for store s3://bucket: 503")
	harness.Eventually(t, "a worker counts and logs the outage", func() bool {
		for _, w := range c.Workers {
			if w.Metric(t, `fletch_store_retries_total{store="s3"}`) > 0 && w.Metric(t, `fletch_store_failures_total{store="s3"}`) > 0 &&
				w.Metric(t, "fletch_worker_jobs_waiting_for_store") == 1 {
				return awaitText(t, c.Dir+"/logs/"+w.ID+".log", "waiting for store s3://bucket") != ""
			}
		}
		return false
	})
}
