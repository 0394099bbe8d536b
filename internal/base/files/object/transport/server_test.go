package transport

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"fletch/internal/base/diag/traffic"
)

// server answers one request on each connection, in a bubble.
type server struct {
	*counting
	requests atomic.Int64
}

// newServer returns a transport to a server. answer gets the number of the request, from 1, and a context that ends when the client hangs up.
func newServer(t *testing.T, answer func(ctx context.Context, number int64, w io.Writer)) *server {
	s := new(server)
	var all sync.WaitGroup
	t.Cleanup(func() { all.Wait(); traffic.Forget(t.Name()) })
	s.counting = newCounting(t.Name(), nil, func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		all.Go(func() {
			defer theirs.Close()
			if _, err := http.ReadRequest(bufio.NewReader(theirs)); err != nil {
				return
			}
			ctx, hangUp := context.WithCancel(t.Context())
			all.Go(func() { io.Copy(io.Discard, theirs); hangUp() })
			answer(ctx, s.requests.Add(1), theirs)
		})
		return ours, nil
	})
	return s
}

// fetch sends a request, and returns the status and the body.
func (s *server) fetch(ctx context.Context, method string) (status int, text string, err error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://127.0.0.1/", nil)
	if err != nil {
		return 0, "", err
	}
	r.Close = true
	response, err := s.RoundTrip(r)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, string(body), err
}

// NewServer is newServer for the tests of what is built on the transport.
func NewServer(t *testing.T, answer func(ctx context.Context, number int64, w io.Writer)) http.RoundTripper {
	return newServer(t, answer)
}
