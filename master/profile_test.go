package master

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"fletch/internal/cluster/api"
	"fletch/test/fakeworker"
)

// TestProfiles reads the profiles of a job that has ended from two workers.
func TestProfiles(t *testing.T) {
	c := newCluster(t, 1)
	for _, id := range []string{"w1", "w2"} {
		c.worker(&fakeworker.Worker{ID: id, Slots: 10, Attempt: succeed, Address: logServer(t, func(w http.ResponseWriter, r *http.Request) {
			level := "INFO"
			if r.FormValue("profile") == "1" {
				level = api.ProfileData
			}
			fmt.Fprintf(w, `{"time":"2026-01-02T03:04:05Z","level":%q,"text":"text"}`+"\n", level)
		})})
	}
	eventually(t, "both workers are known", func() bool { return len(c.leader().master.workersSince(time.Now())) == 2 })
	c.submit(&api.SubmitRequest{Id: "job-1", Graph: twoStages(filepath.Join(t.TempDir(), "out"), 10), Settings: &api.Settings{Profile: true}})
	c.wait("job-1")
	var lines []string
	for line := range c.logs(&api.JobLogsRequest{Id: "job-1", Follow: true, Profile: true}) {
		lines = append(lines, line.GetWorker()+" "+line.GetLevel()+" "+line.GetText())
	}
	slices.Sort(lines)
	want := []string{"w1 piece text", "w2 piece text"}
	if !slices.Equal(lines, want) {
		t.Errorf("lines %q, want %q", lines, want)
	}
}
