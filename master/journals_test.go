package master

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/test/fakeworker"
)

// TestUnknownJobs starts one of three masters alone. It can't apply its log, and must not take the journals of all jobs for those of old ones.
func TestUnknownJobs(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.leader()
	known := func(m *member) bool { return m.master.archiveConfig().Known() != nil }
	for _, m := range c.masters {
		eventually(t, "a master knows the jobs", func() bool { return known(m) })
	}
	for _, m := range c.masters {
		m.stop()
	}
	alone := c.masters[0]
	c.start(alone)
	eventually(t, "the replica runs", func() bool { return alone.master.replica.Term() > 0 })
	if known(alone) {
		t.Error("a master without the others knows all jobs")
	}
}

// TestGapIsFilled has the leader miss commands. While somebody looks at the job as it ends, the other masters may not have written its end yet. The leader
// asks them later.
func TestGapIsFilled(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	c.submit(&api.SubmitRequest{Id: "gap", Graph: twoStages(t.TempDir()+"/out", 4)})
	leader := c.leader().master
	leader.archive.Restored()
	if _, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: "gap"}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the leader has a complete journal", func() bool {
		p, err := leader.journal(t.Context(), "gap")
		if err != nil {
			return false
		}
		defer p.Close()
		return p.Ended && !p.Partial
	})
}

// TestPageOfAFollower cancels a job on the page of a master that does not lead, with a browser that only says from which page the request comes.
func TestPageOfAFollower(t *testing.T) {
	t.Parallel()
	c := newSteadyCluster(t)
	c.submit(&api.SubmitRequest{Id: "life", Graph: twoStages(t.TempDir()+"/out", 4)})
	leader := c.leader()
	for _, m := range c.masters {
		if m == leader {
			continue
		}
		for _, from := range []string{"evil.example", m.config.Listen} {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+m.config.Listen+"/api/v1/jobs/life/cancel", http.NoBody)
			if err != nil {
				t.Fatal(err)
			}
			r.Header.Set("Origin", "http://"+from)
			r.Close = true
			if code := answerCode(t, http.DefaultTransport, r); (code == http.StatusOK) != (from == m.config.Listen) {
				t.Errorf("a request from the page of %s to %s: %d", from, m.config.Listen, code)
			}
		}
	}
}

// slowClientTime is how long package serve waits for a connection's first bytes, its handshake or its headers before it hangs up.
const slowClientTime = 5 * time.Second

// answerCode returns the status of the answer to a request. It asks again while the master knows no leader, and if the master has hung up
// because this process was stalled.
func answerCode(t *testing.T, transport http.RoundTripper, r *http.Request) (code int) {
	t.Helper()
	eventually(t, r.URL.String()+" is available", func() bool {
		began := time.Now()
		answer, err := transport.RoundTrip(r)
		if err != nil && time.Since(began) >= slowClientTime {
			t.Logf("asking again after a stall: %v", err)
			return false
		}
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		code = answer.StatusCode
		return code != http.StatusServiceUnavailable
	})
	return code
}

// TestFollowerPassesOnWhoAsks asks a master that does not lead, over connections that prove who asks. The leader believes it.
func TestFollowerPassesOnWhoAsks(t *testing.T) {
	t.Parallel()
	secret, err := trust.New()
	if err != nil {
		t.Fatal(err)
	}
	creds := func(who trust.Identity) *trust.Credentials {
		return trust.NewCredentials(who, func() *trust.Secret { return secret })
	}
	c := newSteadyCluster(t, func(config *Config) {
		config.Credentials = creds(trust.Identity{Role: trust.Master, Name: config.ID})
	})
	leader := c.leader()
	for _, who := range []trust.Identity{{Role: trust.Owner, Name: "ann"}, {Role: trust.Submitter, Name: "bob"}, {Role: trust.Worker, Name: "w1"}} {
		transport := &http.Transport{DialContext: creds(who).Dialer(testTimeout), DisableKeepAlives: true}
		for _, m := range c.masters {
			for path, want := range map[string]int{"jobs": http.StatusOK, "jobs/none": http.StatusNotFound} {
				if who.Role == trust.Worker {
					want = http.StatusForbidden
				}
				r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+m.config.Listen+"/api/v1/"+path, http.NoBody)
				if err != nil {
					t.Fatal(err)
				}
				if code := answerCode(t, transport, r); code != want {
					t.Errorf("%v asks %s for %s while %s leads: %d", who, m.config.ID, path, leader.config.ID, code)
				}
			}
		}
	}
}

// TestReportAtOnce asks for a job's journal with its logs right after the submission, and right after the end. The archive has neither yet.
func TestReportAtOnce(t *testing.T) {
	c := newCluster(t, 1)
	var second atomic.Int32
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: hangs(&second), Address: logServer(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, `{"time":"2026-01-02T03:04:05Z","level":"INFO","text":"a word"}`)
	})})
	eventually(t, "the worker is connected", func() bool { return len(c.leader().master.workersSince(time.Now())) > 0 })
	for i := range 3 {
		id := fmt.Sprint("job-", i)
		has := func(texts ...string) {
			var lines bytes.Buffer
			err := c.leader().master.writeJournal(t.Context(), id, &lines)
			for _, text := range texts {
				if err != nil || strings.Count(lines.String(), text) != 1 {
					t.Fatalf("want %s once, got %v and\n%s", text, err, &lines)
				}
			}
		}
		c.submit(&api.SubmitRequest{Id: id, Graph: twoStages(t.TempDir()+"/out", 4)})
		has(`"event":"job"`, "a word")
		if _, err := c.client().CancelJob(t.Context(), &api.CancelJobRequest{Id: id}); err != nil {
			t.Fatal(err)
		}
		has(`"event":"end"`, "a word")
	}
}

// ask sends a request to the leader's API.
func (c *cluster) ask(method, path string) (status int, text []byte) {
	c.t.Helper()
	r, err := http.NewRequestWithContext(c.t.Context(), method, "http://"+c.leader().config.Listen+"/api/v1/"+path, http.NoBody)
	if err != nil {
		c.t.Fatal(err)
	}
	r.Close = true
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer answer.Body.Close()
	if text, err = io.ReadAll(answer.Body); err != nil {
		c.t.Fatal(err)
	}
	return answer.StatusCode, text
}

// TestOlderJobs lists the latest of four jobs. Of the older ones, one has not ended.
func TestOlderJobs(t *testing.T) {
	c := newCluster(t, 1)
	for _, id := range []string{"ended", "long", "short", "latest"} {
		c.submit(&api.SubmitRequest{Id: id, Graph: twoStages(t.TempDir()+"/out", 4)})
	}
	c.ask(http.MethodPost, "jobs/ended/cancel")
	c.ask(http.MethodPost, "jobs/short/cancel")
	var list struct{ Jobs, Older []struct{ ID string } }
	_, text := c.ask(http.MethodGet, "jobs?limit=1")
	if err := json.Unmarshal(text, &list); err != nil || fmt.Sprint(list) != "{[{latest}] [{long}]}" {
		t.Errorf("%v: %s", err, text)
	}
}

// TestAPIOfAnEndedJob cancels a job that has succeeded, and looks at what the leader says of it.
func TestAPIOfAnEndedJob(t *testing.T) {
	c := newCluster(t, 1)
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: succeed, Address: logServer(t, http.NotFound)})
	c.submit(&api.SubmitRequest{Id: "done", Graph: twoStages(t.TempDir()+"/out", 4)})
	c.wait("done")
	if status, text := c.ask(http.MethodPost, "jobs/done/cancel"); status != http.StatusConflict {
		t.Errorf("cancel: %d %s", status, text)
	}
	eventually(t, "the leader names the job's end, and no error", func() bool {
		_, text := c.ask(http.MethodGet, "cluster")
		return bytes.Contains(text, []byte(`job=done state=succeeded"`))
	})
}

// TestTraceOfAJob gives a master the address of a collector.
func TestTraceOfAJob(t *testing.T) {
	received := make(chan []byte, 1)
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			received <- body
		}
	}))
	t.Cleanup(collector.Close)
	c := newCluster(t, 1)
	m := c.masters[0]
	m.stop()
	m.config.Traces = collector.URL
	c.start(m)
	c.worker(&fakeworker.Worker{ID: "w1", Slots: 10, Attempt: succeed, Address: logServer(t, http.NotFound)})
	c.submit(&api.SubmitRequest{Id: "traced", Graph: twoStages(t.TempDir()+"/out", 4)})
	select {
	case body := <-received:
		for _, text := range []string{"traced", "stage 0: Range", "stage 1, task 0"} {
			if !bytes.Contains(body, []byte(text)) {
				t.Errorf("the trace has no %q", text)
			}
		}
	case <-time.After(testTimeout):
		t.Error("the collector gets nothing")
	}
}
