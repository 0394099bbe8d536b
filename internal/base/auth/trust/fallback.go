package trust

import (
	"net"
	"sync"
	"time"
)

const (
	// fallbackFor is how long plaintext is used with a server that does not encrypt. After that, it may have been restarted with a secret.
	fallbackFor = time.Minute
	// fallbackAfter is how many handshakes in a row must fail before a client falls back. One is not enough: a server that is killed during a handshake
	// looks the same, and may refuse plaintext after its restart.
	fallbackAfter = 2
)

// plaintextFallback remembers which servers do not encrypt. It is nil if every connection has to be encrypted.
type plaintextFallback struct {
	mu      sync.Mutex
	servers map[string]failedHandshakes // by address
}

// failedHandshakes counts a server's latest handshakes that broke off.
type failedHandshakes struct {
	count int // in a row
	at    time.Time
}

// applies reports whether conn must stay unencrypted.
func (p *plaintextFallback) applies(conn net.Conn) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	b := p.servers[conn.RemoteAddr().String()]
	return b.count >= fallbackAfter && time.Since(b.at) < fallbackFor
}

// recordFailure records a handshake that broke off. certain means that the server is known to accept plaintext.
func (p *plaintextFallback) recordFailure(conn net.Conn, certain bool) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	count := p.servers[conn.RemoteAddr().String()].count + 1
	if certain {
		count = fallbackAfter
	}
	p.servers[conn.RemoteAddr().String()] = failedHandshakes{count, time.Now()}
}

// forget records that a server encrypts.
func (p *plaintextFallback) forget(conn net.Conn) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.servers, conn.RemoteAddr().String())
}
