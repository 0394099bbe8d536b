package api

import (
	"context"
	"net/netip"

	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"fletch/internal/base/auth/trust"
)

// The headers of forwarding.
const (
	forwardHeader = "fletch-forward"
	originHeader  = "fletch-origin-bin" // three values: role, name, address
)

// AllowForwarding returns a context whose calls a follower forwards to the leader. Other calls get NotLeader, which
// tells the caller the direct way.
func AllowForwarding(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, forwardHeader, "1")
}

// MayForward reports whether the caller has allowed forwarding.
func MayForward(ctx context.Context) bool {
	return len(metadata.ValueFromIncomingContext(ctx, forwardHeader)) > 0
}

// Origin is who has made a forwarded call, as the forwarding master says.
type Origin struct {
	Caller  trust.Identity
	Address netip.AddrPort
}

// Forward returns the context with which a master forwards the call that ctx belongs to. It carries the origin and the caller's token. It does not
// allow forwarding, so no call goes in circles.
func Forward(ctx context.Context) context.Context {
	who, address := Caller(ctx), ""
	if p, ok := peer.FromContext(ctx); ok {
		address = p.Addr.String()
	}
	headers := metadata.MD{originHeader: {string(who.Role), who.Name, address}}
	if token, ok := TokenOf(ctx); ok && who.Role != trust.Anyone {
		headers.Set(authorization, "Bearer "+token.Text())
	}
	return metadata.NewOutgoingContext(ctx, headers)
}

// OriginOf returns the origin that the headers of a call claim. It is not verified.
func OriginOf(ctx context.Context) (o Origin, forwarded bool) {
	values := metadata.ValueFromIncomingContext(ctx, originHeader)
	if len(values) == 3 {
		o.Caller = trust.Identity{Role: trust.Role(values[0]), Name: values[1]}
		o.Address, _ = netip.ParseAddrPort(values[2]) //nolint:errcheck // it is only displayed
	}
	return o, len(values) > 0
}
