package serve

import (
	"io"
	"net"
	"slices"
	"sync"
)

// maxUnauthenticated is how many unauthenticated connections of a port may be open. Each may hold the headers of a request.
const maxUnauthenticated = 256

// limiter tracks the unauthenticated connections of a port. If there are too many, it closes the oldest one. A client with a token or a ticket sends
// it with its first request, and does not count from then on.
type limiter struct {
	mu   sync.Mutex
	open []*slot // the oldest first
}

// slot is a connection's entry in a limiter. It is nil if the handshake has authenticated the connection.
type slot struct {
	limiter *limiter
	raw     io.Closer // beneath TLS, whose Close would wait for the client
}

// admit adds a connection.
func (s *limiter) admit(raw io.Closer) *slot {
	added := &slot{s, raw}
	var oldest *slot
	s.mu.Lock()
	if s.open = append(s.open, added); len(s.open) > maxUnauthenticated {
		oldest = s.open[0]
		s.open = slices.Delete(s.open, 0, 1)
	}
	s.mu.Unlock()
	if oldest != nil {
		oldest.raw.Close() //nolint:errcheck // its server notices, and closes it too
	}
	return added
}

// release removes a connection that was closed or authenticated.
func (s *slot) release() {
	if s == nil {
		return
	}
	s.limiter.mu.Lock()
	defer s.limiter.mu.Unlock()
	if i := slices.Index(s.limiter.open, s); i >= 0 {
		s.limiter.open = slices.Delete(s.limiter.open, i, i+1)
	}
}

// LimitUnauthenticated wraps the listener of a port without authentication, so that it keeps a limited number of connections open.
func LimitUnauthenticated(l net.Listener) net.Listener { return &limitedListener{Listener: l} }

type limitedListener struct {
	net.Listener
	limiter limiter
}

// Accept implements net.Listener.
func (l *limitedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &peeked{Conn: conn, slot: l.limiter.admit(conn)}, nil
}
