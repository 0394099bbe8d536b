//go:build integration

package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"fletch/test/harness"
)

// TestStackAndUsage looks at a running job, which does not notice.
func TestStackAndUsage(t *testing.T) {
	t.Parallel()
	c, dir := ownCluster(t), t.TempDir()
	id := c.Detach(t, plugin(t, "unruly"), "--wait", dir+"/free", "--output", dir+"/out")
	stack := func(role string) func() (int, string) {
		token := strings.TrimSpace(c.Run(t, 0, "token", "create", "--role", role, "bob").Stdout)
		return func() (int, string) {
			var job struct{ Running []struct{ Attempt string } }
			if harness.Must(t, json.Unmarshal([]byte(ask(t, c, "jobs/"+id)), &job)); len(job.Running) == 0 {
				return 0, "nothing runs"
			}
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.Masters[0].Address+"/api/v1/jobs/"+id+"/stack?attempt="+job.Running[0].Attempt, nil)
			harness.Must(t, err)
			r.Header.Set("Authorization", "Bearer "+token)
			return harness.Answer(t, http.DefaultClient, r)
		}
	}
	asReader := stack("read")
	harness.Await(t, func() error {
		if code, text := asReader(); !strings.Contains(text, `.pause\n\t`) || strings.Count(text, "the task:") != 1 {
			return fmt.Errorf("the stack is %d %s", code, text)
		}
		return nil
	})
	if code, text := stack("submit")(); code != http.StatusNotFound || !strings.Contains(text, "there is no job") {
		t.Errorf("another submitter gets %d %s", code, text)
	}
	harness.Must(t, os.WriteFile(dir+"/free", nil, 0o644))
	c.Run(t, 0, "job", "wait", "--quiet", id)
	if text := ask(t, c, "jobs/"+id); strings.Contains(text, "executor died") {
		t.Errorf("the job is %s", text)
	}
	for _, field := range []string{"cores", "resident_bytes", "received_bytes_per_second", "sent_bytes_per_second"} {
		harness.Eventually(t, "a worker has "+field, func() bool { return regexp.MustCompile(field + `":[1-9]`).MatchString(ask(t, c, "cluster/usage")) })
	}
}
