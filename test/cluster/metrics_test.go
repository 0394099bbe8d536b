//go:build integration

package cluster

import (
	"encoding/json"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"fletch/test/harness"
)

// TestGrafana sees that masters and workers have each metric that the dashboard for Grafana shows.
func TestGrafana(t *testing.T) {
	t.Parallel()
	c := sharedCluster(t)
	var all strings.Builder
	for _, p := range c.Processes() {
		reply, err := harness.HTTP.Get("http://" + p.Address + "/metrics")
		harness.Must(t, err)
		_, err = io.Copy(&all, reply.Body)
		harness.Must(t, err)
		harness.Must(t, reply.Body.Close())
	}
	text, err := os.ReadFile("../../packaging/grafana.json")
	harness.Must(t, err)
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	harness.Must(t, json.Unmarshal(text, &dashboard))
	found := 0
	for _, p := range dashboard.Panels {
		for _, target := range p.Targets {
			for _, name := range regexp.MustCompile(`fletch_\w+`).FindAllString(target.Expr, -1) {
				found++
				if !strings.Contains(all.String(), "\n"+name) {
					t.Errorf("nothing has the metric %s", name)
				}
			}
		}
	}
	if found < 10 {
		t.Errorf("the dashboard shows %d metrics", found)
	}
}
