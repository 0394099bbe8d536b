package worker

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"fletch/internal/base/auth/trust"
	"fletch/shuffle"
	"fletch/shuffle/transfer"
)

// TestOldTicket reads blocks for a job that began with a key that was removed. The reader must learn that asking again is of no use.
func TestOldTicket(t *testing.T) {
	creds := make([]*trust.Credentials, 2)
	for i := range creds {
		secret, err := trust.New()
		if err != nil {
			t.Fatal(err)
		}
		creds[i] = trust.NewCredentials(trust.Identity{Role: trust.Worker, Name: "w1"}, func() *trust.Secret { return secret })
	}
	tickets, _ := creds[1].Tickets("job")
	a := &agent{Worker: &Worker{config: Config{Credentials: creds[0]}}}
	server := httptest.NewServer(http.NewServeMux())
	defer server.Close()
	mux := server.Config.Handler.(*http.ServeMux)
	mux.Handle("/v1/jobs/{job}/shuffle/", a.ofJob(http.NotFoundHandler()))
	client := transfer.NewClient("job", transfer.Access{Tickets: tickets})
	defer client.Close()
	err := client.Verify(t.Context(), server.Listener.Addr().String(), 0, 0, "attempt")
	if _, refused := errors.AsType[*shuffle.RefusedError](err); !refused || !strings.Contains(err.Error(), "submit the job again") {
		t.Errorf("%v", err)
	}
}

// TestPagesByRole requests the pages of a worker with a certificate of each role.
func TestPagesByRole(t *testing.T) {
	secret, err := trust.New()
	if err != nil {
		t.Fatal(err)
	}
	creds := func(role trust.Role) *trust.Credentials {
		return trust.NewCredentials(trust.Identity{Role: role, Name: "ann"}, func() *trust.Secret { return secret })
	}
	b := newBench(t, func(c *Config) { c.Credentials = creds(trust.Worker).AllowPlaintext() }) // as the test's master has no secret
	for role, allowed := range map[trust.Role]bool{
		trust.Master: true, trust.Worker: true, trust.Owner: true, trust.Reader: false, trust.Submitter: false, trust.Admin: false,
	} {
		refused := http.StatusForbidden
		if allowed {
			refused = http.StatusNotFound // there is no such job
		}
		client := &http.Client{Timeout: testTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: creds(role).Dialer(testTimeout)}}
		for path, want := range map[string]int{
			"/metrics": http.StatusOK, "/v1/jobs/none/logs": refused, "/v1/jobs/none/shuffle/0/0-1?attempts=x": refused,
		} {
			if role == trust.Worker && !strings.Contains(path, "/shuffle/") {
				want = http.StatusForbidden
			}
			reply, err := client.Get("http://" + b.worker.Address() + path)
			if err != nil {
				t.Fatal(err)
			}
			if err := reply.Body.Close(); err != nil || reply.StatusCode != want {
				t.Errorf("%s requests %s: %s, %v, want %d", role, path, reply.Status, err, want)
			}
		}
	}
}
