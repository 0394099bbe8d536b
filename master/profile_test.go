package master

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"fletch/api"
	"fletch/test/fakeworker"
)

// TestProfiles reads the profiles of a job that has ended from two workers, of which one is too old to have any.
func TestProfiles(t *testing.T) {
	c := newCluster(t, 1)
	for _, id := range []string{"new", "old"} {
		c.worker(&fakeworker.Worker{ID: id, Slots: 10, Attempt: succeed, Address: logServer(t, func(w http.ResponseWriter, r *http.Request) {
			level := "INFO"
			if id == "new" && r.FormValue("profile") == "1" {
				level = api.ProfileData
				w.Header().Set(api.ProfileHeader, "1")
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
	want := []string{"new piece text", "old WARN can't read the log of this worker: it runs a fletch before version 1.8, which records no profiles"}
	if !slices.Equal(lines, want) {
		t.Errorf("lines %q, want %q", lines, want)
	}
}
