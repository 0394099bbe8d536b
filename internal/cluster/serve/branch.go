package serve

import (
	"errors"
	"io"
	"net"
	"sync"

	"fletch/internal/base/auth/trust"
)

// maxWaiting is how many connections of one protocol may wait to be accepted. More are closed.
const maxWaiting = 128

// branch is the listener for one protocol of a Mux.
type branch struct {
	address net.Addr
	conns   chan net.Conn // capacity maxWaiting; never closed
	done    chan struct{} // closed by shut
	shut    func()        // may be called more than once
}

func newBranch(address net.Addr) *branch {
	b := &branch{address: address, conns: make(chan net.Conn, maxWaiting), done: make(chan struct{})}
	b.shut = sync.OnceFunc(func() {
		close(b.done)
		b.drain()
	})
	return b
}

// deliver passes a connection to the goroutine that accepts, and returns whether the branch has taken it.
func (b *branch) deliver(conn net.Conn) bool {
	select {
	case <-b.done:
		return false
	default:
	}
	select {
	case b.conns <- conn:
	default:
		return false
	}
	select {
	case <-b.done:
		b.drain() // shut may have drained before conn was added
	default:
	}
	return true
}

// drain closes the waiting connections.
func (b *branch) drain() {
	for {
		select {
		case conn := <-b.conns:
			conn.Close() //nolint:errcheck // nothing was written to it
		default:
			return
		}
	}
}

// Accept implements net.Listener.
func (b *branch) Accept() (net.Conn, error) {
	select {
	case conn := <-b.conns:
		return conn, nil
	case <-b.done:
		return nil, &net.OpError{Op: "accept", Net: b.address.Network(), Addr: b.address, Err: net.ErrClosed}
	}
}

// muxEnded reports whether err, from accepting on l, only means that l's Mux has ended. A server may see this error
// before its own context ends, or after. Only the Mux knows the reason.
func muxEnded(l net.Listener, err error) bool {
	_, ours := l.(*branch)
	return ours && errors.Is(err, net.ErrClosed)
}

// Close implements net.Listener. After it, connections of the protocol are refused.
func (b *branch) Close() error {
	b.shut()
	return nil
}

// Addr implements net.Listener.
func (b *branch) Addr() net.Addr { return b.address }

// peeked is a connection whose first bytes have already been read.
type peeked struct {
	net.Conn
	first []byte // one goroutine reads at a time

	peer      trust.Identity
	encrypted bool
	slot      *slot // nil if the handshake has authenticated the peer
}

// MarkAuthenticated exempts the connection from the limit of unauthenticated ones, after a request with a valid token or ticket.
func (c *peeked) MarkAuthenticated() { c.slot.release() }

// Close implements net.Conn.
func (c *peeked) Close() error {
	c.slot.release()
	return c.Conn.Close()
}

// Peer returns the identity of the other end: the zero value if it is unauthenticated.
func (c *peeked) Peer() trust.Identity { return c.peer }

func (c *peeked) Read(p []byte) (int, error) {
	if len(c.first) > 0 {
		n := copy(p, c.first)
		c.first = c.first[n:]
		return n, nil
	}
	return c.Conn.Read(p)
}

// ReadFrom implements io.ReaderFrom, which package http looks for: the kernel sends files by itself if the connection is not encrypted.
func (c *peeked) ReadFrom(r io.Reader) (int64, error) { return io.Copy(c.Conn, r) }
