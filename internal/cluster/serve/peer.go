package serve

import (
	"context"
	"net"

	"fletch/internal/base/auth/trust"
)

// Peer describes the other end of a connection that a Mux has passed on.
type Peer struct {
	trust.Identity
	// SameHost means that both ends are on this machine, so that their data never leaves its kernel.
	SameHost bool
	// Encrypted means that the connection uses TLS.
	Encrypted bool

	slot *slot
}

// MarkAuthenticated exempts the connection from the limit of unauthenticated ones, after a request with a valid token or ticket.
func (p Peer) MarkAuthenticated() { p.slot.release() }

type peerKey struct{}

func withPeer(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, peerKey{}, PeerOf(conn))
}

// PeerIn returns the sender of an HTTP request, from its context.
func PeerIn(ctx context.Context) Peer {
	p, _ := ctx.Value(peerKey{}).(Peer)
	return p
}

// PeerOf returns the other end of a connection. An unauthenticated peer has no role.
func PeerOf(conn net.Conn) Peer {
	p := Peer{SameHost: trust.SameHost(conn)}
	if c, ok := conn.(*peeked); ok {
		p.Identity, p.Encrypted, p.slot = c.peer, c.encrypted, c.slot
	}
	return p
}
