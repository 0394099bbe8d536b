package serve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/backoff"
)

const (
	// peekTime is how long a connection may take to show its protocol.
	peekTime = 5 * time.Second
	// maxPeeking is how many connections may be waiting to show their protocol. More wait in the kernel's queue.
	maxPeeking = 1024
	// acceptPause is the pause after a temporary failure to accept, such as too many open files.
	acceptPause = 100 * time.Millisecond
)

// Mux shares a port between gRPC, Raft and HTTP/1. It passes each connection, with its first bytes, to the listener of
// its protocol. Connections with another protocol, and silent ones, are closed and counted. It decrypts the connections that are
// encrypted. PeerOf identifies the other end.
type Mux struct {
	listener            net.Listener
	creds               *trust.Credentials
	raft, grpc, http    *branch
	unauthenticatedGRPC *branch
	limiter             limiter
	refused             atomic.Int64
}

// NewMux returns a Mux for the connections that l accepts. It accepts nothing before Run, which closes l. creds is nil if the
// cluster has no secret.
func NewMux(l net.Listener, creds *trust.Credentials) *Mux {
	return &Mux{listener: l, creds: creds, raft: newBranch(l.Addr()), grpc: newBranch(l.Addr()), http: newBranch(l.Addr()), unauthenticatedGRPC: newBranch(l.Addr())}
}

// Raft returns the listener for connections that start with FLETCH-RAFT/.
func (m *Mux) Raft() net.Listener { return m.raft }

// GRPC returns the listener for connections that start like HTTP/2 with prior knowledge.
func (m *Mux) GRPC() net.Listener { return m.grpc }

// UnauthenticatedGRPC returns the listener for gRPC connections without a client certificate.
func (m *Mux) UnauthenticatedGRPC() net.Listener { return m.unauthenticatedGRPC }

// HTTP returns the listener for connections that start with a method of HTTP/1.
func (m *Mux) HTTP() net.Listener { return m.http }

// Refused returns how many connections were closed because they used none of the protocols, were too slow, or were not
// accepted.
func (m *Mux) Refused() int64 { return m.refused.Load() }

// Run serves until ctx ends or the listener fails. Then it closes the listener, the listeners of the protocols, and every
// connection that was not accepted from these. The end of ctx is not an error.
func (m *Mux) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		<-ctx.Done()
		return m.close()
	})
	g.Go(func() error { return m.accept(ctx, g) })
	return g.Wait()
}

func (m *Mux) close() error {
	m.raft.shut()
	m.grpc.shut()
	m.unauthenticatedGRPC.shut()
	m.http.shut()
	if err := m.listener.Close(); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// accept starts a goroutine for each connection. It ends once the protocol is known.
func (m *Mux) accept(ctx context.Context, g *errgroup.Group) error {
	peeking := make(chan struct{}, maxPeeking) // one element for each such goroutine
	for {
		select {
		case peeking <- struct{}{}:
		case <-ctx.Done():
			return nil
		}
		conn, err := m.listener.Accept()
		switch {
		case err == nil:
			g.Go(func() error {
				defer func() { <-peeking }()
				m.dispatch(ctx, conn)
				return nil
			})
		case ctx.Err() != nil:
			return nil //nolint:nilerr // ctx has ended, which closed the listener
		case isTransient(err):
			<-peeking
			backoff.Sleep(ctx, acceptPause) //nolint:errcheck // the loop checks ctx
		default:
			return fmt.Errorf("accept connections: %w", err)
		}
	}
}

// isTransient reports whether a failure to accept may be temporary.
func isTransient(err error) bool {
	transient := []error{unix.ECONNABORTED, unix.EMFILE, unix.ENFILE, unix.ENOBUFS, unix.ENOMEM}
	return slices.ContainsFunc(transient, func(e error) bool { return errors.Is(err, e) })
}

// dispatch finds out the protocol of a connection and passes it on.
func (m *Mux) dispatch(ctx context.Context, conn net.Conn) {
	raw, peer := conn, m.creds.PlaintextPeer()
	first, p, err := m.peek(ctx, conn)
	isEncrypted := p == encrypted && err == nil
	if isEncrypted {
		if m.creds == nil {
			err = errUnknownProtocol
		} else {
			conn, peer, err = m.decrypt(ctx, &peeked{Conn: conn, first: first})
		}
		if err == nil {
			first, p, err = m.peek(ctx, conn)
		}
	}
	out := &peeked{Conn: conn, first: first, peer: peer, encrypted: isEncrypted}
	if err == nil && peer.Role == "" {
		out.slot = m.limiter.admit(raw)
	}
	if err != nil || !m.branch(p, peer).deliver(out) {
		m.refused.Add(1)
		out.Close() //nolint:errcheck // nothing was written to it
	}
}

// decrypt runs the server's side of a TLS handshake.
func (m *Mux) decrypt(ctx context.Context, raw net.Conn) (net.Conn, trust.Identity, error) {
	ctx, cancel := context.WithTimeout(ctx, peekTime)
	defer cancel()
	conn, err := m.creds.Server(ctx, raw)
	return conn, conn.Peer(), err
}

func (m *Mux) branch(p protocol, peer trust.Identity) *branch {
	switch p {
	case raftProtocol:
		return m.raft
	case grpcProtocol:
		if peer.Role == "" {
			return m.unauthenticatedGRPC
		}
		return m.grpc
	default:
		return m.http
	}
}

// peek reads enough of a connection to know its protocol. It ends when ctx does.
func (m *Mux) peek(ctx context.Context, conn net.Conn) (first []byte, p protocol, err error) {
	if err := conn.SetReadDeadline(time.Now().Add(peekTime)); err != nil {
		return nil, 0, err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() }) //nolint:errcheck // the Read fails then
	defer stop()
	buf := make([]byte, longestPrefix)
	for n := 0; ; {
		read, err := conn.Read(buf[n:])
		n += read
		p, known := protocolOf(buf[:n])
		switch {
		case known && p != unknownProtocol:
			if !stop() {
				return nil, 0, ctx.Err()
			}
			return buf[:n], p, conn.SetReadDeadline(time.Time{})
		case known:
			return nil, 0, errUnknownProtocol
		case err != nil:
			return nil, 0, err
		}
	}
}
