package gateway

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// master answers with the request's method, path and origin.
type master struct{}

func (master) RoundTrip(r *http.Request) (*http.Response, error) {
	text := r.Method + " " + r.URL.Path + " " + r.Header.Get("Origin")
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(text))}, nil
}

// TestOrigin sends requests of the gateway's own page and of another one. The master must not take the gateway's address for another site.
func TestOrigin(t *testing.T) {
	g, err := New("127.0.0.1:0", master{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- g.Run(ctx) }()
	for _, test := range []struct {
		origin, key string
		status      int
	}{{g.Address(), g.Key, http.StatusOK}, {g.Address(), "", http.StatusUnauthorized}, {"other.example", g.Key, http.StatusForbidden}} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+g.Address()+"/api/v1/jobs/x/cancel", http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Origin", "http://"+test.origin)
		r.Header.Set("Authorization", "Bearer "+test.key)
		r.Close = true
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if err != nil || answer.StatusCode != test.status || test.status == http.StatusOK && string(text) != "POST /api/v1/jobs/x/cancel " {
			t.Errorf("%+v: %s %q, %v", test, answer.Status, text, err)
		}
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// TestOtherMachines refuses to listen for them, and names no flag that the command lacks.
func TestOtherMachines(t *testing.T) {
	if _, err := New("0.0.0.0:0", master{}); err == nil || !strings.Contains(err.Error(), "https://HOST:PORT") || strings.Contains(err.Error(), "--insecure") {
		t.Error(err)
	}
}
