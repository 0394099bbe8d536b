//go:build integration

package cluster

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"fletch/internal/base/diag/failpoint"
	"fletch/report"
	"fletch/test/harness"
	"fletch/test/loopback"
	"fletch/test/servers"
)

// TestStore sorts and counts within an object store, into it and out of it. Each output must be that of a job from disk to disk, also if a worker is
// killed meanwhile.
func TestStore(t *testing.T) {
	t.Parallel()
	store := servers.S3At(t, loopback.Address())
	within := size
	within.Environment, within.Failpoints = store.Environment, true
	c := fletch.Cluster(t, within)
	dir, bucket := t.TempDir(), "s3://"+store.Bucket
	sort, count := plugin(t, "terasort"), plugin(t, "wordcount")
	run := func(command, job string, args ...string) harness.Result {
		t.Helper()
		return c.Run(t, 0, append([]string{command, "--partitions", "3", job}, args...)...)
	}
	run("run", sort, "gen", "--records", "60000", "--output", dir+"/lines")
	run("run", sort, "--input", dir+"/lines", "--output", dir+"/sorted")
	run("run", count, "--input", dir+"/lines", "--output", dir+"/counts")

	run("submit", sort, "gen", "--records", "60000", "--output", bucket+"/lines")
	harness.Same(t, store.Dir+"/lines", dir+"/lines")
	for _, job := range []struct{ program, name, input, output string }{
		{sort, "sorted", bucket + "/lines", bucket + "/sorted"},
		{count, "counts", bucket + "/lines/", bucket + "/counts"},
	} {
		killed := c.Arm(t, failpoint.WorkerCommitted, failpoint.Order{Action: failpoint.Kill, Passage: 2})
		id := c.Detach(t, "--partitions", "3", job.program, "--input", job.input, "--output", job.output)
		killed()
		c.Run(t, 0, "job", "wait", "--quiet", id)
		harness.Same(t, filepath.Join(store.Dir, job.name), filepath.Join(dir, job.name))
		harness.Must(t, c.Up())
	}
	run("submit", sort, "--input", dir+"/lines", "--output", bucket+"/from-disk")
	harness.Same(t, store.Dir+"/from-disk", dir+"/sorted")
	shown := run("submit", count, "--input", bucket+"/lines/part-*", "--output", dir+"/from-store")
	harness.Same(t, dir+"/from-store", dir+"/counts")
	if !regexp.MustCompile(`s3 requests +[1-9]`).MatchString(shown.Stdout + shown.Stderr) {
		t.Errorf("the summary does not count requests:\n%s%s", shown.Stdout, shown.Stderr)
	}
	var j report.Job
	harness.Must(t, json.Unmarshal([]byte(c.Run(t, 0, "submit", "--json", count, "--input", bucket+"/lines", "--output", bucket+"/again").Stdout), &j))
	if j.Counters["s3 requests"] == 0 || j.Counters["s3 bytes read"] < 6_000_000 || j.Counters["s3 bytes written"] == 0 {
		t.Errorf("--json counts %v", j.Counters)
	}
	for _, name := range []string{"requests", "bytes_read", "bytes_written"} {
		for role, processes := range map[string][]harness.Process{"masters": c.Masters, "workers": c.Workers} {
			sum := 0.0
			for _, p := range processes {
				sum += p.Metric(t, "fletch_store_"+name+`_total{store="s3"}`)
			}
			if (sum > 0) != (role == "workers") {
				t.Errorf("the metrics of the %s count %.0f %s", role, sum, name)
			}
		}
	}
	harness.Await(t, store.Left)
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 4 {
		t.Errorf("on the disk there is %v, %v", entries, err)
	}
}

// TestStoreIgnoresConditions puts a proxy before the store that answers as if each condition of a probe held.
// A lone job makes a directory there without an option.
func TestStoreIgnoresConditions(t *testing.T) {
	t.Parallel()
	store := servers.S3At(t, loopback.Address())
	target, err := url.Parse(store.Endpoint)
	harness.Must(t, err)
	forward := httputil.NewSingleHostReverseProxy(target)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.URL.Path, "/probe-") || r.Header.Get("If-None-Match") == "" {
			forward.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(proxy.Close)
	c := ownCluster(t, store.Environment...)
	for _, command := range []string{"run", "submit"} {
		output := "s3://" + store.Bucket + "/" + command + "?endpoint=" + proxy.URL
		shown := c.Run(t, 0, command, "--quiet", plugin(t, "terasort"), "gen", "--records", "10", "--output", output)
		if strings.Contains(shown.Stderr, "conditions") {
			t.Errorf("%s says:\n%s", command, shown.Stderr)
		}
	}
	harness.Await(t, store.Left)
}
