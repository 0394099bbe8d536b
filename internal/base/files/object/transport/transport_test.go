package transport

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"fletch/internal/base/diag/traffic"
	"fletch/internal/base/files/object/retry"
	"fletch/test/loopback"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// TestCount sends many requests at once, twice. They are counted, and the second ones need no new connections.
func TestCount(t *testing.T) {
	const parallel, size = 64, 100_000
	var opened atomic.Int64
	var arrived sync.WaitGroup
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, err := io.Copy(io.Discard, r.Body)
		arrived.Done()
		arrived.Wait() // so that each request has a connection of its own
		if err == nil {
			_, err = w.Write(make([]byte, 2*size))
		}
		if err != nil {
			t.Error(err)
		}
	}))
	server.Config.ConnState = func(_ net.Conn, s http.ConnState) {
		if s == http.StateNew {
			opened.Add(1)
		}
	}
	server.Start()
	defer server.Close()
	client := http.Client{Transport: New(server.URL, nil)}
	defer client.CloseIdleConnections()
	for round := range int64(2) {
		arrived.Add(parallel)
		var all sync.WaitGroup
		for range parallel {
			all.Go(func() {
				answer, err := client.Post(server.URL, "", bytes.NewReader(make([]byte, size)))
				if err != nil {
					t.Error(err)
					return
				}
				defer answer.Body.Close()
				if _, err := io.Copy(io.Discard, answer.Body); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		n := parallel * (round + 1)
		if got := traffic.Totals()[server.URL]; got != (traffic.Total{Requests: n, Read: 2 * size * n, Written: size * n}) {
			t.Errorf("round %d: counted %+v", round, got)
		}
	}
	// The second round reuses the connections, except those whose writer net/http did not hear from within 50 ms.
	if n := opened.Load(); n > parallel*3/2 {
		t.Errorf("%d connections, want about %d", n, parallel)
	}
}

// TestStall sees that a connection fails once it carries nothing, but not while its user does something else.
func TestStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer ours.Close()
		defer theirs.Close()
		c := &conn{ours, stallTimeout}
		answer := func(after time.Duration) {
			time.Sleep(after)
			if _, err := theirs.Write([]byte("x")); err != nil {
				t.Error(err)
			}
		}
		for range 3 {
			time.Sleep(2 * stallTimeout) // the user's own pause
			go answer(stallTimeout - time.Second)
			if _, err := c.Read(make([]byte, 1)); err != nil {
				t.Fatal(err)
			}
		}
		began := time.Now()
		if _, err := c.Read(make([]byte, 1)); err == nil || time.Since(began) != stallTimeout {
			t.Errorf("%v after %v", err, time.Since(began))
		}
	})
}

// TestSlow has a store that is silent for five minutes before it answers. Only a request that expects this waits for it.
func TestSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var servers sync.WaitGroup
		defer servers.Wait()
		client := http.Client{Transport: newCounting("slow", nil, func(context.Context, string, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			servers.Go(func() {
				defer theirs.Close()
				http.ReadRequest(bufio.NewReader(theirs))
				time.Sleep(5 * time.Minute)
				io.WriteString(theirs, "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
			})
			return ours, nil
		})}
		for _, ctx := range []context.Context{t.Context(), retry.Slow(t.Context())} {
			r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://127.0.0.1/", nil)
			if err != nil {
				t.Fatal(err)
			}
			answer, err := client.Do(r)
			if (err == nil) != retry.IsSlow(ctx) {
				t.Errorf("slow %t: %v", retry.IsSlow(ctx), err)
			}
			if err == nil {
				answer.Body.Close()
			}
		}
	})
}

// TestNeverReached tells a host that has answered before from one that never has.
func TestNeverReached(t *testing.T) {
	l, err := net.Listen("tcp", loopback.Address()) // no other process takes the address after Close
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: l, Config: &http.Server{Handler: http.NotFoundHandler()}}
	server.Start()
	client := http.Client{Transport: New("silent", nil)}
	answer, err := client.Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	if err := answer.Body.Close(); err != nil {
		t.Error(err)
	}
	server.Close()
	for url, want := range map[string]bool{server.URL: false, "http://" + loopback.Address(): true} {
		if _, err := client.Get(url); err == nil || retry.IsNeverReached(err) != want { //nolint:bodyclose // there is none
			t.Errorf("%s: %v", url, err)
		}
	}
}
