//go:build machines

package machines

import (
	"math/rand/v2"
	"net/http"
	"os"
	"syscall"
	"testing"

	"fletch/test/harness"
	"fletch/test/servers"
)

// TestClose gives an open cluster a secret, and then refuses whoever has none, by restarting one process after the other. Each time a job goes on.
func TestClose(t *testing.T) {
	c := newCluster(t, 3, 2, 256<<20, servers.S3Server{}, "--insecure")
	r := &trial{t: t, cluster: c, random: rand.New(rand.NewPCG(*seed, 0)), quiet: quiet(t, c)}
	secret := os.Getenv("FLETCH_SECRET") // that of the commands' user
	unauthenticated := func() (code int) {
		for _, d := range c.daemons() {
			reply, err := (&http.Client{Timeout: harness.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}).Get("http://" + d.process.Address + "/metrics")
			harness.Must(t, err)
			harness.Must(t, reply.Body.Close())
			code = max(code, reply.StatusCode)
		}
		return code
	}
	for _, trust := range [][]string{{"--secret", secret, "--insecure"}, {"--secret", secret}} {
		if code := unauthenticated(); code != http.StatusOK {
			t.Errorf("the open cluster answers an unauthenticated client with %d", code)
		}
		for _, d := range c.daemons() {
			j := r.begin()
			harness.Must(t, syscall.Kill(d.process.PID, syscall.SIGTERM))
			j.pass()
			harness.Must(t, <-d.ended)
			d.trust = trust
			harness.Must(t, c.start(d))
			c.up(t)
			j.finish()
		}
	}
	if code := unauthenticated(); code != http.StatusForbidden {
		t.Errorf("the closed cluster answers an unauthenticated client with %d", code)
	}
}
