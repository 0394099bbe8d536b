package transport

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/diag/outage"
	"fletch/internal/base/diag/traffic"
	"fletch/internal/base/files/object/retry"
)

// TestOutage looks at a request after five seconds, and after it was cancelled.
func TestOutage(t *testing.T) {
	for name, test := range map[string]struct {
		dial     error
		pause    time.Duration // of the server, after each 32 KiB of the request
		response string
		want     string
		fails    bool
	}{
		"busy":         {response: "HTTP/1.1 503 sig=secret\r\nContent-Length: 6\r\nConnection: close\r\n\r\nsecret", want: "503 Service Unavailable", fails: true},
		"refused":      {dial: &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}, want: "connection refused", fails: true},
		"other error":  {dial: errors.New("proxy ann:secret"), want: "connection failed", fails: true},
		"silent":       {want: outage.NoAnswer},
		"stalled body": {response: "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nabc", want: outage.NoAnswer},
		"slow upload":  {pause: time.Second},
		"not found":    {response: "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var all sync.WaitGroup
			defer traffic.Forget(name)
			transport := newCounting(name, nil, func(context.Context, string, string) (net.Conn, error) {
				if test.dial != nil {
					return nil, test.dial
				}
				ours, theirs := net.Pipe()
				all.Go(func() {
					r, err := http.ReadRequest(bufio.NewReader(theirs))
					for ; err == nil; time.Sleep(test.pause) {
						_, err = io.CopyN(io.Discard, r.Body, 32<<10)
					}
					io.WriteString(theirs, test.response)
				})
				return ours, nil
			})
			answer := func() string {
				statuses := outage.Statuses(time.Now())
				if i := slices.IndexFunc(statuses, func(s outage.Status) bool { return s.Store == name }); i >= 0 {
					return statuses[i].Answer
				}
				return ""
			}
			ctx, cancel := context.WithCancel(t.Context())
			all.Go(func() { retry.Do(ctx, name, func(ctx context.Context) error { return upload(ctx, transport) }) })
			if time.Sleep(3 * time.Second); answer() != "" {
				t.Errorf("%s: %q is reported too early", name, answer())
			}
			if time.Sleep(2 * time.Second); answer() != test.want {
				t.Errorf("%s: the answer is %q, want %q", name, answer(), test.want)
			}
			cancel()
			if all.Wait(); answer() != "" {
				t.Errorf("%s: %q is still reported", name, answer())
			}
			if n := traffic.Totals()[name]; (n.Failures > 0) != test.fails || n.Failures > n.Requests || n.Retries != n.Requests-1 {
				t.Errorf("%s: counted %+v", name, n)
			}
		})
	}
}

// upload sends a request to a signed URL, and classifies its errors as the stores' clients do.
func upload(ctx context.Context, transport http.RoundTripper) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPut, "http://127.0.0.1/?sig=secret", bytes.NewReader(make([]byte, 1<<20)))
	if err != nil {
		return err
	}
	response, err := transport.RoundTrip(r)
	if err != nil {
		return Connection(err)
	}
	defer response.Body.Close()
	if _, err = io.ReadAll(response.Body); IsTransientStatus(response.StatusCode) {
		return retry.Transient(errors.New(response.Status), 0)
	}
	return err
}
