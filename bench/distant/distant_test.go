package distant

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// Each request of a connection is delayed, and arrives as it was sent.
func TestProxy(t *testing.T) {
	const latency = 20 * time.Millisecond
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		io.WriteString(w, "http://"+r.Host+r.URL.EscapedPath()+string(body))
	}))
	defer server.Close()
	p, err := Start(t.Context(), server.URL, latency, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	for _, body := range []string{"", strings.Repeat("GET / HTTP/1.1\r\n\r\n", 50_000), "x"} {
		began := time.Now()
		answer, err := server.Client().Post(p.URL+"/a%2Fb", "text/plain", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if took := time.Since(began); err != nil || string(got) != p.URL+"/a%2Fb"+body || took < latency {
			t.Errorf("%d bytes came back as %.60q after %v: %v", len(body), got, took, err)
		}
	}
}

// A response takes at least as long as the rate demands.
func TestRate(t *testing.T) {
	const bytes, rate = 2 << 20, 40e6
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write(make([]byte, bytes)) }))
	defer server.Close()
	p, err := Start(t.Context(), server.URL, 0, rate)
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	answer, err := server.Client().Get(p.URL)
	if err != nil {
		t.Fatal(err)
	}
	n, err := io.Copy(io.Discard, answer.Body)
	took := time.Since(began)
	answer.Body.Close()
	if p.Close(); err != nil || n != bytes || took.Seconds() < bytes/rate {
		t.Errorf("%d bytes came after %v: %v", n, took, err)
	}
}

func TestOnlyThisMachine(t *testing.T) {
	if _, err := Start(t.Context(), "http://192.0.2.1:80", 0, 0); err == nil {
		t.Error("it forwards to another machine")
	}
}
